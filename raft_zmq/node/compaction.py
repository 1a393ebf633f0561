"""Log compaction (§7): write snapshots of the state machine, and install those of a leader.

Writing takes long. A thread therefore writes a frozen view of the state, while the loop continues (thesis 5.1.1).
"""

from collections.abc import Iterator
from functools import partial

import msgspec

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.errors import PeerError
from raft_zmq.measures import Counters
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.host import NodeHost
from raft_zmq.node.mailbox import Mailbox
from raft_zmq.observability.log import EventLog
from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.storage import Storage


class Compaction(msgspec.Struct, eq=False):
    """Replaces the old part of one node's log with snapshots, one after every `snapshot_log_bytes` of new log."""

    raft: RaftCore
    storage: Storage
    replica: Replica
    mailbox: Mailbox
    disk: DiskWatch
    responses: Responses
    log: EventLog
    counters: Counters
    snapshot_log_bytes: int
    host: NodeHost = msgspec.field(default_factory=NodeHost)
    _writing: bool = False
    _log_bytes_before: int = 0  # size of the log after the last snapshot
    _requests: list[Pending] = []  # of administrators who wait for the next snapshot

    def restore(self) -> None:
        """Restore the state machine from the newest snapshot, if there is one. Raises StorageError."""
        reader = self.storage.snapshots.open_newest()
        if reader is not None:
            with reader:
                self.replica.restore(reader.chunks(), reader.meta.membership)

    def check(self, now_s: float, memory_full: bool) -> None:
        """Write a snapshot if it is time for one; call it several times a second."""
        if self._is_due(memory_full) and self.disk.may_snapshot(now_s):
            self._begin()

    def take_snapshot(self, pending: Pending) -> None:
        """Write a snapshot for an administrator, and respond when it is on disk."""
        if self.replica.last_applied == self.raft.log.snapshot_index:
            self.responses.done(pending, self.raft.log.snapshot_index)
        else:
            self._requests.append(pending)
            self._begin()

    def receive(self, chunk: InstallSnapshot) -> None:
        """Store a chunk of the leader's snapshot. After the last one, the snapshot replaces the state machine."""
        try:
            if not self.storage.receiver.receive(chunk):
                return
        except (PeerError, DiskFullError) as error:  # the leader must send the snapshot again
            if isinstance(error, DiskFullError):
                self.disk.snapshot_found_no_space(self.host.now_s())
            self.log.message("warning", str(error))
            self._step(inputs.SnapshotFailed(chunk.last_index))
            return
        self.restore()
        self._step(inputs.SnapshotInstalled(chunk.last_index))
        self.log.emit(
            events.SnapshotInstalled(
                index=chunk.last_index,
                entry_term=chunk.last_term,
                digest=self.replica.digest,
                total_bytes=chunk.total_bytes,
            )
        )

    def remove_old_entries(self) -> None:
        """Remove from the disk what the core no longer holds in its log."""
        sending = any(follower.state == "snapshot" for follower in self.raft.status().followers)
        self.storage.compact(self.raft.log.first_index, sending=sending)
        self._log_bytes_before = self.storage.wal.used_bytes

    def _is_due(self, memory_full: bool) -> bool:
        wal = self.storage.wal
        if self.disk.full:  # a snapshot may free some of the log
            return wal.used_bytes > wal.segment_bytes
        # The log is in memory too, so an earlier snapshot helps when memory is full.
        growth_bytes = wal.segment_bytes if memory_full else self.snapshot_log_bytes
        return wal.used_bytes - self._log_bytes_before > growth_bytes

    def _begin(self) -> None:
        """Start to write the applied state, with the membership at last_applied."""
        applied = self.replica.position()
        if self._writing or applied.index <= self.raft.log.snapshot_index:
            return
        self._writing = True
        arguments = (applied, self.raft.membership_at(applied.index), self.replica.snapshot())
        self.host.start_thread("snapshot", partial(self._write, *arguments))
        self.log.emit(applied)

    def _write(self, applied: events.Applied, membership: Membership, chunks: Iterator[bytes]) -> None:
        """Write the file in a thread of its own, and let the loop handle the result."""
        begun_s = self.host.now_s()
        try:
            with self.storage.snapshot_writer(applied.index, applied.entry_term, membership) as writer:
                for chunk in chunks:
                    writer.write(chunk)
                total_bytes = writer.finish()
        except Exception as error:  # noqa: BLE001  # the loop handles it
            ended = partial(self._failed, error)
        else:
            taken = events.SnapshotTaken(
                index=applied.index,
                entry_term=applied.entry_term,
                digest=applied.digest,
                total_bytes=total_bytes,
                seconds=self.host.now_s() - begun_s,
            )
            ended = partial(self._written, taken)
        self.mailbox.post(ended)

    def _written(self, taken: events.SnapshotTaken) -> None:
        """The snapshot is on disk: only now may the log before it be removed (rule 28)."""
        self._writing = False
        self._step(inputs.SnapshotWritten(taken.index, taken.entry_term, self.storage.wal.used_bytes))
        self.remove_old_entries()
        self.counters.snapshots += 1
        self.log.emit(taken)
        while self._requests:
            self.responses.done(self._requests.pop(), taken.index)

    def _failed(self, error: Exception) -> None:
        """Without space for a snapshot the node continues with its log. Any other error ends the node."""
        self._writing = False
        if not isinstance(error, DiskFullError):
            raise error
        self.disk.snapshot_found_no_space(self.host.now_s())
        self.log.message("error", str(error))
        while self._requests:
            self.responses.reject(self._requests.pop(), "not_ready", str(error))

    def _step(self, item: inputs.Input) -> None:
        self.raft.step(self.host.now_s(), item)
