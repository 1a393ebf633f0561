"""Log compaction (§7): write snapshots of the state machine.

Writing is slow, so a thread writes a frozen view of the state while the loop continues (thesis 5.1.1).

A snapshot rewrites all data, so the log must first grow by a fixed fraction of the snapshot's size. This bounds write
amplification regardless of the data size (thesis 5.1.2). The thesis lets the log grow to several times the snapshot's
size, but this log is also kept in memory.

A failed snapshot leaves the log intact, so the node reports it, keeps serving, and tries again later.
"""

import traceback
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

import msgspec

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, data_bytes
from raft_zmq.errors import StorageError
from raft_zmq.mailbox import Mailbox
from raft_zmq.measures import Counters
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.host import NodeHost
from raft_zmq.node.installation import INSTALLING, Installation
from raft_zmq.node.kept_log import KeptLog
from raft_zmq.node.memory_watch import MemoryWatch
from raft_zmq.observability.log import EventLog
from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.state_machine.errors import QUOTED_CHARACTERS_MAX, SnapshotError
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.storage import Storage

# A snapshot is due when the log has grown by the previous snapshot's size divided by this ratio:
SNAPSHOT_RATIO: Final = 4
TIGHT_RATIO: Final = 8  # when memory is almost full
FULL_RATIO: Final = 32  # when memory is full and most writes are rejected
LOG_SHARE: Final = 0.5  # near the memory limit, snapshot_log_bytes counts only up to this fraction of the limit
ENTRY_BYTES: Final = 32  # overhead per entry
CHANGES_RATIO: Final = 64  # a snapshot keeps 1/CHANGES_RATIO of the watch history, or of the log if that is smaller
UNRESTORABLE_RETRY_S: Final = 60.0  # the longest delay after a failed snapshot
_FIRST_RETRY_S: Final = 10.0  # doubles with each failure
_TIGHT_RETRY_S: Final = 1.0  # when memory is almost full, because only a snapshot frees the log


class _ReplacedError(Exception):
    """A newer snapshot has arrived from the leader."""


def explain_failure(error: Exception) -> str:
    """Describe why a snapshot or a copy failed. A custom state machine may raise anything."""
    if isinstance(error, StorageError):
        return str(error)

    place = traceback.extract_tb(error.__traceback__)[-1]
    cause = f"{type(error).__name__}: {error}"[:QUOTED_CHARACTERS_MAX]
    return (
        f"Cannot take a snapshot: {cause} ({place.filename}, line {place.lineno}). The log is kept and keeps growing. "
        "Check that the state machine's `snapshot` yields bytes for this state."
    )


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
    kept_log: KeptLog
    _retry_at_s: float = 0.0
    _retry_after_s: float = 0.0  # 0 unless the last snapshot has failed
    _failed_at_s: float = 0.0
    _failed_field: str = ""
    _writing: bool = False
    _log_bytes_before: int = 0  # size of the log after the last snapshot
    _applied_bytes: int = 0  # entries since the latest snapshot, which the next snapshot will free
    _covered_bytes: int = 0  # the portion covered by the snapshot in progress
    _requests: list[Pending] = []  # admin requests waiting for the next snapshot

    @property
    def has_failed(self) -> bool:
        """Whether the last snapshot has failed, and none from the leader has made up for it."""
        return self._retry_after_s > 0 and not self._is_current()

    @property
    def unrestorable_field(self) -> str:
        """The field of a custom state machine that has made the last snapshot fail, or ""."""
        return self._failed_field if self.has_failed else ""

    def check(self, now_s: float) -> None:
        """Delete old entries, and start a snapshot if one is due. Call this several times per second."""
        self._log_bytes_before = max(0, self._log_bytes_before - self.kept_log.trim(is_writing=self._writing))
        is_hopeless = bool(self._failed_field)  # each attempt would only stall the node for the check
        is_urgent = self.memory.tight and not is_hopeless and now_s >= self._failed_at_s + _TIGHT_RETRY_S
        if (now_s >= self._retry_at_s or is_urgent) and self._is_due() and self.disk.may_snapshot(now_s):
            self._begin()

    def end_backoff(self) -> None:
        """Allow the next snapshot at once, because a repair cannot wait when the node is stopping."""
        self._retry_at_s = 0.0

    def take_snapshot(self, pending: Pending) -> None:
        """Write a snapshot for an administrator, and respond when it is on disk."""
        if self.installation.running:
            self.responses.reject(pending, "not_ready", INSTALLING)
        elif self._is_current():
            self.responses.done(pending, self.raft.log.snapshot_index)
        else:
            self._requests.append(pending)
            self._begin()

    def applied(self, entries: Sequence[Entry]) -> None:
        self._applied_bytes += data_bytes(entries) + ENTRY_BYTES * len(entries)

    def remove_old_entries(self) -> None:
        """After a snapshot, delete the entries that neither the core nor a follower needs."""
        self.kept_log.trim(is_writing=self._writing)
        self._log_bytes_before = self.storage.wal.used_bytes

    def _is_current(self) -> bool:
        return self.replica.last_applied <= self.raft.log.snapshot_index and not self.storage.snapshots.is_damaged

    def _is_due(self) -> bool:
        if self.storage.damage.needs_snapshot(self.replica.last_applied):
            return True

        wal, snapshot_bytes = self.storage.wal, self.storage.snapshots.newest_bytes
        if self.disk.full:  # a snapshot may free some of the log
            return wal.used_bytes > wal.segment_bytes
        if self.has_failed:
            return True
        if self.memory.tight:  # the log is in memory too
            ratio = FULL_RATIO if self.memory.full else TIGHT_RATIO
            log_bytes = min(self.snapshot_log_bytes, LOG_SHARE * self.memory.limit_bytes)
            if self._applied_bytes > max(snapshot_bytes, log_bytes) / ratio:
                return True
        return wal.used_bytes - self._log_bytes_before > max(self.snapshot_log_bytes, snapshot_bytes / SNAPSHOT_RATIO)

    def _begin(self) -> None:
        """Start writing the applied state, with the membership as of last_applied."""
        applied = self.replica.position()
        if self._writing or self.installation.running or self._is_current():
            return
        changes_bytes = min(self.replica.history.bytes_max, self.snapshot_log_bytes) // CHANGES_RATIO
        try:
            chunks = self.replica.snapshot(changes_bytes=changes_bytes, unix_time_s=self.host.unix_time_s())
        except Exception as error:  # noqa: BLE001  # of a custom state machine
            self._failed(error)
            return
        self._writing = True
        self._covered_bytes = self._applied_bytes
        arguments = (applied, self.raft.membership_at(applied.index), chunks)
        self.host.start_thread("snapshot", partial(self._write, *arguments))
        self.log.emit(applied)

    def _write(self, applied: events.Applied, membership: Membership, chunks: Iterator[bytes]) -> None:
        """Write the file in a background thread, and post the result to the loop."""
        begun_s = self.host.now_s()
        try:
            with self.storage.snapshot_writer(applied.index, applied.entry_term, membership) as writer:
                for chunk in chunks:
                    if self.installation.running:  # avoid holding the frozen state and the new one in memory
                        raise _ReplacedError(INSTALLING)
                    writer.write(chunk)
                total_bytes = writer.finish()
        except Exception as error:  # noqa: BLE001  # the loop handles it
            # Storing the error in a variable would create a cycle with its traceback and keep the frozen state alive.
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
        """Finish a snapshot that is on disk: tell the core, remove the old entries, and respond to the requests for it.

        Only now may the log before the snapshot be removed (rule 28).
        """
        self._writing = False
        self._retry_at_s = self._retry_after_s = 0.0
        self._applied_bytes -= self._covered_bytes
        self.kept_log.update()
        written = inputs.SnapshotWritten(taken.index, taken.entry_term, self.storage.wal.used_bytes, taken.total_bytes)
        if taken.index != self.raft.log.snapshot_index:  # otherwise, it has replaced a damaged file
            self.raft.step(self.host.now_s(), written)
        self.remove_old_entries()
        self.counters.snapshots += 1
        self.log.emit(taken)
        while self._requests:
            self.responses.done(self._requests.pop(), taken.index)

    def _failed(self, error: Exception) -> None:
        """Reject the requests for a failed snapshot. Unless a newer one replaced it, log the error and back off.

        Nothing depends on the unfinished file, so even a failed sync of it does not stop the node.
        """
        self._writing = False
        reason = INSTALLING
        if not isinstance(error, _ReplacedError):
            reason = explain_failure(error)
            self.log.message("error", reason)
            self._failed_field = error.field if isinstance(error, SnapshotError) else ""
            self._back_off(error)

        while self._requests:
            self.responses.reject(self._requests.pop(), "not_ready", reason)

    def _back_off(self, error: Exception) -> None:
        self._failed_at_s = now_s = self.host.now_s()
        if isinstance(error, DiskFullError):  # the delay does not grow, because a snapshot frees space
            self.disk.snapshot_found_no_space(now_s)
            self._retry_after_s = _FIRST_RETRY_S
        elif now_s >= self._retry_at_s:  # an administrator's attempts in between do not prolong the delay
            self._retry_after_s = min(2 * self._retry_after_s or _FIRST_RETRY_S, UNRESTORABLE_RETRY_S)
            self._retry_at_s = now_s + self._retry_after_s
