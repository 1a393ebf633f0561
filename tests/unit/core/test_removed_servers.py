"""Servers that leave the cluster (§6, thesis 4.2.2 and 4.2.3; rule 27), the leader among them."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import TimeoutNow
from tests.unit.raft_group import Group
from tests.unit.raft_server import ELECTION_TIMEOUT_S, TICKET, Server, ask_vote, change, leader, members, names, vote


def test_removing_the_leader():
    """removing the leader (§6, thesis 4.2.2; rule 27): it leads until the change commits, without counting itself"""
    server = leader()
    change(server, members("n2", "n3"))
    server.acknowledge("n2")
    assert server.commit_index == 1, "n1 and n2 are a majority of the old, n2 alone is none of the new"
    server.acknowledge("n3")
    assert names(server.raft.state.membership) == ("n2 n3", "", "")
    server.acknowledge("n2")
    assert (server.role, server.commit_index) == (Role.LEADER, 2), "itself and n2 are no majority of the new"
    server.acknowledge("n3")
    assert (server.role, server.commit_index) == (Role.FOLLOWER, 3)
    assert [(to, message) for to, message in server.take_sent() if isinstance(message, TimeoutNow)] == [
        ("n3", TimeoutNow(term=server.term))
    ], "the others need not wait for a timeout"
    server.wait(10 * ELECTION_TIMEOUT_S[1])
    assert (server.role, server.sent) == (Role.FOLLOWER, []), "it knows that it is out"


def test_removed_follower_is_informed_and_stays_silent():
    """rule 27: it does not believe that it is in the cluster"""
    group = Group("n1", "n2", "n3")
    term = group.elect("n1").term
    group.step("n1", inputs.ChangeMembership(TICKET, members("n1", "n2"), ()))
    group.run_until(lambda: "n3" not in group["n1"].raft.state.progress)
    assert names(group["n3"].raft.state.membership) == ("n1 n2", "", "")
    group.run(5 * ELECTION_TIMEOUT_S[1])
    assert (group["n3"].role, group["n3"].term, group["n3"].leader_id) == (Role.FOLLOWER, term, "")
    assert group["n1"].role is Role.LEADER


@pytest.mark.parametrize("pre_vote", [False, True])
def test_server_that_was_away_during_its_removal(pre_vote):
    """rule 27 (thesis 4.2.3): it asks for votes when it returns, does not disturb the cluster, and learns the reason"""
    group = Group("n1", "n2", "n3", "n4", pre_vote=pre_vote)
    term = group.elect("n1").term
    group.isolate("n4")
    group.step("n1", inputs.ChangeMembership(TICKET, members("n1", "n2", "n3"), ()))
    group.run(3 * ELECTION_TIMEOUT_S[1])
    assert "n4" not in group["n1"].raft.state.progress, "the leader has given up on telling it"
    group.heal()
    group.run(10 * ELECTION_TIMEOUT_S[1])
    assert any(sender == "n4" for sender, _, _ in group.delivered)
    assert [(group[name].leader_id, group[name].term) for name in ("n1", "n2", "n3")] == [("n1", term)] * 3
    assert "n4" not in group["n1"].raft.state.progress
    if pre_vote:  # otherwise its term is higher, and a reply to the leader would end its leadership
        assert names(group["n4"].raft.state.membership) == ("n1 n2 n3", "", "")
        assert (group["n4"].role, group["n4"].commit_index) == (Role.FOLLOWER, group["n1"].commit_index)


def test_learner_votes_because_it_may_be_a_voter():
    """thesis 4.2.2: its configuration may be old, and without its vote nobody might be elected"""
    server = Server("n4", learners=("n4",))
    server.receive("n1", ask_vote(1))
    assert server.take_sent() == [("n1", vote(1))]
