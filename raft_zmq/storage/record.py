"""The format of a log record: header, body and end mark (see docs/reference/file-formats.md).

Each sync writes one record, so only the last record of the log can be incomplete. The checksum covers the body and the
record's position, sequence number and term. A record in the wrong place therefore fails the check too.

The end mark shows why a record is invalid. If the mark or a sector is missing, a power failure interrupted the write.
If all of them are present, the write was complete and the data was corrupted later.
"""

import struct
from collections.abc import Callable, Sequence
from typing import NamedTuple

import msgspec
from zlib_ng.zlib_ng import crc32  # four times as fast as that of zlib, with the same result

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, HardState

MAGIC = b"RLR1"
HEADER = struct.Struct("<4sIIIQQQ")  # magic, crc32, body bytes, segment number, offset, sequence, term
CHECKED_FROM = 8  # the checksum covers the bytes from here to the end of the body
ALIGNMENT_BYTES = 8
SECTOR_BYTES = 512  # the smallest unit that a disk writes atomically
_CRC = struct.Struct("<I")
_END_MARK = struct.Struct("<Q")
_END_MARK_BASE = int.from_bytes(b"!dnEtfaR", "big")


def is_newer(magic: bytes, known: bytes) -> bool:
    """Whether the first bytes of a record or block are `known` with a higher number at the end."""
    return magic[:3] == known[:3] and known[3:] < magic[3:] <= b"9"


class Record(msgspec.Struct, frozen=True, array_like=True):
    """The body of a record. New fields must be added at the end and need a default."""

    hard_state: HardState | None = None  # None: unchanged
    first_membership: Membership | None = None  # only older versions wrote this; now it is entry 1
    start: tuple[int, int] | None = None  # (index, term): drop the log and restart it after this entry
    entries: Sequence[Entry] = ()  # replace the log from entries[0].index onward
    segment_bytes: int = 0  # file size, only in a segment's first record; `start` is then the log's last entry


class Frame(NamedTuple):
    """A record with a valid checksum."""

    body: memoryview
    sequence: int
    end: int  # where the next record begins


UNREADABLE = (msgspec.DecodeError, UnicodeDecodeError, RecursionError)  # msgspec raises these for invalid bytes
_encoder = msgspec.msgpack.Encoder()
decode: Callable[[memoryview], Record] = msgspec.msgpack.Decoder(Record).decode  # raises one of UNREADABLE


def encode(record: Record, buffer: bytearray) -> int:
    """Encode the record into `buffer` and return the size of its body. `seal` completes the frame."""
    _encoder.encode_into(record, buffer, HEADER.size)
    body_bytes = len(buffer) - HEADER.size
    buffer += bytes(-body_bytes % ALIGNMENT_BYTES + _END_MARK.size)
    return body_bytes


def seal(frame: bytearray, body_bytes: int, segment: int, offset: int, sequence: int, term: int) -> None:
    """Write header, checksum and end mark, which depend on the frame's position."""
    HEADER.pack_into(frame, 0, MAGIC, 0, body_bytes, segment, offset, sequence, term)
    with memoryview(frame) as view:
        _CRC.pack_into(frame, 4, crc32(view[CHECKED_FROM : HEADER.size + body_bytes]))
    mark_at = len(frame) - _END_MARK.size
    _END_MARK.pack_into(frame, mark_at, _end_mark(segment, offset + mark_at))


def read_frame(data: memoryview, offset: int, segment: int, data_offset: int = 0) -> Frame | None:
    """The record at this offset of a segment, or None if there is no valid one. `data` begins at `data_offset`."""
    start = offset - data_offset
    if start + HEADER.size > len(data):
        return None
    magic, crc, body_bytes, at_segment, at_offset, sequence, _ = HEADER.unpack_from(data, start)
    if magic != MAGIC or at_segment != segment or at_offset != offset:
        return None
    end = frame_end(offset, body_bytes)
    body_end = start + HEADER.size + body_bytes
    if end - data_offset > len(data) or crc32(data[start + CHECKED_FROM : body_end]) != crc:
        return None
    return Frame(data[start + HEADER.size : body_end], sequence, end)


def frame_end(offset: int, body_bytes: int) -> int:
    """The offset after a record, including its padding and end mark."""
    return offset + HEADER.size + body_bytes + -body_bytes % ALIGNMENT_BYTES + _END_MARK.size


def end_mark_before(end: int, segment: int) -> bytes:
    """The last bytes of a record that ends at this offset."""
    return _END_MARK.pack(_end_mark(segment, end - _END_MARK.size))


def _end_mark(segment: int, offset: int) -> int:
    return _END_MARK_BASE ^ offset ^ (segment << 32)
