"""`raftctl backup check`: restore a backup in memory, as a node would."""

from pathlib import Path

from raft_zmq.cli.data_directory import new_replica, read_backup
from raft_zmq.errors import RaftLabError
from raft_zmq.settings import Settings
from raft_zmq.state_machine.comparison import columns, difference, own_attributes
from raft_zmq.state_machine.errors import SnapshotError, describe
from raft_zmq.state_machine.machine_snapshots import copies
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.backup import InvalidBackupError, explained_damage


def check_backup(file: Path, state_machine: str) -> Replica:
    """Return the backup's state. Raises SettingsError and StorageError."""
    replica = new_replica(Settings(state_machine=state_machine))
    try:
        with explained_damage(file):
            read_backup(file, replica=replica)
        if state_machine:
            _round_trip(replica)
    except SnapshotError as error:
        raise InvalidBackupError(f"{file} cannot be restored. {error.problem} Fix the state machine.") from error
    except RaftLabError:
        raise
    except Exception as error:
        raise InvalidBackupError(f"{file} cannot be restored: {describe(error)}. Fix the state machine.") from error
    return replica


def _round_trip(replica: Replica) -> None:
    """Restore a new snapshot of the state. Raises SnapshotError if that changes both the snapshot and an attribute.

    Neither alone is a fault, because a snapshot may contain the time, and an attribute may be a cache.
    """
    machine, snapshots = replica.machine, replica.snapshots
    chunks = copies(snapshots.take())
    before = {name: columns(getattr(machine, name, None)) for name in own_attributes(type(machine), [machine])}

    snapshots.restore(iter(chunks))
    if copies(snapshots.take()) == chunks:
        return
    for name, original in before.items():
        if found := difference(original, columns(getattr(machine, name, None))):
            raise SnapshotError(type(machine).__name__, f"the field {name} would be restored {found}")
