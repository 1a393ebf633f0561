"""Offline operations on a stopped node's data directory: `raft-node --check-data` and `raft-node --recover`."""

from collections.abc import Iterable
from pathlib import Path

import msgspec

from raft_zmq.core.membership import Member, Membership, encode
from raft_zmq.core.messages import Entry, EntryKind, HardState
from raft_zmq.host import REAL_HOST, Host
from raft_zmq.node.memory_gauge import MemoryGauge
from raft_zmq.node.trimming_load import TrimmingLoad
from raft_zmq.requests.administration import BOOTSTRAP_ID_BYTES
from raft_zmq.settings import Settings, parse_members
from raft_zmq.state_machine.loading import new_machine
from raft_zmq.state_machine.replica import Replica
from raft_zmq.state_machine.revisions import floor_at
from raft_zmq.state_machine.version_1 import spoken_version
from raft_zmq.storage import identity as identities
from raft_zmq.storage.backup import BACKUP_FILE, TIME_FILE
from raft_zmq.storage.disk import REAL_DISK, Disk, read_file
from raft_zmq.storage.errors import DataDirectoryError
from raft_zmq.storage.replay import read_log
from raft_zmq.storage.snapshot_file import SnapshotReader, verify
from raft_zmq.storage.snapshots import SnapshotStore
from raft_zmq.storage.storage import DISCARDED_FILE, OUTDATED_FILE, Storage, check_complete
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION

LOST_ENTRIES_MAX = 1 << 40


def new_replica(settings: Settings) -> Replica:
    """Create an empty replica with the configured state machine. Raises SettingsError."""
    replica = Replica(new_machine(settings.state_machine), survives_errors=settings.on_apply_error == "continue")
    replica.history.bytes_max = 0  # no watchers
    return replica


def check_data(directory: Path, disk: Disk = REAL_DISK) -> str:
    """Read all files without changing anything, and describe the result.

    Raises CorruptionError if the data is corrupt, and DataDirectoryError if this is not a data directory or it is in
    use.
    """
    descriptor = identities.lock(directory, read_only=True, disk=disk)
    try:
        if disk.exists(directory / DISCARDED_FILE):
            raise DataDirectoryError(
                f"{directory} is missing entries that its node acknowledged. Start the node: it will discard this "
                "data and copy it from the other nodes."
            )
        snapshots = SnapshotStore(directory, disk)
        if snapshots.newest.index:
            verify(snapshots.path_of(snapshots.newest), disk)
        replay = read_log(directory, disk, lambda so_far: so_far.forget_up_to(snapshots.newest.index))
        check_complete(directory, identities.read(directory, disk), replay, snapshots.newest.index)
    finally:
        disk.close_file(descriptor)
    return f"No corruption found. The last entry has index {replay.last[0]} and term {replay.last[1]}."


def recover(directory: Path, disk: Disk = REAL_DISK, host: Host = REAL_HOST, replica: Replica | None = None) -> str:
    """Recover a cluster that lost half or more of its disks from one node's data, and describe the result.

    The node becomes the only voter. The other members become empty learners, which are promoted once they have caught
    up. A new bootstrap ID fences off nodes that still hold the old cluster's data. The log is deleted, because its
    configurations carry the old ID. `replica` is an empty replica of the node's state machine (default: the key-value
    store). Raises DataDirectoryError if the directory is empty or in use, and CorruptionError if the data is corrupt.
    """
    check_data(directory, disk)
    identity = identities.read(directory, disk)
    if identity is None:
        raise DataDirectoryError(f"{directory} contains no node data. Choose the data directory of a stopped node.")
    replica = replica or new_replica(Settings())
    with Storage(
        directory,
        cluster_id=identity.cluster_id,
        node_id=identity.node_id,
        disk=disk,
        replica=TrimmingLoad(replica, MemoryGauge()),
        old_bytes_max=0,
    ) as storage:
        _, old = storage.stored.memberships()[-1]
        voters = (msgspec.structs.replace(member, auto_promote=True) for member in (*old.outgoing, *old.voters))
        new = _membership_with_sole_voter(
            identity, (*old.learners, *voters), host, (*old.predecessors, old.bootstrap_id)
        )
        new = msgspec.structs.replace(new, protocol_version=spoken_version(old))  # a rollback stays possible
        replica.apply([entry for entry in storage.stored.entries if entry.index > replica.last_applied])  # uncommitted
        last_index = replica.last_applied
        floor = floor_at(host.unix_time_s())
        if floor <= replica.history.revision:  # the clock is wrong, which must not prevent a recovery
            floor = replica.history.revision + LOST_ENTRIES_MAX
        _write_snapshot(storage, replica, storage.stored.hard_state.current_term + 1, new, floor)
    disk.unlink(directory / OUTDATED_FILE)
    names = ", ".join(member.node_id for member in new.learners) or "no other node"
    return (
        f"Recovered the cluster from the data on {identity.node_id}, up to entry {last_index}. Start that node, then "
        f"start {names} with empty data directories."
    )


def use_backup(settings: Settings, disk: Disk = REAL_DISK, host: Host = REAL_HOST) -> None:
    """If the node has received a backup, make it the only voter of a new cluster with this data.

    The other initial members become empty learners. See `recover`.
    """
    directory = Path(settings.data_dir)
    backup, time_file = directory / BACKUP_FILE, directory / TIME_FILE
    if not disk.exists(backup):
        return
    with Storage(directory, cluster_id=settings.cluster_id, node_id=settings.node_id, disk=disk) as storage:
        if not storage.snapshots.newest.index:  # otherwise, only the last step was interrupted
            replica, last_term = read_backup(backup, disk, new_replica(settings))
            members = _membership_with_sole_voter(storage.identity, parse_members(settings.members), host)
            accepted_s = float(read_file(disk, time_file)) if disk.exists(time_file) else 0.0
            _write_snapshot(storage, replica, last_term + 1, members, floor_at(max(accepted_s, host.unix_time_s())))
    disk.unlink(time_file)
    disk.unlink(backup)


def read_backup(file: Path, disk: Disk = REAL_DISK, replica: Replica | None = None) -> tuple[Replica, int]:
    """Restore the state from a backup. Returns the replica and its last entry's term. Raises CorruptionError."""
    replica = replica or new_replica(Settings())
    with SnapshotReader(file, disk) as reader:
        TrimmingLoad(replica, MemoryGauge()).restore(reader.chunks(), reader.meta.membership)
        return replica, reader.meta.term


def _write_snapshot(storage: Storage, replica: Replica, term: int, members: Membership, floor: int) -> None:
    """Add a configuration above the revision `floor`, make that the newest snapshot, and restart the log after it."""
    replica.skip_past(floor)
    index = replica.last_applied + 1
    replica.apply([Entry(index, term, EntryKind.CONFIGURATION, encode(members))])
    with storage.snapshot_writer(index, term, members) as writer:
        for chunk in replica.snapshot():
            writer.write(chunk)
        writer.finish()
    before = storage.stored.hard_state
    hard_state = before if before.current_term >= term else HardState(term)
    # What the old cluster's disks have acknowledged says nothing about the new cluster's log.
    storage.wal.write(msgspec.structs.replace(hard_state, acknowledged=()), reset_to=(index, term))


def _membership_with_sole_voter(
    identity: identities.Identity, members: Iterable[Member], host: Host, predecessors: tuple[str, ...] = ()
) -> Membership:
    """Return a new configuration of these members, in which only this node is a voter."""
    others = {member.node_id: msgspec.structs.replace(member, incarnation="") for member in members}
    own = others.pop(identity.node_id, None)
    if own is None:
        raise DataDirectoryError(
            f"{identity.node_id} was not a member of the cluster. Choose a member's data directory."
        )
    voter = msgspec.structs.replace(own, incarnation=identity.incarnation)
    learners = tuple(others[node_id] for node_id in sorted(others))
    bootstrap_id = host.random_bytes(BOOTSTRAP_ID_BYTES).hex()
    return Membership((voter,), (), learners, bootstrap_id, NODE_PROTOCOL_VERSION, predecessors)
