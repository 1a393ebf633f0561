"""The journal holds a node's newest lines without a hole, and whatever happens to it costs only lines."""

import errno
import threading

import pytest

from raft_zmq.storage.disk import Disk
from raft_zmq.storage.journal import JOURNAL_FILE, QUEUED_BYTES_MAX, Journal, JournalFile

RESERVED_BYTES = 1000
TIMEOUT_S = 10


class Volume(Disk):
    """Can be full, read-only or stalled."""

    def __init__(self):
        self.space_bytes = 1 << 30
        self.failing = set()
        self.is_writing = threading.Event()
        self.stall = threading.Lock()

    def free_bytes(self, directory):
        return min(self.space_bytes, super().free_bytes(directory))

    def pwrite(self, descriptor, data, offset):
        self.is_writing.set()
        with self.stall:
            self._fail("write")
            return super().pwrite(descriptor, data, offset)

    def unlink(self, path):
        self._fail("unlink")
        super().unlink(path)

    def fdatasync(self, descriptor):
        raise AssertionError("a sync would delay that of the log")

    def _fail(self, call):
        if call in self.failing:
            raise OSError(errno.EIO, "Input/output error")


@pytest.fixture
def volume():
    return Volume()


@pytest.fixture
def path(tmp_path):
    return tmp_path / JOURNAL_FILE


@pytest.fixture
def file(tmp_path, volume):
    file = JournalFile(tmp_path, 100, RESERVED_BYTES, volume)
    file.append(b"first\n")
    return file


def test_next_process_continues_the_file(tmp_path, file, path):
    journal = Journal(JournalFile(tmp_path, 100, RESERVED_BYTES))
    journal.open()
    journal.write(b"last\n")
    journal.close(TIMEOUT_S)

    assert path.read_bytes() == b"first\nlast\n"


def test_full_file_keeps_its_newest_whole_lines(file, path):
    lines = [b"line %d\n" % number for number in range(100)]
    for line in lines:
        file.append(line)
        assert path.stat().st_size <= 100

    kept = path.read_bytes().splitlines(keepends=True)
    assert len(kept) >= 6
    assert kept == lines[-len(kept) :]


@pytest.mark.parametrize("failing", [{"write"}, {"write", "unlink"}])
def test_lost_line_leaves_no_hole(file, path, volume, failing):
    volume.failing = failing
    file.append(b"lost\n")
    volume.failing = set()
    file.append(b"later\n")

    assert path.read_bytes() == b"later\n"


def test_file_gives_its_space_to_raft(file, path, volume):
    volume.space_bytes = RESERVED_BYTES
    file.append(b"second\n")

    assert not path.exists()


def test_file_gives_its_space_before_the_node_starts(file, path, volume):
    volume.space_bytes = 0
    Journal(file)

    assert not path.exists()


def test_disabled_journal_leaves_no_lines_to_continue_later(tmp_path, file, path):
    JournalFile(tmp_path, 0, RESERVED_BYTES).append(b"second\n")

    assert not path.exists()


def test_emptied_directory_stays_empty(tmp_path, file, path):
    path.unlink()
    path.parent.rmdir()
    file.append(b"second\n")

    assert list(tmp_path.iterdir()) == []


def test_stalled_disk_delays_nobody_and_leaves_no_hole(tmp_path, path, volume):
    journal = Journal(JournalFile(tmp_path, 4 * QUEUED_BYTES_MAX, RESERVED_BYTES, volume))
    journal.open()
    with volume.stall:
        journal.write(b"first\n")
        assert volume.is_writing.wait(TIMEOUT_S)
        journal.write(b"x" * QUEUED_BYTES_MAX + b"\n")
        journal.write(b"last\n")
        journal.close(timeout_s=0)
    journal.close(TIMEOUT_S)

    assert path.read_bytes() == b"last\n"
