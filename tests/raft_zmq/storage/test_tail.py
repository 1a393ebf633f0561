"""Tell a torn record from a corrupt one."""

from pathlib import Path

from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.storage.record import SECTOR_BYTES, Record, encode, seal
from raft_zmq.storage.tail import check_tail


def test_record_is_torn_if_only_the_sector_that_it_shares_was_not_written():
    start = SECTOR_BYTES // 2
    frame = bytearray()
    body_bytes = encode(Record(entries=[Entry(1, 1, EntryKind.COMMAND, b"x" * SECTOR_BYTES)]), frame)
    seal(frame, body_bytes, segment=1, offset=start, sequence=2, term=1)
    data = bytearray(b"p" * start + frame)
    data[start:SECTOR_BYTES] = bytes(SECTOR_BYTES - start)

    assert check_tail(Path("wal"), bytes(data), start, 1, len(data)).offset == start
