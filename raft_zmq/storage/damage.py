"""Find and replace the damaged files of a running node, whose memory holds a good copy of their contents."""

import contextlib
import errno
from collections.abc import Callable, Generator
from functools import partial
from pathlib import Path

from raft_zmq.errors import StorageError
from raft_zmq.storage import identity as identities
from raft_zmq.storage.disk import Disk, opened, storage_errors
from raft_zmq.storage.errors import CorruptionError, NewerFormatError
from raft_zmq.storage.replay import Segment
from raft_zmq.storage.segment_reader import SegmentReader
from raft_zmq.storage.snapshot_file import SnapshotReader
from raft_zmq.storage.snapshots import SnapshotStore
from raft_zmq.storage.wal import Wal

CHECKED_BYTES = 256 << 10  # per step of a check
_MISSING = "the file is missing"
_REASONS = {errno.ENOENT: _MISSING, errno.EIO: "the disk cannot read the file"}

Check = Callable[[], Generator[None, None, None]]  # yields between two slices of a file, and raises StorageError


def damage_in(error: StorageError) -> str:
    """The damage that an error from reading the node's own file proves; "" if it proves none."""
    if isinstance(error, CorruptionError):
        return f"offset {error.offset}: {error.reason}"
    if isinstance(error, NewerFormatError):  # this process has written or loaded the file
        return f"offset {error.offset}: the format marker has changed"
    return _REASONS.get(getattr(error.__cause__, "errno", 0), "")


class Damage:
    """The damaged files of one data directory. The log lacks the entries up to `dropped_index` after a repair."""

    def __init__(self, snapshots: SnapshotStore, wal: Wal, lock_descriptor: int) -> None:
        self.dropped_index = 0
        self._snapshots = snapshots
        self._wal = wal
        self._disk = snapshots.disk
        self._lock_descriptor = lock_descriptor
        self._identity_path = snapshots.directory / identities.IDENTITY_FILE
        self._is_identity_damaged = False
        self._segments: list[Segment] = []

    @property
    def files(self) -> tuple[str, ...]:
        paths = [segment.path for segment in self._segments]
        if self._snapshots.is_damaged:
            paths.append(self.snapshot_path)
        if self._is_identity_damaged:
            paths.append(self._identity_path)
        return tuple(path.name for path in paths)

    @property
    def snapshot_path(self) -> Path:
        return self._snapshots.path_of(self._snapshots.newest)

    def checks(self) -> dict[Path, Check]:
        """A check for each file that a restart needs. They may run in any thread."""
        checks: dict[Path, Check] = {self._identity_path: self._check_identity}
        if self._snapshots.newest.index:
            path = self.snapshot_path
            checks[path] = partial(self._check_snapshot, path)
        for segment in self._wal.segments:
            checks[segment.path] = partial(_check_segment, self._disk, segment)
        return checks

    def add(self, path: Path) -> bool:
        """Record a damaged file. False if it is already known, or no longer needed."""
        if path.name in self.files or not self._has_directory():
            return False
        if path == self._identity_path:
            self._is_identity_damaged = True
        self._segments += [segment for segment in self._wal.segments if segment.path == path]
        self._snapshots.mark_damaged(path)
        return path.name in self.files

    def needs_snapshot(self, applied_index: int) -> bool:
        """Whether a snapshot at this index would replace a damaged file."""
        return self._snapshots.is_damaged or self._snapshots.newest.index < (self._last_index() or 0) <= applied_index

    def repair(self, identity: identities.Identity) -> None:
        """Do all that is possible without a new snapshot. Raises StorageError; retry after DiskFullError."""
        if not self._has_directory():
            return
        with storage_errors(self._snapshots.directory):
            if self._segments:
                self._drop_segments()
            if self._is_identity_damaged:
                identities.write(self._snapshots.directory, identity, self._disk)
                self._is_identity_damaged = False

    def _drop_segments(self) -> None:
        if self._wal.segments[-1] in self._segments:
            self._wal.leave_segment()

        last_index = self._last_index()
        if last_index is not None and last_index <= self._snapshots.newest.index and not self._snapshots.is_damaged:
            self._wal.compact(last_index + 1)
            self._disk.sync_directory(self._snapshots.directory)
            self.dropped_index = max(self.dropped_index, last_index)
            self._segments.clear()

    def _last_index(self) -> int | None:
        """The entry that a snapshot must cover before the damaged segments can go; None while one is being written."""
        if not self._segments or self._wal.segments[-1] in self._segments:
            return None
        first_intact = max(segment.number for segment in self._segments) + 1
        starts = [segment.start_index for segment in self._wal.segments[1:] if segment.number <= first_intact]
        return max(starts, default=0)

    def _has_directory(self) -> bool:
        """A directory that was emptied, moved or replaced is left alone: a few new files would make it look intact."""
        if not self._wal.is_deleted():
            return True
        with contextlib.suppress(OSError):
            if self._disk.exists(self._identity_path) and not self._disk.exists(self._wal.segments[-1].path):
                return self._disk.is_at(self._lock_descriptor, self._snapshots.directory / identities.LOCK_FILE)
        return False

    def _check_identity(self) -> Generator[None, None, None]:
        if identities.read(self._snapshots.directory, self._disk) is None:
            raise CorruptionError(self._identity_path, 0, _MISSING)
        yield

    def _check_snapshot(self, path: Path) -> Generator[None, None, None]:
        newest = self._snapshots.newest  # a repair replaces this object, but keeps the path
        with SnapshotReader(path, self._disk) as reader:
            for offset in range(0, reader.total_bytes, CHECKED_BYTES):
                if self._snapshots.newest is not newest:  # the damage of a replaced file no longer matters
                    return
                reader.read_verified(offset, CHECKED_BYTES)
                yield


def _check_segment(disk: Disk, segment: Segment) -> Generator[None, None, None]:
    """Check the records that are synced by now. The file is reopened for each slice, so that compaction frees it."""
    synced_bytes = segment.used_bytes
    offset = 0
    while offset < synced_bytes:
        with storage_errors(segment.path), opened(disk, segment.path) as descriptor:
            size_bytes = disk.size_bytes(descriptor)
            frames = SegmentReader(disk, descriptor, segment.path, segment.number).frames_at(offset)

        if size_bytes < segment.size_bytes:
            raise CorruptionError(segment.path, size_bytes, "the file is truncated")
        if not frames:
            raise CorruptionError(segment.path, offset, "the record is corrupt")
        offset = frames[-1].end
        yield
