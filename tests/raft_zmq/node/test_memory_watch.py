"""When a node counts its memory as full, by the limits of its control groups."""

from pathlib import Path

import pytest

from raft_zmq.core.messages import Entry, EntryKind, InstallSnapshot, MemoryLevel
from raft_zmq.node.memory_gauge import MemoryGauge, limit_files
from raft_zmq.node.memory_watch import COUNT_S, LIMIT_S, SNAPSHOT_RETRY_S, MemoryWatch
from tests.raft_zmq.core.raft_server import append

MIB = 1 << 20


@pytest.fixture
def limit(tmp_path: Path) -> Path:
    file = tmp_path / "memory.max"
    file.write_text(f"{100 * MIB}\n")
    return file


@pytest.fixture
def use(monkeypatch):
    """Set the memory that the process uses, in MiB."""

    def using(mebibytes: int) -> None:
        monkeypatch.setattr(MemoryGauge, "used_bytes", lambda _: mebibytes * MIB)

    return using


def test_memory_is_full_near_its_limit(limit, use):
    memory = MemoryWatch(MemoryGauge([limit]))
    states = []
    for mebibytes in (50, 74, 75, 72, 69, 72, 80):
        use(mebibytes)
        memory.check(0.0)
        states.append(memory.state)
    assert states == ["good", "good", "full", "full", "good", "good", "full"]


def test_raised_limit_counts_after_a_second(limit, use):
    memory = MemoryWatch(MemoryGauge([limit]))
    use(90)
    assert memory.check(0.0)
    limit.write_text(f"{200 * MIB}\n")
    assert memory.check(LIMIT_S)
    assert (memory.state, memory.used_bytes, memory.limit_bytes) == ("good", 90 * MIB, 200 * MIB)


class Gauge:
    """Memory of which the C library holds `freed_mib` until it is asked to return it."""

    def __init__(self, used_mib: int) -> None:
        self.used_mib, self.freed_mib, self.blocks = used_mib, 0, 1000

    def limit_bytes(self) -> int:
        return 100 * MIB

    def used_bytes(self) -> int:
        return (self.used_mib + self.freed_mib) * MIB

    def allocated_blocks(self) -> int:
        return self.blocks

    def return_freed(self) -> None:
        self.freed_mib = 0


def test_full_memory_clears_when_freed_memory_is_returned():
    memory = MemoryWatch(gauge=(gauge := Gauge(92)))
    memory.check(0.0)
    assert memory.level is MemoryLevel.EXHAUSTED
    gauge.used_mib, gauge.freed_mib = 40, 52
    assert memory.check(COUNT_S).memory == "good"


def test_freed_memory_is_returned_before_it_counts_as_full():
    memory = MemoryWatch(gauge=(gauge := Gauge(30)))
    gauge.freed_mib = 40
    for now_s in (0.0, 0.1):
        memory.check(now_s)
    assert (memory.used_bytes, memory.tight) == (30 * MIB, False)


@pytest.mark.parametrize(
    "steps",
    [
        [(75, 1000, "FULL"), (75, 960, "FULL"), (75, 900, "GOOD"), (77, 990, "GOOD"), (77, 1001, "FULL")],
        [(75, 1000, "FULL"), (75, 900, "GOOD"), (78, 950, "FULL"), (79, 850, "FULL")],
        [(87, 1000, "EXHAUSTED"), (87, 500, "GOOD"), (87, 900, "GOOD"), (88, 900, "EXHAUSTED"), (90, 9, "EXHAUSTED")],
    ],
    ids=["is reused", "does not creep up", "after many deletes"],
)
def test_memory_of_deleted_small_values(steps):
    memory = MemoryWatch(gauge=(gauge := Gauge(0)))
    for number, (gauge.used_mib, gauge.blocks, level) in enumerate(steps):
        memory.check(number * COUNT_S)
        assert memory.level.name == level, steps[number]


def test_follower_drops_entries_that_do_not_fit():
    memory = MemoryWatch(gauge=Gauge(90))
    memory.check(0.0)
    entries, heartbeat = append(1, entries=[Entry(1, 1, EntryKind.COMMAND, bytes(MIB))]), append(1)
    admitted = [memory.admit(message, 0.0) for message in (entries, entries, heartbeat)]
    assert admitted == [entries, None, heartbeat]


@pytest.mark.parametrize(("used_mib", "entry_mib", "is_admitted"), [(94, 2, False), (86, 2, True), (80, 6, True)])
def test_exhausted_follower_counts_the_message_itself(used_mib, entry_mib, is_admitted):
    memory = MemoryWatch(gauge=Gauge(used_mib))
    memory.check(0.0)
    message = append(1, entries=[Entry(1, 1, EntryKind.COMMAND, bytes(entry_mib * MIB))])

    assert (memory.admit(message, 0.0) is not None) == is_admitted


def test_leaders_window_fits_into_what_a_follower_reserves():
    """The leader learns late that a follower is out of memory, so a whole window may still arrive in its socket."""
    memory = MemoryWatch(gauge=Gauge(94))
    memory.check(0.0)
    assert memory.admit(append(1, entries=[Entry(1, 1, EntryKind.COMMAND, b"small")]), 0.0)
    assert memory.used_bytes + MIB + memory.window_bytes < memory.limit_bytes


def test_follower_reports_a_snapshot_that_does_not_fit():
    memory = MemoryWatch(gauge=Gauge(40))
    fits, too_large = (
        InstallSnapshot(term=1, last_index=9, last_term=1, membership=b"", offset=0, total_bytes=size_mib * MIB)
        for size_mib in (50, 60)
    )
    assert [memory.admit(chunk, 0.0) for chunk in (fits, too_large)] == [fits, None]
    assert [memory.check(now_s).memory for now_s in (0.0, SNAPSHOT_RETRY_S)] == ["full", "good"]


@pytest.mark.parametrize("text", ["max", str((1 << 63) - 4096)])
def test_without_a_limit_memory_is_never_full(limit, use, text):
    limit.write_text(text)
    memory = MemoryWatch(MemoryGauge([limit]))
    use(1 << 20)
    assert not memory.check(0.0)
    assert memory.limit_bytes == 0


def test_lowest_limit_around_the_process_counts(tmp_path, use):
    for name, mebibytes in (("pod", 300), ("container", 400)):
        (tmp_path / name).write_text(str(mebibytes * MIB))
    memory = MemoryWatch(MemoryGauge([tmp_path / "container", tmp_path / "pod"]))
    use(1)
    memory.check(0.0)
    assert memory.limit_bytes == 300 * MIB


def limits_of(tmp_path: Path, own_groups: str, *files: str) -> list[str]:
    for name in files:
        file = tmp_path / "groups" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text("max")
    listed = tmp_path / "cgroup"
    listed.write_text(own_groups)
    return [str(found.relative_to(tmp_path / "groups")) for found in limit_files(tmp_path / "groups", listed)]


def test_memory_limit_is_read_from_both_cgroup_versions(tmp_path):
    version_2 = limits_of(tmp_path / "2", "0::/a/b\n", "a/b/memory.max", "a/memory.max")
    assert version_2 == ["a/b/memory.max", "a/memory.max"]
    limit = "memory.limit_in_bytes"
    version_1 = limits_of(tmp_path / "1", "5:cpu:/x\n4:memory:/a\n0::/\n", f"memory/a/{limit}", f"memory/{limit}")
    assert version_1 == [f"memory/a/{limit}", f"memory/{limit}"]
    assert limit_files(tmp_path, tmp_path / "missing") == [], "a system without control groups has no limit"


def test_container_sees_its_own_limit_at_the_root(tmp_path):
    limit = "memory/memory.limit_in_bytes"
    assert limits_of(tmp_path, "4:memory:/kubepods/pod1/container1\n", limit) == [limit]


@pytest.mark.parametrize(("high", "hard", "expected"), [(100, "max", 100), (100, 200, 100), ("max", 200, 200)])
def test_throttling_limit_counts_too(tmp_path, high, hard, expected):
    (tmp_path / "cgroup").write_text("0::/service\n")
    (tmp_path / "memory.high").write_text(f"{high}\n")
    (tmp_path / "memory.max").write_text(f"{hard}\n")
    assert MemoryGauge(limit_files(tmp_path, tmp_path / "cgroup")).limit_bytes() == expected
