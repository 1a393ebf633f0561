"""The commands `raftctl backup` and `raftctl restore`."""

import sys
from functools import partial
from pathlib import Path
from typing import BinaryIO

import click

from raft_zmq.cli.backup_files import NAMES, SNAPSHOT_S, download, save, save_to_folder
from raft_zmq.cli.context import POLL_S, Control, check_no_terminal, pass_control, wait_for_leader
from raft_zmq.cli.data_directory import new_replica, read_backup
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import NotDoneError, RejectedError, SettingsError
from raft_zmq.settings import Settings
from raft_zmq.storage.backup import explained_damage
from raft_zmq.storage.snapshot_file import verify
from raft_zmq.wire.client_messages import RestoreCluster

PART_BYTES = 256 << 10
JOIN_S = 30.0  # for the nodes to join, and in addition …
JOIN_BYTES_PER_S = 2 << 20  # … for the first one to rebuild the data, and for the others to copy it
_EMPTY_DISKS = (
    "Restore the backup into nodes with empty data directories, before `raftctl init`. On one machine, use "
    "`raftctl local up --dir NEW_FOLDER --restore FILE`."
)
_JOINING = (
    "The other nodes are still joining it, as after a restore. Delete nothing, and follow the progress with "
    "`raftctl status`."
)


@click.command()
@click.argument("names", nargs=-1, required=True, metavar="[check] FILE")
@click.option(
    "--keep",
    type=click.IntRange(1),
    help="Maximum number of backups to keep. FILE is a folder, in which each backup gets the time as its name.",
)
@click.option(
    "--node",
    default="",
    show_default="the cluster",
    help="Node whose data to save as it is, for a cluster without a leader. Later writes of other nodes are missing.",
)
@click.option(
    "--state-machine",
    default="",
    show_default="the key-value store",
    help="Custom state machine of the nodes, as FILE.py:CLASS or MODULE:CLASS, with which `check` restores the backup.",
)
@pass_control
def backup(control: Control, names: tuple[str, ...], keep: int | None, node: str, state_machine: str) -> None:
    """Write all data and client sessions to FILE, while the cluster works.

    The backup contains every write that was acknowledged before the command. `raftctl backup check FILE` proves that a
    backup can be restored, and needs no cluster. `-` writes to standard output, for example from a container.
    """
    if len(names) == 2 and names[0] == "check" and not keep:
        click.echo(_describe(Path(names[1]), state_machine))
        return
    if len(names) != 1 or names[0] == "check":
        raise click.UsageError("Expected `raftctl backup FILE` or `raftctl backup check FILE`.")
    if names[0] == "-" and not keep:
        check_no_terminal(sys.stdout, "kubectl exec POD -- raftctl backup - > FILE")
        for part in download(control.client(), node):
            sys.stdout.buffer.write(part.data)
        return
    file = Path(names[0])
    if keep:
        file, meta = save_to_folder(control.client(), file, keep, node)
    else:
        meta = save(control.client(), file, node)
    click.echo(f"Saved {file}: all data{f' of {node}' if node else ''} up to entry {meta.index:,}, {_size(file)}.")


@click.command()
@click.argument("file", type=click.Path(path_type=Path, exists=True, dir_okay=False, allow_dash=True))
@pass_control
def restore(control: Control, file: Path) -> None:
    """Create a new cluster with the data of a backup. All nodes must run with empty disks.

    Clients that wait for a response must open new connections. A cluster that holds data is left as it is. `-` reads
    the backup from standard input.
    """
    if str(file) == "-":
        check_no_terminal(sys.stdin, "kubectl exec -i POD -- raftctl restore - < FILE")
        _restore(control.client(), sys.stdin.buffer, control.timeout_s)
    else:
        check_file(file)
        restore_file(file, control.client(), control.timeout_s)


def check_file(file: Path) -> None:
    """Raise InvalidBackupError if a restore would reject the backup."""
    _check_no_pipe(file)
    with explained_damage(file):
        verify(file)


def restore_file(file: Path, client: RaftClient, timeout_s: float) -> None:
    """Create a cluster with the data of this backup. Raises SettingsError if a node has data."""
    with file.open("rb") as content:
        _restore(client, content, timeout_s)


def _restore(client: RaftClient, content: BinaryIO, timeout_s: float) -> None:
    founder = _choose_founder(client, timeout_s)
    _wait_until_accepted(client, founder, timeout_s)
    size_bytes = _send(client, founder, content)
    click.echo("The first node has the data. Waiting until all of them have joined …")
    leader = wait_for_leader(client, lambda leader: not leader.learners, JOIN_S + size_bytes / JOIN_BYTES_PER_S)
    if leader is None:
        raise NotDoneError(
            "The data is restored, but this command does not see that all nodes have joined. A forwarded port can end "
            "when the node starts again. Forward the port again, and run `raftctl status`."
        )
    click.echo(f"The cluster runs. Leader: {leader.node_id}")


def _send(client: RaftClient, founder: str, content: BinaryIO) -> int:
    """Send a backup to the node, which checks the whole file after the last part. Returns its size."""
    offset, data = 0, content.read(PART_BYTES)
    while True:
        following = content.read(PART_BYTES)
        part = partial(RestoreCluster, offset=offset, data=data, last=not following)
        client.ask(part, type(None), founder, SNAPSHOT_S, retry=False)
        if not following:
            return offset + len(data)
        offset, data = offset + len(data), following


def _choose_founder(client: RaftClient, timeout_s: float) -> str:
    """Return the address of the first node, if no node has data. Raises SettingsError."""
    nodes = client.survey(timeout_s=timeout_s)
    if silent := [node.name for node in nodes if node.status is None]:
        raise NotDoneError(
            f"No response from {', '.join(silent)}. Start all nodes: one of them may have data. If a machine is gone "
            "for good, remove its node from `members` in the settings of the others, and from `endpoints` in "
            "client.yaml. Then restart them."
        )
    if holders := [node.name for node in nodes if node.status and node.status.voters]:
        is_joining = any(node.status and len(node.status.voters) == 1 and node.status.learners for node in nodes)
        raise SettingsError(
            f"{', '.join(holders)} {'has' if len(holders) == 1 else 'have'} data of a cluster, which stays as it is. "
            f"{_JOINING if is_joining else _EMPTY_DISKS}"
        )
    return nodes[0].address


def _wait_until_accepted(client: RaftClient, founder: str, timeout_s: float) -> None:
    """Send an empty part until the node knows that no other initial member has data, which takes a moment."""
    until_s = client.host.now_s() + timeout_s
    while True:
        try:
            client.ask(partial(RestoreCluster, offset=0, data=b""), type(None), founder)
        except RejectedError as error:
            if error.kind != "not_ready" or client.host.now_s() > until_s:
                raise
            client.host.sleep(POLL_S)
        else:
            return


def _describe(file: Path, state_machine: str) -> str:
    """Restore the backup in memory, and describe it. Raises SettingsError without one, and InvalidBackupError."""
    _check_no_pipe(file)
    if not file.exists():
        raise SettingsError(f"There is no file {file}. Check its name.")
    if file.is_dir():
        newest = max(file.glob(NAMES), default=None)
        raise SettingsError(f"{file} is a folder {f'with the backup {newest}' if newest else 'without backups'}.")
    with explained_damage(file):
        replica, _ = read_backup(file, replica=new_replica(Settings(state_machine=state_machine)))
    keys = "" if replica.store is None else f"{len(replica.store):,} keys and "
    return (
        f"{file} can be restored: {keys}{replica.sessions:,} client sessions, up to entry "
        f"{replica.last_applied:,}, {_size(file)}."
    )


def _check_no_pipe(file: Path) -> None:
    if str(file) == "-" or file.is_fifo():
        raise SettingsError(f"{file} is a pipe, but the check reads a backup from both ends. Save it to a file first.")


def _size(file: Path) -> str:
    return f"{file.stat().st_size / (1 << 20):.1f} MiB"
