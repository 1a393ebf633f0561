"""Whose data directory it is: one node's, for ever, one process at a time (rule 15)."""

import re
from pathlib import Path

import pytest

from raft_zmq.errors import StorageError
from raft_zmq.storage.errors import CorruptionError, DataDirectoryError
from tests.raft_zmq.storage.failing_disks import TracingDisk, log, opened, overwrite, put


def files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def test_the_incarnation_is_drawn_once(tmp_path):
    with opened(tmp_path / "a") as storage:
        identity = storage.identity
        assert re.fullmatch("[0-9a-f]{16}", identity.incarnation)
    with opened(tmp_path / "a") as storage:
        assert storage.identity == identity
    with opened(tmp_path / "b") as storage:
        assert storage.identity.incarnation != identity.incarnation


def test_identity_is_synced_after_the_log(tmp_path):
    disk = TracingDisk()
    with opened(tmp_path, disk=disk):
        calls = [(call, name) for call, name, _ in disk.calls]
    assert calls[-3:] == [
        ("fdatasync", "identity.json.tmp"),
        ("rename", "identity.json"),
        ("sync_directory", tmp_path.name),
    ]
    assert ("rename", "wal-0000000001.log") in calls[:-3]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"node_id": "n2"}, "expected node_id 'n2', found 'n1'. The data belongs to another node"),
        ({"cluster_id": "other"}, "expected cluster_id 'other', found 'raft'. The data belongs to another cluster"),
    ],
)
def test_directory_of_another_node_is_rejected_unchanged(tmp_path, options, message):
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 2))
    before = files(tmp_path)
    with pytest.raises(DataDirectoryError, match=message) as rejected:
        opened(tmp_path, **options)
    assert rejected.value.exit_code == 2
    assert files(tmp_path) == before
    opened(tmp_path).close()


def test_two_nodes_on_one_directory(tmp_path):
    with opened(tmp_path), pytest.raises(DataDirectoryError, match="locked by another process") as rejected:
        opened(tmp_path)
    assert rejected.value.exit_code == 2
    opened(tmp_path).close()


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ('{"format": 6, "node_id": {}}', "expected format 5 or older, found 6"),
        ('{"format": ' + "[" * 100_000, "cannot decode the identity"),
    ],
    ids=["newer format", "nested deeply"],
)
def test_unknown_identity_is_rejected(tmp_path, content, message):
    opened(tmp_path).close()
    (tmp_path / "identity.json").write_text(content)
    with pytest.raises(StorageError, match=message):
        opened(tmp_path)


def test_a_directory_that_cannot_be_used(tmp_path):
    (tmp_path / "file").write_text("")
    for wrong in (tmp_path / "file", tmp_path / "file" / "below", Path("/proc/self/fdinfo")):
        with pytest.raises(DataDirectoryError, match="Cannot use the data directory"):
            opened(wrong)


def test_an_identity_file_that_cannot_be_read(tmp_path):
    (tmp_path / "identity.json").mkdir()
    with pytest.raises(DataDirectoryError, match="Cannot read"):
        opened(tmp_path)


def test_every_flipped_byte_of_the_identity_is_noticed(tmp_path):
    with opened(tmp_path) as storage:
        identity = storage.identity
    path = tmp_path / "identity.json"
    sound = path.read_bytes()
    for position in range(len(sound)):
        for mask in (0x01, 0x20, 0xFF):
            overwrite(path, sound[:position] + bytes([sound[position] ^ mask]) + sound[position + 1 :])
            try:
                with opened(tmp_path) as storage:
                    assert storage.identity == identity  # a blank became another blank
            except StorageError:
                pass
    for length in range(len(sound) - 1):
        overwrite(path, sound[:length])
        with pytest.raises(CorruptionError):
            opened(tmp_path)


@pytest.mark.parametrize(
    ("lost", "message"),
    [("identity.json", r"identity\.json, offset 0: the file is missing"), ("wal-0000000001.log", "the log is missing")],
)
def test_lost_file_is_noticed(tmp_path, lost, message):
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 2))
    (tmp_path / lost).unlink()
    with pytest.raises(CorruptionError, match=message):
        opened(tmp_path)


def test_crash_during_the_first_start_is_harmless(tmp_path):
    """The log's first segment is there, the identity was not yet: nothing was promised so far."""
    opened(tmp_path).close()
    (tmp_path / "identity.json").rename(tmp_path / "identity.json.tmp")
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 2))
    assert not (tmp_path / "identity.json.tmp").exists()


def test_discarded_data_leaves_other_files(tmp_path):
    """The keys of the node may be in its data directory, and `lost+found` in that of a disk."""
    others = {tmp_path / "keys", tmp_path / "lost+found", tmp_path / "notes.tmp"}
    with opened(tmp_path) as storage:
        put(storage, entries=log(1, 100))
        incarnation = storage.identity.incarnation
        storage.discard()
    for path in others:
        path.mkdir()
    with opened(tmp_path) as storage:
        assert (storage.identity.incarnation != incarnation, storage.stored.entries) == (True, ())
    assert others < set(tmp_path.iterdir())
