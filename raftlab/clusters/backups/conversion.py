"""`python -m raftlab.clusters.backups.conversion`, with which restore.yml makes a backup from a copy of volumes."""

import shutil
import tempfile
from pathlib import Path
from typing import NamedTuple

import click

from raft_zmq.cli.backup_files import MODE
from raft_zmq.cli.data_directory import check_data, recover
from raft_zmq.client import command_line
from raft_zmq.core.membership import Membership
from raft_zmq.errors import RaftLabError, SettingsError, StorageError
from raft_zmq.own_files import check_target, replacing
from raft_zmq.storage import identity as identities
from raft_zmq.storage.disk import REAL_DISK
from raft_zmq.storage.snapshot_file import META
from raft_zmq.storage.snapshots import SnapshotStore
from raft_zmq.storage.storage import Storage
from raftlab.clusters import programs

_BY_HAND = "Unpack it with `tar -xf`, and see --recover in `raft-node --help`."


class NodeData(NamedTuple):
    """An intact data directory."""

    last_entry: tuple[int, int]  # term and index, which order the logs (§5.4.1)
    node_id: str
    directory: Path
    membership: Membership


def convert(copy: Path, backup: Path) -> str:
    """Save the state of the most up-to-date node, and describe it. The copy stays unchanged."""
    check_target(backup, META, "a backup")
    with tempfile.TemporaryDirectory(dir=backup.parent) as folder:
        unpacked = programs.run(["tar", "-xzf", str(copy.absolute()), "-C", folder])
        if unpacked.returncode:
            raise SettingsError(f"Cannot unpack {copy}: {unpacked.stderr.strip()}")

        nodes = _current_members(Path(folder), copy)
        newest = max(nodes)
        try:
            recover(newest.directory)
        except RaftLabError as error:
            raise SettingsError(
                f"Cannot rebuild a key-value store from {copy}: {error}\n"
                f"It may be the copy of a custom state machine. {_BY_HAND}"
            ) from error

        snapshots = SnapshotStore(newest.directory, REAL_DISK)
        with replacing(backup, MODE) as new:
            shutil.copyfile(snapshots.path_of(snapshots.newest), new)

    saved = f"Saved {backup} from the data of {newest.node_id}, which has the most up-to-date log."
    voters = {member.node_id for member in (*newest.membership.voters, *newest.membership.outgoing)}
    if missing := sorted(voters - {node.node_id for node in nodes}):
        return f"{saved} The copy has no intact data of {', '.join(missing)}, so writes held only there are lost."
    return saved


def _current_members(folder: Path, copy: Path) -> list[NodeData]:
    """Read the members' data directories below `folder`, except those that a recovery has left behind.

    Raises SettingsError unless they belong to exactly one cluster.
    """
    nodes = [node for file in folder.rglob(identities.IDENTITY_FILE) if (node := _read_member(file.parent))]
    superseded = {cluster for node in nodes for cluster in node.membership.predecessors}
    nodes = [node for node in nodes if node.membership.bootstrap_id not in superseded]

    if not nodes:
        raise SettingsError(f"{copy} has no intact data of a Raft node. `tar -tf` lists its files.")
    if len({node.membership.bootstrap_id for node in nodes}) > 1:
        raise SettingsError(f"{copy} has the data of several clusters. {_BY_HAND}")
    return nodes


def _read_member(directory: Path) -> NodeData | None:
    """Read a node's data directory; None if the data is corrupt, or if the node is not a member of a cluster."""
    try:
        check_data(directory)
        identity = identities.read(directory)
        assert identity is not None
        with Storage(directory, cluster_id=identity.cluster_id, node_id=identity.node_id) as storage:
            stored = storage.stored
    except StorageError as error:
        click.echo(f"Skipped a volume: {error}")
        return None

    _, membership = stored.memberships()[-1]
    members = (*membership.voters, *membership.outgoing, *membership.learners)
    if identity.node_id not in {member.node_id for member in members}:
        return None

    ends = [
        (stored.snapshot_term, stored.snapshot_index),
        *((entry.term, entry.index) for entry in stored.entries[-1:]),
    ]
    return NodeData(max(ends), identity.node_id, directory, membership)


@click.command()
@click.argument("copy", type=click.Path(path_type=Path, exists=True))
@click.argument("backup", type=click.Path(path_type=Path))
def conversion(copy: Path, backup: Path) -> None:
    """Write BACKUP from the volumes in COPY."""
    try:
        click.echo(convert(copy, backup))
    except OSError as error:
        raise SettingsError(f"Cannot write {backup}: {error.strerror}. Move the copy to another directory.") from None


if __name__ == "__main__":
    command_line.run(conversion, "restore")
