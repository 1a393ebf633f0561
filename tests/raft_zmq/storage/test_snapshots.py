"""Snapshots on disk: written aside, whole or not there, and checked to the last byte (§7; rules 20, 26, 28)."""

import errno
import itertools
import os
import zlib
from contextlib import suppress
from pathlib import Path

import msgspec
import pytest

from raft_zmq.core.membership import encode
from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.errors import PeerError, StorageError
from raft_zmq.storage.disk import Disk
from raft_zmq.storage.errors import CorruptionError, DiskFullError
from raft_zmq.storage.snapshot_file import CHUNK, END, encode_block, encode_end, verify
from raft_zmq.storage.storage import Storage
from tests.raft_zmq.storage.compaction import compact
from tests.raft_zmq.storage.failing_disks import (
    MEMBERS,
    FailingDisk,
    FullDisk,
    QuickDisk,
    TracingDisk,
    log,
    opened,
    overwrite,
    put,
)

CHUNKS = [b"first", b"", b"\0" * 700, bytes(range(256)) * 3]
SHORT_CHUNKS = [b"first", b"", b"\0" * 20]  # for the tests that change every byte


def take(storage: Storage, index: int, term: int = 1, chunks: list[bytes] | None = None) -> int:
    with storage.snapshot_writer(index, term, MEMBERS) as writer:
        for chunk in CHUNKS if chunks is None else chunks:
            writer.write(chunk)
        return writer.finish()


def names(directory: Path) -> list[str]:
    return sorted(path.name for path in directory.iterdir() if "wal" not in path.name)


def chunks_of(storage: Storage) -> list[bytes]:
    reader = storage.snapshots.open_newest()
    assert reader is not None
    with reader:
        return list(reader.chunks())


def request(index: int, term: int = 1, offset: int = 0) -> InstallSnapshot:
    return InstallSnapshot(term=term, last_index=index, last_term=term, membership=encode(MEMBERS), offset=offset)


def test_snapshot_is_read_chunk_by_chunk(tmp_path):
    with opened(tmp_path, disk=Disk()) as storage:
        assert storage.snapshots.newest.index == 0
        assert storage.snapshots.open_newest() is None
        put(storage, entries=log(1, 7))
        size = take(storage, 7)
    assert names(tmp_path) == ["LOCK", "identity.json", "snapshot-7-1.snap"]
    with opened(tmp_path) as storage:
        stored = storage.stored
        assert (stored.snapshot_index, stored.snapshot_term) == (7, 1)
        assert (tmp_path / "snapshot-7-1.snap").stat().st_size == size
        assert stored.snapshot_membership == MEMBERS
        assert chunks_of(storage) == CHUNKS


def test_open_reader_keeps_an_old_snapshot(tmp_path):
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7)
        reader = storage.snapshots.open_newest()
        take(storage, 9, chunks=[b"newer"])
        assert names(tmp_path) == ["LOCK", "identity.json", "snapshot-9-1.snap"]
        assert list(reader.chunks()) == CHUNKS
        reader.close()
        take(storage, 8)
        assert chunks_of(storage) == [b"newer"], "an older one that is finished late changes nothing"
    assert names(tmp_path) == ["LOCK", "identity.json", "snapshot-9-1.snap"]


def test_new_snapshot_is_complete_before_old_removal(tmp_path):
    disk = TracingDisk(lambda: sorted(path.name for path in tmp_path.glob("*.snap")))
    with opened(tmp_path, disk=disk) as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7)
        disk.calls.clear()
        take(storage, 9)
        assert disk.calls == [
            ("pwrite", "snapshot-9-1.tmp", ["snapshot-7-1.snap"]),
            ("fdatasync", "snapshot-9-1.tmp", ["snapshot-7-1.snap"]),
            ("rename", "snapshot-9-1.snap", ["snapshot-7-1.snap"]),
            ("sync_directory", tmp_path.name, ["snapshot-7-1.snap", "snapshot-9-1.snap"]),
        ]


def test_large_snapshot_is_synced_in_parts(tmp_path):
    """One long sync would delay the syncs of the log."""
    disk = TracingDisk()
    with opened(tmp_path, disk=disk) as storage:
        take(storage, 7, chunks=[os.urandom(1 << 20)] * 5)
    calls = [call for call, name, _ in disk.calls if name == "snapshot-7-1.tmp"]
    assert calls == ["pwrite", "fdatasync"] * (len(calls) // 2)
    assert len(calls) >= 2 * 5


def test_an_abandoned_snapshot_leaves_nothing(tmp_path):
    with opened(tmp_path) as storage:
        with storage.snapshot_writer(7, 1, MEMBERS) as writer:
            writer.write(b"some")
            assert "snapshot-7-1.tmp" in names(tmp_path)
        assert names(tmp_path) == ["LOCK", "identity.json"]
        (tmp_path / "snapshot-8-1.tmp").touch()  # as after a crash
        (tmp_path / "received.tmp").touch()
    opened(tmp_path).close()
    assert names(tmp_path) == ["LOCK", "identity.json"]


def test_full_disk_cancels_only_the_snapshot(tmp_path):
    disk = FullDisk(room_bytes=3 * 4096)
    with opened(tmp_path, disk=disk) as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7)
        with pytest.raises(DiskFullError, match="the disk is full"):
            take(storage, 9, chunks=[b"x" * 20_000])
        assert names(tmp_path) == ["LOCK", "identity.json", "snapshot-7-1.snap"]
        put(storage, entries=log(10, 11))
        disk.room_bytes += 30_000
        take(storage, 9, chunks=[b"x" * 20_000])
        assert storage.snapshots.newest.index == 9


def test_a_failing_sync_never_lets_a_snapshot_count(tmp_path):
    disk = FailingDisk("fdatasync", prefix="snapshot-")
    with opened(tmp_path, disk=disk) as storage:
        disk.failing = True
        with pytest.raises(StorageError, match="Cannot read or write") as failed:
            take(storage, 7)
        assert not isinstance(failed.value, DiskFullError)
        assert storage.snapshots.newest.index == 0
    assert names(tmp_path) == ["LOCK", "identity.json"]


class FailingRenameDisk(QuickDisk):
    """Once it is broken, a snapshot gets its name, but the call fails."""

    is_broken = False

    def rename(self, source: Path, target: Path) -> None:
        super().rename(source, target)
        if target.suffix == ".snap" and self.is_broken:
            raise OSError(errno.EIO, "Input/output error")


@pytest.mark.parametrize("index", [7, 9], ids=["rewritten", "newer"])
def test_failed_rename_leaves_only_the_previous_snapshot(tmp_path, index):
    disk = FailingRenameDisk()
    with opened(tmp_path, disk=disk) as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7)
        storage.snapshots.mark_damaged(tmp_path / "snapshot-7-1.snap")
        disk.is_broken = True

        with pytest.raises(StorageError):
            take(storage, index)

    assert names(tmp_path) == ["LOCK", "identity.json", "snapshot-7-1.snap"]


def test_snapshot_damage_is_detected(tmp_path):
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7, chunks=SHORT_CHUNKS)
    path = tmp_path / "snapshot-7-1.snap"
    sound = path.read_bytes()
    assert verify(path).index == 7
    for position in range(len(sound)):
        for mask in (0x01, 0xFF):
            overwrite(path, sound[:position] + bytes([sound[position] ^ mask]) + sound[position + 1 :])
            with pytest.raises(CorruptionError):
                verify(path)
    for length in range(len(sound)):
        overwrite(path, sound[:length])
        with pytest.raises(CorruptionError, match=r"snapshot-7-1\.snap, offset"):
            verify(path)
    overwrite(path, sound + b"\0")
    with pytest.raises(CorruptionError):
        verify(path)


def test_block_checksum_equals_that_of_zlib():
    header, crc = encode_block(CHUNK, 3, b"content", 7)
    assert crc == zlib.crc32(b"content", zlib.crc32(header[:-4], 7))


def test_renamed_snapshot_is_rejected(tmp_path):
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7)
    (tmp_path / "snapshot-7-1.snap").rename(tmp_path / "snapshot-8-1.snap")
    with pytest.raises(CorruptionError, match=r"the contents belong to snapshot-7-1\.snap"):
        opened(tmp_path)


@pytest.fixture
def leader(tmp_path, monkeypatch):
    monkeypatch.setattr("raft_zmq.storage.storage.SENT_CHUNK_BYTES", 100)
    with opened(tmp_path / "leader") as storage:
        put(storage, entries=log(1, 9))
        take(storage, 7)
        yield storage


@pytest.fixture
def follower(tmp_path):
    with opened(tmp_path / "follower", node_id="n2") as storage:
        yield storage


def send_all(leader: Storage, follower: Storage, index: int) -> int:
    """Send chunks until the last; returns how many it took."""
    for count in itertools.count(1):
        message = leader.fill_chunk(request(index, offset=100 * (count - 1)))
        assert message is not None
        follower.receiver.receive(message)
        if message.done:
            return count
    raise AssertionError


def test_sent_snapshot_is_deleted_after_a_newer_one(tmp_path, leader, follower):
    send_all(leader, follower, 7)
    put(leader, entries=log(10, 12))
    take(leader, 9)
    compact(leader, 1, sending=[""])
    assert leader.fill_chunk(request(7)) is not None, "the transfer continues"
    assert leader.fill_chunk(request(7), "another follower") is None
    compact(leader, 1)
    assert leader.fill_chunk(request(7)) is None
    held = []
    for file in Path("/proc/self/fd").iterdir():
        with suppress(FileNotFoundError):  # it was closed meanwhile
            held.append(str(file.readlink()))
    assert not [name for name in held if name.startswith(str(tmp_path / "leader" / "snapshot-7-1"))]


def test_a_snapshot_sent_in_chunks_arrives_whole(tmp_path, leader, follower):
    assert send_all(leader, follower, 7) > 10
    assert chunks_of(follower) == CHUNKS
    assert follower.snapshots.newest == leader.snapshots.newest
    assert names(tmp_path / "follower") == ["LOCK", "identity.json", "snapshot-7-1.snap"]
    sent, received = (tmp_path / name / "snapshot-7-1.snap" for name in ("leader", "follower"))
    assert sent.read_bytes() == received.read_bytes()


def test_interrupted_transfer_starts_again(leader, follower):
    for offset in (0, 100, 200):
        follower.receiver.receive(leader.fill_chunk(request(7, offset=offset)))
    assert follower.snapshots.newest.index == 0
    send_all(leader, follower, 7)
    assert chunks_of(follower) == CHUNKS


def test_a_transfer_in_progress_survives_a_newer_snapshot(leader, follower):
    follower.receiver.receive(leader.fill_chunk(request(7)))
    take(leader, 9, chunks=[b"newer"])
    send_all(leader, follower, 7)
    assert chunks_of(follower) == CHUNKS
    newest = leader.snapshots.path_of(leader.snapshots.newest)
    assert leader.fill_chunk(request(9)).total_bytes == newest.stat().st_size
    assert leader.fill_chunk(request(7)) is None


def test_invalid_transfer_is_not_installed(tmp_path, leader, follower):
    with leader.snapshots.open_newest() as reader:
        data = reader.read_at(0, reader.total_bytes)
    whole = msgspec.structs.replace(request(7), data=data, done=True, total_bytes=len(data))
    for position in range(0, len(data), 7):
        damaged = data[:position] + bytes([data[position] ^ 4]) + data[position + 1 :]
        with pytest.raises(PeerError, match=r"the received file is corrupt|from a newer version"):
            follower.receiver.receive(msgspec.structs.replace(whole, data=damaged))
    with pytest.raises(PeerError, match=r"received one of \(7, 1\)"):
        follower.receiver.receive(msgspec.structs.replace(whole, last_index=8))
    assert names(tmp_path / "follower") == ["LOCK", "identity.json"]
    send_all(leader, follower, 7)


def test_receiving_resumes_after_a_full_disk(tmp_path, leader):
    disk = FullDisk(room_bytes=4096 + 500)
    with opened(tmp_path / "other", node_id="n3", disk=disk) as follower:
        with pytest.raises(DiskFullError):
            send_all(leader, follower, 7)
        disk.room_bytes += 4096
        send_all(leader, follower, 7)
        assert chunks_of(follower) == CHUNKS


def test_incomplete_snapshot_is_rejected_at_the_start(tmp_path):
    """The start changes nothing: an older snapshot may still be intact."""
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 7))
        take(storage, 3)
        older = (tmp_path / "snapshot-3-1.snap").read_bytes()
        take(storage, 7)
    (tmp_path / "snapshot-3-1.snap").write_bytes(older)
    newest = tmp_path / "snapshot-7-1.snap"
    overwrite(newest, newest.read_bytes()[:-30])
    with pytest.raises(CorruptionError, match="the file is incomplete"):
        opened(tmp_path)
    assert (tmp_path / "snapshot-3-1.snap").exists()


@pytest.mark.parametrize("offset", [0, 7])
def test_received_file_that_is_no_snapshot_is_rejected(tmp_path, offset):
    end = encode_end(0, 0)
    data = encode_block(END, 0, end, 0)[0] + end
    with opened(tmp_path) as storage, pytest.raises(PeerError):
        storage.receiver.receive(msgspec.structs.replace(request(7, offset=offset), data=data, done=True))


def read_in_parts(reader, part_bytes: int) -> bytes:
    return b"".join(reader.read_verified(offset, part_bytes) for offset in range(0, reader.total_bytes, part_bytes))


@pytest.mark.parametrize("part_bytes", [7, 100, 1 << 20])
def test_sender_notices_any_changed_byte_even_after_an_intact_pass(leader, part_bytes):
    take(leader, 8, chunks=SHORT_CHUNKS)
    with leader.snapshots.open_newest() as reader:
        intact = reader.path.read_bytes()
        assert read_in_parts(reader, part_bytes) == intact

        for position, byte in enumerate(intact):
            overwrite(reader.path, intact[:position] + bytes([byte ^ 4]) + intact[position + 1 :])
            with pytest.raises(CorruptionError):
                read_in_parts(reader, part_bytes)

        overwrite(reader.path, intact[:-1])
        with pytest.raises(CorruptionError, match="truncated"):
            read_in_parts(reader, part_bytes)
