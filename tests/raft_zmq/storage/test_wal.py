"""The log on disk: what is synced is there after a restart, in the space it may take (§5.3, §7; rules 2, 25, 28)."""

import errno
import os
import shutil

import pytest

from raft_zmq.core.messages import Acknowledged, HardState
from raft_zmq.core.stored import Stored
from raft_zmq.errors import StorageError
from raft_zmq.storage.disk import REAL_DISK
from raft_zmq.storage.errors import CorruptionError, DiskFullError
from raft_zmq.storage.replay import first_record
from raft_zmq.storage.storage import Storage
from tests.raft_zmq.storage.compaction import compact
from tests.raft_zmq.storage.failing_disks import (
    MEMBERS,
    CopyingDisk,
    FailingDisk,
    FullDisk,
    TracingDisk,
    entry,
    log,
    opened,
    put,
    put_each,
    segments,
)
from tests.support.waiting import wait_until


def take_snapshot(storage: Storage, index: int, term: int = 1) -> None:
    writer = storage.snapshot_writer(index, term, MEMBERS)
    writer.write(b"state after %d" % index)
    writer.finish()


@pytest.mark.parametrize("data_bytes", range(3500, 3900, 7))
def test_record_at_the_end_of_a_segment(tmp_path, data_bytes):
    entries = [entry(1, data=b"x" * data_bytes), entry(2, data=b"y" * (4096 - 100 - data_bytes)), entry(3)]
    with opened(tmp_path) as storage:
        put_each(storage, entries)
    with opened(tmp_path) as storage:
        assert storage.stored.entries == tuple(entries)


def test_hard_state_of_a_large_cluster_fits_into_a_small_segment(tmp_path):
    hard_state = HardState(1, "n" * 253, 0, tuple(Acknowledged(f"{number:032}", 1, 2**62) for number in range(99)))
    with opened(tmp_path) as storage:
        for index in range(1, 4):
            storage.wal.write(hard_state, [entry(index)])
    assert first_record(tmp_path, REAL_DISK, 3).hard_state == hard_state
    with opened(tmp_path) as storage:
        assert (storage.stored.hard_state, len(storage.stored.entries)) == (hard_state, 3)


def test_compaction_deletes_the_segments_that_the_snapshot_covers(tmp_path):
    with opened(tmp_path) as storage:
        put(storage, HardState(1, "n1", 0))
        put_each(storage, log(1, 300))
        before = len(segments(tmp_path))
        compact(storage, 300)
        assert len(segments(tmp_path)) == before, "nothing covers the entries yet (rule 28)"
        take_snapshot(storage, 200)
        bytes_before = storage.wal.used_bytes
        compact(storage, 250)
        assert len(segments(tmp_path)) < before
        assert storage.wal.used_bytes < bytes_before
    with opened(tmp_path) as storage:
        stored = storage.stored
        first = stored.entries[0].index
        assert 100 < first <= 201
        assert stored.entries == tuple(log(first, 300))
        assert stored.start_term == 1
        assert stored.hard_state == HardState(1, "n1", 0)


@pytest.mark.parametrize("call", ["pwrite", "fdatasync"])
def test_a_failed_write_or_sync_is_the_end(tmp_path, call):
    disk = FailingDisk(call)
    with opened(tmp_path, disk=disk) as storage:
        put(storage, entries=log(1, 2))
        disk.failing = True
        with pytest.raises(StorageError, match="The node is stopping"):
            put(storage, entries=log(3, 3))
        disk.failing = False
        with pytest.raises(StorageError, match="an earlier write failed"):
            storage.wal.write()
    with opened(tmp_path) as storage:
        assert storage.stored.entries[:2] == tuple(log(1, 2))


@pytest.mark.parametrize("call", ["pwrite", "allocate", "fdatasync"])
def test_disk_failure_in_the_next_segment_is_fatal(tmp_path, call):
    disk = FailingDisk(call, prefix="wal.spare")
    with opened(tmp_path, disk=disk) as storage:
        disk.failing = True
        with pytest.raises(StorageError) as failed:
            put_each(storage, log(1, 100))
        assert not isinstance(failed.value, DiskFullError)


def test_full_disk_is_detected_before_writing(tmp_path):
    disk = FullDisk(room_bytes=3 * 4096)
    with opened(tmp_path, disk=disk) as storage:
        entries = iter(log(1, 1000))
        with pytest.raises(DiskFullError, match="the disk is full"):
            put_each(storage, entries)
        rejected = [entry(next(entries).index - 1)]
        assert storage.wal.disk_full
        assert not (tmp_path / "wal.spare").exists(), "what was made of it must not take up room"
        with pytest.raises(DiskFullError):
            put(storage, entries=rejected)
        disk.room_bytes += 100 * 4096
        put(storage, entries=rejected)
    with opened(tmp_path) as storage:
        assert storage.stored.entries == tuple(log(1, rejected[0].index))
        assert storage.repairs == []


def test_new_segment_waits_for_a_free_descriptor(tmp_path, monkeypatch):
    """Connections of clients may use all of them."""

    def open_none(*_: object) -> int:
        raise OSError(errno.EMFILE, os.strerror(errno.EMFILE))

    with opened(tmp_path) as storage:
        entries = iter(log(1, 1000))
        with monkeypatch.context() as patched:
            patched.setattr(os, "open", open_none)
            with pytest.raises(DiskFullError, match="Too many open files"):
                put_each(storage, entries)
            assert not storage.wal.disk_full
        put_each(storage, log(next(entries).index - 1, 1000))
    with opened(tmp_path) as storage:
        assert storage.stored.entries == tuple(log(1, 1000))


@pytest.mark.parametrize("room_bytes", [0, 10, 3000])
def test_copy_on_write_disk_gets_full(tmp_path, room_bytes):
    """There, allocated space does not help. The log writes the same record again when there is space."""
    disk = CopyingDisk()
    with opened(tmp_path, disk=disk) as storage:
        put(storage, entries=log(1, 1))
        disk.room_bytes = room_bytes
        entries = iter(log(2, 1000))
        with pytest.raises(DiskFullError, match="the disk is full"):
            put_each(storage, entries)
        assert storage.wal.disk_full
        disk.room_bytes = 1 << 30
        put_each(storage, log(next(entries).index - 1, 1000))
        assert not storage.wal.disk_full
    with opened(tmp_path) as storage:
        assert storage.stored.entries == tuple(log(1, 1000))
        assert storage.repairs == []


def test_data_directory_opens_after_a_full_disk(tmp_path):
    with pytest.raises(DiskFullError):
        opened(tmp_path, disk=FullDisk(room_bytes=100))
    with opened(tmp_path) as storage:
        assert storage.stored == Stored()


def test_each_record_is_one_write_and_one_sync(tmp_path):
    disk = TracingDisk()
    with opened(tmp_path, disk=disk) as storage:
        disk.calls.clear()
        put(storage, HardState(1, "n1", 0), log(1, 20))
        assert [call for call, _, _ in disk.calls] == ["pwrite", "fdatasync"]


def test_restart_syncs_the_names_of_the_segments(tmp_path):
    """Rule 28: the previous process may have been killed after it renamed a segment, but before the sync."""
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 2))

    disk = TracingDisk()
    with opened(tmp_path, disk=disk):
        assert ("sync_directory", tmp_path.name, None) in disk.calls


def test_crash_between_snapshot_and_log_reset(tmp_path):
    """Rule 20: a log that ends before the received snapshot is dropped."""
    with opened(tmp_path) as storage:
        put(storage, HardState(1, "n1", 3), log(1, 5))
        take_snapshot(storage, 9, term=2)
    for repairs in (1, 0):
        with opened(tmp_path) as storage:
            assert storage.stored.entries == ()
            assert storage.stored.hard_state == HardState(2, "", 3), "the term of the snapshot has been seen"
            assert len(storage.repairs) == repairs


def test_log_that_starts_after_the_snapshot_is_rejected(tmp_path):
    with opened(tmp_path) as storage:
        put_each(storage, log(1, 300))
        take_snapshot(storage, 200)
        compact(storage, 201)
    next(tmp_path.glob("*.snap")).unlink()
    with pytest.raises(CorruptionError, match="expected the log to begin at entry 1 or earlier"):
        opened(tmp_path)


def test_a_full_disk_shows_at_a_start_already(tmp_path):
    with opened(tmp_path) as storage:
        index = 0
        while storage.wal.used_bytes <= 2048:
            index += 1
            put(storage, entries=[entry(index)])
    with opened(tmp_path, disk=FullDisk(room_bytes=1000)) as storage:
        wait_until(lambda: storage.wal.disk_full)


@pytest.mark.parametrize("harm", ["delete", "move", "replace"])
def test_deleted_directory_is_noticed(tmp_path, harm):
    with opened(tmp_path / "n1") as storage:
        put(storage, entries=log(1, 2))
        assert not storage.wal.is_deleted()
        if harm == "delete":
            shutil.rmtree(tmp_path / "n1")
        else:
            (tmp_path / "n1").rename(tmp_path / "old")
        if harm == "replace":
            shutil.copytree(tmp_path / "old", tmp_path / "n1")
            put(storage, entries=log(3, 4))
        assert storage.wal.is_deleted()


def test_compaction_survives_a_deleted_directory(tmp_path):
    """An error would end the node, which may have the last copy of the data in its memory."""
    with opened(tmp_path / "n1") as storage:
        put_each(storage, log(1, 300))
        take_snapshot(storage, 200)
        bytes_before = storage.wal.used_bytes
        shutil.rmtree(tmp_path / "n1")
        compact(storage, 201)
        assert storage.wal.used_bytes < bytes_before


@pytest.mark.parametrize("is_created_again", [False, True])
def test_no_segment_begins_after_the_directory_was_deleted(tmp_path, is_created_again):
    """The node waits, as with a full disk. A copy for a backup creates the directory, but not the older segments."""
    with opened(tmp_path / "n1") as storage:
        put(storage, entries=[entry(1, data=bytes(3000))])
        shutil.rmtree(tmp_path / "n1")
        if is_created_again:
            (tmp_path / "n1").mkdir()
        for _ in range(2):
            with pytest.raises(DiskFullError, match="deleted or moved"):
                put(storage, entries=[entry(2, data=bytes(3000))])
        assert storage.wal.is_deleted()


def test_deleted_spare_segment_is_allocated_again(tmp_path):
    entries = [entry(index, data=bytes(3000)) for index in (1, 2)]
    with opened(tmp_path) as storage:
        put(storage, entries=entries[:1])
        (tmp_path / "wal.spare").unlink()
        with pytest.raises(DiskFullError):
            put(storage, entries=entries[1:])
        put(storage, entries=entries[1:])
    with opened(tmp_path) as storage:
        assert storage.stored.entries == tuple(entries)
