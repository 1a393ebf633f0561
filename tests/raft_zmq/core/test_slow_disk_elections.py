"""Elections end on every disk that still syncs (rules 31 and 32)."""

import msgspec
import pytest

from raft_zmq.core.interface import Role
from raft_zmq.core.messages import VoteReply
from tests.raft_zmq.core.raft_server import Server, append, ask_vote, vote

DEFAULT = {"election_timeout_s_min": 0.25, "election_timeout_s_max": 0.5, "pre_vote": True, "check_quorum": True}


def test_a_vote_counts_after_the_timer_expired():
    """rule 31: the voter's disk was slow, and this server has followed nobody since"""
    server = Server(uniform=lambda low, high: high, **DEFAULT)
    server.wait(0.5)
    server.receive("n2", vote(1, pre_vote=True))
    assert (server.role, server.term) == (Role.CANDIDATE, 1)
    server.wait(0.5)
    assert (server.role, server.term) == (Role.PRE_CANDIDATE, 1)
    server.receive("n2", vote(1))
    assert (server.role, server.term) == (Role.LEADER, 1)


def test_a_late_vote_does_not_unseat_a_leader():
    server = Server(**DEFAULT)
    server.campaign()
    server.receive("n2", vote(1, pre_vote=True))
    server.receive("n3", append(1))
    server.receive("n2", vote(1))
    assert (server.role, server.leader_id) == (Role.FOLLOWER, "n3")


def test_follower_waits_longer_for_a_slow_leader():
    """rule 32: a leader says nothing while it syncs"""
    server = Server(**DEFAULT)
    server.receive("n2", msgspec.structs.replace(append(1), sync_ms=1000))
    server.wait(2.0)
    assert (server.role, server.leader_id) == (Role.FOLLOWER, "n2")
    server.wait(1.0)
    assert server.role is Role.PRE_CANDIDATE


def test_elections_do_not_wait_for_a_past_outage():
    """A disk did not respond for a minute, and has worked since."""
    server = Server(**DEFAULT)
    server.raft.ready()
    server.raft.advance(60.0)
    server.receive("n2", append(1))
    server.wait(10.0)
    assert server.role is Role.PRE_CANDIDATE


def test_a_single_slow_sync_is_forgotten():
    server = Server()
    for sync_s in (1.0, *[0.001] * 50):
        server.raft.ready()
        server.raft.advance(sync_s)
    assert server.raft.state.sync_s < 0.01


@pytest.mark.parametrize(("own_sync_s", "leader_sync_ms"), [(1.0, 0), (0.0, 1000), (1.0, 1000)])
def test_a_follower_protects_and_awaits_its_leader_for_two_more_syncs(own_sync_s, leader_sync_ms):
    """rules 11 and 32: the slower disk counts"""
    server = Server(term=1, **DEFAULT)
    server.raft.ready()
    server.raft.advance(own_sync_s)
    server.receive("n2", msgspec.structs.replace(append(1), sync_ms=leader_sync_ms))
    assert server.raft.wake_at_s() == 2.25

    for now_s, replies in ((2.2, 0), (2.25, 1)):
        server.now_s = now_s
        server.receive("n3", ask_vote(2, pre_vote=True))
        assert len(server.sent_to("n3", VoteReply)) == replies


def test_a_round_without_a_sync_says_nothing_about_the_disk():
    server = Server()
    server.raft.ready()
    server.raft.advance(0.5)

    server.raft.ready()
    server.raft.advance()

    assert server.raft.state.sync_s == 0.5
