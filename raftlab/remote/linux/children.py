"""Kill all descendants of this process, including orphans."""

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
from pathlib import Path

SET_CHILD_SUBREAPER = 36  # prctl: orphaned descendants are reparented to this process


def adopt_orphans() -> None:
    """Adopt all orphaned descendants, so that no daemon can escape (Linux)."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def kill_children() -> None:
    """Kill all children, then any orphans that they leave behind, until none remain."""
    while children := _children():
        for pid in children:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
            with contextlib.suppress(ChildProcessError):
                os.waitpid(pid, 0)


def _children() -> list[int]:
    tasks = Path("/proc/self/task")
    if tasks.exists():
        pids: list[int] = []
        for task in tasks.iterdir():
            with contextlib.suppress(OSError):  # the thread has just exited
                pids += map(int, (task / "children").read_text(encoding="utf-8").split())
        return pids
    with subprocess.Popen(["ps", "-axo", "pid=,ppid="], stdout=subprocess.PIPE, text=True) as ps:
        pairs = [line.split() for line in ps.communicate()[0].splitlines()]
    return [int(pid) for pid, parent in pairs if int(parent) == os.getpid() and int(pid) != ps.pid]


def environment() -> dict[str, str]:
    """The environment for the user's programs, with Python's output buffering disabled."""
    return {"PYTHONUNBUFFERED": "1", **os.environ}
