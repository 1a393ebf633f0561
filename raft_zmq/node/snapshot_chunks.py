"""Send snapshots to followers, and store those of the leader, one chunk at a time."""

from collections.abc import Sequence

from raft_zmq.core import inputs
from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import Ready
from raft_zmq.errors import StorageError
from raft_zmq.node.parts import Parts
from raft_zmq.storage.damage import damage_in
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.snapshot_file import SnapshotMeta


class SnapshotChunks:
    """The loop resets both public attributes once it has used them."""

    def __init__(self, parts: Parts) -> None:
        self.stored_s = 0.0  # time spent storing chunks, which the next round reports as a sync
        self.awaits_mailbox = False  # for a newer snapshot, without which the core keeps asking for the replaced one
        self._parts = parts
        self._send_error = ""  # why the last chunk could not be read

    def store(self, chunks: Sequence[InstallSnapshot]) -> None:
        parts = self._parts
        begun_s = parts.now_s()
        parts.requests.retry_granted_reads()
        for chunk in chunks:
            parts.installation.receive(chunk)
        self.stored_s = parts.now_s() - begun_s

    def send(self, ready: Ready) -> None:
        """Each follower gets at least one chunk, so that none starves. A custom Raft may not know how to pause."""
        parts = self._parts
        budget, may_pause = parts.read_budget, isinstance(parts.raft, Raft)
        served: set[str] = set()
        unsent: dict[str, int] = {}
        for to, message in ready.snapshot_sends:
            if to in unsent or (may_pause and to in served and budget.is_spent):
                unsent.setdefault(to, message.offset)
            else:
                served.add(to)
                with budget.reading():
                    self._send_chunk(to, message)

        if unsent or (may_pause and budget.is_spent):
            parts.step(inputs.DiskReadsPaused(budget.due_s, unsent))

    def _send_chunk(self, to: str, message: InstallSnapshot) -> None:
        parts = self._parts
        try:
            filled = parts.storage.fill_chunk(message, to)
        except StorageError as error:
            if not (damage_in(error) or isinstance(error, DiskFullError)):  # the latter: too many files are open
                self._report_unsent(to, error)
            path = parts.storage.snapshots.path_of(SnapshotMeta(message.last_index, message.last_term))
            parts.damage.read_failed(path, error)
            return  # treat the message as lost

        self._send_error = ""
        if filled is None:
            parts.step(inputs.SnapshotGone(to))
            self.awaits_mailbox = True
        elif filled.data:
            parts.network.to_peers([(to, filled)])

    def _report_unsent(self, to: str, error: StorageError) -> None:
        """The core repeats the chunk until it can be read, so log each error once."""
        if str(error) != self._send_error:
            self._send_error = str(error)
            self._parts.log.message("error", f"Cannot send the snapshot to {to}. {error}")
