"""Torn writes are cut, damaged logs are rejected, and no wrong entry is ever read (rule 26)."""

import itertools
from pathlib import Path

import msgspec
import pytest

from raft_zmq.core.messages import HardState
from raft_zmq.core.stored import Stored
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.record import HEADER, decode, encode, frame_end, seal
from tests.raft_zmq.storage.failing_disks import MEMBERS, entry, log, opened, overwrite, put, put_each

FIRST = "wal-0000000001.log"
RECORDS: list[dict] = [
    {"hard_state": HardState(1, "n1", 0)},
    {"entries": log(1, 3)},
    {"hard_state": HardState(2, "n2", 2), "entries": log(3, 5, term=2)},
    {"entries": [entry(6, term=2)]},
]


def written(directory: Path, records: list[dict]) -> list[tuple[int, Stored]]:
    """Write these records; after each, the end of the log and what a restart finds then."""
    ends, states = [], []
    for count in range(len(records) + 1):
        with opened(directory) as storage:
            ends.append(storage.wal.used_bytes)
            states.append(storage.stored)
            if count < len(records):
                put(storage, **records[count])
    return list(zip(ends, states, strict=True))


rejected_at: list[tuple[Path, int]] = []  # by `found`


def found(directory: Path) -> tuple[Stored, int] | None:
    """What a start finds and how many repairs that took; None if it rejects the log, which must change nothing."""
    before = (directory / FIRST).read_bytes()
    try:
        with opened(directory) as storage:
            return storage.stored, len(storage.repairs)
    except CorruptionError as error:
        rejected_at.append((error.file, error.offset))
        assert (directory / FIRST).read_bytes() == before
        return None


def goes_on(directory: Path) -> None:
    """A node that started writes on and starts again."""
    with opened(directory) as storage:
        entries = storage.stored.entries
        following = entry(len(entries) + 1, term=9)
        put(storage, entries=[following])
    with opened(directory) as storage:
        assert storage.stored.entries == (*entries, following)
        assert storage.repairs == []


def test_torn_write_keeps_all_earlier_records(tmp_path):
    """torn write at every byte of the last records: at each byte of the last one, the only one that can be torn"""
    history = written(tmp_path, RECORDS)
    path = tmp_path / FIRST
    sound = path.read_bytes()
    (start, before), (end, after) = history[-2:]
    cuts = 0
    for length in range(end - start):
        overwrite(path, sound[: start + length] + bytes(len(sound) - start - length))
        outcome = found(tmp_path)
        assert outcome in ((before, 0 if length == 0 else 1), (after, 0)), f"{length} of {end - start} bytes written"
        cuts += outcome == (before, 1)
        if length % 16 == 5:
            goes_on(tmp_path)
    assert cuts > HEADER.size + 16


@pytest.mark.parametrize("mask", [0x01, 0x80, 0xFF])
def test_any_flipped_byte_is_repaired_or_rejected(tmp_path, mask):
    """bit flip at every byte of the last records (one bit, and all eight), and of the blank space behind them

    The last record counts too: it was synced, so it may be acknowledged, and its loss must not go unnoticed.
    """
    history = written(tmp_path, RECORDS)
    end, state = history[-1]
    path = tmp_path / FIRST
    sound = path.read_bytes()
    rejections = 0
    starts = [0, *(record_end for record_end, _ in history[:-1])]
    for position in [*range(end + 70), *range(end + 70, len(sound), 211)]:
        overwrite(path, sound[:position] + bytes([sound[position] ^ mask]) + sound[position + 1 :])
        outcome = found(tmp_path)
        if outcome is None:
            assert rejected_at[-1] == (path, max(start for start in starts if start <= position))
        assert outcome is None or outcome[0] == state, f"byte {position} flipped"
        assert outcome is None or position >= end or outcome[1] == 0, f"byte {position} flipped"
        rejections += outcome is None
    assert rejections > 0.8 * end


def test_truncation_at_any_byte_is_rejected(tmp_path):
    """truncation at every byte of the last records"""
    end, _ = written(tmp_path, RECORDS)[-1]
    path = tmp_path / FIRST
    sound = path.read_bytes()
    for length in [*range(end + 70), *range(end + 70, len(sound), 211)]:
        overwrite(path, sound[:length])
        assert found(tmp_path) is None, f"cut to {length} bytes"


def test_zeroed_record_before_another_is_rejected(tmp_path):
    history = written(tmp_path, RECORDS)
    path = tmp_path / FIRST
    sound = path.read_bytes()
    for (start, _), (end, _) in itertools.pairwise(history[:-1]):
        overwrite(path, sound[:start] + bytes(end - start) + sound[end:])
        with pytest.raises(CorruptionError, match="a valid record follows at") as rejected:
            opened(tmp_path)
        assert (rejected.value.file, rejected.value.offset) == (path, start)


def test_damaged_record_before_a_torn_one_is_rejected(tmp_path):
    """A power cut can damage the sector that both share. The first of them was synced and acknowledged."""
    (start, _), (end, _), _ = written(tmp_path, RECORDS)[-3:]
    path = tmp_path / FIRST
    data = bytearray(path.read_bytes())
    data[start + HEADER.size] ^= 1
    torn_at = end + HEADER.size + 1
    data[torn_at:] = bytes(len(data) - torn_at)
    overwrite(path, bytes(data))
    with pytest.raises(CorruptionError, match="although it was written completely"):
        opened(tmp_path)


def test_record_in_the_wrong_place_is_rejected(tmp_path):
    """A sound record, moved or repeated by a lying disk, is not one here."""
    history = written(tmp_path, [{"entries": [entry(index)]} for index in (1, 2, 3)])
    path = tmp_path / FIRST
    sound = path.read_bytes()
    ends = [end for end, _ in history]
    swapped = sound[: ends[0]] + sound[ends[1] : ends[2]] + sound[ends[0] : ends[1]] + sound[ends[2] :]
    assert len(swapped) == len(sound)
    overwrite(path, swapped)
    assert found(tmp_path) is None
    repeated = sound[: ends[3]] + sound[ends[2] : ends[3]]
    overwrite(path, repeated + bytes(len(sound) - len(repeated)))
    assert found(tmp_path) == (history[3][1], 1), "behind the last record: nothing that was ever part of the log"


def many_segments(directory: Path) -> tuple[list[Path], Stored]:
    with opened(directory) as storage:
        for index in range(1, 201):
            put(storage, HardState(index, "n1", 0), [entry(index)])
    with opened(directory) as storage:
        return sorted(directory.glob("wal-*.log")), storage.stored


def last_record(data: bytes) -> tuple[int, int]:
    """Start and end of the last record of a segment's bytes."""
    start, end = 0, frame_end(0, HEADER.unpack_from(data, 0)[2])
    while data[end : end + 4] == data[:4]:
        start, end = end, frame_end(end, HEADER.unpack_from(data, end)[2])
    return start, end


def test_missing_or_foreign_segment_is_rejected(tmp_path):
    paths, _ = many_segments(tmp_path)
    assert len(paths) >= 4
    middle = paths[1].read_bytes()
    paths[1].unlink()
    with pytest.raises(CorruptionError, match="the segment is missing") as rejected:
        opened(tmp_path)
    assert rejected.value.file == paths[1]
    paths[1].write_bytes(paths[2].read_bytes())
    with pytest.raises(CorruptionError, match="the segment's first record is corrupt"):
        opened(tmp_path)
    overwrite(paths[1], middle)
    opened(tmp_path).close()


def test_only_the_last_segment_is_truncated(tmp_path):
    paths, _ = many_segments(tmp_path)
    data = paths[1].read_bytes()
    start, end = last_record(data)
    for length in range(start, end - 16):
        overwrite(paths[1], data[:length] + bytes(len(data) - length))
        with pytest.raises(CorruptionError, match="expected record") as rejected:
            opened(tmp_path)
        assert (rejected.value.file, rejected.value.offset) == (paths[1], start)


def test_first_configuration_of_an_older_version_is_read(tmp_path):
    """It was in the first record of each segment. Without it, a node would be in no cluster after an upgrade."""
    opened(tmp_path).close()
    voters = [["n1", "h:1", "h:2", "00"], ["n2", "h:3", "h:4", "01"]]
    old = msgspec.msgpack.encode([[1, "n1", 0], [voters, [], []], [0, 0], [], 4096])
    segment = bytearray()
    seal(segment, encode(decode(memoryview(old)), segment), segment=1, offset=0, sequence=1, term=1)
    overwrite(tmp_path / FIRST, segment.ljust(4096, b"\0"))
    for _ in range(2):
        with opened(tmp_path) as storage:
            assert storage.stored.memberships() == [(0, MEMBERS)]
            put_each(storage, log(1, 100))  # many segments


def test_value_may_contain_a_copy_of_the_log(tmp_path):
    """Neither the records in it nor their end marks count, wherever the write of it is torn."""
    end, state = written(tmp_path, RECORDS)[-1]
    path = tmp_path / FIRST
    copy = path.read_bytes()[:end]
    with opened(tmp_path) as storage:
        put(storage, entries=[entry(7, data=copy)])
    sound = path.read_bytes()
    start, end = last_record(sound)
    assert end - start > len(copy)
    for kept in range(start + 8, end - 16, 4):
        overwrite(path, sound[:kept] + bytes(len(sound) - kept))
        assert found(tmp_path) == (state, 1)


def test_opening_a_torn_log_reports_what_it_cut(tmp_path):
    start, _ = written(tmp_path, RECORDS)[-2]
    path = tmp_path / FIRST
    sound = path.read_bytes()
    overwrite(path, sound[: start + 20] + bytes(len(sound) - start - 20))
    with opened(tmp_path) as storage:
        (repair,) = storage.repairs
    assert (repair.file, repair.offset, repair.bytes) == (FIRST, start, 24)
    assert "never synced" in repair.reason
    assert path.read_bytes() == sound[:start] + bytes(len(sound) - start)
