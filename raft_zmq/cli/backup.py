"""The `raftctl backup` and `raftctl restore` commands."""

import sys
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import BinaryIO

import click

from raft_zmq.cli.backup_check import check_backup
from raft_zmq.cli.backup_files import NAMES, SNAPSHOT_S, download, save, save_to_folder
from raft_zmq.cli.context import POLL_S, GlobalOptions, check_no_terminal, pass_control, wait_for_leader
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import NotDoneError, RejectedError, SettingsError
from raft_zmq.own_files import sync_output
from raft_zmq.state_machine.snapshot_format import revoked_in
from raft_zmq.storage.backup import explained_damage
from raft_zmq.storage.snapshot_file import SnapshotReader, verify
from raft_zmq.wire.client_messages import RestoreCluster

PART_BYTES = 256 << 10
JOIN_S = 30.0  # base timeout for the nodes to join, plus …
JOIN_BYTES_PER_S = 2 << 20  # … time for the first node to rebuild the data and for the others to copy it
_EMPTY_DISKS = (
    "Restore the backup into nodes with empty data directories, before running `raftctl init`. For a local cluster, "
    "use `raftctl local up --dir NEW_DIR --restore FILE`."
)
_JOINING = (
    "The other nodes are still joining, probably after an earlier restore. Do not delete anything; follow the "
    "progress with `raftctl status`."
)


@click.command()
@click.argument("names", nargs=-1, required=True, metavar="[check] FILE")
@click.option(
    "--keep",
    type=click.IntRange(1),
    help="Number of backups to keep. With this option, FILE is a directory, and each backup is named by its timestamp.",
)
@click.option(
    "--node",
    default="",
    show_default="the cluster",
    help="Node to back up directly, for a cluster without a leader. Newer writes held only by other nodes are not "
    "included.",
)
@click.option(
    "--state-machine",
    default="",
    show_default="the key-value store",
    help="Custom state machine (FILE.py:CLASS or MODULE:CLASS) that `check` uses to restore the backup.",
)
@pass_control
def backup(control: GlobalOptions, names: tuple[str, ...], keep: int | None, node: str, state_machine: str) -> None:
    """Back up all data and client sessions to FILE while online.

    The backup contains every write that was acknowledged before the command started. `raftctl backup check FILE`
    verifies that a backup can be restored, and works without a cluster. Use `-` as FILE to write to standard output,
    for example from a container.
    """
    if len(names) == 2 and names[0] == "check" and not keep:
        click.echo(_describe(Path(names[1]), state_machine))
        return
    if len(names) != 1 or names[0] == "check":
        raise click.UsageError("Expected `raftctl backup FILE` or `raftctl backup check FILE`.")
    if names[0] == "-" and not keep:
        check_no_terminal(sys.stdout, "(umask 077; kubectl exec POD -- raftctl backup - > FILE)")
        _print_backup(control.client(), node)
        return
    file = Path(names[0])
    if keep:
        file, meta = save_to_folder(control.client(), file, keep, node)
    else:
        meta = save(control.client(), file, node)
    click.echo(f"Saved {file}: all data{f' from {node}' if node else ''} up to entry {meta.index:,}, {_size(file)}.")


def _print_backup(client: RaftClient, node: str) -> None:
    written_bytes = 0
    for part in download(client, node):
        written_bytes += sys.stdout.buffer.write(part.data)
        if written_bytes >= part.total_bytes:
            sync_output()  # before the backup counts as saved


@click.command()
@click.argument("file", type=click.Path(path_type=Path, exists=True, dir_okay=False, allow_dash=True))
@click.option(
    "--time",
    type=click.DateTime(["%Y-%m-%dT%H:%M:%S%z"]),
    metavar="TIME",
    show_default="now",
    help="Time from which revisions and fencing tokens continue, if the backup was taken with a clock that was ahead.",
)
@pass_control
def restore(control: GlobalOptions, file: Path, time: datetime | None) -> None:
    """Create a new cluster from a backup.

    All nodes must be running with empty data directories; a cluster that already holds data is left unchanged. Clients
    that are waiting for a response must reconnect. Use `-` as FILE to read from standard input.
    """
    unix_time_s = time.timestamp() if time else 0.0
    if str(file) == "-":
        check_no_terminal(sys.stdin, "kubectl exec -i POD -- raftctl restore - < FILE")
        _restore(control.client(), sys.stdin.buffer, control.timeout_s, unix_time_s)
    else:
        check_file(file)
        restore_file(file, control.client(), control.timeout_s, unix_time_s)


def check_file(file: Path) -> None:
    """Raise InvalidBackupError if a restore would reject the backup."""
    _check_no_pipe(file)
    with explained_damage(file):
        verify(file)


def revoked_clients(file: Path) -> tuple[str, ...]:
    """Return the names that a cluster refuses once it is restored from this backup."""
    with explained_damage(file), SnapshotReader(file) as reader:
        return revoked_in(reader.chunks())


def restore_file(file: Path, client: RaftClient, timeout_s: float, unix_time_s: float = 0.0) -> None:
    """Create a cluster from this backup. Raises SettingsError if a node already has data."""
    with file.open("rb") as content:
        _restore(client, content, timeout_s, unix_time_s)


def _restore(client: RaftClient, content: BinaryIO, timeout_s: float, unix_time_s: float) -> None:
    size_bytes = send_backup(client, content, timeout_s, unix_time_s)
    click.echo("The data is restored on the first node. Waiting for the other nodes to join …")
    leader = wait_for_leader(client, lambda leader: not leader.learners, JOIN_S + size_bytes / JOIN_BYTES_PER_S)
    if leader is None:
        raise NotDoneError(
            "The data was restored, but this command could not confirm that all nodes have joined. A port forward "
            "can break when the node restarts. Forward the port again and run `raftctl status`."
        )
    click.echo(f"The cluster is running. Leader: {leader.node_id}")


def send_backup(client: RaftClient, content: BinaryIO, timeout_s: float, unix_time_s: float = 0.0) -> int:
    """Send a backup to the first node, which checks the whole file after the last part. Returns its size.

    The cluster continues at the latest of three times: `unix_time_s`, and those of this machine and of the node.
    """
    founder = _choose_founder(client, timeout_s)
    _wait_until_accepted(client, founder, timeout_s)
    offset, data = 0, content.read(PART_BYTES)
    while True:
        following = content.read(PART_BYTES)
        now_s = max(unix_time_s, client.host.unix_time_s())
        part = partial(RestoreCluster, offset=offset, data=data, last=not following, unix_time_s=now_s)
        client.ask(part, type(None), founder, SNAPSHOT_S, retry=False)
        if not following:
            return offset + len(data)
        offset, data = offset + len(data), following


def _choose_founder(client: RaftClient, timeout_s: float) -> str:
    """Return the address of the first node, if no node has data. Raises SettingsError."""
    nodes = client.survey(timeout_s=timeout_s)
    if silent := [node.name for node in nodes if node.status is None]:
        raise NotDoneError(
            f"No response from {', '.join(silent)}. Start all nodes, because any of them may hold data. If a machine "
            "is permanently lost, remove its node from `members` in the other nodes' settings and from `endpoints` "
            "in client.yaml. Then restart them."
        )
    if holders := [node.name for node in nodes if node.status and node.status.voters]:
        is_joining = any(node.status and len(node.status.voters) == 1 and node.status.learners for node in nodes)
        raise SettingsError(
            f"{', '.join(holders)} already {'has' if len(holders) == 1 else 'have'} cluster data, so nothing was "
            f"changed. {_JOINING if is_joining else _EMPTY_DISKS}"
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
    """Restore the backup in memory and describe it. Raises SettingsError and InvalidBackupError."""
    _check_no_pipe(file)
    if not file.exists():
        raise SettingsError(f"{file} does not exist. Check the path.")
    if file.is_dir():
        newest = max(file.glob(NAMES), default=None)
        raise SettingsError(
            f"{file} is a directory {f'whose latest backup is {newest}' if newest else 'with no backups'}."
        )
    replica = check_backup(file, state_machine)
    keys = "" if replica.store is None else f"{len(replica.store):,} keys and "
    return (
        f"{file} can be restored: {keys}{replica.sessions:,} client sessions, up to entry "
        f"{replica.last_applied:,}, {_size(file)}."
    )


def _check_no_pipe(file: Path) -> None:
    if str(file) == "-" or file.is_fifo():
        raise SettingsError(f"{file} is a pipe, but the check needs a seekable file. Save the backup to a file first.")


def _size(file: Path) -> str:
    return f"{file.stat().st_size / (1 << 20):.1f} MiB"
