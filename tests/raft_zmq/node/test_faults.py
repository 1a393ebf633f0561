"""Injected faults of a node."""

import pytest

from raft_zmq.core.messages import TimeoutNow, VoteReply, VoteRequest
from raft_zmq.errors import SettingsError
from raft_zmq.events import FaultEnded
from raft_zmq.node.faults import Faults
from raft_zmq.wire.client_messages import InjectFault
from raft_zmq.wire.frames import PeerHeader


class World:
    """A node that sends messages to n2. The messages have numbers as their terms."""

    def __init__(self):
        self.now_s = 100.0
        self.process_faults = []
        self.faults = Faults(self.process_faults.append, clock=lambda: self.now_s)

    def inject(self, kind, peers=(), **options):
        return self.faults.inject(InjectFault(1, kind, tuple(peers), **options))

    def passing(self):
        """Send 100 messages to n2, and return those that pass at once."""
        return [message.term for message in self.faults.outgoing("n2", [TimeoutNow(term=n) for n in range(100)])]

    def released(self):
        return [message.term for _, message in self.faults.released(self.now_s)]

    def hears_n2(self):
        return self.faults.incoming([(PeerHeader(1, "raft", "n2", "disk"), TimeoutNow(term=1))]) != []


@pytest.fixture
def world():
    return World()


def test_drop_loses_a_share(world):
    world.inject("drop", ["n2"], share=0.3)
    assert 40 < len(world.passing()) < 95


def test_drop_affects_only_its_target(world):
    world.inject("drop", ["n3"])
    assert world.passing() == list(range(100))
    world.inject("drop")
    assert world.passing() == []
    assert world.hears_n2(), "a drop affects only one direction"


def test_node_without_vote_requests_still_votes(world):
    request = VoteRequest(term=2, last_log_index=1, last_log_term=1, pre_vote=False, transfer=False)
    reply = VoteReply(term=2, granted=True, pre_vote=False)
    world.inject("drop_vote_requests")
    assert world.faults.outgoing("n2", [request, reply]) == [reply]


def test_duplicate_sends_a_share_twice(world):
    world.inject("duplicate", share=0.5)
    numbers = world.passing()
    assert set(numbers) == set(range(100))
    assert 110 < len(numbers) < 190


def test_delayed_messages_are_sent_in_order(world):
    world.inject("delay", share=0.5, seconds=2.0)
    early = world.passing()
    assert 10 < len(early) < 90
    assert world.faults.next_release_s == 102.0
    world.now_s = 101.9
    assert world.released() == []
    world.now_s = 102.0
    assert world.released() == sorted(set(range(100)) - set(early))


def test_clear_releases_delayed_messages(world):
    world.inject("delay", seconds=60.0)
    assert world.passing() == []
    world.inject("clear")
    assert world.released() == list(range(100))


@pytest.mark.parametrize(("direction", "sends", "hears"), [("both", 0, 0), ("to", 1, 0), ("from", 0, 1)])
def test_partition_blocks_its_direction_until_cleared(world, direction, sends, hears):
    world.inject("partition", ["n2"], direction=direction)
    assert (bool(world.passing()), world.hears_n2()) == (sends, hears)
    world.inject("clear")
    assert (bool(world.passing()), world.hears_n2()) == (True, True)


def test_fault_expires_after_its_duration(world):
    world.inject("partition", duration_s=5.0)
    world.inject("full_disk", duration_s=3.0)
    assert world.faults.disk_is_full()
    world.now_s = 104.9
    assert not world.faults.disk_is_full()
    assert not world.passing()
    assert world.faults.expired(world.now_s) == FaultEnded(kind="full_disk", peers=())
    assert world.faults.expired(world.now_s) is None
    world.now_s = 105.0
    assert world.passing()
    assert world.faults.expired(world.now_s) is not None
    assert not world.faults


def test_early_end_is_logged_once_as_an_end(world):
    world.inject("partition", ["n2", "n3"])
    assert world.inject("partition", ["n2"], duration_s=0.001) == FaultEnded(kind="partition", peers=("n2",))

    world.now_s += 1.0
    assert world.hears_n2()
    assert world.faults.expired(world.now_s) is None


def test_unknown_fault_is_rejected(world):
    with pytest.raises(SettingsError, match=r"expected one of drop, .*found 'melt'"):
        world.inject("melt")


def test_process_fault_is_passed_on(world):
    world.inject("kill", duration_s=5.0)
    assert [(fault.kind, fault.duration_s) for fault in world.process_faults] == [("kill", 5.0)]
