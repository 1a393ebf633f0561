"""A cluster starts by one explicit command, never because a disk is empty (rules 15, 29 and 30)."""

import msgspec
import pytest

from raft_zmq.core import inputs
from raft_zmq.core.bootstrap import ATTEMPT_S, GRACE_S
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Member, Membership, encode
from raft_zmq.core.messages import Entry, EntryKind, Hello, JoinRequest, VoteRequest
from raft_zmq.core.ready import Accepted
from raft_zmq.core.stored import Stored
from raft_zmq.events import ForeignCluster, LogTruncated
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    incarnation,
    leader,
    log,
    members,
    patient,
    reasons,
    vote,
)

THREE = ("n1", "n2", "n3")
INITIAL = tuple(map(Member, THREE))
WITHOUT_DATA = Hello(term=0, has_data=False)
JOIN = JoinRequest(term=0, node_id="n4", peer_address="host:1", client_address="host:2", incarnation="disk")


def new_server(**config: object) -> Server:
    return Server(stored=Stored(), initial_members=INITIAL, **config)


def new_group(*node_ids: str) -> Group:
    group = Group()
    for node_id in node_ids:
        group.start(node_id, Stored(), initial_members=INITIAL, incarnation=incarnation(node_id))
    return group


def bootstrap(server: Server, bootstrap_id: str = "f1") -> None:
    server.step(inputs.Bootstrap(7, bootstrap_id))


@pytest.mark.parametrize("requested", [False, True])
def test_a_new_server_announces_itself_and_waits(requested):
    """rule 29: it cannot know whether it is new or has lost its disk. A requested bootstrap needs a majority."""
    server = new_server()
    if requested:
        bootstrap(server)
    server.wait(20 * ELECTION_TIMEOUT_S[1])
    assert (server.role, server.term, server.accepted, server.rejected) == (Role.FOLLOWER, 0, [], [])
    assert {type(message) for _, message in server.take_sent()} == {Hello}


def test_bootstrap_elects_a_leader_at_once():
    group = new_group(*THREE)
    group.run(1.0)
    assert group.leader() is None
    group.step("n1", inputs.Bootstrap(7, "f1"))
    group.run(0.5)
    assert group.leader() is group["n1"]
    assert [(accepted.ticket, accepted.first_index) for accepted in group["n1"].accepted] == [(7, 1)]
    group.propose(b"x")
    group.await_agreement()
    assert {group[node_id].raft.state.bootstrap_id for node_id in THREE} == {"f1"}


def test_a_majority_can_bootstrap_a_cluster():
    """rule 30: the third member becomes a voter when it starts"""
    group = new_group("n1", "n2")
    group.step("n1", inputs.Bootstrap(7, "f1"))
    group.await_leader()
    assert group["n1"].raft.state.membership.member("n3") == Member("n3")
    group.start("n3", Stored(), initial_members=INITIAL, incarnation="late")
    group.run_until(lambda: group["n3"].raft.state.may_vote() and not group["n3"].raft.state.membership.joint)
    group.stop("n2")
    group.propose(b"with its vote")
    group.await_agreement("n1", "n3")


def test_a_member_with_data_prevents_a_second_cluster():
    """rule 29: also if a majority has empty disks and the member responds later"""
    server = new_server()
    bootstrap(server)
    server.receive("n2", WITHOUT_DATA)
    server.wait(GRACE_S / 2)
    server.receive("n3", Hello(term=4, has_data=True))
    server.wait(10 * GRACE_S)
    assert reasons(server) == ["already_formed"]
    assert (server.role, server.raft.state.log.last_index) == (Role.FOLLOWER, 0)


@pytest.mark.parametrize("pre_vote", [False, True])
def test_bootstrap_can_be_repeated_after_an_election(pre_vote):
    """A member had old data, which was deleted later."""
    server = new_server(pre_vote=pre_vote)
    bootstrap(server)
    server.receive("n2", WITHOUT_DATA)
    server.receive("n3", WITHOUT_DATA)
    server.receive("n3", Hello(term=0, has_data=True))
    server.take_sent()
    bootstrap(server, "f2")
    server.receive("n3", WITHOUT_DATA, disk="new disk")
    assert server.sent_to("n3", VoteRequest)


def test_a_pending_bootstrap_ends():
    """rule 29: otherwise a disk that is lost much later could start a second cluster"""
    server = new_server()
    bootstrap(server)
    server.wait(ATTEMPT_S + 1)
    assert reasons(server) == ["not_ready"]
    assert "too few initial members" in server.rejected[0].detail
    assert server.leader_id == ""
    server.receive("n2", WITHOUT_DATA)
    server.receive("n3", WITHOUT_DATA)
    server.wait(10 * GRACE_S)
    assert not server.sent_to("n2", VoteRequest)


@pytest.mark.parametrize("entries", [(), log(1)])
def test_a_member_rejects_a_bootstrap(entries):
    server = Server(entries=entries)
    bootstrap(server)
    assert reasons(server) == ["already_formed"]


def test_only_an_initial_member_can_bootstrap():
    server = new_server(node_id="n4")
    bootstrap(server)
    (rejection,) = server.rejected
    assert (rejection.ticket, rejection.reason, "initial members" in rejection.detail) == (7, "invalid", True)


def test_bootstrap_ends_when_another_cluster_exists():
    server = new_server()
    bootstrap(server)
    server.receive("n2", append(1, entries=log(1)))
    assert reasons(server) == ["already_formed"]
    assert server.log_terms() == [1]


def test_new_cluster_counts_only_existing_disks():
    """rule 15: a member that loses its disk during the bootstrap votes again, but counts once"""
    server = new_server()
    bootstrap(server)
    for peer in ("n2", "n3"):
        server.receive(peer, WITHOUT_DATA)
    assert server.sent_to("n2", VoteRequest)
    server.receive("n2", vote(1), disk="new disk")
    assert server.role is Role.CANDIDATE
    server.receive("n2", WITHOUT_DATA, disk="new disk")
    server.campaign()
    server.receive("n2", vote(server.term), disk="new disk")
    assert server.role is Role.LEADER


def test_clusters_with_different_ids_never_mix():
    """rule 29: also with equal names and keys, and in any term"""
    server = bootstrapped("f1")
    server.take_sent()
    before = server.log_terms()
    foreign = inputs.Received("n2", incarnation("n2"), append(99, entries=log(99, 99, 99)), "f2")
    server.step(foreign)
    server.step(foreign)
    assert (server.take_sent(), server.log_terms()) == ([], before)
    assert [event.found for event in server.events if isinstance(event, ForeignCluster)] == ["f2"]


def test_a_restarted_server_keeps_its_commands():
    """rule 29: it does not know the commit index yet, so its log looks like that of an unfinished bootstrap"""
    first = Membership(members(*THREE), bootstrap_id="f1")
    entries = [Entry(1, 1, EntryKind.CONFIGURATION, encode(first)), Entry(2, 1, EntryKind.COMMAND, b"x")]
    server = Server(term=1, entries=entries)
    server.step(inputs.Received("n2", incarnation("n2"), append(99, entries=log(99)), "f2"))
    assert server.log_terms() == [1, 1]


def test_an_unfinished_bootstrap_is_dropped():
    """After a lost disk, two attempts can have entries with equal index and term."""
    server = new_server()
    for leader_id, bootstrap_id in (("n2", "f1"), ("n3", "f2")):
        first = Membership(members(*THREE), bootstrap_id=bootstrap_id)
        entry = Entry(1, 1, EntryKind.CONFIGURATION, encode(first))
        server.step(inputs.Received(leader_id, incarnation(leader_id), append(1, entries=[entry]), bootstrap_id))
        assert server.raft.state.membership == first
        assert server.log_terms() == [1]


@pytest.mark.parametrize("recorded", ["lost disk", ""])
def test_a_server_without_a_vote_waits_for_the_first_commit(recorded):
    """Its copy of an uncommitted entry 1 could not elect it, and would prevent another start of the cluster."""
    server = new_server()
    first = Membership((Member("n1", incarnation=recorded), *members("n2", "n3")), bootstrap_id="f1")
    entry = Entry(1, 1, EntryKind.CONFIGURATION, encode(first))
    for commit_index, expected in ((0, []), (1, [1])):
        message = append(1, entries=[entry], commit=commit_index)
        server.step(inputs.Received("n2", incarnation("n2"), message, "f1"))
        assert server.log_terms() == expected


def test_server_outside_the_initial_members_joins_by_itself():
    """The initial member that it reaches forwards its request to the leader."""
    group = Group(*THREE)
    group.elect("n1")
    group.isolate("n4")
    record = Member("n4", "host:1", "host:2", "new disk")
    group.start("n4", Stored(), initial_members=(Member("n2"),), own_record=record, incarnation="new disk")
    group.run(1.0)
    assert group["n1"].raft.state.membership.member("n4") is None
    group.heal()
    group.run_until(lambda: group["n4"].raft.state.may_vote() and not group["n4"].raft.state.membership.joint)
    assert group["n1"].raft.state.membership.member("n4") == record


def test_removed_initial_member_joins_again_with_a_new_disk():
    group = Group(*THREE)
    group.elect("n1")
    group.step("n1", inputs.ChangeMembership(1, members("n1", "n2"), ()))
    group.run(1.0)
    record = Member("n3", "host:1", "host:2", "new disk")
    group.start("n3", Stored(), initial_members=INITIAL, own_record=record, incarnation="new disk")
    group.run_until(lambda: group["n3"].raft.state.may_vote() and not group["n3"].raft.state.membership.joint)
    assert group["n1"].raft.state.membership.member("n3") == record


def bootstrapped(bootstrap_id: str) -> Server:
    """A leader of a cluster in which something is committed."""
    server = new_server()
    bootstrap(server, bootstrap_id)
    for peer in ("n2", "n3"):
        server.receive(peer, WITHOUT_DATA)
    server.receive("n2", vote(1))
    server.acknowledge("n2")
    server.wait(HEARTBEAT_INTERVAL_S)
    assert server.commit_index == 2
    return server


@pytest.mark.parametrize("n3_is_running", [False, True])
def test_a_majority_waits_briefly_for_the_other_initial_members(n3_is_running):
    """rule 29: one of them may have the data of a cluster"""
    server = new_server(now_s=100.0)
    server.receive("n2", WITHOUT_DATA)
    if n3_is_running:
        server.receive("n3", WITHOUT_DATA)

    bootstrap(server)
    server.wait(GRACE_S * 0.9)
    assert (server.role is Role.CANDIDATE) is n3_is_running

    server.step_at(100.0 + GRACE_S, inputs.Received("n2", incarnation("n2"), WITHOUT_DATA))
    assert server.role is Role.CANDIDATE


def test_the_first_configuration_has_the_addresses_disks_and_protocol_version():
    initial = tuple(Member(node_id, f"{node_id}:1", f"{node_id}:2") for node_id in THREE)
    server = Server(stored=Stored(), initial_members=initial)
    server.receive("n2", WITHOUT_DATA)
    server.step(inputs.Bootstrap(7, "f1", protocol_version=3))
    server.wait(GRACE_S + 3 * HEARTBEAT_INTERVAL_S)

    server.receive("n2", vote(1))

    voters = (
        Member("n1", "n1:1", "n1:2", incarnation("n1")),
        Member("n2", "n2:1", "n2:2", incarnation("n2")),
        Member("n3", "n3:1", "n3:2"),
    )
    assert server.raft.membership_at(1) == Membership(voters, bootstrap_id="f1", protocol_version=3)
    assert (server.raft.membership_at(0), server.accepted) == (Membership(), [Accepted(7, 1, 1)])


def test_a_new_server_greets_the_other_initial_members_every_two_heartbeats():
    server = new_server()
    server.wait(5 * HEARTBEAT_INTERVAL_S)
    assert server.take_sent() == [("n2", WITHOUT_DATA), ("n3", WITHOUT_DATA)] * 3


@pytest.mark.parametrize(("has_data", "replies"), [(False, [("n2", Hello(term=4, has_data=True))]), (True, [])])
def test_a_member_tells_only_a_new_server_that_it_has_data(has_data, replies):
    server = Server(term=4, entries=log(1))
    server.receive("n2", Hello(term=0, has_data=has_data))
    assert server.take_sent() == replies


def test_a_new_server_lists_the_members_that_are_still_without_data():
    server = new_server()
    server.receive("n2", WITHOUT_DATA)
    server.receive("n3", WITHOUT_DATA)
    server.receive("n3", Hello(term=1, has_data=True))
    assert server.raft.status().without_data == ("n2",)


def test_a_second_bootstrap_is_rejected_and_the_first_goes_on():
    server = new_server()
    bootstrap(server)
    server.step(inputs.Bootstrap(8, "f2"))

    (rejection,) = server.rejected
    assert (rejection.ticket, rejection.reason, "creating" in rejection.detail) == (8, "already_formed", True)
    assert server.raft.state.bootstrap.bootstrap_id == "f1"


@pytest.mark.parametrize("message", [Hello(term=1, has_data=True), append(1)], ids=["member", "leader"])
def test_a_candidate_that_finds_a_cluster_names_it_and_forgets_its_own(message):
    server = new_server()
    bootstrap(server)
    server.receive("n2", WITHOUT_DATA)
    server.receive("n3", WITHOUT_DATA)

    server.receive("n3", message)

    (rejection,) = server.rejected
    assert (rejection.ticket, rejection.detail.split()[0]) == (7, "n3")
    assert (server.role, server.raft.state.membership) == (Role.FOLLOWER, Membership())


def test_a_follower_forwards_a_join_request_only_once():
    """Two followers with stale ideas of the leader would pass it back and forth."""
    server = Server(term=1)
    server.receive("n4", JOIN)
    server.receive("n2", append(1))
    server.receive("n3", JOIN)
    assert [message for _, message in server.sent if message == JOIN] == []

    server.receive("n4", JOIN)
    assert server.sent_to("n2", JoinRequest) == [JOIN]


def test_a_leader_adds_one_joining_server_at_a_time_and_only_once():
    server = leader(learners=("n5",))
    server.receive("n4", JOIN)
    server.receive("n6", msgspec.structs.replace(JOIN, node_id="n6"))
    server.acknowledge("n2")
    server.receive("n4", JOIN)

    assert server.raft.state.membership.learners == (Member("n4", "host:1", "host:2", "disk"), *patient("n5"))
    assert server.raft.log.last_index == 2


def test_a_member_that_knows_of_a_commit_reports_each_foreign_cluster_once():
    server = bootstrapped("f1")
    for sender, bootstrap_id in (("n2", "f2"), ("n2", "f2"), ("n3", "f2"), ("n2", "f3")):
        server.step(inputs.Received(sender, incarnation(sender), append(9), bootstrap_id))

    assert [event for event in server.events if isinstance(event, ForeignCluster)] == [
        ForeignCluster(term=1, peer=peer, own="f1", found=found)
        for peer, found in (("n2", "f2"), ("n3", "f2"), ("n2", "f3"))
    ]


@pytest.mark.parametrize(
    ("message", "bootstrap_id"),
    [(append(1), "f2"), (vote(2), "f2"), (append(2), "")],
    ids=["older term", "not from a leader", "no cluster"],
)
def test_only_a_current_leader_of_another_attempt_drops_an_unfinished_bootstrap(message, bootstrap_id):
    first = Membership(members(*THREE), bootstrap_id="f1")
    server = Server(term=2, entries=[Entry(1, 1, EntryKind.CONFIGURATION, encode(first))])

    server.step(inputs.Received("n2", incarnation("n2"), message, bootstrap_id))

    assert server.raft.status().bootstrap_id == "f1"


def test_a_server_outside_the_initial_members_asks_each_of_them_to_add_it():
    server = new_server(node_id="n4", own_record=Member("n4", "host:1", "host:2", "disk"))
    server.wait(0.0)
    assert server.take_sent() == [(node_id, JOIN) for node_id in THREE]


def test_a_greeting_does_not_restart_an_election_that_was_interrupted():
    """§5.2: only the random timeout does, so that two candidates do not depose each other forever"""
    server = new_server()
    bootstrap(server)
    server.receive("n2", WITHOUT_DATA)
    server.receive("n3", WITHOUT_DATA)
    server.receive("n2", vote(5, granted=False))

    server.receive("n3", WITHOUT_DATA)

    assert (server.role, server.term) == (Role.FOLLOWER, 5)


def test_a_new_server_has_nothing_to_drop_for_its_first_leader():
    server = new_server()
    server.step(inputs.Received("n2", incarnation("n2"), append(1), "f1"))
    assert not [event for event in server.events if isinstance(event, LogTruncated)]
