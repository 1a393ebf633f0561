"""Leader election (§5.2)."""

import random

import pytest

from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendEntries, VoteRequest
from tests.raft_zmq.core.raft_server import HEARTBEAT_INTERVAL_S, Server, append, ask_vote, leader, log, vote

FIVE = ("n1", "n2", "n3", "n4", "n5")


def test_a_leader_broadcasts_heartbeats():
    """leader broadcasts heartbeats (§5.2)"""
    server = leader()
    server.wait(HEARTBEAT_INTERVAL_S)
    heartbeats = [(to, message.entries) for to, message in server.take_sent() if isinstance(message, AppendEntries)]
    assert sorted(heartbeats) == [("n2", ()), ("n3", ())]


@pytest.mark.parametrize("candidate", [False, True])
def test_follower_and_candidate_start_election_after_timeout(candidate):
    """follower and candidate start elections (§5.2)"""
    server = Server(term=1)
    if candidate:
        server.campaign()
        server.take_sent()
    term = server.term
    server.campaign()
    assert (server.role, server.term) == (Role.CANDIDATE, term + 1)
    asked = sorted(to for to, message in server.take_sent() if isinstance(message, VoteRequest))
    assert asked == ["n2", "n3"]
    assert server.raft.state.hard_state().voted_for == "n1"


@pytest.mark.parametrize(
    ("voters", "granted", "rejected", "role"),
    [
        (("n1",), (), (), Role.LEADER),
        (("n1", "n2", "n3"), ("n2",), (), Role.LEADER),
        (("n1", "n2", "n3"), ("n2", "n3"), (), Role.LEADER),
        (FIVE, ("n2", "n3"), (), Role.LEADER),
        (FIVE, ("n2", "n3"), ("n4", "n5"), Role.LEADER),
        (FIVE, ("n2",), ("n3", "n4", "n5"), Role.CANDIDATE),
        (("n1", "n2", "n3"), (), ("n2", "n3"), Role.CANDIDATE),
        (FIVE, ("n2",), (), Role.CANDIDATE),
        (FIVE, ("n2",), ("n3",), Role.CANDIDATE),
        (("n1", "n2", "n3"), (), (), Role.CANDIDATE),
    ],
)
def test_leader_election_in_one_round(voters, granted, rejected, role):
    """one leader in one round, vote split included (§5.2)"""
    server = Server(voters=voters)
    server.campaign()
    for voter in granted:
        server.receive(voter, vote(1))
    for voter in rejected:
        server.receive(voter, vote(1, granted=False))
    assert (server.role, server.term) == (role, 1)


def test_votes_are_counted_by_sender():
    """rule 5"""
    server = Server(voters=FIVE)
    server.campaign()
    for _ in range(4):
        server.receive("n2", vote(1))
    assert server.role is Role.CANDIDATE


def test_a_granted_vote_stays_granted():
    """The voter rejects a delayed request of an older term, and its reply names the current term."""
    server = Server(voters=FIVE)
    server.campaign()
    server.receive("n2", vote(1))
    server.receive("n2", vote(1, granted=False))
    server.receive("n3", vote(1))
    assert server.role is Role.LEADER


@pytest.mark.parametrize(
    ("voted_for", "candidate", "granted"),
    [("", "n2", True), ("", "n3", True), ("n2", "n2", True), ("n3", "n3", True), ("n2", "n3", False)],
)
def test_a_follower_votes_first_come_first_served(voted_for, candidate, granted):
    """follower votes first come first served (§5.2; rule 6)"""
    server = Server(term=1, voted_for=voted_for)
    server.receive(candidate, ask_vote(term=1))
    ((to, reply),) = server.take_sent()
    assert (to, reply.term, reply.granted) == (candidate, 1, granted)


@pytest.mark.parametrize("term", [1, 2])
def test_candidate_falls_back_to_follower(term):
    """candidate falls back (§5.2)"""
    server = Server()
    server.campaign()
    server.receive("n2", append(term=term))
    assert (server.role, server.term, server.leader_id) == (Role.FOLLOWER, term, "n2")


@pytest.mark.parametrize("candidate", [False, True])
def test_election_timeouts_are_randomised(candidate):
    """randomized timeouts (§5.2)"""
    rng = random.Random(1)
    seen = set()
    for _ in range(50):
        server = Server(uniform=rng.uniform)
        if candidate:
            server.campaign()
        begun_s = server.now_s
        server.campaign()
        seen.add(round(server.now_s - begun_s, 3))
    assert len(seen) > 40
    assert min(seen) >= 1.0
    assert max(seen) <= 2.0


def test_timeouts_grow_after_failed_elections():
    """rule 32: up to eight times, until the server follows a leader"""
    server = Server()
    waited = []
    for _ in range(7):
        begun_s = server.now_s
        server.campaign()
        waited.append(round(server.now_s - begun_s, 3))
    assert waited == [1.0, 1.0, 2.0, 4.0, 8.0, 8.0, 8.0]
    server.receive("n2", append(server.term))
    assert server.raft.state.election_timeout_s == 1.0


def test_timeouts_are_short_again_after_a_won_election():
    """rule 32: otherwise a leader that loses its majority again and again would wait ever longer"""
    server = Server(check_quorum=True)
    for _ in range(4):
        server.become_leader()
        while server.role is Role.LEADER:
            server.wait(HEARTBEAT_INTERVAL_S)
    assert server.raft.state.election_timeout_s == 1.0


def test_randomised_timeouts_seldom_conflict():
    """randomized and non-conflicting timeouts (§5.2, §9.3)"""
    rng = random.Random(2)
    servers = [Server(node_id, voters=FIVE, uniform=rng.uniform) for node_id in FIVE]
    conflicts = 0
    rounds = 500
    for _ in range(rounds):
        deadlines_s = sorted(server.raft.state.election_timeout_s for server in servers)
        conflicts += deadlines_s[1] - deadlines_s[0] < 0.010  # within one broadcast time of each other
        for server in servers:
            server.campaign()
    assert conflicts / rounds < 0.3


@pytest.mark.parametrize(
    ("term", "last"),
    [(2, (1, 1)), (3, (1, 1)), (2, (2, 2))],
    ids=["shorter log", "shorter log in a newer term", "already voted"],
)
def test_rejected_vote_does_not_delay_the_own_election(term, last):
    """§5.2: only a message from the leader or a granted vote restarts the timer, even if the term is newer"""
    server = Server(term=2, voted_for="n3", entries=log(1, 2))
    deadline_s = server.raft.state.election_deadline_s
    server.wait(0.5)
    server.receive("n2", ask_vote(term, last=last))
    assert server.raft.state.current_term == term
    assert server.raft.state.election_deadline_s == deadline_s
