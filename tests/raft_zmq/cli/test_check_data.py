"""`raft-node --check-data` names the first damage in a data directory."""

import errno
import fcntl
import os
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from raft_zmq.cli.node import run
from raft_zmq.core.membership import encode
from raft_zmq.core.messages import Entry, EntryKind, HardState
from raft_zmq.storage.errors import CorruptionError, DataDirectoryError
from tests.raft_zmq.storage.failing_disks import MEMBERS, log, opened, overwrite, put, put_each


def node(*arguments: object) -> Result:
    return CliRunner().invoke(run, [str(argument) for argument in arguments])


def files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir()}


@pytest.fixture
def data(tmp_path: Path) -> Path:
    """A log of several segments, and a snapshot."""
    with opened(tmp_path) as storage:
        put_each(storage, log(1, 199))
        put(storage, HardState(2, "n1", 180), log(200, 200))
        with storage.snapshot_writer(50, 1, MEMBERS) as writer:
            writer.write(b"state " * 100)
            writer.finish()
    return tmp_path


def test_check_finds_no_damage_in_a_sound_directory(data):
    result = node("--check-data", data)
    assert result.exit_code == 0, result.output
    assert result.output == "No corruption found. The last entry has index 200 and term 1.\n"


def test_a_torn_record_is_no_damage(data):
    last = max(data.glob("wal-*.log"))
    content = last.read_bytes()
    end = len(content.rstrip(b"\0"))
    overwrite(last, content[: end - 30] + bytes(len(content) - end + 30))
    result = node("--check-data", data)
    assert result.exit_code == 0, result.output
    assert "No corruption" in result.output


@pytest.mark.parametrize("name", ["identity.json", "snapshot-50-1.snap", "wal-0000000002.log"])
def test_check_names_the_damaged_file_and_changes_nothing(data, name):
    path = data / name
    content = bytearray(path.read_bytes())
    content[100] ^= 0xFF
    overwrite(path, content)
    before = files(data)
    result = node("--check-data", data)
    assert isinstance(result.exception, CorruptionError)
    assert (result.exception.file, result.exception.exit_code) == (path, 1)
    assert files(data) == before


def test_check_rejects_a_used_or_missing_directory(tmp_path):
    with opened(tmp_path / "data"):
        result = node("--check-data", tmp_path / "data")
        assert isinstance(result.exception, DataDirectoryError)
        assert "locked by another process" in str(result.exception)
    for wrong in (tmp_path / "nothing", tmp_path):
        result = node("--check-data", wrong)
        assert isinstance(result.exception, DataDirectoryError)
        assert result.exception.exit_code == 2
    assert not (tmp_path / "nothing").exists()


def test_commands_lock_a_directory_on_nfs(tmp_path, monkeypatch):
    """On NFS, Linux replaces flock() by a lock that needs a file opened for the same kind of access."""

    def lock_as_nfs(file: int, operation: int) -> None:
        access = fcntl.fcntl(file, fcntl.F_GETFL) & os.O_ACCMODE
        if access == (os.O_RDONLY if operation & fcntl.LOCK_EX else os.O_WRONLY):
            raise OSError(errno.EBADF, os.strerror(errno.EBADF))

    monkeypatch.setattr(fcntl, "flock", lock_as_nfs)
    with opened(tmp_path) as storage:
        put(storage, HardState(1, "n1", 1), [Entry(1, 1, EntryKind.CONFIGURATION, encode(MEMBERS))])
    for command in ("--check-data", "--recover"):
        result = node(command, tmp_path)
        assert result.exit_code == 0, result.exception
