"""Read and check all log records, without modifying them, and rebuild the state that they describe."""

import contextlib
import itertools
import re
from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, HardState
from raft_zmq.events import StorageRepaired
from raft_zmq.storage.disk import REAL_DISK, Disk, opened, storage_errors
from raft_zmq.storage.errors import CorruptionError, NewerFormatError
from raft_zmq.storage.record import MAGIC, UNREADABLE, Frame, Record, decode, is_newer
from raft_zmq.storage.segment_reader import SegmentReader

_SEGMENT_NAME = re.compile(r"wal-(\d{10})\.log")


def segment_path(directory: Path, number: int) -> Path:
    return directory / f"wal-{number:010d}.log"


class Segment(msgspec.Struct):
    """One file of the log."""

    number: int
    path: Path
    size_bytes: int  # allocated size
    start_index: int  # the log's last entry when the segment began
    used_bytes: int = 0  # end of the last record
    checked_bytes: int = 0  # `used_bytes` when the running node last checked the file


class Replay:
    """The state after a sequence of records.

    `entries` is the log. It follows the entry (start_index, start_term) without a gap.
    """

    def __init__(self) -> None:
        self.hard_state = HardState()
        self.first_membership = Membership()
        self.start_index = 0
        self.start_term = 0
        self.entries: list[Entry] = []
        self.segments: list[Segment] = []
        self.next_sequence = 1
        self.last_record = b""  # the only record that may not have reached the physical disk
        self.torn: StorageRepaired | None = None  # the torn record to truncate at the end of the last segment

    @property
    def last(self) -> tuple[int, int]:
        """(index, term) of the log's last entry."""
        if self.entries:
            return self.entries[-1].index, self.entries[-1].term
        return self.start_index, self.start_term

    def term_at(self, index: int) -> int | None:
        """The term of an entry, or None outside the log."""
        if index == self.start_index:
            return self.start_term
        if self.start_index < index <= self.last[0]:
            return self.entries[index - self.start_index - 1].term
        return None

    def reset(self, start: tuple[int, int]) -> None:
        """Drop all entries and restart the log after the entry `start`, an (index, term)."""
        self.start_index, self.start_term = start
        self.entries.clear()

    def forget_up_to(self, index: int) -> None:
        """Drop the entries up to this index, which a snapshot must cover."""
        if dropped := self.entries[: max(0, index - self.start_index)]:
            self.start_index, self.start_term = dropped[-1].index, dropped[-1].term
            del self.entries[: len(dropped)]

    def begin_segment(self, number: int, path: Path, record: Record) -> None:
        """Add a segment, given its first record. Raises ValueError if that does not continue the log."""
        if not self.segments:
            self.feed(record)
        elif record.start != self.last:
            raise ValueError(f"expected a segment that begins after entry {self.last}, found {record.start}")
        self.segments.append(Segment(number, path, record.segment_bytes, self.last[0]))

    def feed(self, record: Record) -> None:
        """Add one record. Raises ValueError if its entries do not continue the log."""
        self.hard_state = record.hard_state or self.hard_state
        self.first_membership = record.first_membership or self.first_membership
        if record.start is not None:
            self.reset(record.start)
        if record.entries:
            self._replace_suffix(record.entries)

    def _replace_suffix(self, entries: Sequence[Entry]) -> None:
        first, next_index = entries[0].index, self.last[0] + 1
        indexes = [entry.index for entry in entries]
        if not 0 < first <= next_index or indexes != list(range(first, first + len(entries))):
            raise ValueError(f"expected consecutive entries starting at or before {next_index}, found {indexes}")
        if first <= self.start_index:
            # The previous entry and its term were in a segment that has been deleted. The snapshot covers entries[0]
            # too (see Wal.compact), so the log can start after entries[0].
            self.start_index, self.start_term = first, entries[0].term
            self.entries = list(entries[1:])
        else:
            del self.entries[first - self.start_index - 1 :]
            self.entries += entries


def segment_numbers(directory: Path, disk: Disk) -> list[int]:
    names = [_SEGMENT_NAME.fullmatch(path.name) for path in disk.files(directory)]
    return sorted(int(name[1]) for name in names if name)


def surplus_segments(directory: Path, disk: Disk, snapshot_index: int, kept_bytes: float) -> list[int]:
    """The numbers of the segments that a snapshot covers, except for the newest ones that hold `kept_bytes`.

    A leader may have kept many of them for a follower. Reading them all would prolong its restart.
    """
    covered: list[tuple[int, int]] = []  # number and size
    for number, following in itertools.pairwise(segment_numbers(directory, disk)):
        record = first_record(directory, disk, following)
        if following != number + 1 or record is None or record.start is None or record.start[0] > snapshot_index:
            break
        covered.append((number, record.segment_bytes))
    while covered and kept_bytes > 0:
        kept_bytes -= covered.pop()[1]
    return [number for number, _ in covered]


def first_record(directory: Path, disk: Disk, number: int) -> Record | None:
    """Return the first record of the segment with this number; None if it is invalid, which `read_log` reports."""
    path = segment_path(directory, number)
    with opened(disk, path) as descriptor, contextlib.suppress(*UNREADABLE):
        if frame := SegmentReader(disk, descriptor, path, number).first_frame():
            return decode(frame.body)
    return None


def read_log(
    directory: Path, disk: Disk = REAL_DISK, after_record: Callable[[Replay], None] | None = None, skipped: int = 0
) -> Replay:
    """Read the segments; the result is empty if there are none. Raises CorruptionError, StorageError and OSError.

    `after_record` sees the state after each record. `skipped` is the number of old segments that are not read.
    """
    replay = Replay()
    numbers = segment_numbers(directory, disk)[skipped:]
    for number in range(min(numbers, default=1), max(numbers, default=0) + 1):
        path = segment_path(directory, number)
        with storage_errors(path):
            if not disk.exists(path):
                raise CorruptionError(path, 0, "the segment is missing")
            with opened(disk, path) as descriptor:
                reader = SegmentReader(disk, descriptor, path, number)
                start, end = _read_segment(replay, reader, number, path, after_record)
                if number == max(numbers):
                    replay.last_record = reader.read(start, end)
                    replay.torn = reader.torn_record(end, replay.segments[-1].size_bytes)
    return replay


def _read_segment(
    replay: Replay, reader: SegmentReader, number: int, path: Path, after_record: Callable[[Replay], None] | None
) -> tuple[int, int]:
    """Add the records of one segment. Returns the start and the end of the last one."""
    start = end = 0
    for frame in reader.frames():
        _add_record(replay, frame, number, path, end)
        start, end = end, frame.end
        if after_record:
            after_record(replay)
    if is_newer(magic := reader.read(end, end + len(MAGIC)), MAGIC):
        raise NewerFormatError(path, end, f"expected {MAGIC!r}, found {magic!r}")
    if not reader.read(0, 1):  # see Wal.mark_incomplete
        raise CorruptionError(path, 0, "the file is empty: it was truncated, or records before it were lost")
    if end == 0:
        # A segment is renamed only after its first record is synced, so this is corruption, not a torn write.
        raise CorruptionError(path, 0, "the segment's first record is corrupt")
    return start, end


def _add_record(replay: Replay, frame: Frame, number: int, path: Path, offset: int) -> None:
    if replay.segments and frame.sequence != replay.next_sequence:
        before = replay.segments[-1]
        reason = f"expected record {replay.next_sequence}, found {frame.sequence}"
        raise CorruptionError(before.path, before.used_bytes, reason)
    try:
        if offset == 0:
            replay.begin_segment(number, path, decode(frame.body))
        else:
            replay.feed(decode(frame.body))
    except UNREADABLE as error:  # the checksum is valid
        raise NewerFormatError(path, offset, f"cannot decode the record: {error}") from error
    except ValueError as error:
        raise CorruptionError(path, offset, f"the record is invalid: {error}") from error
    replay.next_sequence = frame.sequence + 1
    replay.segments[-1].used_bytes = frame.end
