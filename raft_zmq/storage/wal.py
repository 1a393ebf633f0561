"""The write-ahead log: one record per sync, in preallocated segments (see docs/reference/file-formats.md).

Every segment begins with a record of the complete state. Older segments can therefore be deleted once a snapshot covers
their entries.

Every write waits for this log, and LMDB, SQLite and RocksDB take at least 2.5 times as long for the same writes.
"""

import os
import sys
from collections.abc import Sequence
from pathlib import Path

import msgspec

from raft_zmq.core.messages import Entry, HardState
from raft_zmq.errors import StorageError
from raft_zmq.storage.disk import Disk, is_out_of_space, opened, storage_error, storage_errors, write_all
from raft_zmq.storage.record import Record, encode, seal
from raft_zmq.storage.replay import Replay, Segment, segment_path
from raft_zmq.storage.spare import SpareSegment

_ZEROS = bytes(256 << 10)  # written ahead of the records
_REUSED_BUFFER_BYTES_MAX = 1 << 20
_FIRST_RECORD_BYTES = 256  # at most, without its hard state


class Wal:
    """Appends records to the log.

    After a failed write or sync, the state of the disk is unknown, so every later call raises StorageError (rule 25).
    After DiskFullError, the caller may retry the same record, because it was not synced.
    """

    def __init__(self, directory: Path, replay: Replay, segment_bytes: int, disk: Disk) -> None:
        """Continue the log after `replay` and truncate a torn record, or create a new log.

        Raises StorageError and DiskFullError.
        """
        self._directory = directory
        self._disk = disk
        self.segment_bytes = segment_bytes
        self._spare = SpareSegment(directory, disk)
        disk.unlink(self._spare.path)
        self.segments = replay.segments
        self.obsolete: list[Segment] = []  # no longer part of the log, but not deleted yet; oldest first
        self._sequence = replay.next_sequence
        self._hard_state = replay.hard_state
        self.last = replay.last  # (index, term) of the last entry
        self._buffer = bytearray()
        self._failed = ""  # why the log can no longer be used
        self._descriptor = -1
        self._current = -1, directory  # the descriptor and path of the current segment, as one value for other threads
        self._zeros_end = 0  # where the zeros after the records end
        self._out_of_space = False  # a copy-on-write file system needs space even to change allocated bytes
        if self.segments:
            self._reopen(replay)
        else:
            self._begin_segment(0)

    @property
    def has_failed(self) -> bool:
        """Whether a write or a sync has failed, so that the node must stop."""
        return self._failed != ""

    @property
    def used_bytes(self) -> int:
        """Size of all records in the existing segments."""
        return sum(segment.used_bytes for segment in self.segments)

    @property
    def free_bytes(self) -> int:
        """Free space in the current segment."""
        segment = self.segments[-1]
        return segment.size_bytes - segment.used_bytes

    @property
    def disk_full(self) -> bool:
        """Whether the disk has no space for the next segment. About half of the current one is free at that moment."""
        return self._spare.disk_full or self._out_of_space

    def bytes_from(self, index: int) -> int:
        """Estimate the size of the log from this entry on, assuming that the entries of a segment are equally large."""
        total_bytes, last_index = 0, self.last[0]
        for segment in reversed(self.segments):
            if segment.start_index < index:
                share = (last_index + 1 - index) / max(1, last_index - segment.start_index)
                return total_bytes + max(0, round(share * segment.used_bytes))
            total_bytes, last_index = total_bytes + segment.used_bytes, segment.start_index
        return total_bytes

    def write(
        self,
        hard_state: HardState | None = None,
        entries: Sequence[Entry] = (),
        reset_to: tuple[int, int] | None = None,
    ) -> None:
        """Write one record and sync it.

        `entries` replace the log from entries[0].index on. `reset_to` = (index, term) first drops the whole log and
        restarts it after this entry. Raises DiskFullError if there is no space: the caller may then try the same record
        again. Raises StorageError if the disk fails, and in all later calls.
        """
        if self._failed:
            raise StorageError(f"Cannot use the log {self.segments[-1].path}: {self._failed}. Restart the node.")
        before = self.last[0] if reset_to is None else reset_to[0]
        assert not entries or entries[0].index <= before + 1, "a gap in the log"
        record = Record(hard_state, start=reset_to, entries=entries)
        body_bytes = encode(record, self._buffer)
        if len(self._buffer) > self.free_bytes:
            if self.is_deleted():  # a new directory would look intact, but lack the earlier entries
                raise storage_error(self.segments[-1].path, FileNotFoundError())
            self._begin_segment(len(self._buffer))
        self._append(self.segments[-1], record, self._buffer, body_bytes)
        if len(self._buffer) > _REUSED_BUFFER_BYTES_MAX:  # if it fills the memory, no later record will shrink it
            self._buffer = bytearray()
        self._prepare_next()

    def leave_segment(self) -> None:
        """Continue in a new segment, so that a damaged one can be deleted. Raises the same errors as `write`."""
        self._begin_segment(0)

    def mark_incomplete(self) -> None:
        """Make a start fail until `leave_segment`, because the current segment has lost records. Raises StorageError.

        The next segment is created as an empty file, which fits on a full disk, and which every release rejects.
        """
        path = segment_path(self._directory, self.segments[-1].number + 1)
        with storage_errors(path), opened(self._disk, path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC):
            self._disk.sync_directory(self._directory)

    def rewrite(self, start: tuple[int, int], entries: Sequence[Entry]) -> None:
        """Write the entries after a synced snapshot again, and delete the older segments. Raises like `write`."""
        self.write(self._hard_state, entries, reset_to=start)
        self.compact(sys.maxsize)

    def is_deleted(self) -> bool:
        """Whether the current segment is no longer at its path, for example with its directory. Any thread may ask."""
        current = self._current
        try:
            is_at_path = self._disk.is_at(*current)
        except FileNotFoundError, NotADirectoryError:
            is_at_path = False
        except OSError:  # the disk is not responding, so the answer is unknown
            return False
        return not is_at_path and current is self._current

    def retry_allocation(self) -> None:
        """Try again to allocate the next segment. Call this periodically while `disk_full`."""
        self._spare.prepare(self.segment_bytes)

    def retire(self, first_index_to_keep: int) -> int:
        """Make the oldest segments `obsolete`, as long as all their entries come before this index. Returns their size.

        A synced snapshot must cover those entries. The newest segment is always kept.
        """
        count = 0
        while count + 1 < len(self.segments) and self.segments[count + 1].start_index < first_index_to_keep:
            count += 1

        retired = self.segments[:count]
        self.obsolete += retired  # first, so that other threads always find a file in one of the lists
        del self.segments[:count]
        return sum(segment.used_bytes for segment in retired)

    def delete(self, segment: Segment) -> None:
        """Delete the file of an obsolete segment, after the older ones. Any thread may. Raises StorageError."""
        with storage_errors(segment.path):
            self._disk.unlink(segment.path)  # the node continues if its directory was deleted

    def forget(self, deleted: Segment) -> None:
        """Remove this segment and the older ones from `obsolete`, after their files have been deleted."""
        self.obsolete = [segment for segment in self.obsolete if segment.number > deleted.number]

    def compact(self, first_index_to_keep: int) -> None:
        """Like `retire`, but delete the obsolete segments at once. Raises StorageError."""
        self.retire(first_index_to_keep)
        for segment in self.obsolete:
            self.delete(segment)
        self.obsolete = []

    def close(self) -> None:
        self._spare.close()
        if self._descriptor >= 0:
            self._disk.close_file(self._descriptor)
            self._descriptor = -1

    def _prepare_next(self) -> None:
        """Allocate the next segment when this one is half full, so that a full disk is detected early."""
        if self.segments[-1].used_bytes > self.segment_bytes // 2 and not self._spare.disk_full:
            self._spare.prepare(self.segment_bytes)

    def _append(self, segment: Segment, record: Record, frame: bytearray, body_bytes: int) -> None:
        """Write and sync one record at the end of the segment, then update the state in memory."""
        term = (record.hard_state or self._hard_state).current_term
        seal(frame, body_bytes, segment.number, segment.used_bytes, self._sequence, term)
        self._write(segment, frame)
        try:
            self._disk.fdatasync(self._descriptor)
        except OSError as error:
            raise self._fail(segment.path, error) from error
        segment.used_bytes += len(frame)
        self._sequence += 1
        self._hard_state = record.hard_state or self._hard_state
        if record.entries:
            self.last = (record.entries[-1].index, record.entries[-1].term)
        elif record.start is not None:
            self.last = record.start

    def _write(self, segment: Segment, frame: bytearray) -> None:
        """Write the record without a sync, so that another attempt can replace it if the disk is full."""
        try:
            write_all(self._disk, self._descriptor, frame, segment.used_bytes)
            self._write_zeros_ahead(segment, segment.used_bytes + len(frame))
        except OSError as error:
            self._out_of_space = is_out_of_space(error)
            if not self._out_of_space:
                raise self._fail(segment.path, error) from error
            self._buffer = bytearray()  # the old one cannot be changed while this error refers to it
            raise storage_error(segment.path, error) from error
        self._out_of_space = False

    def _write_zeros_ahead(self, segment: Segment, end: int) -> None:
        """Zero-fill ahead of the record if necessary, so that syncing the next records writes no metadata."""
        if self._zeros_end <= end < segment.size_bytes:
            self._zeros_end = min(end + len(_ZEROS), segment.size_bytes)
            write_all(self._disk, self._descriptor, _ZEROS[: self._zeros_end - end], end)

    def _begin_segment(self, record_bytes: int) -> None:
        """Switch to a new segment that has space for its first record and one of `record_bytes`."""
        number = self.segments[-1].number + 1 if self.segments else 1
        first_bytes = _FIRST_RECORD_BYTES + len(msgspec.msgpack.encode(self._hard_state))
        size_bytes = max(self.segment_bytes, first_bytes + record_bytes)
        previous, self._descriptor, self._zeros_end = self._descriptor, self._spare.take(size_bytes), 0
        segment = Segment(number, segment_path(self._directory, number), size_bytes, self.last[0])
        record = Record(self._hard_state, start=self.last, segment_bytes=size_bytes)
        buffer, sequence = bytearray(), self._sequence
        try:
            self._append(segment, record, buffer, encode(record, buffer))
            self._name_spare(segment.path)  # only now: a segment without a valid first record counts as corrupt
        except StorageError:
            self._disk.close_file(self._descriptor)
            self._descriptor, self._sequence = previous, sequence
            raise
        self.segments.append(segment)
        self._current = self._descriptor, segment.path
        if previous >= 0:
            self._disk.close_file(previous)

    def _name_spare(self, path: Path) -> None:
        """Turn the spare file into a segment. If it is gone, replaced or may not be renamed, the log is unchanged."""
        try:
            try:
                if not self._disk.is_at(self._descriptor, self._spare.path):
                    raise FileNotFoundError
                self._disk.rename(self._spare.path, path)
            except PermissionError as error:
                raise storage_error(self._spare.path, error) from error
            self._disk.sync_directory(self._directory)
        except FileNotFoundError as error:
            raise storage_error(self._spare.path, error) from error
        except OSError as error:
            raise self._fail(path, error) from error

    def _reopen(self, replay: Replay) -> None:
        """Open the last segment for writing, and write its last record again.

        If the previous process was killed, that record may exist only in the page cache. After a failed sync, the
        kernel may treat it as written, and another sync would do nothing (rule 25).
        """
        segment, last_record = self.segments[-1], replay.last_record
        try:
            self._descriptor = self._disk.open_file(segment.path, os.O_RDWR)
            self._current = self._descriptor, segment.path
            if replay.torn is not None:
                write_all(self._disk, self._descriptor, bytes(replay.torn.bytes), replay.torn.offset)
            write_all(self._disk, self._descriptor, last_record, segment.used_bytes - len(last_record))
            self._disk.fdatasync(self._descriptor)
            self._disk.sync_directory(self._directory)
        except OSError as error:
            self.close()
            raise storage_error(segment.path, error) from error
        self._prepare_next()

    def _fail(self, path: Path, error: OSError) -> StorageError:
        """Reject all later calls, because the state of the disk is unknown after a failed write."""
        self._failed = f"an earlier write failed ({error})"
        return StorageError(
            f"Cannot write the log {path}: {error}. The node is stopping, because the state of the disk is now "
            "unknown. Check the disk before you restart the node."
        )
