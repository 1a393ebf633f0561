"""Run a cluster's node processes, and stop them when the lab exits, even on SIGKILL.

    python -m raftlab.clusters.processes

The first input line is the nodes' data directory, and the rest are calls (calls.py). A signal sent to a node reaches
all of its processes (process_tree.py).
"""

import asyncio
import contextlib
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Protocol

import msgspec

from raft_zmq.processes import adopt_orphans
from raftlab.base import steady_clock
from raftlab.clusters.calls import open_input, open_pipe, serve
from raftlab.clusters.linux.disk_faults import UnsyncedLoss, WatchedDisk
from raftlab.clusters.linux.own_stalls import Lateness
from raftlab.clusters.linux.process_tree import MARKER, ProcessTree, kill_children
from raftlab.clusters.linux.sockets import TcpConnection, connections_of, is_possible
from raftlab.clusters.programs import environment
from raftlab.verdict.reading.gather import OUTPUT
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.words import utc

OUTPUT_BYTES_MAX = 64 << 20  # per node
OUTPUT_LINE_BYTES_MAX = 64 << 10
DATA = "data"
POLL_S = 0.01
WITHOUT_DISK_S = 0.1  # how long a node outlives its disk in a power failure
STOP_S = 5.0  # grace period after SIGTERM
NOT_RUNNABLE = 126  # a shell's exit code for a program that cannot be executed
TIMESTAMP = re.compile(rb'(?<=^\{"ts":")[\w:.-]+')  # of a logged event
JUMP_S_MIN = 0.05  # a smaller difference between the clocks does not matter to the checks
NO_IO_URING = (
    "raftlab: io_uring is disabled in experiments with disk faults, because the lab cannot see its syncs. If the "
    "server needs it, select its synchronous I/O backend, or skip these experiments."
)


class StartCommand(msgspec.Struct, frozen=True):
    """How to start a node: its command, and its data directory, which is also its working directory."""

    name: str
    command: tuple[str, ...]
    folder: str


class NodeProcess:
    """One node. Disk faults can be injected only if it is `watched` (linux/disk_faults.py)."""

    def __init__(self, node: StartCommand, store: Callable[[str, bytes], None], watched: bool) -> None:
        self.node, self._is_watched = node, watched
        self._store = store  # takes the node's name and an output line
        self._process: subprocess.Popen[bytes] | None = None
        self._tree: ProcessTree | None = None
        self._reader: asyncio.Task[None] | None = None
        self._is_runnable = True
        self.disk = WatchedDisk(Path(node.folder))

    async def start(self) -> int:
        """Start the node with its existing data, unless it is running. Returns the PID; 0 if it cannot be executed."""
        if self._process and self.exit_code is None:
            return self.pid
        await self.end(signal.SIGKILL)  # clean up after a crash
        Path(self.node.folder).mkdir(parents=True, exist_ok=True)
        try:
            self._process = self.disk.start(self._run) if self._is_watched else self._run()
        except OSError as error:  # for example, a binary for another platform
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
        """The PID, which is also the session ID; 0 if there is no process."""
        return self._process.pid if self._process else 0

    @property
    def exit_code(self) -> int | None:
        """The exit code; None while the node is running."""
        if not self._is_runnable:
            return NOT_RUNNABLE
        return self._process.poll() if self._process else None

    def send(self, name: signal.Signals) -> None:
        """Send a signal to all processes of the node."""
        if self._tree:
            self._tree.send(name)

    async def end(self, name: signal.Signals) -> None:
        """Stop the node with this signal, escalating to SIGKILL, and wait until all its processes have exited."""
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


def _with_arrival_time(line: bytes) -> bytes:
    return f"{utc(steady_clock.now_s())} ".encode() + line


def _with_steady_time(line: bytes) -> bytes:
    """Correct an event's timestamp if the system clock has jumped, so that it matches the clients' history."""
    jump_s = steady_clock.jump_s()
    if abs(jump_s) < JUMP_S_MIN:
        return line
    return TIMESTAMP.sub(lambda logged: utc(to_unix_s(logged[0].decode()) - jump_s).encode(), line)


class ProcessControl(Protocol):
    """`NodeProcesses` as the lab sees it from another process: every call blocks, and structs travel as JSON."""

    def late_s(self) -> float: ...
    def begin(self, folder: str, names: Sequence[str], ending: str = OUTPUT) -> str: ...
    def start(self, nodes: Sequence[StartCommand], watched: bool = False) -> dict[str, int]: ...
    def restart(self, names: Sequence[str]) -> dict[str, int]: ...
    def end(self, names: Sequence[str], clean: bool, delete_data: bool) -> str: ...
    def lose_power(self, names: Sequence[str]) -> dict[str, object]: ...
    def sync_disks(self, names: Sequence[str]) -> str: ...
    def disk_problem(self, name: str) -> str: ...
    def change_disk(self, name: str, delay_s: float, fails: bool) -> int: ...
    def signal(self, names: Sequence[str], name: str) -> str: ...
    def connections(self) -> dict[str, object]: ...
    def ended(self) -> dict[str, int]: ...
    def close(self) -> None: ...


class NodeProcesses:
    """The methods that the lab calls remotely.

    Calls for other nodes are ignored, so they can be broadcast to all pods.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = self._output = folder
        self._processes: dict[str, NodeProcess] = {}
        self._ending = OUTPUT
        self._lateness = Lateness()

    def late_s(self) -> float:
        """This process's longest stall since the last call. Stalls delay the nodes' syncs and output."""
        return self._lateness.take()

    def begin(self, folder: str, names: Sequence[str], ending: str = OUTPUT) -> str:
        """From now on, store these nodes' output in this directory, in files with this suffix."""
        self._output, self._ending = Path(folder), ending
        for name in names:
            self._file(name).touch()  # it shows that the node exists, even if it prints nothing
        return ""

    def store(self, name: str, line: bytes) -> None:
        """Append a line to a node's output file. Lines without their own timestamp get their arrival time."""
        stamp = _with_arrival_time if self._ending == OUTPUT else _with_steady_time
        with self._file(name).open("ab") as file:
            if file.tell() < OUTPUT_BYTES_MAX:
                file.write(stamp(line) + b"\n")

    def _file(self, name: str) -> Path:
        return self._output / f"{name}{self._ending}"

    async def start(self, nodes: Sequence[dict[str, object]], watched: bool = False) -> dict[str, int]:
        """Start nodes for the first time. Returns their process IDs."""
        new = msgspec.convert(nodes, list[StartCommand])
        self._processes |= {node.name: NodeProcess(node, self.store, watched) for node in new}
        return await self.restart([node.name for node in new])

    async def restart(self, names: Sequence[str]) -> dict[str, int]:
        """Restart nodes that have exited, with their existing data. Returns their PIDs."""
        return {name: await self._processes[name].start() for name in names if name in self._processes}

    async def end(self, names: Sequence[str], clean: bool, delete_data: bool) -> str:
        """Kill nodes, or shut them down gracefully."""
        chosen = [process for name, process in self._processes.items() if name in names]
        for process in () if clean else chosen:  # stop all first, so that none sees another one die
            process.send(signal.SIGSTOP)
        await asyncio.gather(*(process.end(signal.SIGTERM if clean else signal.SIGKILL) for process in chosen))
        for process in chosen:
            if delete_data:
                shutil.rmtree(process.node.folder, ignore_errors=True)
        return ""

    async def lose_power(self, names: Sequence[str]) -> dict[str, UnsyncedLoss]:
        """Kill nodes and discard their unsynced data.

        The disks stop first. Otherwise, the pending syncs would complete while the lab is sending its signals, and hide
        that a node had acknowledged their writes too early.
        """
        disks = {name: process.disk for name, process in self._processes.items() if name in names}
        for disk in disks.values():
            disk.cut_power()
        await asyncio.sleep(WITHOUT_DISK_S)

        await self.end(names, clean=False, delete_data=False)
        return {name: disk.lose_unsynced() for name, disk in disks.items()}

    def sync_disks(self, names: Sequence[str]) -> str:
        """Mark everything that these nodes have written as synced."""
        for name in {*names} & {*self._processes}:
            self._processes[name].disk.sync()
        return ""

    def disk_problem(self, name: str) -> str:
        """Why disk faults cannot be injected into a node; "" if they can."""
        return self._processes[name].disk.problem if name in self._processes else ""

    def change_disk(self, name: str, delay_s: float, fails: bool) -> int:
        """Delay a node's syncs, or make them fail. Returns the number of syncs so far."""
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

    def connections(self) -> dict[str, list[TcpConnection]]:
        """The TCP connections of each running node."""
        running = {name: process.pid for name, process in self._processes.items() if process.exit_code is None}
        return connections_of(running) if is_possible() else {}

    def ended(self) -> dict[str, int]:
        """The exit codes of the nodes that have exited."""
        return {name: process.exit_code for name, process in self._processes.items() if process.exit_code is not None}

    async def close(self) -> None:
        """Kill the nodes and all their descendants, and delete their data."""
        await asyncio.gather(*(process.end(signal.SIGKILL) for process in self._processes.values()))
        kill_children()  # daemons that could not be attributed to a node
        shutil.rmtree(self._folder / DATA, ignore_errors=True)
        with contextlib.suppress(OSError):  # it still contains output files
            self._folder.rmdir()


async def main(new_nodes: Callable[[str], NodeProcesses]) -> None:
    """Run the nodes until the input closes. `new_nodes` gets the first input line."""
    adopt_orphans()
    first_line, calls = await open_input()
    nodes = new_nodes(first_line)
    try:
        await serve(calls, nodes)
    finally:
        await nodes.close()


if __name__ == "__main__":
    asyncio.run(main(lambda folder: NodeProcesses(Path(folder))))
