"""The leader reads back exactly the entries of its log, whatever replaced entries the segments also hold."""

import itertools
import tempfile

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.core.log import RaftLog
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import ENTRY_BYTES, Entry, EntryKind, HardState, data_bytes
from raft_zmq.core.ready import LogRead
from raft_zmq.storage.disk import Disk
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.storage import Storage
from tests.raft_zmq.storage.compaction import compact

# Each record replaces some entries, may start a term, and has entries of some sizes.
RECORDS = st.lists(
    st.tuples(st.sampled_from([0, 0, 0, 1, 7]), st.booleans(), st.lists(st.integers(0, 3000), min_size=1, max_size=6)),
    min_size=1,
    max_size=25,
)


class UnsyncedDisk(Disk):
    def fdatasync(self, descriptor):
        pass

    def sync_directory(self, directory):
        pass


def open_storage(directory, **options) -> Storage:
    return Storage(directory, cluster_id="raft", node_id="n1", segment_bytes=8192, disk=UnsyncedDisk(), **options)


def write(storage: Storage, records) -> list[Entry]:
    log, term = [], 1
    for replaced, starts_term, sizes in records:
        term += starts_term or replaced > 0
        del log[max(0, len(log) - replaced) :]
        new = [Entry(index, term, EntryKind.COMMAND, bytes(size)) for index, size in enumerate(sizes, len(log) + 1)]
        storage.wal.write(HardState(term), new)
        log += new
    return log


def write_snapshot(storage: Storage, last: Entry) -> None:
    with storage.snapshot_writer(last.index, last.term, Membership()) as writer:
        writer.finish()


@given(RECORDS, st.integers(1, 10_000), st.data())
def test_kept_entries_are_read_back(records, bytes_max, data):
    with tempfile.TemporaryDirectory() as directory, open_storage(directory) as storage:
        entries = write(storage, records)
        indexes = st.integers(1, len(entries))
        log, kept_from = RaftLog(entries, 0, 0, 0), data.draw(indexes)
        log.keep_from(kept_from)
        for index in (data.draw(indexes), len(entries)):
            log.compact_up_to(index)
        write_snapshot(storage, entries[-1])
        compact(storage, kept_from)
        assert log.kept_term_at(kept_from - 1) == (entries[kept_from - 2].term if kept_from > 1 else 0)
        for first in data.draw(st.lists(st.integers(kept_from, len(entries)), min_size=1, max_size=3)):
            read: list[Entry] = []
            while (index := first + len(read)) <= len(entries):
                term, last_index = log.compacted_term(index)
                batch = storage.read_entries(LogRead("n2", index, last_index, term, bytes_max), bytes_max)
                assert len(batch) <= 1 or data_bytes(batch) + ENTRY_BYTES * len(batch) <= bytes_max
                read += batch
            assert read == entries[first - 1 :]


def test_corrupt_record_is_not_sent(tmp_path):
    with open_storage(tmp_path) as storage:
        write(storage, [(0, False, [3000])] * 6)
        with (tmp_path / "wal-0000000001.log").open("r+b") as file:
            file.seek(4000)
            file.write(b"x")
        with pytest.raises(CorruptionError, match="entry 2"):
            any(storage.read_entries(LogRead("n2", 2, 6, 1, 1), 1) for _ in range(10))


@pytest.mark.parametrize(("old_bytes_max", "segments"), [(0, 1), (8192, 2), (float("inf"), 10)])
def test_restart_deletes_the_kept_log_without_reading_it(tmp_path, old_bytes_max, segments):
    with open_storage(tmp_path) as storage:
        entries = write(storage, itertools.repeat((0, False, [3000]), 20))
        write_snapshot(storage, entries[-1])
    with open_storage(tmp_path, old_bytes_max=old_bytes_max) as storage:
        assert list(storage.stored.entries) == entries[-2 * segments :]
    assert len(list(tmp_path.glob("wal-*.log"))) == segments
