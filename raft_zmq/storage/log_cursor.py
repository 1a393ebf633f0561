"""Read entries back from the write-ahead log, for a follower that needs entries that are no longer in memory."""

import os
from collections import deque
from collections.abc import Sequence

from raft_zmq.core.messages import ENTRY_BYTES, Entry
from raft_zmq.core.ready import LogRead
from raft_zmq.storage.disk import Disk, storage_errors
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.record import decode
from raft_zmq.storage.replay import Segment
from raft_zmq.storage.segment_reader import SegmentReader


class LogCursor:
    """One follower's position in the log.

    The log also contains entries that later records have replaced. Index and term identify the right one (§5.3).
    """

    def __init__(self, disk: Disk) -> None:
        self._disk = disk
        self._next_index = 0  # of the next entry to return
        self._number = 0  # the segment …
        self._offset = 0  # … and the offset of the next record
        self._entries: deque[Entry] = deque()  # read, but not returned yet
        self._opened: tuple[Segment, int] | None = None  # with its descriptor; opening can take long

    def read(self, segments: Sequence[Segment], wanted: LogRead, bytes_max: int) -> tuple[Entry, ...]:
        """Return the first wanted entries: at most `bytes_max`, unless one entry is larger. Raises StorageError.

        A call reads at most one slice of a segment, so that it never blocks for long. The result is empty until the
        search has reached the first entry.
        """
        if wanted.first_index != self._next_index or self._number < segments[0].number:
            self._seek(segments, wanted.first_index)
        if not (entries := self._take(wanted, bytes_max)):
            self._read_slice(segments)
            entries = self._take(wanted, bytes_max)
        return entries

    def close(self) -> None:
        if self._opened:
            (_, descriptor), self._opened = self._opened, None
            self._disk.close_file(descriptor)

    def _open(self, segment: Segment) -> int:
        if self._opened is None or self._opened[0] is not segment:
            self.close()
            self._opened = segment, self._disk.open_file(segment.path, os.O_RDONLY)
        return self._opened[1]

    def _seek(self, segments: Sequence[Segment], index: int) -> None:
        """Go to the last segment that began before this entry existed."""
        self._number = next((each for each in reversed(segments) if each.start_index < index), segments[0]).number
        self._next_index, self._offset = index, 0
        self._entries.clear()

    def _take(self, wanted: LogRead, bytes_max: int) -> tuple[Entry, ...]:
        taken: list[Entry] = []
        while self._entries and self._next_index <= wanted.last_index:
            entry = self._entries[0]
            if entry.index == self._next_index and entry.term == wanted.term:
                bytes_max -= len(entry.data) + ENTRY_BYTES
                if bytes_max < 0 and taken:
                    break
                taken.append(entry)
                self._next_index += 1
            self._entries.popleft()
        return tuple(taken)

    def _read_slice(self, segments: Sequence[Segment]) -> None:
        segment = segments[self._number - segments[0].number]
        if self._offset >= segment.used_bytes and segment is not segments[-1]:
            self._number, self._offset = self._number + 1, 0
            return
        with storage_errors(segment.path):
            reader = SegmentReader(self._disk, self._open(segment), segment.path, segment.number)
            frames = reader.frames_at(self._offset)
        if not frames:
            raise CorruptionError(segment.path, self._offset, f"no valid record holds entry {self._next_index}")
        for frame in frames:
            self._entries += decode(frame.body).entries
        self._offset = frames[-1].end
