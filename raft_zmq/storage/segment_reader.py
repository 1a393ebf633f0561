"""Read a log segment in slices, so that a restart stays within the memory limit alongside the restored state."""

from collections.abc import Iterator
from pathlib import Path

from raft_zmq.events import StorageRepaired
from raft_zmq.storage.disk import SLICE_BYTES, Disk
from raft_zmq.storage.record import HEADER, Frame, end_mark_before, frame_end, read_frame
from raft_zmq.storage.tail import check_tail


class SegmentReader:
    """Reads the open file of one segment. Every method raises OSError."""

    def __init__(self, disk: Disk, descriptor: int, path: Path, number: int) -> None:
        self._disk = disk
        self._descriptor = descriptor
        self._path = path
        self._number = number
        self._size_bytes = disk.size_bytes(descriptor)

    def frames(self) -> Iterator[Frame]:
        """The valid records from the start of the segment, up to the first invalid one."""
        offset = 0
        while frames := self.frames_at(offset):
            yield from frames
            offset = frames[-1].end

    def first_frame(self) -> Frame | None:
        return read_frame(memoryview(self.read(0, self._claimed_end(0))), 0, self._number)

    def frames_at(self, start: int) -> list[Frame]:
        """The valid records in a slice that begins at this offset, and holds at least one record."""
        view = memoryview(self.read(start, max(start + SLICE_BYTES // 4, self._claimed_end(start))))
        frames: list[Frame] = []
        while (frame := read_frame(view, frames[-1].end if frames else start, self._number, start)) is not None:
            frames.append(frame)
        return frames

    def read(self, start: int, end: int) -> bytes:
        """The bytes between two offsets; fewer at the end of the file."""
        length = max(0, min(end, self._size_bytes) - start)
        data = self._disk.pread(self._descriptor, length, start)
        while len(data) < length and (
            more := self._disk.pread(self._descriptor, length - len(data), start + len(data))
        ):
            data += more
        return data

    def ends_record(self, end: int) -> bool:
        """Whether a record ends at this offset."""
        mark = end_mark_before(end, self._number)
        return self.read(end - len(mark), end) == mark

    def torn_record(self, end: int, allocated_bytes: int) -> StorageRepaired | None:
        """Return the torn record after `end`, the end of the last valid one. Raises CorruptionError on corruption."""
        starts = range(end, allocated_bytes, SLICE_BYTES)
        slices = (self.read(start, min(start + SLICE_BYTES, allocated_bytes)) for start in starts)
        if self._size_bytes >= allocated_bytes and all(data == bytes(len(data)) for data in slices):
            return None
        return check_tail(self._path, self.read(0, allocated_bytes), end, self._number, allocated_bytes)

    def _claimed_end(self, offset: int) -> int:
        """The end of the record at this offset according to its header, which may be corrupt."""
        header = self.read(offset, offset + HEADER.size)
        return frame_end(offset, HEADER.unpack(header)[2]) if len(header) == HEADER.size else offset
