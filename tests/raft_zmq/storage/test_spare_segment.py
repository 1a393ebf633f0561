"""The next segment of the log is allocated in advance, and zeros are written ahead of the records."""

from raft_zmq.storage import wal
from tests.raft_zmq.storage.failing_disks import CountingDisk, entry, opened, put, segments


def test_a_full_disk_shows_at_half_a_segment(tmp_path):
    disk = CountingDisk(room_bytes=16384 + 1000)
    with opened(tmp_path, disk=disk, segment_bytes=16384) as storage:
        put(storage, entries=[entry(1, data=b"x" * 9000)])
        assert storage.wal.disk_full
        assert storage.wal.free_bytes == 16384 - storage.wal.used_bytes
        disk.room_bytes += 16384
        storage.wal.retry_allocation()
        assert not storage.wal.disk_full
        put(storage, entries=[entry(2, data=b"y" * 9000)])
        assert len(segments(tmp_path)) == 2


def test_zeros_are_written_ahead(tmp_path, monkeypatch):
    """Syncs of blocks never written before have metadata to write, too."""
    monkeypatch.setattr(wal, "_ZEROS", bytes(10_000))
    disk = CountingDisk()
    with opened(tmp_path, disk=disk, segment_bytes=1 << 15) as storage:
        ahead_bytes = []
        for index in range(1, 31):
            put(storage, entries=[entry(index, data=b"x" * 1000)])
            ahead_bytes.append(disk.written_end - storage.wal.used_bytes)
        assert len(segments(tmp_path)) == 1
        assert all(0 < ahead <= 10_000 for ahead in ahead_bytes[:-1])
        assert disk.written_end == 1 << 15, "nothing is written after the segment"
