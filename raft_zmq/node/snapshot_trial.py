"""Restore a custom state machine's snapshot on trial, before it replaces the log.

The trial runs in another process, because two instances of a user's class may share state.
"""

import os
import subprocess
import sys
from pathlib import Path

from raft_zmq.errors import StorageError
from raft_zmq.node.memory_watch import MemoryWatch
from raft_zmq.state_machine.errors import SnapshotError

TRIAL_S = 60.0
USED_SHARE_MAX = 0.35  # of the memory limit; with the second copy, memory is still not full


def try_restore(state_machine: str, memory: MemoryWatch, file: Path) -> str:
    """Raise SnapshotError if the restore fails. Return "" if it works, or else why the trial was inconclusive."""
    if memory.used_bytes > USED_SHARE_MAX * memory.limit_bytes:
        return "a second copy of the state might not fit in memory"
    check = ["backup", f"--state-machine={state_machine}", "check", str(file.absolute())]
    try:
        done = subprocess.run(
            [sys.executable, "-P", "-m", "raft_zmq.cli.ctl", *check],
            env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=TRIAL_S,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        return str(error)
    reason = done.stderr.decode(errors="replace").strip().rpartition("\n")[2]
    if done.returncode == StorageError.exit_code:  # also the code of an uncaught exception
        raise SnapshotError(state_machine, reason)
    return f"exit code {done.returncode}: {reason}" if done.returncode else ""
