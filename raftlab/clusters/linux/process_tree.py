"""Track all of a node's processes. A process group is not enough: each PostgreSQL child starts its own session."""

import os
import signal
from contextlib import suppress
from pathlib import Path

from raft_zmq.processes import PROC, ProcessInfo, running, send, with_descendants

MARKER = "RAFTLAB_NODE_FOLDER"  # set in a node's environment, and so inherited by its daemons


class ProcessTree:
    """A process that started its own session in `folder`, and all its descendants.

    A daemon leaves both its session and its parent. On Linux, this process then adopts it (`adopt_orphans`)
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
        send(members, name)
        return members

    def _stop(self) -> list[int]:
        stopped: set[int] = set()
        while not stopped.issuperset(members := self.members()):
            send(members, signal.SIGSTOP)
            stopped.update(members)
        return members

    def _is_root(self, entry: ProcessInfo) -> bool:
        if entry.session == self._pid or (entry.pid, entry.started) in self._known:
            return True
        return entry.parent == os.getpid() and self._is_daemon(Path(PROC, str(entry.pid)))

    def _is_daemon(self, process: Path) -> bool:
        with suppress(OSError):  # it has exited, or there is no /proc
            if os.fsencode(f"{MARKER}={self._folder}") in (process / "environ").read_bytes().split(b"\0"):
                return True
            # Setproctitle overwrites environ
            return (process / "cwd").readlink().is_relative_to(self._folder.resolve())
        return False


def kill_children() -> None:
    """Kill all children of this process, then any orphans that they leave behind, until none remain."""
    while children := send((entry.pid for entry in running() if entry.parent == os.getpid()), signal.SIGKILL):
        for pid in children:
            with suppress(ChildProcessError):
                os.waitpid(pid, 0)
