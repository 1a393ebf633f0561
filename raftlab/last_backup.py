"""`python -m raftlab.last_backup`, with which the playbooks save the data of nodes that they are about to delete.

The nodes may be stopped, starting, or without a majority. Only `raftctl` talks to them, in a pod or on this machine.
"""

import contextlib
import json
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import click

from raft_zmq.cli.backup import check_file
from raft_zmq.cli.backup_files import MODE
from raft_zmq.client import command_line
from raft_zmq.errors import RaftLabError
from raft_zmq.local import cluster, folder
from raft_zmq.local.processes import process_id
from raft_zmq.own_files import replacing
from raft_zmq.waiting import wait
from raftlab.remote import programs
from raftlab.remote.kubernetes.objects import name_of
from raftlab.remote.kubernetes.pods import find_nodes
from raftlab.remote.kubernetes.release import Release, release_name_option, release_options

Status = Mapping[str, Any]  # as JSON, because the nodes may be of an earlier version

PAUSE_S = 1.0
LEADER_SHARE = 0.5  # of the timeout. Without a majority, every backup takes this long.


class Nodes:
    """The nodes of one cluster, each with the command that runs `raftctl` for it."""

    def __init__(self, raftctl: Mapping[str, Sequence[str]]) -> None:
        self._raftctl = raftctl
        self.names = list(raftctl)
        self.problems: dict[str, str] = {}  # the last error of each node

    def statuses(self) -> list[Status]:
        """The status of each node that responds."""
        found: dict[str, Status] = {}
        for name, raftctl in self._raftctl.items():
            if name not in found:
                output, self.problems[name] = programs.capture([*raftctl, "--timeout-s=2", "status", "--json"])
                found |= {node["node_id"]: node["status"] for node in json.loads(output or "[]") if node["status"]}
        return [found[name] for name in self.names if name in found]

    def download(self, name: str, options: Sequence[str], file: Path) -> None:
        """Save what `raftctl backup` sends. Raises RaftLabError unless that is an intact backup."""
        command = [*self._raftctl[name], "--timeout-s=30", "backup", *options, "-"]
        with replacing(file, MODE) as new, new.open("wb") as output:
            done = subprocess.run(command, stdout=output, stderr=subprocess.PIPE, text=True, errors="replace")
            if done.returncode:
                raise RaftLabError(done.stderr.strip())

            os.fsync(output.fileno())
            check_file(new)


def local_nodes(directory: Path) -> Nodes:
    """Start each stopped node that can start. `raftctl local up` would need all of them."""
    nodes = folder.load(directory).nodes
    problems = []
    for node in nodes:
        if not process_id(directory, node):
            try:
                cluster.start(directory, node.node_id)
            except RaftLabError as error:
                problems.append(str(error))

    if len(problems) == len(nodes):
        raise RaftLabError(f"{problems[0]}\nThe nodes must start as they did before. Correct this, and try again.")

    raftctl = [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={directory / 'client.yaml'}"]
    return Nodes({node.node_id: raftctl for node in nodes})


def pods(release: Release) -> Nodes:
    nodes = find_nodes(release)
    names = [f"{name_of(nodes)}-{number}" for number in range(nodes["spec"]["replicas"])]
    return Nodes({name: [*release.command, "exec", name, "--container=raft", "--", "raftctl"] for name in names})


def save(nodes: Nodes, file: Path, timeout_s: float) -> str:
    """Save the cluster's data, or else that of the most up-to-date node. Says what it saved, or raises RaftLabError."""
    if not nodes.names:
        raise RaftLabError("The release has no pods, but may have volumes. Scale it up again.")
    statuses = wait(nodes.statuses, timeout_s, PAUSE_S)
    if not statuses:
        problems = dict.fromkeys(nodes.problems.values())
        raise RaftLabError("\n".join([f"No node responded within {timeout_s:g} s.", *problems]))
    if len(statuses) == len(nodes.names) and not _with_data(statuses):
        return "The nodes have no data, so they need no backup."

    saved = f"Saved a backup in {os.path.relpath(file)}."
    if leader := _leader(statuses) or wait(lambda: _leader(nodes.statuses()), timeout_s * LEADER_SHARE, PAUSE_S):
        with contextlib.suppress(RaftLabError):
            nodes.download(leader, [], file)
            return saved

    name = _save_one_node(nodes, file)
    return f"{saved} It has the data of {name} alone, because the cluster is not working, and may lack the last writes."


def _save_one_node(nodes: Nodes, file: Path) -> str:
    """Try the nodes in the order of their logs (§5.4.1), and return the first one that provides a backup."""
    holders = _with_data(nodes.statuses())
    holders.sort(key=lambda status: (status["last_log_term"], status["last_log_index"]), reverse=True)

    problems = []
    for status in holders:
        name: str = status["node_id"]
        try:
            nodes.download(name, [f"--node={name}"], file)
        except RaftLabError as error:
            problems.append(str(error))
        else:
            return name
    raise RaftLabError("\n".join(problems) or "The nodes that respond have no data, and the others may have some.")


def _with_data(statuses: list[Status]) -> list[Status]:
    return [status for status in statuses if status["last_log_index"]]


def _leader(statuses: list[Status]) -> str:
    return next((status["node_id"] for status in statuses if status["role"] == "leader"), "")


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--dir", "directory", type=click.Path(path_type=Path), help="Directory of local nodes.")
@release_options
@release_name_option
@click.option("--timeout-s", type=float, required=True, help="Maximum time to wait for the first node.")
def last_backup(
    file: Path, directory: Path | None, context: str, namespace: str, release: str, timeout_s: float
) -> None:
    """Save a backup of local nodes or of a release in FILE."""
    nodes = local_nodes(directory) if directory else pods(Release(context, namespace, release))
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        click.echo(save(nodes, file, timeout_s))
    except OSError as error:
        raise RaftLabError(f"Cannot write {file}: {error.strerror}.") from None


if __name__ == "__main__":
    command_line.run(last_backup, "backup")
