"""Map a function over items in parallel worker processes, each of which is confined to its own folder."""

import multiprocessing
import os
import signal
import tempfile
import threading
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.base.worker_context import worker_context
from raftlab.classroom.confinement import confine_process


def cores() -> int:
    """The number of cores that this process may use."""
    return os.process_cpu_count() or 1


def in_order[Item, Outcome](
    function: Callable[[Item], Outcome], items: Sequence[Item], jobs: int
) -> Generator[Outcome]:
    """Yield the results in input order. Closing the generator terminates all workers. Raises SettingsError."""
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch,  # a terminated worker cannot clean up
        ProcessPoolExecutor(jobs, worker_context(), _start_worker, (scratch,)) as pool,
    ):
        try:
            for future in [pool.submit(function, item) for item in items]:
                yield future.result()
        except BrokenProcessPool:
            raise SettingsError(
                "A grading process was killed, possibly because it ran out of memory. Finished rows were saved. Run "
                "the command again with a lower --jobs."
            ) from None
        except BaseException:
            pool.terminate_workers()  # the pool would wait for the running items
            raise


def _start_worker(scratch: str) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent handles Ctrl-C
    confine_process(Path(tempfile.mkdtemp(dir=scratch)))
    threading.Thread(target=_exit_with_parent, daemon=True).start()


def _exit_with_parent() -> None:
    parent = multiprocessing.parent_process()
    assert parent
    parent.join()
    os._exit(1)
