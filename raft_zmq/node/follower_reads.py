"""Read snapshots and old entries from the leader's disk, for followers that catch up.

A worker reads, and the core asks for nothing more in the meantime. If its chunks simply left later, the heartbeats that
overtake them would signal a loss. So the core takes them back, and asks again when they are in memory.
"""

import math
from collections.abc import Sequence
from functools import partial

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.messages import InstallSnapshot, data_bytes
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import LogRead, Ready
from raft_zmq.errors import StorageError
from raft_zmq.node.parts import Parts
from raft_zmq.node.time_budget import TimeBudget
from raft_zmq.storage.damage import damage_in
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.replay import Segment
from raft_zmq.storage.snapshot_file import SnapshotMeta

Send = tuple[str, InstallSnapshot]
_Place = tuple[str, int, int, int]  # the follower, the snapshot's index and term, and the offset


def _place_of(to: str, chunk: InstallSnapshot) -> _Place:
    return to, chunk.last_index, chunk.last_term, chunk.offset


class _Found(msgspec.Struct):
    """The results of one job. A chunk is None if a newer snapshot has replaced its file."""

    newest: SnapshotMeta  # when the job began; a repair replaces this object, but keeps the path
    chunks: list[tuple[Send, InstallSnapshot | StorageError | None]] = []
    entries: list[inputs.EntriesRead] = []
    errors: dict[str, StorageError] = {}  # of the log, by follower


class FollowerReads:
    """Reads snapshot chunks and compacted entries from the leader's disk for its followers.

    Call `serve` for each Ready that asks for chunks or old entries, and whenever there are `chunks`.
    """

    def __init__(self, parts: Parts) -> None:
        self.chunks: dict[_Place, InstallSnapshot] = {}  # without data if there is nothing to send
        self._parts = parts
        self._takes_back = isinstance(parts.raft, Raft)  # a custom Raft gets its chunks late instead
        self._budget = TimeBudget(parts.now_s)  # shared by all followers, because the log needs the disk too
        self._is_paused = False
        self._send_error = ""  # why the last chunk could not be read

    def serve(self, ready: Ready) -> None:
        parts = self._parts
        missing = self._send_found_chunks(ready.snapshot_sends)
        if not (missing or ready.log_reads):
            return

        if self._takes_back or ready.log_reads:
            first_offsets = {to: chunk.offset for to, chunk in reversed(missing) if self._takes_back}
            if self._budget.is_spent:
                parts.step(inputs.DiskReadsPaused(self._budget.due_s, first_offsets))
                return
            parts.step(inputs.DiskReadsPaused(math.inf, first_offsets))
            self._is_paused = True

        segments = tuple(parts.storage.wal.segments)  # the same worker deletes them, so they last until this job ends
        parts.file_worker.submit(partial(self._read, missing, ready.log_reads, segments), self._deliver)

    def _send_found_chunks(self, sends: Sequence[Send]) -> list[Send]:
        """Send the chunks that have been read already, and return the others. A follower's chunks keep their order."""
        found, self.chunks = self.chunks, {}
        missing: list[Send] = []
        waiting: set[str] = set()

        for to, wanted in sends:
            chunk = found.get(_place_of(to, wanted))
            if chunk is None or to in waiting:
                missing.append((to, wanted))
                waiting.add(to)
            else:
                self._send(to, wanted, chunk)
        return missing

    def _send(self, to: str, wanted: InstallSnapshot, chunk: InstallSnapshot) -> None:
        if chunk.data:
            message = msgspec.structs.replace(wanted, data=chunk.data, done=chunk.done, total_bytes=chunk.total_bytes)
            self._parts.network.to_peers([(to, message)])

    # -- in the worker's thread ----------------------------------------------------------------------------------------

    def _read(self, sends: Sequence[Send], log_reads: Sequence[LogRead], segments: Sequence[Segment]) -> _Found:
        """Read the requested snapshot chunks and log entries, until the time budget is spent.

        Each follower gets at least one message, so that none starves.
        """
        found = _Found(self._parts.storage.snapshots.newest)
        for to in dict.fromkeys(to for to, _ in sends):
            self._read_chunks([send for send in sends if send[0] == to], found)

        for log_read in log_reads:
            try:
                self._read_entries(log_read, segments, found.entries)
            except StorageError as error:
                found.errors[log_read.node_id] = error
        return found

    def _read_chunks(self, sends: Sequence[Send], found: _Found) -> None:
        """Read one follower's snapshot chunks into `found`.

        Stop at an error, because the next read would open the damaged file again, and keep it beyond its repair.
        """
        for to, wanted in sends:
            try:
                with self._budget.spending():
                    found.chunks.append(((to, wanted), self._parts.storage.fill_chunk(wanted, to)))
            except StorageError as error:
                found.chunks.append(((to, wanted), error))
                return

            if self._takes_back and self._budget.is_spent:
                return

    def _read_entries(self, wanted: LogRead, segments: Sequence[Segment], found: list[inputs.EntriesRead]) -> None:
        parts = self._parts
        message_bytes = parts.config.append_bytes_max
        free_bytes = wanted.bytes_max

        while free_bytes > 0 and wanted.first_index <= wanted.last_index:
            with self._budget.spending():
                entries = parts.storage.read_entries(wanted, message_bytes, segments)
            if entries:
                found.append(inputs.EntriesRead(wanted.node_id, entries))
                wanted = msgspec.structs.replace(wanted, first_index=entries[-1].index + 1)
            free_bytes -= data_bytes(entries) or message_bytes
            if self._budget.is_spent:
                return

    # -- back in the loop ----------------------------------------------------------------------------------------------

    def _deliver(self, found: _Found) -> None:
        parts = self._parts
        for (to, wanted), chunk in found.chunks:
            if chunk is None:
                parts.step(inputs.SnapshotGone(to))
            elif isinstance(chunk, StorageError):
                if found.newest is parts.storage.snapshots.newest:  # otherwise, its damage no longer matters
                    self._report_unreadable(to, wanted, chunk)
                self.chunks[_place_of(to, wanted)] = wanted  # it counts as lost, so the core retries only later
            else:
                self._send_error = ""
                self._offer(to, wanted, chunk)

        for entries in found.entries:
            parts.step(entries)
        for node_id, error in found.errors.items():
            parts.kept_log.give_up(node_id, error)

        if self._is_paused:
            self._is_paused = False
            parts.step(inputs.DiskReadsPaused(parts.now_s(), {}))

    def _offer(self, to: str, wanted: InstallSnapshot, chunk: InstallSnapshot) -> None:
        if self._takes_back:
            self.chunks[_place_of(to, wanted)] = chunk
        else:
            self._send(to, wanted, chunk)

    def _report_unreadable(self, to: str, wanted: InstallSnapshot, error: StorageError) -> None:
        """Report a chunk that cannot be read to the damage watch, and log the error if its cause is unknown.

        The core repeats the chunk until it can be read, so log each error once.
        """
        parts = self._parts
        is_explained = damage_in(error) or isinstance(error, DiskFullError)  # the latter: too many files are open
        if not is_explained and str(error) != self._send_error:
            self._send_error = str(error)
            parts.log.message("error", f"Cannot send the snapshot to {to}. {error}")

        path = parts.storage.snapshots.path_of(SnapshotMeta(wanted.last_index, wanted.last_term))
        parts.damage.read_failed(path, error)
