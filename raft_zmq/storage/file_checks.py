"""Check the files of a running node with the readers that a start uses, and against what the node has written.

A check reads a few bytes, and a scrub reads all of them from the device. Both raise StorageError.
"""

import os
from collections.abc import Callable, Generator
from pathlib import Path

from raft_zmq.storage import identity as identities
from raft_zmq.storage.disk import Disk, opened, storage_errors
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.replay import Segment, first_record
from raft_zmq.storage.segment_reader import SegmentReader
from raft_zmq.storage.snapshots import SnapshotStore
from raft_zmq.storage.wal import Wal

CHECKED_BYTES = 256 << 10  # per step of a scrub
MISSING = "the file is missing"

Scrub = Callable[[], Generator[None]]  # yields between two slices of a file


def reject_unexpected(path: Path) -> None:
    raise CorruptionError(path, 0, "this node has not written the file")


def check_identity(disk: Disk, directory: Path, own: identities.Identity) -> None:
    found = identities.read(directory, disk)
    if found != own:
        reason = MISSING if found is None else f"the file was replaced by one of node {found.node_id!r}"
        raise CorruptionError(directory / identities.IDENTITY_FILE, 0, reason)


def check_snapshot(snapshots: SnapshotStore) -> None:
    if not snapshots.is_damaged:  # otherwise, another thread may be replacing it under the same name
        path = snapshots.path_of(snapshots.newest)
        with storage_errors(path):
            snapshots.open_file(path).close()


def check_segment(disk: Disk, wal: Wal, segment: Segment) -> None:
    path, is_current = segment.path, segment is wal.segments[-1]
    used_bytes = segment.used_bytes  # the log may grow during the check
    with storage_errors(path), opened(disk, path, os.O_RDWR if is_current else os.O_RDONLY) as descriptor:
        if is_current and wal.is_deleted():
            raise CorruptionError(path, 0, "the file was replaced")
        if (size_bytes := disk.size_bytes(descriptor)) < segment.size_bytes:
            raise CorruptionError(path, size_bytes, "the file is truncated")
        if first_record(path.parent, disk, segment.number) is None:
            raise CorruptionError(path, 0, "the segment's first record is corrupt")

        # If an older copy overwrites the file, the records that the node appends afterward hide the gap.
        reader = SegmentReader(disk, descriptor, path, segment.number)
        for end in (segment.checked_bytes, used_bytes):
            if end and not reader.ends_record(end):
                raise CorruptionError(path, end, "the record that ended here is missing")
    segment.checked_bytes = used_bytes


def scrub_identity(disk: Disk, path: Path) -> Generator[None]:
    """Evict the identity file from the page cache, so that the next `check_identity` reads the device."""
    _drop_cache(disk, path)
    yield


def scrub_snapshot(snapshots: SnapshotStore, path: Path) -> Generator[None]:
    newest = snapshots.newest  # a repair replaces this object, but keeps the path
    _drop_cache(snapshots.disk, path)
    with storage_errors(path), snapshots.open_file(path) as reader:
        for offset in range(0, reader.total_bytes, CHECKED_BYTES):
            if snapshots.newest is not newest:  # the damage of a replaced file no longer matters
                return
            reader.read_verified(offset, CHECKED_BYTES)
            yield


def scrub_segment(disk: Disk, segment: Segment) -> Generator[None]:
    """Check the records that are synced by now. The file is reopened for each slice, so that compaction frees it."""
    synced_bytes = segment.used_bytes
    _drop_cache(disk, segment.path, synced_bytes)

    offset = 0
    while offset < synced_bytes:
        with storage_errors(segment.path), opened(disk, segment.path) as descriptor:
            frames = SegmentReader(disk, descriptor, segment.path, segment.number).frames_at(offset)
        if not frames:
            raise CorruptionError(segment.path, offset, "the record is corrupt")
        offset = frames[-1].end
        yield


def _drop_cache(disk: Disk, path: Path, length: int = 0) -> None:
    with storage_errors(path), opened(disk, path) as descriptor:
        disk.drop_cache(descriptor, length or disk.size_bytes(descriptor))
