"""Track all of a node's processes. A process group is not enough: each PostgreSQL child starts its own session."""

import os
import signal
import subprocess
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

PROC = Path("/proc")
MARKER = "RAFTLAB_NODE_FOLDER"  # set in a node's environment, and so inherited by its daemons
PARENT, SESSION, STARTED = 1, 3, 19  # columns of /proc/PID/stat after the name; see proc_pid_stat(5)


class ProcessInfo(NamedTuple):
    """A running process. `started` distinguishes it from a later process with the same PID."""

    pid: int
    parent: int
    session: int
    started: str


def running() -> list[ProcessInfo]:
    """All processes of this machine."""
    if not (PROC / "self").exists():
        return [*_from_ps()]
    entries = []
    for name in filter(str.isdigit, os.listdir(PROC)):  # noqa: PTH208  # called often
        with suppress(OSError, IndexError):  # it has exited
            fields = (PROC / name / "stat").read_bytes().rpartition(b")")[2].split()
            entries.append(ProcessInfo(int(name), int(fields[PARENT]), int(fields[SESSION]), fields[STARTED].decode()))
    return entries


def _from_ps() -> Iterator[ProcessInfo]:
    """List all processes with `ps`. On macOS, it does not show sessions, so the process group is used instead."""
    command = ["ps", "-axo", "pid=,ppid=,pgid=,lstart="]
    for line in subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines():
        pid, parent, group, started = line.split(maxsplit=3)
        yield ProcessInfo(int(pid), int(parent), int(group), started)


def with_descendants(roots: Iterable[ProcessInfo], entries: Sequence[ProcessInfo]) -> list[ProcessInfo]:
    """These processes and all their descendants, parents first."""
    children = defaultdict(list)
    for entry in entries:
        children[entry.parent].append(entry)
    chosen = {entry.pid: entry for entry in roots}
    found = [entry for entry in chosen.values() if entry.parent not in chosen]
    for entry in found:
        found += children.pop(entry.pid, ())
    return list(dict.fromkeys(found))


class ProcessTree:
    """A process that started its own session in `folder`, and all its descendants.

    A daemon leaves both its session and its parent. On Linux, this process then adopts it (`children.adopt_orphans`)
    and recognizes it by its environment or working directory.
    """

    def __init__(self, pid: int, folder: Path) -> None:
        self._pid, self._folder = pid, folder
        self._known: set[tuple[int, str]] = set()  # they may be orphaned before the next signal

    def members(self) -> list[int]:
        """The PIDs, parents first."""
        entries = running()
        found = with_descendants(filter(self._is_root, entries), entries)
        self._known = {(entry.pid, entry.started) for entry in found}
        return [entry.pid for entry in found]

    def send(self, name: signal.Signals) -> list[int]:
        """Send the signal to all processes, and return their IDs.

        Processes are stopped before they are killed, so that none can fork or react to another's death.
        """
        members = self._stop() if name in (signal.SIGSTOP, signal.SIGKILL) else self.members()
        _each(members, name)
        return members

    def _stop(self) -> list[int]:
        stopped: set[int] = set()
        while not stopped.issuperset(members := self.members()):
            _each(members, signal.SIGSTOP)
            stopped.update(members)
        return members

    def _is_root(self, entry: ProcessInfo) -> bool:
        if entry.session == self._pid or (entry.pid, entry.started) in self._known:
            return True
        return entry.parent == os.getpid() and self._is_daemon(PROC / str(entry.pid))

    def _is_daemon(self, process: Path) -> bool:
        with suppress(OSError):  # it has exited, or there is no /proc
            if os.fsencode(f"{MARKER}={self._folder}") in (process / "environ").read_bytes().split(b"\0"):
                return True
            # Setproctitle overwrites environ
            return (process / "cwd").readlink().is_relative_to(self._folder.resolve())
        return False


def _each(pids: Iterable[int], name: signal.Signals) -> None:
    for pid in pids:
        with suppress(ProcessLookupError, PermissionError):  # macOS raises PermissionError for a zombie
            os.kill(pid, name)
