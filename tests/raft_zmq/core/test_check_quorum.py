"""Check-quorum (thesis 6.2), and followers that protect their leader (thesis 4.2.3)."""

import pytest

from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendReply, InstallSnapshot, VoteRequest
from raft_zmq.events import SteppedDown
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    append_reply,
    ask_vote,
    vote,
)


def make(**options: object) -> Server:
    return Server(**{"check_quorum": True, **options})


@pytest.mark.parametrize("pre_vote", [False, True])
def test_follower_rejects_votes_while_it_has_a_leader(pre_vote):
    """rule 11: neither the vote nor the term changes before the minimum election timeout"""
    server = make(term=1, uniform=lambda low, high: high)
    server.receive("n2", append(1))
    server.take_sent()
    server.wait(ELECTION_TIMEOUT_S[0] - 0.01)
    server.receive("n3", ask_vote(2, pre_vote=pre_vote))
    assert (server.take_sent(), server.term) == ([], 1)
    server.wait(0.02)
    server.receive("n3", ask_vote(2, pre_vote=pre_vote))
    assert server.take_sent() == [("n3", vote(2, pre_vote=pre_vote))]


def test_a_snapshot_counts_as_leader_contact():
    """rule 11"""
    server = make(term=1)
    chunk = InstallSnapshot(term=1, last_index=9, last_term=1, membership=b"", offset=0, data=b"x", total_bytes=9)
    server.receive("n2", chunk)
    server.take_sent()
    server.receive("n3", ask_vote(2, last=(9, 1)))
    assert (server.take_sent(), server.term) == ([], 1)


def test_leader_rejects_vote_requests():
    """rule 11"""
    server = make()
    server.become_leader()
    server.receive("n3", ask_vote(9, last=(99, 9)))
    assert (server.role, server.term, server.take_sent()) == (Role.LEADER, 1, [])


def test_a_transfer_passes_the_protection():
    """rule 11"""
    server = make(term=1)
    server.receive("n2", append(1))
    server.take_sent()
    server.receive("n3", ask_vote(2, transfer=True))
    assert server.take_sent() == [("n3", vote(2))]


def test_granted_vote_does_not_count_as_leader_contact():
    """rule 11: a failed candidate does not block the next one"""
    server = make()
    server.receive("n2", ask_vote(1))
    server.receive("n3", ask_vote(2))
    assert server.take_sent() == [("n2", vote(1)), ("n3", vote(2))]


def test_without_check_quorum_followers_grant_votes_anytime():
    """Otherwise, a leader without a majority would remain forever."""
    server = Server(term=1)
    server.receive("n2", append(1))
    server.take_sent()
    server.receive("n3", ask_vote(2))
    assert server.take_sent() == [("n3", vote(2))]
    server.become_leader()
    server.wait(10 * ELECTION_TIMEOUT_S[1])
    assert server.role is Role.LEADER


def test_leader_without_majority_steps_down():
    """rule 24 (thesis 6.2): it rejects reads. A proposal remains unknown"""
    server = make()
    server.become_leader()
    server.acknowledge("n2")
    server.propose(b"x", ticket=7)
    server.read(ticket=8)
    begun_s = server.now_s
    while server.role is Role.LEADER:
        server.wait(HEARTBEAT_INTERVAL_S)
    limit_s = ELECTION_TIMEOUT_S[1]
    assert limit_s <= server.now_s - begun_s <= 1.5 * limit_s + 2 * HEARTBEAT_INTERVAL_S
    assert [(rejection.ticket, rejection.reason) for rejection in server.rejected] == [(8, "not_leader")]
    assert [event.reason for event in server.events if isinstance(event, SteppedDown)] == ["no_quorum"]
    assert server.log_terms() == [1, 1], "the entry may still be committed by the next leader"


@pytest.mark.parametrize(("alive", "leads"), [(("n2",), False), (("n2", "n3"), True), (("n6",), False)])
def test_leader_stays_while_a_majority_replies(alive, leads):
    """rule 24: learners do not count"""
    server = make(voters=("n1", "n2", "n3", "n4", "n5"), learners=("n6",))
    server.become_leader(votes=("n2", "n3"))
    for _ in range(40):
        for follower in alive:
            server.acknowledge(follower)
        server.wait(HEARTBEAT_INTERVAL_S)
    assert (server.role is Role.LEADER) is leads


def test_new_disks_do_not_keep_a_leader():
    """rules 15 and 24: otherwise it prevents the election of a leader that can commit"""
    server = make()
    server.become_leader(votes=("n3",))
    for _ in range(40):
        server.receive("n2", append_reply(1, 1), disk="new disk")
        server.wait(HEARTBEAT_INTERVAL_S)
    assert server.role is not Role.LEADER


def test_a_disruptive_follower():
    """disruptive follower (thesis 4.2.3; rule 10): its vote requests have no effect, its replies raise the term"""
    group = Group("n1", "n2", "n3", pre_vote=False)
    term = group.elect("n1").term
    group.isolate("n3")
    group.run(3 * ELECTION_TIMEOUT_S[1])
    higher = group["n3"].term
    assert higher > term
    group.heal()
    group.lost = lambda sender, to, message: sender == "n3" and isinstance(message, AppendReply)
    group.run(3 * ELECTION_TIMEOUT_S[1])
    asked = [message for sender, _, message in group.delivered if sender == "n3" and isinstance(message, VoteRequest)]
    assert asked
    assert (group["n1"].role, group["n1"].term, group["n2"].term) == (Role.LEADER, term, term)
    group.heal()
    group.run(2 * ELECTION_TIMEOUT_S[1])
    leader = group.await_leader()
    assert leader.term > higher
    group.await_agreement()


@pytest.mark.parametrize("replies_s", [0.3, 1.3, 2.3, 3.3, 4.3])
def test_a_leader_notices_the_loss_of_its_majority_within_half_a_timeout(replies_s):
    """rule 24: whenever the last reply came"""
    server = make()
    server.become_leader()
    for _ in range(round(replies_s / HEARTBEAT_INTERVAL_S)):
        server.wait(HEARTBEAT_INTERVAL_S)
        server.acknowledge("n2")

    server.wait(ELECTION_TIMEOUT_S[1])
    assert server.role is Role.LEADER

    server.wait(ELECTION_TIMEOUT_S[1] / 2 + HEARTBEAT_INTERVAL_S)
    assert server.role is not Role.LEADER
