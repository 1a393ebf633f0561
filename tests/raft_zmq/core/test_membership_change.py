"""Cluster membership changes by joint consensus (§6, thesis 4), with learners."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core import membership as memberships
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind
from raft_zmq.core.ready import Accepted, Rejected
from raft_zmq.core.stored import Stored
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    TICKET,
    Server,
    append,
    append_reply,
    change,
    leader,
    members,
    names,
    patient,
    reasons,
    vote,
)

JOINT = Membership(members("n1", "n4", "n5"), members("n1", "n2", "n3"))


def configuration(index: int, term: int, membership: Membership) -> Entry:
    return Entry(index, term, EntryKind.CONFIGURATION, memberships.encode(membership))


def test_no_change_before_the_first_commit_of_term():
    """rule 12"""
    server = Server()
    server.become_leader()
    change(server, members("n1", "n2"))
    assert reasons(server) == ["not_ready"]
    server.acknowledge("n2")
    change(server, members("n1", "n2"))
    assert [accepted.first_index for accepted in server.accepted] == [2]


def test_one_change_at_a_time():
    """rule 12: the joint configuration and the next one must both be committed first"""
    server = leader()
    change(server, members("n1", "n2"))
    for _ in range(2):
        change(server, members("n1", "n3"))
        server.acknowledge("n2")
    assert reasons(server) == ["change_in_progress"] * 2
    assert names(server.raft.state.membership) == ("n1 n2", "", "")
    change(server, members("n1"))
    assert [accepted.first_index for accepted in server.accepted] == [2, 4]


def test_change_of_learners_needs_no_joint_configuration():
    """thesis 4.2.1: the voters stay the same"""
    server = leader()
    change(server, members("n1", "n2", "n3"), patient("n4"))
    assert names(server.raft.state.membership) == ("n1 n2 n3", "", "n4")
    change(server, members("n1", "n2", "n3"), ())
    assert reasons(server) == ["change_in_progress"]


@pytest.mark.parametrize(
    ("voters", "learners", "reason"),
    [
        ((), (), "invalid"),
        (("n1", "n1"), (), "invalid"),
        (("n1", "n2"), ("n2",), "invalid"),
        (("n1", "n2", "n3", "n9"), (), "not_ready"),  # an unknown server
    ],
)
def test_invalid_change_has_no_effect(voters, learners, reason):
    server = leader()
    change(server, tuple(member for name in voters for member in members(name)), members(*learners))
    assert (reasons(server), server.accepted) == ([reason], [])
    assert server.log_terms() == [1]


def test_change_that_removes_the_running_majority_is_rejected():
    """rule 33: the failed server itself can be removed"""
    server = leader()
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    server.acknowledge("n2")
    change(server, members("n1", "n3"))
    assert reasons(server) == ["not_ready"]
    assert "n3" in server.rejected[-1].detail
    assert server.log_terms() == [1]
    change(server, members("n1", "n2"))
    assert len(server.accepted) == 1


def test_change_waits_until_a_majority_confirms_it():
    """rule 33: n3 may have failed a moment ago"""
    server = leader()
    server.raft.step(server.now_s, inputs.ChangeMembership(TICKET, members("n1", "n3"), ()))
    server.work()
    server.acknowledge("n2", read_token=server.raft.state.read_token)
    assert (server.log_terms(), reasons(server)) == ([1], [])
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    assert (server.log_terms(), reasons(server)) == ([1], ["not_ready"])


@pytest.mark.parametrize(("half", "rest"), [(("n2", "n3"), "n4"), (("n4", "n5"), "n2")])
def test_leader_uses_a_configuration_once_it_is_appended(half, rest):
    """rule 13 (§6): the change itself needs both majorities"""
    server = leader(learners=("n4", "n5"))
    change(server, members("n1", "n4", "n5"))
    assert names(server.raft.state.membership) == ("n1 n4 n5", "n1 n2 n3", "")
    for follower in half:
        server.acknowledge(follower)
    assert server.commit_index == 1, "one half alone"
    server.acknowledge(rest)
    assert server.commit_index == 2, "both"


def test_server_cannot_lead_while_it_is_removed():
    """A leader with a full disk must not choose it for a transfer."""
    server = leader()
    can_lead = {follower.node_id: follower.can_lead for follower in server.raft.status().followers}
    assert can_lead == {"n2": True, "n3": True}
    change(server, members("n1", "n2"))
    assert names(server.raft.state.membership) == ("n1 n2", "n1 n2 n3", "")
    can_lead = {follower.node_id: follower.can_lead for follower in server.raft.status().followers}
    assert can_lead == {"n2": True, "n3": False}


def test_follower_uses_a_configuration_before_its_commit():
    """rule 13 (§6)"""
    server = Server(term=1)
    server.receive("n2", append(1, entries=[configuration(1, 1, JOINT)]))
    assert (server.raft.state.membership, server.commit_index) == (JOINT, 0)


@pytest.mark.parametrize("kept", [0, 1])
def test_a_configuration_is_rolled_back_with_its_entry(kept):
    """rule 13: the previous configuration applies again"""
    server = Server(term=1)
    first = server.raft.state.membership
    final = Membership(members("n1", "n4", "n5"))
    server.receive("n2", append(1, entries=[configuration(1, 1, JOINT), configuration(2, 1, final)]))
    assert server.raft.state.membership == final
    server.receive("n3", append(2, prev=(kept, kept), entries=[Entry(kept + 1, 2, EntryKind.NOOP, b"")]))
    assert server.raft.state.membership == (JOINT if kept else first)
    server.take_sent()
    server.campaign()
    asked = {to for to, _ in server.take_sent()}
    assert asked == ({"n2", "n3", "n4", "n5"} if kept else {"n2", "n3"})


@pytest.mark.parametrize(
    ("votes", "role"),
    [(("n2", "n3"), Role.CANDIDATE), (("n4", "n5"), Role.CANDIDATE), (("n2", "n4"), Role.LEADER)],
)
def test_a_joint_election_needs_both_majorities(votes, role):
    """§6"""
    server = Server(term=1, entries=[configuration(1, 1, JOINT)])
    server.campaign()
    for voter in votes:
        server.receive(voter, vote(2))
    assert server.role is role


def test_the_leader_leaves_a_committed_joint_configuration():
    """§6: the leader appends Cnew after it has committed Cold,new"""
    server = leader()
    change(server, members("n1", "n2"))
    assert names(server.raft.state.membership) == ("n1 n2", "n1 n2 n3", "")
    server.acknowledge("n2")
    assert names(server.raft.state.membership) == ("n1 n2", "", "")
    assert (server.raft.state.membership_index, server.commit_index) == (3, 2)
    server.acknowledge("n2")
    assert server.commit_index == 3
    server.step(inputs.SnapshotWritten(3, 1, 0))
    assert server.raft.membership_at(3) == server.raft.state.membership


@pytest.mark.parametrize("committed", [False, True])
def test_new_leader_completes_a_joint_configuration(committed):
    """rule 14: whether or not the old leader had committed it"""
    joint = Membership(members("n1", "n2"), members("n1", "n2", "n3"))
    server = Server(term=1, entries=[configuration(1, 1, joint)], commit_index=int(committed))
    server.become_leader()
    assert server.raft.state.membership == joint
    server.acknowledge("n2")
    assert names(server.raft.state.membership) == ("n1 n2", "", "")


def test_a_proposal_during_a_joint_change():
    """a proposal during a joint change needs both majorities"""
    server = leader(learners=("n4", "n5"))
    change(server, members("n1", "n4", "n5"))
    server.propose(b"x", ticket=9)
    assert server.accepted[-1].first_index == 3
    for follower in ("n2", "n3"):
        server.acknowledge(follower)
    assert server.commit_index == 1
    server.acknowledge("n5", 2)
    assert server.commit_index == 2
    server.acknowledge("n4", 3)
    assert [entry.data for entry in server.applied if entry.kind is EntryKind.COMMAND] == [b"x"]


def test_a_change_of_every_member_at_once():
    """a change of every member at once (3 old → 3 new)"""
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    for node_id in ("n4", "n5", "n6"):
        group.start(node_id)
    group.propose(b"before")
    group.step("n1", inputs.ChangeMembership(1, members("n1", "n2", "n3"), patient("n4", "n5", "n6")))
    group.await_agreement("n1", "n2", "n3", "n4", "n5", "n6")
    group.run(1.0)
    group.step("n1", inputs.ChangeMembership(2, members("n4", "n5", "n6"), ()))
    group.propose(b"meanwhile")
    new = group.await_leader("n4", "n5", "n6")
    for node_id in ("n1", "n2", "n3"):
        group.stop(node_id)
    group.propose(b"after")
    group.await_agreement("n4", "n5", "n6")
    assert names(new.raft.state.membership) == ("n4 n5 n6", "", "")
    assert new.commands() == [b"before", b"meanwhile", b"after"]


def test_snapshot_restores_a_joint_configuration():
    """a snapshot in the middle of a membership change: after a restart"""
    server = Server(stored=Stored(snapshot_index=9, snapshot_term=2, snapshot_membership=JOINT))
    assert server.raft.state.membership == JOINT
    server.campaign()
    assert sorted(to for to, _ in server.take_sent()) == ["n2", "n3", "n4", "n5"]


def request(server: Server, voters: tuple[Member, ...], ticket: int = TICKET) -> None:
    """Unlike `change`, no follower confirms it."""
    server.raft.step(server.now_s, inputs.ChangeMembership(ticket, voters, ()))
    server.work()


def test_a_follower_rejects_a_change():
    server = Server()
    change(server, members("n1", "n2"))
    assert server.rejected == [Rejected(TICKET, "not_leader")]


def test_a_learner_that_has_never_replied_is_not_promoted():
    server = leader()
    change(server, members("n1", "n2", "n3"), members("n4"))
    server.acknowledge("n2")

    server.wait(ELECTION_TIMEOUT_S[1] / 2)

    assert names(server.raft.state.membership) == ("n1 n2 n3", "", "n4")


def test_a_waiting_change_excludes_others_and_ends_with_the_leadership():
    server = leader()
    request(server, members("n1", "n2"), ticket=1)
    request(server, members("n1", "n3"), ticket=2)

    server.receive("n2", append(2))

    assert [(found.ticket, found.reason) for found in server.rejected] == [(2, "change_in_progress"), (1, "not_leader")]


def test_a_reply_to_an_earlier_message_confirms_no_change():
    """rule 33"""
    server = leader()
    server.read()
    request(server, members("n1", "n2"))

    server.acknowledge("n2", read_token=1)
    assert server.accepted == []

    server.acknowledge("n2", read_token=server.sent_to("n2", AppendEntries)[-1].read_token)
    assert server.accepted == [Accepted(TICKET, first_index=2, term=1)]


def test_a_voter_with_a_new_disk_does_not_count_as_running():
    """rules 15 and 33"""
    server = Server()
    server.become_leader()
    server.acknowledge("n2")
    server.receive("n3", append_reply(1, 0), disk="new disk")

    request(server, members("n1", "n3"))

    assert reasons(server) == ["not_ready"]


def test_a_change_keeps_the_recorded_incarnations_and_sorts_the_members():
    server = Server()
    server.become_leader()
    server.acknowledge("n2")

    change(server, (Member("n3"), Member("n2"), Member("n1")), (Member("n5", incarnation="given"), Member("n4")))

    learners = (Member("n4"), Member("n5", incarnation="given"))
    assert server.raft.state.membership == Membership(members("n1", "n2", "n3"), learners=learners)


def test_a_snapshot_keeps_the_configuration_at_its_index_and_the_later_ones():
    final = Membership(members("n1", "n4", "n5"))
    server = Server(term=1, entries=[configuration(1, 1, JOINT), configuration(2, 1, final)], commit_index=2)

    server.step(inputs.SnapshotWritten(1, 1, 0))

    assert server.raft.state.memberships == [(1, JOINT), (2, final)]


def test_a_restart_takes_only_later_configurations_from_the_log():
    """The snapshot of a recovered cluster has other members than the entries that it covers."""
    recovered = Membership(members("n1"))
    entries = (configuration(1, 1, JOINT),)
    server = Server(stored=Stored(snapshot_index=1, snapshot_term=1, snapshot_membership=recovered, entries=entries))
    assert server.raft.state.membership == recovered
