"""Runs the processes of a cluster's nodes, and stops them when the lab exits, even by SIGKILL.

    python -m raftlab.remote.processes

The first line of the input is the folder for the data of the nodes, the others are calls (calls.py).
A signal for a node reaches all of its processes (process_tree.py).
"""

import asyncio
import contextlib
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from raftlab.checker.gather import OUTPUT
from raftlab.checker.words import utc
from raftlab.remote.calls import open_input, open_pipe, serve
from raftlab.remote.children import adopt_orphans, environment, kill_children
from raftlab.remote.disk import Disk, Loss
from raftlab.remote.lateness import Lateness
from raftlab.remote.process_tree import MARKER, ProcessTree
from raftlab.remote.sockets import Connection, connections_of, is_possible

OUTPUT_BYTES_MAX = 64 << 20  # of one node
OUTPUT_LINE_BYTES_MAX = 64 << 10
DATA = "data"
POLL_S = 0.01
STOP_S = 5.0  # how long a node may take to end after SIGTERM
NOT_RUNNABLE = 126  # the exit code of a shell for a program that the system cannot run
NO_IO_URING = (
    "raftlab: io_uring is disabled in experiments with disk faults, because the lab cannot see its syncs. If the "
    "server needs it, select its synchronous I/O backend, or skip these experiments."
)


class Program(msgspec.Struct, frozen=True):
    """How to start a node: its command, and the folder of its data, where it starts."""

    name: str
    command: tuple[str, ...]
    folder: str


class Process:
    """One node. Only the disk of a `watched` one can have faults (disk.py)."""

    def __init__(self, node: Program, store: Callable[[str, bytes], None], watched: bool) -> None:
        self.node, self._is_watched = node, watched
        self._store = store  # takes the name of the node and a line that it has printed
        self._process: subprocess.Popen[bytes] | None = None
        self._tree: ProcessTree | None = None
        self._reader: asyncio.Task[None] | None = None
        self._is_runnable = True
        self.disk = Disk(Path(node.folder))

    async def start(self) -> int:
        """Start it with the data that it has, unless it runs. Returns the process ID; 0 if the system cannot run it."""
        if self._process and self.exit_code is None:
            return self.pid
        await self.end(signal.SIGKILL)  # what a crash has left behind
        Path(self.node.folder).mkdir(parents=True, exist_ok=True)
        try:
            self._process = self.disk.start(self._run) if self._is_watched else self._run()
        except OSError as error:  # it is for another system, for example
            self._is_runnable = False
            self._store(self.node.name, f"Cannot run {self.node.command[0]}: {error.strerror}.".encode())
            return 0
        self._tree = ProcessTree(self._process.pid, Path(self.node.folder))
        self._reader = asyncio.create_task(self._read(await open_pipe(self._process.stdout, OUTPUT_LINE_BYTES_MAX)))
        return self._process.pid

    def _run(self) -> subprocess.Popen[bytes]:
        return subprocess.Popen(
            self.node.command,
            cwd=self.node.folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env={**environment(), MARKER: str(Path(self.node.folder))},
            start_new_session=True,
        )

    @property
    def pid(self) -> int:
        """The ID of the process, and of its session; 0 without one."""
        return self._process.pid if self._process else 0

    @property
    def exit_code(self) -> int | None:
        """The exit code; None while it runs."""
        if not self._is_runnable:
            return NOT_RUNNABLE
        return self._process.poll() if self._process else None

    def send(self, name: signal.Signals) -> None:
        """Send a signal to all processes of the node."""
        if self._tree:
            self._tree.send(name)

    async def end(self, name: signal.Signals) -> None:
        """Stop it with this signal, or at last with SIGKILL, and wait until all its processes have exited."""
        if not self._process or not self._tree:
            return
        if name != signal.SIGKILL:
            self.send(name)
            self.send(signal.SIGCONT)
            until_s = time.monotonic() + STOP_S
            while self.exit_code is None and time.monotonic() < until_s:
                await asyncio.sleep(POLL_S)
        killed = self._tree.send(signal.SIGKILL) if self._tree else []
        self._tree = None  # its process IDs can be reused
        self._process.wait()
        for pid in killed:
            with contextlib.suppress(ChildProcessError):  # only Linux lets this process adopt them
                os.waitpid(pid, 0)

    async def _read(self, stream: asyncio.StreamReader) -> None:
        while line := await _line(stream):
            self._store(self.node.name, line.rstrip(b"\r\n"))
        if self.disk.refused_io_uring and self._tree:  # the lab has not killed it
            self._store(self.node.name, NO_IO_URING.encode())


async def _line(stream: asyncio.StreamReader) -> bytes:
    """The next line, or a part of a very long one."""
    try:
        return await stream.readline()
    except ValueError:
        return await stream.read(OUTPUT_LINE_BYTES_MAX)


class Nodes:
    """The calls of the lab. Those for other nodes have no effect, so that all pods can get the same ones."""

    def __init__(self, folder: Path) -> None:
        self._folder = self._output = folder
        self._processes: dict[str, Process] = {}
        self._ending = OUTPUT
        self._lateness = Lateness()

    def late_s(self) -> float:
        """The longest time since the last call that this process was late. Syncs and output of nodes wait for it."""
        return self._lateness.take()

    def begin(self, folder: str, names: Sequence[str], ending: str = OUTPUT) -> str:
        """Store the output of these nodes in this folder from now on, in files with this ending."""
        self._output, self._ending = Path(folder), ending
        for name in names:
            self._file(name).touch()  # it shows that the node exists, even if it prints nothing
        return ""

    def store(self, name: str, line: bytes) -> None:
        """Write a line of a node to its file. Lines without a time of their own get that of their arrival."""
        time_of_arrival = f"{utc(time.time())} ".encode() if self._ending == OUTPUT else b""
        with self._file(name).open("ab") as file:
            if file.tell() < OUTPUT_BYTES_MAX:
                file.write(time_of_arrival + line + b"\n")

    def _file(self, name: str) -> Path:
        return self._output / f"{name}{self._ending}"

    async def start(self, nodes: Sequence[dict[str, object]], watched: bool = False) -> dict[str, int]:
        """Start nodes for the first time. Returns their process IDs."""
        new = msgspec.convert(nodes, list[Program])
        self._processes |= {node.name: Process(node, self.store, watched) for node in new}
        return await self.restart([node.name for node in new])

    async def restart(self, names: Sequence[str]) -> dict[str, int]:
        """Start nodes that have ended, with the data that they have. Returns their process IDs."""
        return {name: await self._processes[name].start() for name in names if name in self._processes}

    async def end(self, names: Sequence[str], clean: bool, delete_data: bool) -> str:
        """Kill nodes, or ask them to end."""
        chosen = [one for name, one in self._processes.items() if name in names]
        for one in () if clean else chosen:  # all at the same moment, so that none sees another one die
            one.send(signal.SIGSTOP)
        await asyncio.gather(*(one.end(signal.SIGTERM if clean else signal.SIGKILL) for one in chosen))
        for one in chosen:
            if delete_data:
                shutil.rmtree(one.node.folder, ignore_errors=True)
        return ""

    async def lose_power(self, names: Sequence[str]) -> dict[str, Loss]:
        """Kill nodes, and lose what they have not synced."""
        await self.end(names, clean=False, delete_data=False)
        return {name: one.disk.lose_unsynced() for name, one in self._processes.items() if name in names}

    def sync_disks(self, names: Sequence[str]) -> str:
        """Count everything that these nodes have written as synced."""
        for name in {*names} & {*self._processes}:
            self._processes[name].disk.sync()
        return ""

    def disk_problem(self, name: str) -> str:
        """Why the disk of a node cannot be broken; "" if it can."""
        return self._processes[name].disk.problem if name in self._processes else ""

    def change_disk(self, name: str, delay_s: float, fails: bool) -> int:
        """Delay the syncs of a node, or let them fail. Returns their number until now."""
        if name not in self._processes:
            return 0
        disk = self._processes[name].disk
        disk.delay_s, disk.fails = delay_s, fails
        return disk.syncs

    def signal(self, names: Sequence[str], name: str) -> str:
        """Send a signal such as SIGSTOP to all processes of the nodes."""
        for node in {*names} & {*self._processes}:
            self._processes[node].send(signal.Signals[name])
        return ""

    def connections(self) -> dict[str, list[Connection]]:
        """The TCP connections of each node that runs."""
        running = {name: one.pid for name, one in self._processes.items() if one.exit_code is None}
        return connections_of(running) if is_possible() else {}

    def ended(self) -> dict[str, int]:
        """The exit codes of the nodes that do not run."""
        return {name: one.exit_code for name, one in self._processes.items() if one.exit_code is not None}

    async def close(self) -> None:
        """End everything that the nodes have started, and delete their data."""
        await asyncio.gather(*(one.end(signal.SIGKILL) for one in self._processes.values()))
        kill_children()  # daemons that no node could be found for
        shutil.rmtree(self._folder / DATA, ignore_errors=True)
        with contextlib.suppress(OSError):  # an output is in it
            self._folder.rmdir()


async def main() -> None:
    """Run nodes until the input ends."""
    adopt_orphans()
    folder, calls = await open_input()
    nodes = Nodes(Path(folder))
    try:
        await serve(calls, nodes)
    finally:
        await nodes.close()


if __name__ == "__main__":
    asyncio.run(main())
