"""Servers that leave the cluster (§6, thesis 4.2.2 and 4.2.3; rule 27), the leader among them."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership, encode
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, TimeoutNow
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    TICKET,
    Server,
    ask_vote,
    change,
    leader,
    members,
    names,
    vote,
)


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


@pytest.mark.parametrize(("commit_index", "role"), [(0, Role.CANDIDATE), (1, Role.FOLLOWER)])
def test_a_removed_voter_campaigns_until_its_removal_is_committed(commit_index, role):
    """thesis 4.2.2: the others may lack that entry, and then cannot be elected"""
    removal = Entry(1, 1, EntryKind.CONFIGURATION, encode(Membership(members("n2", "n3"))))
    server = Server(term=1, entries=[removal], commit_index=commit_index)
    server.campaign()
    assert server.role is role


def test_a_learner_does_not_campaign_for_an_uncommitted_change():
    entry = Entry(1, 1, EntryKind.CONFIGURATION, encode(Membership(members("n1", "n2", "n3"))))
    server = Server("n4", learners=("n4",), term=1, entries=[entry])
    server.campaign()
    assert server.role is Role.FOLLOWER


def test_a_removed_server_that_replies_is_tracked_until_it_knows_of_the_commit():
    """rule 27: a silent one is given up"""
    server = leader(learners=("n4", "n5"))
    change(server, members("n1", "n2", "n3"))
    server.acknowledge("n2")
    for _ in range(3):
        server.wait(ELECTION_TIMEOUT_S[1] / 2)
        server.acknowledge("n5", 1)
    assert [follower.node_id for follower in server.raft.status().followers] == ["n2", "n3", "n5"]

    server.acknowledge("n5")
    server.take_sent()
    server.wait(ELECTION_TIMEOUT_S[1] / 2)
    assert [message.leader_commit for message in server.sent_to("n5", AppendEntries)] == [2]


@pytest.mark.parametrize(("term", "pre_vote", "informed"), [(2, True, True), (3, True, False), (2, False, False)])
def test_a_removed_server_is_informed_only_if_its_reply_cannot_depose_the_leader(term, pre_vote, informed):
    server = leader(check_quorum=True)
    server.receive("n9", ask_vote(term, pre_vote=pre_vote))
    assert ("n9" in server.raft.state.progress) is informed


def test_a_pre_vote_of_a_member_does_not_reset_its_progress():
    server = leader(check_quorum=True)
    server.receive("n2", ask_vote(2, pre_vote=True))
    assert server.follower("n2").match_index == 1
