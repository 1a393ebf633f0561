"""Classify the bytes after the last valid record as unused, a torn write, or corruption (rule 26).

A torn write is one that a crash interrupted. Only the last record can be torn, because each record is synced before the
next one is written. The node never acknowledged a torn record, so the record is truncated. Any other invalid record had
been synced, so it is corrupt and nothing is truncated.

A record with a valid end mark and a sector of zeros can be either, as a client may have written those zeros. It counts
as torn.
"""

from pathlib import Path

from raft_zmq.events import StorageRepaired
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.record import ALIGNMENT_BYTES, HEADER, MAGIC, SECTOR_BYTES, end_mark_before, frame_end, read_frame

_ZEROS = bytes(1 << 16)


def check_tail(path: Path, data: bytes, end: int, segment: int, segment_bytes: int) -> StorageRepaired | None:
    """Return the torn record to truncate after `end`, the end of the last valid record, or None.

    `segment_bytes` is the allocated size of the file. Raises CorruptionError on corruption.
    """
    if len(data) < segment_bytes:  # later records may be missing
        raise CorruptionError(path, end, f"expected a file of {segment_bytes} bytes, found {len(data)}")
    written = _written_end(data, end)
    if written == end:
        return None
    with memoryview(data) as view:
        later = _find_valid_record(data, view, end, segment)
        if later is not None:
            raise CorruptionError(path, end, f"the record is corrupt; a valid record follows at {later}")
        # A torn record may follow, or the corrupt header may have a wrong length.
        if any(_complete(view, end, until, segment) for until in (_claimed_end(view, end), written)):
            raise CorruptionError(path, end, "the record is corrupt, although it was written completely")
    reason = "the last record is incomplete: it was never synced"
    return StorageRepaired(file=path.name, offset=end, bytes=written - end, reason=reason)


def _written_end(data: bytes, start: int) -> int:
    """The offset after the last byte that is not zero, rounded up to the alignment; at least `start`."""
    end = len(data)
    while data.endswith(_ZEROS, start, end):  # faster than rstrip alone
        end -= len(_ZEROS)
    end = start + len(data[start:end].rstrip(b"\0"))
    return end + -end % ALIGNMENT_BYTES


def _find_valid_record(data: bytes, view: memoryview, offset: int, segment: int) -> int | None:
    """The offset of the first valid record after `offset`."""
    position = data.find(MAGIC, offset + 1)
    while position != -1:
        if position % ALIGNMENT_BYTES == 0 and read_frame(view, position, segment) is not None:
            return position
        position = data.find(MAGIC, position + 1)
    return None


def _claimed_end(view: memoryview, offset: int) -> int:
    """The end of the invalid record according to its header."""
    return frame_end(offset, HEADER.unpack_from(view, offset)[2]) if offset + HEADER.size <= len(view) else offset


def _complete(view: memoryview, start: int, end: int, segment: int) -> bool:
    """Whether the disk holds the whole record: its end mark is valid and no sector is all zeros."""
    sectors = range(start - start % SECTOR_BYTES, end, SECTOR_BYTES)
    mark = end_mark_before(end, segment)
    return view[end - len(mark) : end] == mark and all(
        any(view[max(start, sector) : min(sector + SECTOR_BYTES, end)]) for sector in sectors
    )
