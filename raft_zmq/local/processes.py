"""Start and stop the processes of a local cluster.

A running node holds a lock on its PID file. A copy of the directory has no such locks, so commands run on the copy
never stop the original's processes.
"""

import contextlib
import fcntl
import os
import signal
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import IO

from raft_zmq.errors import OutcomeUnknownError
from raft_zmq.local.folder import LocalCluster, LocalNode, write_node_settings
from raft_zmq.waiting import wait

STOP_TIMEOUT_S = 10.0
LOCK_TIMEOUT_S = 1.0


def spawn(directory: Path, cluster: LocalCluster, node: LocalNode) -> None:
    """Start a node's process, which outlives this command."""
    settings_file = write_node_settings(directory, cluster, node)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("RAFT_")}
    with _locked_pid_file(directory, node) as pid_file, (directory / f"{node.node_id}.log").open("ab") as log:
        process = subprocess.Popen(
            [sys.executable, "-P", "-m", "raft_zmq.cli.node", "--config", str(settings_file)],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            env=environment,
            pass_fds=[pid_file.fileno()],  # the node holds the lock until it exits
            start_new_session=True,  # Ctrl-C must stop this command, not the nodes
        )
        pid_file.write(str(process.pid))
    process.returncode = 0  # suppresses Python's warning about a still-running subprocess


def process_id(directory: Path, node: LocalNode) -> int:
    """Return the node's process ID, or 0 if it is not running (its PID file is not locked)."""
    try:
        file = (directory / f"{node.node_id}.pid").open()
    except FileNotFoundError:
        return 0
    with file:
        pid = int(file.read() or 0)
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return pid
    if pid:
        with contextlib.suppress(ChildProcessError):
            os.waitpid(pid, os.WNOHANG)  # reap the zombie
    return 0


def send_signal(directory: Path, node: LocalNode, name: signal.Signals) -> None:
    """Send a signal to the node, if it is running."""
    if pid := process_id(directory, node):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, name)


def stop_processes(directory: Path, nodes: Sequence[LocalNode]) -> None:
    """Send SIGTERM to all nodes, then SIGKILL to those that do not stop in time."""
    for name in (signal.SIGTERM, signal.SIGKILL):
        for node in nodes:
            send_signal(directory, node, name)
            send_signal(directory, node, signal.SIGCONT)  # a paused process does not handle SIGTERM
        if wait(lambda: not any(process_id(directory, node) for node in nodes), STOP_TIMEOUT_S):
            return


def _locked_pid_file(directory: Path, node: LocalNode) -> IO[str]:
    """Open and lock the PID file; another command may lock it briefly to read it."""
    file = (directory / f"{node.node_id}.pid").open("a")

    def locked() -> bool:
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return True
        return False

    if not wait(locked, LOCK_TIMEOUT_S):
        file.close()
        raise OutcomeUnknownError(
            f"Another command is starting node {node.node_id} in {directory}. Wait for it to finish."
        )
    file.truncate(0)
    return file
