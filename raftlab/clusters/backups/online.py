"""Backups from running nodes. Only `raftctl` talks to them, in a pod or on this machine."""

import json
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, Self

from raft_zmq.cli.backup import check_file
from raft_zmq.cli.backup_files import MODE
from raft_zmq.errors import RaftLabError
from raft_zmq.own_files import replacing
from raft_zmq.waiting import wait
from raftlab.clusters import programs
from raftlab.clusters.kubernetes.release import Release

Status = Mapping[str, Any]  # as JSON, because the nodes may be of an earlier version

PAUSE_S = 1.0


class OnlineNodes:
    """The nodes of one cluster. Each of the commands runs `raftctl`, which reaches all of them."""

    def __init__(self, commands: Sequence[Sequence[str]], timeout_s: float) -> None:
        self._commands = commands
        self._raftctl: Sequence[str] = ()
        self.timeout_s = timeout_s

    @classmethod
    def in_pods(cls, release: Release, pods: Iterable[str], timeout_s: float) -> Self:
        return cls([[*release.command, "exec", pod, "--container=raft", "--", "raftctl"] for pod in pods], timeout_s)

    def statuses(self) -> list[Status]:
        """The status of each node that responds. Raises RaftLabError if none does."""
        problem = "The release has no pods."
        # The command that worked last goes first, because a pod on a stopped machine costs a timeout each time.
        for raftctl in sorted(self._commands, key=lambda command: command != self._raftctl):
            output, problem = programs.capture([*raftctl, "--timeout-s=2", "status", "--json"], self.timeout_s)
            if found := [node["status"] for node in json.loads(output or "[]") if node["status"]]:
                self._raftctl = raftctl
                return found
        raise RaftLabError(f"No node responded: {problem}")

    def download(self, file: Path, *options: str) -> None:
        """Save a backup, with the command that last read the statuses. Raises RaftLabError unless it is intact."""
        command = [*self._raftctl, f"--timeout-s={self.timeout_s}", "backup", *options, "-"]
        with replacing(file, MODE) as new, new.open("wb") as output:
            done = subprocess.run(command, stdout=output, stderr=subprocess.PIPE, text=True, errors="replace")
            if done.returncode:
                raise RaftLabError(done.stderr.strip())

            check_file(new)


def back_up(nodes: OnlineNodes, file: Path, wait_s: float = 0) -> str:
    """Save all acknowledged writes, and say so. Raises RaftLabError if there is no leader within `wait_s`."""
    if not wait(lambda: any(status["role"] == "leader" for status in nodes.statuses()), wait_s, PAUSE_S):
        raise RaftLabError("The cluster has no leader.")

    nodes.download(file)
    return "Saved a backup."


def back_up_any_node(nodes: OnlineNodes, file: Path) -> str:
    """Save a backup from the cluster, or else from the most up-to-date node that can provide one (§5.4.1).

    This is for volumes that cannot be copied. Returns a message for the user, or raises RaftLabError.
    """
    try:
        return back_up(nodes, file, nodes.timeout_s)
    except RaftLabError as error:
        problems = [str(error)]

    holders = [status for status in nodes.statuses() if status["last_log_index"]]
    holders.sort(key=lambda status: (status["last_log_term"], status["last_log_index"]), reverse=True)
    for status in holders:
        try:
            nodes.download(file, f"--node={status['node_id']}")
        except RaftLabError as error:
            problems.append(str(error))
        else:
            return f"Saved a backup of {status['node_id']} alone, which may lack the broken cluster's last writes."
    raise RaftLabError("\n".join(problems))


def are_empty(nodes: OnlineNodes, count: int) -> bool:
    """Whether this many nodes respond, and none has ever been part of a cluster."""
    return [status["last_log_index"] for status in nodes.statuses()] == [0] * count
