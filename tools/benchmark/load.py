"""Load from `python -m client bench` in other processes, and data to start with."""

import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from raft_zmq.client import config
from raft_zmq.client.engine import Engine
from raft_zmq.errors import RaftLabError
from raft_zmq.wire.commands import Put
from raftlab.clusters.workload.loop import ClientRequests, Loop, Steps

FILL_WRITERS = 256
FILL_WRITE_S = 60.0


def fill(config_file: Path, keys: int, value_bytes: int) -> None:
    """Write the keys with many requests at a time."""
    engine = Engine(config.load(config_file))

    def write(first: int) -> Steps[None]:
        requests = ClientRequests(engine, FILL_WRITE_S)
        for number in range(first, keys, FILL_WRITERS):
            yield from requests.execute(Put(b"key-%07d" % number, os.urandom(value_bytes)))

    try:
        Loop(engine, [write(first) for first in range(FILL_WRITERS)]).run()
    finally:
        engine.close()


def bench_command(config_file: Path, **options: object) -> list[str]:
    """Return the command line of `client bench`; `clients=16` becomes --clients=16."""
    given = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
    return [sys.executable, "-m", "client", "--config", str(config_file), "bench", "--json", *given]


@contextlib.contextmanager
def under_load(command: list[str], processes: int = 1, *, low_priority: bool = False) -> Iterator[None]:
    """Run the command in this number of processes during a `with` block. It must not end earlier."""
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    running = [subprocess.Popen(command, **quiet, start_new_session=low_priority) for _ in range(processes)]
    try:
        for process in running if low_priority else ():
            os.setpriority(os.PRIO_PROCESS, process.pid, 19)
            with contextlib.suppress(OSError):  # Linux may compare the priorities of whole sessions instead
                Path(f"/proc/{process.pid}/autogroup").write_text("19", encoding="utf-8")
        yield
        for process in running:
            if process.poll() is not None:
                raise RaftLabError(f"the load ended too early, with exit code {process.returncode}")
    finally:
        for process in running:
            process.terminate()
        for process in running:
            process.wait()
