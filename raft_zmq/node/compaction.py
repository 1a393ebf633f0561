"""Log compaction (§7): write snapshots of the state machine.

Writing takes long. A thread therefore writes a frozen view of the state, while the loop continues (thesis 5.1.1).

A snapshot rewrites all data, so the log must first grow by a fixed part of its size. That bounds the write
amplification, whatever the size of the data (thesis 5.1.2).
"""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

import msgspec

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry
from raft_zmq.measures import Counters
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.host import NodeHost
from raft_zmq.node.installation import INSTALLING, Installation
from raft_zmq.node.mailbox import Mailbox
from raft_zmq.node.memory_watch import MemoryWatch
from raft_zmq.observability.log import EventLog
from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.storage import Storage

# The size of the previous snapshot, divided by the size of the new log at which the next one is due:
SNAPSHOT_RATIO: Final = 4
TIGHT_RATIO: Final = 8  # when memory is almost full
FULL_RATIO: Final = 32  # when it is full, so that hardly any writes are accepted
ENTRY_BYTES: Final = 32  # of an entry without its data


class _ReplacedError(Exception):
    """A newer snapshot has arrived from the leader."""


class Compaction(msgspec.Struct, eq=False):
    """Replaces the old part of one node's log with snapshots."""

    raft: RaftCore
    storage: Storage
    replica: Replica
    mailbox: Mailbox
    disk: DiskWatch
    responses: Responses
    log: EventLog
    counters: Counters
    snapshot_log_bytes: int
    host: NodeHost
    memory: MemoryWatch
    installation: Installation
    _writing: bool = False
    _log_bytes_before: int = 0  # size of the log after the last snapshot
    _applied_bytes: int = 0  # of the entries after the newest snapshot, which the next one frees
    _covered_bytes: int = 0  # the part of them in the snapshot that is being written
    _requests: list[Pending] = []  # of administrators who wait for the next snapshot

    def check(self, now_s: float) -> None:
        """Write a snapshot if it is time for one; call it several times a second."""
        if self._is_due() and self.disk.may_snapshot(now_s):
            self._begin()

    def take_snapshot(self, pending: Pending) -> None:
        """Write a snapshot for an administrator, and respond when it is on disk."""
        if self.installation.running:
            self.responses.reject(pending, "not_ready", INSTALLING)
        elif self.replica.last_applied == self.raft.log.snapshot_index:
            self.responses.done(pending, self.raft.log.snapshot_index)
        else:
            self._requests.append(pending)
            self._begin()

    def applied(self, entries: Sequence[Entry]) -> None:
        self._applied_bytes += sum(len(entry.data) for entry in entries) + ENTRY_BYTES * len(entries)

    def remove_old_entries(self) -> None:
        """Remove from the disk what the core no longer holds in its log."""
        sending = any(follower.state == "snapshot" for follower in self.raft.status().followers)
        self.storage.compact(self.raft.log.first_index, sending=sending)
        self._log_bytes_before = self.storage.wal.used_bytes

    def _is_due(self) -> bool:
        wal, snapshot_bytes = self.storage.wal, self.storage.snapshots.newest_bytes
        if self.disk.full:  # a snapshot may free some of the log
            return wal.used_bytes > wal.segment_bytes
        if self.memory.tight:  # the log is in memory too
            ratio = FULL_RATIO if self.memory.full else TIGHT_RATIO
            if self._applied_bytes > max(snapshot_bytes, self.snapshot_log_bytes) / ratio:
                return True
        return wal.used_bytes - self._log_bytes_before > max(self.snapshot_log_bytes, snapshot_bytes / SNAPSHOT_RATIO)

    def _begin(self) -> None:
        """Start to write the applied state, with the membership at last_applied."""
        applied = self.replica.position()
        if self._writing or self.installation.running or applied.index <= self.raft.log.snapshot_index:
            return
        self._writing = True
        self._covered_bytes = self._applied_bytes
        arguments = (applied, self.raft.membership_at(applied.index), self.replica.snapshot())
        self.host.start_thread("snapshot", partial(self._write, *arguments))
        self.log.emit(applied)

    def _write(self, applied: events.Applied, membership: Membership, chunks: Iterator[bytes]) -> None:
        """Write the file in a thread of its own, and let the loop handle the result."""
        begun_s = self.host.now_s()
        try:
            with self.storage.snapshot_writer(applied.index, applied.entry_term, membership) as writer:
                for chunk in chunks:
                    if self.installation.running:  # the frozen state would take memory beside the new one
                        raise _ReplacedError(INSTALLING)
                    writer.write(chunk)
                total_bytes = writer.finish()
        except Exception as error:  # noqa: BLE001  # the loop handles it
            # A variable with the error would form a cycle with its traceback, and keep the frozen state in memory.
            self.mailbox.post(partial(self._failed, error))
        else:
            taken = events.SnapshotTaken(
                index=applied.index,
                entry_term=applied.entry_term,
                digest=applied.digest,
                total_bytes=total_bytes,
                seconds=self.host.now_s() - begun_s,
            )
            self.mailbox.post(partial(self._written, taken))

    def _written(self, taken: events.SnapshotTaken) -> None:
        """The snapshot is on disk: only now may the log before it be removed (rule 28)."""
        self._writing = False
        self._applied_bytes -= self._covered_bytes
        written = inputs.SnapshotWritten(taken.index, taken.entry_term, self.storage.wal.used_bytes, taken.total_bytes)
        self.raft.step(self.host.now_s(), written)
        self.remove_old_entries()
        self.counters.snapshots += 1
        self.log.emit(taken)
        while self._requests:
            self.responses.done(self._requests.pop(), taken.index)

    def _failed(self, error: Exception) -> None:
        """Without space for a snapshot the node continues with its log. Any other error ends the node."""
        self._writing = False
        if isinstance(error, DiskFullError):
            self.disk.snapshot_found_no_space(self.host.now_s())
            self.log.message("error", str(error))
        elif not isinstance(error, _ReplacedError):
            raise error
        while self._requests:
            self.responses.reject(self._requests.pop(), "not_ready", str(error))
