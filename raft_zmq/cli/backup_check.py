"""`raftctl backup check`: restore a backup in memory, as a node would, and check what a node only trusts."""

import time
from collections import Counter, deque
from collections.abc import Iterator
from pathlib import Path

from raft_zmq.cli.data_directory import new_replica, read_backup
from raft_zmq.errors import RaftLabError
from raft_zmq.settings import Settings
from raft_zmq.state_machine.comparison import columns, difference, own_attributes
from raft_zmq.state_machine.errors import SnapshotError, describe
from raft_zmq.state_machine.machine_snapshots import TIMESTAMP_S, MachineSnapshots, copies
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.backup import InvalidBackupError, explained_damage

_OTHER_DATA = (
    "The check is inconclusive: after `restore`, `snapshot` returns other data than the backup has. Either `restore` "
    "loses some of it, or the same state now has another encoding. Compare a query before and after a restart."
)


def check_backup(file: Path, state_machine: str) -> Replica:
    """Return the backup's state. Raises SettingsError and StorageError."""
    replica = new_replica(Settings(state_machine=state_machine))
    if replica.snapshots.has_own_restore:
        replica.snapshots = _RoundTrip(replica.machine, time.sleep)
    try:
        with explained_damage(file):
            read_backup(file, replica=replica)
        deque(replica.snapshot(), maxlen=0)  # as at the end of a restore
    except SnapshotError as error:
        raise InvalidBackupError(f"{file} cannot be restored. {error.problem} Fix the state machine.") from error
    except RaftLabError:
        raise
    except Exception as error:
        raise InvalidBackupError(f"{file} cannot be restored: {describe(error)}. Fix the state machine.") from error
    return replica


class _RoundTrip(MachineSnapshots):
    def restore(self, chunks: Iterator[bytes]) -> None:
        """Restore the chunks, and then a new snapshot. Raises StorageError if either step changes the state.

        Other bytes alone prove nothing, because a snapshot may contain the time, or a set in any order.
        """
        saved = copies(chunks)
        super().restore(iter(saved))
        taken = copies(self.take())
        is_changed = taken != saved and Counter(b"".join(taken)) != Counter(b"".join(saved))

        machine = self.machine
        before = {name: columns(getattr(machine, name, None)) for name in own_attributes(type(machine), [machine])}
        super().restore(iter(taken))
        if is_changed:
            time.sleep(TIMESTAMP_S)

        if copies(self.take()) != taken:
            for name, original in before.items():
                if found := difference(original, columns(getattr(machine, name, None))):
                    raise SnapshotError(self.name, f"the field {name} would be restored {found}")
        elif is_changed:
            raise InvalidBackupError(_OTHER_DATA)
