"""A server that has forgotten what it acknowledged is no part of a majority (rule 34)."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership, encode
from raft_zmq.core.messages import Entry, EntryKind, InstallSnapshot, TimeoutNow, VoteReply
from raft_zmq.events import BecameLeader, StaleDataFound, SyncedEntriesLost, VoteRefused
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    ask_vote,
    incarnation,
    leader,
    log,
    logged,
    members,
    vote,
    witnessing,
)

FIVE = ("n1", "n2", "n3", "n4", "n5")


def write(group, *node_ids):
    group.propose(b"acknowledged")
    group.await_agreement(*node_ids)


def test_old_copy_does_not_elect_a_node_that_missed_a_write():
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    old = group["n2"].stored()
    write(group)
    group.run(1.0)
    group.stop("n3")
    write(group, "n1", "n2")
    group.stop("n1")

    group.start("n2", old)
    group.restart("n3")
    group.run(20.0)
    assert group.leader() is None
    assert group["n2"].raft.status().stale_data
    assert not logged(group["n2"], SyncedEntriesLost), "without a leader, its data may be the best that is left"

    group.restart("n1")
    assert group.await_leader().commands() == [b"acknowledged"] * 2
    group.run_until(lambda: logged(group["n2"], SyncedEntriesLost))


def test_restarts_expose_no_intact_disk():
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    for name in ("n1", "n2", "n3", "n1"):
        write(group)
        group.run(0.5)
        group.restart(name)
        group.await_leader()
        assert not any(logged(server, StaleDataFound) for server in group.servers.values())


def stale_server(**options):
    server = Server(term=1, entries=log(1), **options)
    server.receive("n3", witnessing(vote(1, granted=False), n1=(1, 2)))
    assert logged(server, StaleDataFound) == [StaleDataFound(term=1, last_log_index=1, acknowledged_index=2)]
    return server


@pytest.mark.parametrize("pre_vote", [False, True])
def test_vote_of_a_stale_server_exposes_it(pre_vote):
    """Even to a candidate that has no evidence of its own."""
    server = stale_server()
    server.receive("n2", ask_vote(2, last=(9, 1), pre_vote=pre_vote))
    (reply,) = server.sent_to("n2", VoteReply)
    assert reply.granted

    candidate = Server("n2", term=1, entries=log(*[1] * 9), pre_vote=pre_vote)
    candidate.wait(ELECTION_TIMEOUT_S[1] - 0.5)
    role = candidate.role
    candidate.receive("n1", reply)
    assert candidate.role is role is (Role.PRE_CANDIDATE if pre_vote else Role.CANDIDATE)


def test_stale_server_starts_no_election():
    server = stale_server()
    server.receive("n2", TimeoutNow(term=1))
    server.wait(10.0)
    assert (server.role, server.term, server.sent) == (Role.FOLLOWER, 1, [])


def test_candidate_that_is_exposed_gives_up_its_election():
    server = Server(term=1, entries=log(1))
    server.campaign()
    server.receive("n2", witnessing(vote(2), n1=(1, 2)))
    server.receive("n3", vote(2))
    assert server.role is Role.FOLLOWER


def test_candidate_and_voter_repeat_their_evidence():
    server = Server(term=1, entries=log(1))
    told = witnessing(vote(1, granted=False), n3=(1, 1))
    server.receive("n3", told)
    server.receive("n2", ask_vote(2, last=(1, 1)))
    server.campaign()
    assert [message.acknowledged for _, message in server.sent] == [told.acknowledged] * 3


def test_stale_server_takes_no_snapshot():
    server = stale_server()
    server.receive("n2", InstallSnapshot(term=2, last_index=1, last_term=1, membership=b"", offset=0))
    assert server.sent == []


def test_stale_server_acknowledges_nothing():
    server = stale_server()
    server.receive("n2", append(2, (1, 1), log(1, 2)[1:]))
    assert (server.sent, server.log_terms()) == ([], [1])


def test_stale_server_keeps_its_disk_until_a_leader_commits_without_it():
    """An empty disk could not take part in a unanimous election, which may yet be needed."""
    server = stale_server()
    server.receive("n2", witnessing(append(2, (2, 1)), n1=(1, 2)))
    assert not logged(server, SyncedEntriesLost)
    server.receive("n2", witnessing(append(2, (3, 2)), n1=(1, 2), n2=(2, 3), n3=(2, 3)))
    assert logged(server, SyncedEntriesLost)


def test_stale_server_remembers_after_a_restart():
    group = Group("n1", "n2", "n3")
    group.step("n1", inputs.Received("n3", incarnation("n3"), witnessing(vote(0, granted=False), n1=(1, 2))))
    group.restart("n1")
    assert group["n1"].raft.status().stale_data


def test_longer_log_of_an_older_term_is_stale_too():
    server = Server(term=2, entries=log(1, 1, 1))
    server.receive("n3", witnessing(vote(2, granted=False), n1=(2, 2)))
    assert server.raft.status().stale_data


def test_evidence_of_another_bootstrap_attempt_does_not_count():
    """The attempts share their disks, but not their entries."""
    first = Membership(members("n1", "n2", "n3"), bootstrap_id="first")
    server = Server(term=1, entries=[Entry(1, 1, EntryKind.CONFIGURATION, encode(first))])
    server.step(inputs.Received("n2", incarnation("n2"), witnessing(vote(1, granted=False), n2=(1, 1)), "first"))
    server.step(inputs.Received("n3", incarnation("n3"), witnessing(append(2), n1=(2, 9)), "second"))
    assert server.raft.state.hard_state().acknowledged == ()


def test_voter_refuses_a_candidate_that_lacks_an_entry_known_to_be_committed():
    """The voter lacks the entry too."""
    server = Server(term=1, entries=log(1))
    server.receive("n3", witnessing(vote(1, granted=False), n3=(1, 2)))
    server.receive("n2", ask_vote(2, last=(1, 1)))
    assert logged(server, VoteRefused)[0].reason == "committed"


@pytest.mark.parametrize(("acknowledged", "is_elected"), [((1, 1), True), ((1, 2), False)])
def test_vote_does_not_count_once_a_later_voter_exposes_it(acknowledged, is_elected):
    server = Server(voters=FIVE, term=1, entries=log(1, 1))
    server.campaign()
    server.receive("n2", vote(2, last=(1, 1)))
    server.receive("n3", witnessing(vote(2, last=(2, 1)), n2=acknowledged))
    assert bool(logged(server, BecameLeader)) == is_elected


def test_leader_records_only_committed_entries():
    """A later leader may remove the others, from an intact disk."""
    server = leader(FIVE)
    server.propose(b"on two of five disks")
    server.acknowledge("n2")
    server.wait(HEARTBEAT_INTERVAL_S)
    assert {mark.index for mark in server.raft.state.hard_state().acknowledged} == {server.commit_index}


def test_leader_records_no_entry_of_an_earlier_term():
    """With the leader's term, it would expose an intact disk."""
    server = Server(term=1, entries=log(1, 1), commit_index=2)
    server.become_leader()
    server.acknowledge("n2", 2)
    server.wait(HEARTBEAT_INTERVAL_S)
    assert server.raft.state.hard_state().acknowledged == ()


def test_evidence_needs_no_sync_of_its_own_under_load():
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    write(group)
    writes = []
    for server in group.servers.values():
        server.gather = lambda ready, gather=server.gather: (writes.append(ready), gather(ready))
    for _ in range(50):
        write(group)
    assert all(ready.entries for ready in writes if ready.hard_state)
    assert all(server.stored().hard_state.acknowledged[0].index > 40 for server in group.servers.values())


def test_slow_sync_does_not_count_as_idle_time():
    server = Server(term=1)
    server.receive("n2", append(1, (0, 0), log(1)))
    server.raft.state.sync_s = 1.0
    written = server.raft.state.written_hard_state
    server.step_at(1.0, inputs.Received("n2", incarnation("n2"), witnessing(append(1, (1, 1)), n1=(1, 1))))
    assert server.raft.state.written_hard_state is written


def test_idle_servers_store_the_evidence_once():
    group = Group("n1", "n2", "n3")
    last_index = group.elect("n1").raft.log.last_index
    group.run(1.0)
    for server in group.servers.values():
        assert [mark.index for mark in server.stored().hard_state.acknowledged] == [last_index] * 3
    written = [server.stored().hard_state for server in group.servers.values()]
    group.run(5.0)
    assert all(server.stored().hard_state is old for server, old in zip(group.servers.values(), written, strict=True))
