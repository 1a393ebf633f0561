"""A file that a command reports as saved survives a power failure: its content and its name are synced."""

import errno
import os
import stat
import sys

import pytest

from raft_zmq import own_files
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientRole


@pytest.fixture
def synced(monkeypatch):
    """What a power failure would leave, by inode: a file's size or a directory's names at its last sync."""
    found = {}

    def fsync(descriptor):
        status = os.fstat(descriptor)
        is_directory = stat.S_ISDIR(status.st_mode)
        found[status.st_ino] = os.listdir(descriptor) if is_directory else status.st_size  # noqa: PTH208

    monkeypatch.setattr(os, "fsync", fsync)
    return found


def survives(path, synced):
    has_name = path.name in synced.get(path.parent.stat().st_ino, [])
    return has_name and (path.is_dir() or synced.get(path.stat().st_ino) == path.stat().st_size)


def save(file):
    with own_files.replacing(file) as new:
        new.write_text("content")


def test_replaced_file_survives(tmp_path, synced):
    save(tmp_path / "file")

    assert survives(tmp_path / "file", synced)


def test_keys_survive_with_their_new_directories(tmp_path, synced):
    key_folder.generate(tmp_path / "etc" / "keys", {"app": ClientRole.ADMIN})

    paths = list(tmp_path.rglob("*"))
    assert len(paths) == 4
    assert [path for path in paths if not survives(path, synced)] == []


def test_redirected_output_is_synced(tmp_path, synced, monkeypatch):
    with (tmp_path / "file").open("w") as output:
        monkeypatch.setattr(sys, "stdout", output)
        print("content")
        own_files.sync_output()

    assert list(synced.values()) == [len("content\n")]


def fail_syncs(monkeypatch, is_affected, number):
    def fsync(descriptor):
        if is_affected(os.fstat(descriptor).st_mode):
            raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "fsync", fsync)


@pytest.mark.parametrize(("is_affected", "left"), [(stat.S_ISREG, "old"), (stat.S_ISDIR, "content")])
def test_failed_sync_is_an_error(tmp_path, monkeypatch, is_affected, left):
    (tmp_path / "file").write_text("old")
    fail_syncs(monkeypatch, is_affected, errno.EIO)

    with pytest.raises(OSError, match="Input/output error"):
        save(tmp_path / "file")

    assert [path.read_text() for path in tmp_path.iterdir()] == [left]


def test_file_system_that_cannot_sync_directories_is_usable(tmp_path, monkeypatch):
    fail_syncs(monkeypatch, stat.S_ISDIR, errno.EINVAL)

    save(tmp_path / "file")

    assert (tmp_path / "file").read_text() == "content"
