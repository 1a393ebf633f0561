"""When a node counts its memory as full, by the limits of its control groups."""

from pathlib import Path

import pytest

from raft_zmq.core.membership import Member, Membership
from raft_zmq.node.memory_gauge import MemoryGauge, limit_files
from raft_zmq.node.memory_watch import LIMIT_S, MemoryWatch

MIB = 1 << 20
MEMBERS = Membership(voters=(Member("n1"), Member("n2"), Member("n3")))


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
    memory = MemoryWatch([limit])
    states = []
    for mebibytes in (50, 74, 75, 72, 69, 72, 80):
        use(mebibytes)
        memory.check(0.0, MEMBERS)
        states.append(memory.state)
    assert states == ["good", "good", "full", "full", "good", "good", "full"]


def test_raised_limit_counts_after_a_second(limit, use):
    memory = MemoryWatch([limit])
    use(90)
    assert memory.check(0.0, MEMBERS)
    limit.write_text(f"{200 * MIB}\n")
    assert memory.check(LIMIT_S, MEMBERS)
    assert (memory.state, memory.used_bytes, memory.limit_bytes) == ("good", 90 * MIB, 200 * MIB)


def test_leader_respects_a_majority_with_full_memory():
    memory = MemoryWatch([])
    reasons = []
    for now_s, full in ((1.0, ("n2",)), (2.0, ("n2", "n3")), (3.0, ()), (5.0, ("n3",))):
        for peer in full:
            memory.peer_is_full(peer, now_s)
        assert not memory.check(now_s, MEMBERS)
        reasons.append(memory.reject_reason.partition(",")[0])
    assert reasons == ["", "the memory of n2 and n3 is full", "the memory of n2 and n3 is full", ""]


@pytest.mark.parametrize("text", ["max", str((1 << 63) - 4096)])
def test_without_a_limit_memory_is_never_full(limit, use, text):
    limit.write_text(text)
    memory = MemoryWatch([limit])
    use(1 << 20)
    assert not memory.check(0.0, MEMBERS)
    assert memory.limit_bytes == 0


def test_lowest_limit_around_the_process_counts(tmp_path, use):
    for name, mebibytes in (("pod", 300), ("container", 400)):
        (tmp_path / name).write_text(str(mebibytes * MIB))
    memory = MemoryWatch([tmp_path / "container", tmp_path / "pod"])
    use(1)
    memory.check(0.0, MEMBERS)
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
