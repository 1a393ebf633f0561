"""List this machine's processes, find their descendants, and signal them.

It needs only the standard library, because it also runs in other people's pods and at each start of `raftctl lock`.
"""

# ruff: noqa: PTH110, PTH123, PTH208  # importing pathlib would slow down that start

import ctypes
import os
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

PROC = "/proc"
_STATE, _PARENT, _SESSION, _STARTED = 0, 1, 3, 19  # columns of /proc/PID/stat after the name; see proc_pid_stat(5)
_SET_PARENT_DEATH_SIGNAL, _SET_CHILD_SUBREAPER = 1, 36  # see prctl(2)


class ProcessInfo(NamedTuple):
    """A process. `started` distinguishes it from a later process with the same PID."""

    pid: int
    parent: int
    session: int
    started: str
    is_zombie: bool


def running() -> list[ProcessInfo]:
    """All processes of this machine."""
    return list(_from_proc() if os.path.exists(f"{PROC}/self") else _from_ps())


def _from_proc() -> Iterator[ProcessInfo]:
    for name in filter(str.isdigit, os.listdir(PROC)):
        with suppress(OSError, IndexError), open(f"{PROC}/{name}/stat", "rb") as stat:  # it may have exited
            fields = stat.read().rpartition(b")")[2].decode().split()
            parent, session = int(fields[_PARENT]), int(fields[_SESSION])
            yield ProcessInfo(int(name), parent, session, fields[_STARTED], fields[_STATE] == "Z")


def _from_ps() -> Iterator[ProcessInfo]:
    """List all processes but `ps` itself. On macOS, it does not show sessions, so the process group is used instead."""
    command = ["/bin/ps", "-axo", "pid=,ppid=,pgid=,stat=,lstart="]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as ps:
        lines = ps.communicate()[0].splitlines()
    for line in lines:
        pid, parent, group, state, started = line.split(maxsplit=4)
        if int(pid) != ps.pid:
            yield ProcessInfo(int(pid), int(parent), int(group), started, state.startswith("Z"))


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


def descendants() -> set[int]:
    """The PIDs of the live processes below this one."""
    entries = running()
    children = (entry for entry in entries if entry.parent == os.getpid())
    return {entry.pid for entry in with_descendants(children, entries) if not entry.is_zombie}


def send(targets: Iterable[int], signal_number: int) -> set[int]:
    """Signal these processes, and return those that were reached. A negative target is a process group."""
    reached = set()
    for target in targets:
        with suppress(ProcessLookupError, PermissionError):  # another user's process, or on macOS a zombie
            os.kill(target, signal_number)
            reached.add(target)
    return reached


def adopt_orphans() -> None:
    """Become the parent of each descendant whose own parent exits, so that no daemon can escape (Linux)."""
    _prctl(_SET_CHILD_SUBREAPER, 1)


def signal_at_parent_death(signal_number: int) -> None:
    """Have this signal sent to this process when its parent exits (Linux)."""
    _prctl(_SET_PARENT_DEATH_SIGNAL, signal_number)


def _prctl(option: int, value: int) -> None:
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(option, value, 0, 0, 0)
