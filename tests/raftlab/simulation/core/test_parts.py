"""The parts of the simulated world do what they are named after: clock, disk, network, and the whole."""

import random

import pytest

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind, HardState
from raft_zmq.core.ready import Ready
from raftlab.simulation.core import network
from raftlab.simulation.core.clock import DriftingClock
from raftlab.simulation.core.disk import CoreDisk, Snapshot, seal
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.core.world import World


def entries(first: int, last: int, term: int = 1) -> list[Entry]:
    return [Entry(index, term, EntryKind.COMMAND, b"") for index in range(first, last + 1)]


# -- the clock ---------------------------------------------------------------------------------------------------------


def test_a_clock_has_its_own_zero_and_speed():
    clock = DriftingClock(offset_s=100.0, rate=1.5)
    assert clock.local_s(2.0) == 103.0
    assert clock.world_s(103.0) == 2.0


def test_clock_never_runs_backward():
    clock = DriftingClock()
    clock.jump(1.0, 5.0)
    assert clock.local_s(2.0) == 7.0
    clock.freeze(2.0, 3.0)
    assert clock.local_s(4.0) == 7.0
    assert clock.local_s(6.0) == 8.0
    clock.drift(6.0, 2.0)
    assert clock.local_s(7.0) == 10.0


def test_a_frozen_clock_can_be_thawed_early():
    clock = DriftingClock()
    clock.freeze(1.0, 10.0)
    clock.thaw(2.0)
    assert clock.local_s(3.0) == 2.0


# -- the disk ----------------------------------------------------------------------------------------------------------


def disk_with(last_index: int) -> CoreDisk:
    disk = CoreDisk("n1.1")
    disk.write(Ready(hard_state=HardState(1, "n1"), entries=entries(1, last_index)))
    disk.sync()
    return disk


def test_what_was_synced_survives_a_crash():
    disk = disk_with(3)
    assert disk.crash(random.Random(0)) == ""
    stored = disk.load()
    assert stored.hard_state == HardState(1, "n1")
    assert stored.entries == tuple(entries(1, 3))


@pytest.mark.parametrize(
    ("index", "term", "left"),
    [(2, 1, 3), (3, 1, 3), (2, 9, 0), (7, 1, 0)],
    ids=["the log holds more", "the log ends there", "the log differs there", "the log does not reach it"],
)
def test_crash_after_snapshot_keeps_a_matching_log(index, term, left):
    """Figure 13, steps 6 and 7."""
    disk = disk_with(3)
    disk.put_snapshot(Snapshot(index, term, Membership(), seal([])))
    stored = disk.load()
    assert len(stored.entries) == left
    assert stored.snapshot_index == index


def test_compaction_keeps_the_term_before_the_first_entry():
    disk = disk_with(5)
    disk.put_snapshot(Snapshot(3, 1, Membership(), seal([])))
    disk.compact(4)
    assert (disk.log.first_index, disk.log.start_term, disk.log.term_at(3), disk.log.term_at(2)) == (4, 1, 1, None)


# -- the network -------------------------------------------------------------------------------------------------------

FIVE = ["n1", "n2", "n3", "n4", "n5"]


def passes(links: list[tuple[str, str]], sender: str) -> str:
    """Whom a server can reach."""
    return " ".join(name for name in FIVE if name != sender and (sender, name) not in links)


def test_the_shapes_of_partitions():
    assert passes(network.isolate("n2", FIVE), "n2") == ""
    assert passes(network.isolate("n2", FIVE), "n1") == "n3 n4 n5"
    halves = network.split([FIVE[:2], FIVE[2:]])
    assert (passes(halves, "n1"), passes(halves, "n3")) == ("n2", "n4 n5")
    assert passes(network.ring(FIVE), "n1") == "n2 n5"
    over = network.bridge(FIVE)
    assert (passes(over, "n1"), passes(over, "n3"), passes(over, "n5")) == ("n2 n3", "n1 n2 n4 n5", "n3 n4")
    deaf, mute = network.one_way("n1", FIVE, deaf=True), network.one_way("n1", FIVE, deaf=False)
    assert (passes(deaf, "n1"), passes(deaf, "n2")) == ("n2 n3 n4 n5", "n3 n4 n5")
    assert (passes(mute, "n1"), passes(mute, "n2")) == ("", "n1 n3 n4 n5")


# -- the whole ---------------------------------------------------------------------------------------------------------


def test_unmet_condition_is_an_error():
    world = World.cluster(3)
    world.partition([["n1"], ["n2"], ["n3"]])
    with pytest.raises(TooSlowError, match="leader: expected within 2 simulated seconds"):
        world.run(until=world.leader, limit_s=2.0)
