"""Find and replace the damaged files of a running node, whose memory holds a good copy of their contents."""

import contextlib
import errno
from collections.abc import Callable
from functools import partial
from pathlib import Path

from raft_zmq.core.interface import LogView
from raft_zmq.errors import StorageError
from raft_zmq.storage import file_checks
from raft_zmq.storage import identity as identities
from raft_zmq.storage.disk import rename_durably, storage_errors
from raft_zmq.storage.errors import CorruptionError, NewerFormatError
from raft_zmq.storage.replay import Segment, segment_numbers, segment_path
from raft_zmq.storage.snapshot_file import SnapshotMeta
from raft_zmq.storage.snapshots import SnapshotStore
from raft_zmq.storage.wal import Wal

_UNREADABLE = {errno.EIO: "the disk cannot read the file", errno.EACCES: "the node has no permission to use the file"}
_REASONS = {errno.ENOENT: file_checks.MISSING, **_UNREADABLE}


def damage_in(error: StorageError) -> str:
    """The damage that an error from reading the node's own file proves; "" if it proves none."""
    if isinstance(error, CorruptionError):
        return f"offset {error.offset}: {error.reason}"
    if isinstance(error, NewerFormatError):  # this process has written or loaded the file
        return f"offset {error.offset}: the format marker has changed"
    return _REASONS.get(getattr(error.__cause__, "errno", 0), "")


class Damage:
    """The damaged files of one data directory. The log lacks the entries up to `dropped_index` after a repair."""

    def __init__(
        self, snapshots: SnapshotStore, wal: Wal, lock_descriptor: int, identity: Callable[[], identities.Identity]
    ) -> None:
        self.dropped_index = 0
        self._snapshots = snapshots
        self._wal = wal
        self._disk = snapshots.disk
        self._directory = snapshots.directory
        self._lock_descriptor = lock_descriptor
        self._identity = identity
        self._identity_path = snapshots.directory / identities.IDENTITY_FILE
        self._is_identity_damaged = False
        self._segments: list[Segment] = []
        self._unexpected: list[Path] = []
        self._has_lost_records = False  # of the current segment, so that the rest could pass for a whole log

    @property
    def files(self) -> tuple[str, ...]:
        paths = [segment.path for segment in self._segments] + self._unexpected
        if self._snapshots.is_damaged:
            paths.append(self.snapshot_path)
        if self._is_identity_damaged:
            paths.append(self._identity_path)
        return tuple(path.name for path in paths)

    @property
    def snapshot_path(self) -> Path:
        return self._snapshots.path_of(self._snapshots.newest)

    # -- finding damage ------------------------------------------------------------------------------------------------

    def quick_checks(self) -> dict[Path, Callable[[], None]]:
        """Check the name, size and identity of each file that a start would read. Any thread may do that."""
        checks: dict[Path, Callable[[], None]] = {
            path: partial(file_checks.reject_unexpected, path) for path in self._unexpected_files()
        }
        checks[self._identity_path] = lambda: file_checks.check_identity(self._disk, self._directory, self._identity())
        if self._snapshots.newest.index:
            checks[self.snapshot_path] = partial(file_checks.check_snapshot, self._snapshots)
        for segment in tuple(self._wal.segments):
            checks[segment.path] = partial(file_checks.check_segment, self._disk, self._wal, segment)
        return checks

    def shows_damage(self, path: Path, check: Callable[[], None]) -> bool:
        """Run one of the quick checks in another thread, where it also fails if the node has just deleted the file."""
        try:
            check()
        except StorageError as error:
            return bool(damage_in(error)) and path.name not in self.files and path in self.quick_checks()
        return False

    def scrubs(self) -> dict[Path, file_checks.Scrub]:
        """Return a scrub for each file, which reads its bytes from the device. Scrubs may run in any thread."""
        scrubs: dict[Path, file_checks.Scrub] = {
            self._identity_path: partial(file_checks.scrub_identity, self._disk, self._identity_path)
        }
        if self._snapshots.newest.index:
            scrubs[self.snapshot_path] = partial(file_checks.scrub_snapshot, self._snapshots, self.snapshot_path)
        for segment in tuple(self._wal.segments):
            scrubs[segment.path] = partial(file_checks.scrub_segment, self._disk, segment)
        return scrubs

    def add(self, path: Path, error: StorageError) -> bool:
        """Record a damaged file. False if it is already known, or no longer needed."""
        if path.name in self.files or not self._has_directory():
            return False

        if path == self._identity_path:
            self._is_identity_damaged = True
        self._segments += [segment for segment in self._wal.segments if segment.path == path]
        self._snapshots.mark_damaged(path)
        if path in self._unexpected_files():
            self._unexpected.append(path)

        if path == self._wal.segments[-1].path and damage_in(error) not in _UNREADABLE.values():
            self._has_lost_records = True
            with contextlib.suppress(StorageError):  # `repair` tries again, and reports it
                self._wal.mark_incomplete()
        return path.name in self.files

    def _unexpected_files(self) -> list[Path]:
        """The segments and snapshots that a start would read, although this node has not written them."""
        known = {segment.number for segment in (*self._wal.segments, *self._wal.obsolete)}
        if self._has_lost_records:
            known.add(self._wal.segments[-1].number + 1)
        try:
            numbers = [number for number in segment_numbers(self._directory, self._disk) if number not in known]
            return [segment_path(self._directory, number) for number in numbers] + self._snapshots.unexpected_files()
        except OSError:  # the checks of the files report it
            return []

    def _has_directory(self) -> bool:
        """Whether the data directory still exists and belongs to this node.

        A directory that was emptied, moved or given to another node is left alone: new files would look intact.
        """
        if not self._wal.is_deleted():
            return True
        with contextlib.suppress(StorageError):
            found = identities.read(self._directory, self._disk)
            if found is None or found.incarnation == self._identity().incarnation:
                return found is not None
        with contextlib.suppress(OSError):
            return self._disk.is_at(self._lock_descriptor, self._directory / identities.LOCK_FILE)
        return False

    # -- repairing it --------------------------------------------------------------------------------------------------

    def needs_snapshot(self, applied_index: int) -> bool:
        """Whether a snapshot at this index would replace a damaged file, or a part of one."""
        return self._snapshots.is_damaged or self._snapshots.newest.index < min(self._last_index() or 0, applied_index)

    def repair(self, log: LogView, awaited_index: int) -> None:
        """Do all that is possible without a new snapshot. After a StorageError, retry unless the log `has_failed`.

        Entries are written again only once a snapshot has reached `awaited_index`, which keeps that record small.
        """
        if not self._has_directory():
            return

        with storage_errors(self._directory):
            self._leave_damaged_segment()
            if self._is_identity_damaged:
                identities.write(self._directory, self._identity(), self._disk)
                self._is_identity_damaged = False
            self._move_unexpected_files()
            if self._segments and not self._snapshots.is_damaged:
                self._drop_segments(log, awaited_index)

    def _is_current_segment_damaged(self) -> bool:
        return self._wal.segments[-1] in self._segments

    def _leave_damaged_segment(self) -> None:
        """Continue the log in a new segment if the current one is damaged.

        A restart must notice lost records. Until the new segment is written, `mark_incomplete` makes it fail.
        After that, it finds a gap between the record numbers of the two segments.
        """
        if self._is_current_segment_damaged():
            if self._has_lost_records:
                self._wal.mark_incomplete()
            self._wal.leave_segment()
        self._has_lost_records = False

    def _move_unexpected_files(self) -> None:
        for path in self._unexpected_files() if self._unexpected else ():
            rename_durably(self._disk, path, path.with_name(f"{path.name}.unexpected"))
        self._unexpected.clear()

    def _drop_segments(self, log: LogView, awaited_index: int) -> None:
        last_index, snapshot = self._last_index(), self._snapshots.newest
        assert last_index is not None
        if last_index <= snapshot.index:
            self.dropped_index = max(self.dropped_index, last_index)
            self._wal.compact(last_index + 1)
        elif 0 < awaited_index <= snapshot.index and self._is_written_from(log, snapshot):
            # No snapshot can hold the rest in time; without a majority, it is never committed.
            self.dropped_index = max(self.dropped_index, snapshot.index)
            self._wal.rewrite((snapshot.index, snapshot.term), log.entries(snapshot.index + 1, self._wal.last[0]))
        else:
            return

        self._disk.sync_directory(self._directory)
        self._segments.clear()

    def _is_written_from(self, log: LogView, snapshot: SnapshotMeta) -> bool:
        """Whether the log in memory holds the written entries after the snapshot; it may be ahead of them (§5.3)."""
        ends = (snapshot.index, snapshot.term), self._wal.last
        return all(log.snapshot_index <= index <= log.last_index and log.term_at(index) == term for index, term in ends)

    def _last_index(self) -> int | None:
        """The entry that a snapshot must cover before the damaged segments can go; None while one is being written."""
        if not self._segments or self._is_current_segment_damaged():
            return None
        first_intact = max(segment.number for segment in self._segments) + 1
        starts = [segment.start_index for segment in self._wal.segments[1:] if segment.number <= first_intact]
        return max(starts, default=0)
