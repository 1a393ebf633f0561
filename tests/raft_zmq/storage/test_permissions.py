"""Only the node's user and group can read its files."""

import errno
import os
import stat
from pathlib import Path

import pytest

from raft_zmq.storage.journal import JournalFile
from tests.raft_zmq.storage.failing_disks import MEMBERS, log, opened, put_each

LEFTOVERS = ("BACKUP", "contacts.json", "rotation.json", "wal-0000000099.log.unexpected")


@pytest.fixture(autouse=True)
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


def write_data(directory: Path) -> None:
    with opened(directory) as storage:
        put_each(storage, log(1, 100))
        with storage.snapshot_writer(50, 1, MEMBERS) as writer:
            writer.finish()
        JournalFile(directory, 1000, 0).append(b"line\n")


def test_new_files_are_hidden_from_other_users(tmp_path):
    write_data(tmp_path / "data")

    assert {(path.is_dir(), mode_of(path)) for path in tmp_path.rglob("*")} == {(True, 0o750), (False, 0o640)}


def test_start_hides_existing_files_and_keeps_the_access_of_the_group(tmp_path):
    """These are the modes after Kubernetes has applied `fsGroup` to the files of an older release."""
    write_data(tmp_path)
    for name in LEFTOVERS:
        (tmp_path / name).touch()
    existing = list(tmp_path.iterdir())
    for path in existing:
        path.chmod(0o2775 if path.is_dir() else 0o664)

    opened(tmp_path).close()

    assert {(path.is_dir(), mode_of(path)) for path in existing} == {(True, 0o2770), (False, 0o660)}


def test_start_leaves_a_shared_directory_and_its_other_files_alone(tmp_path):
    tmp_path.chmod(0o2777)
    (tmp_path / "notes.txt").touch()

    opened(tmp_path).close()

    assert (mode_of(tmp_path), mode_of(tmp_path / "notes.txt")) == (0o2777, 0o644)


def test_node_starts_where_it_may_not_change_a_mode(tmp_path, monkeypatch):
    def refuse(*_):
        raise OSError(errno.EPERM, "Operation not permitted")

    write_data(tmp_path)
    (tmp_path / "LOCK").chmod(0o644)
    monkeypatch.setattr(Path, "chmod", refuse)

    with opened(tmp_path) as storage:
        assert storage.wal.last == (100, 1)
