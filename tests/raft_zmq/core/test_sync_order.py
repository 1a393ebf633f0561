"""What must be on disk before what is said or counted (Figure 2: "updated on stable storage before responding")."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendReply, VoteRequest
from raft_zmq.core.ready import Ready
from tests.raft_zmq.core.raft_server import Server, append, append_reply, ask_vote, incarnation, log


def begin(server: Server, *items: inputs.Input) -> Ready:
    """A round whose disk write is under way: `advance` ends it."""
    for item in items:
        server.raft.step(server.now_s, item)
    return server.raft.ready()


def received(sender: str, message) -> inputs.Received:
    return inputs.Received(sender, incarnation(sender), message)


def test_candidate_syncs_its_vote_before_the_requests():
    """rule 2: the request tells the own vote"""
    server = Server()
    server.now_s = server.raft.wake_at_s()
    ready = begin(server, inputs.Tick())
    assert ready.messages == []
    assert ready.hard_state is not None
    assert ready.hard_state.voted_for == "n1"
    assert [to for to, _ in ready.messages_after_sync] == ["n2", "n3"]


@pytest.mark.parametrize("known_term", [1, 2])
def test_voter_syncs_its_vote_before_the_reply(known_term):
    """rule 2: even if the vote is all that has changed"""
    request = VoteRequest(term=2, last_log_index=0, last_log_term=0, pre_vote=False, transfer=False)
    ready = begin(Server(term=known_term), received("n2", request))
    assert ready.hard_state is not None
    assert ready.hard_state.voted_for == "n2"
    assert ready.messages == []
    assert [reply.granted for _, reply in ready.messages_after_sync] == [True]


def test_a_follower_syncs_entries_before_it_acknowledges_them():
    """rule 2: sync before reply"""
    ready = begin(Server(term=1), received("n2", append(1, entries=log(1, 1))))
    assert [entry.index for entry in ready.entries] == [1, 2]
    assert ready.messages == []
    ((_, reply),) = ready.messages_after_sync
    assert isinstance(reply, AppendReply)
    assert reply.match_index == 2


def test_messages_use_only_synced_terms():
    """rule 2: a leader elected by one round of inputs sends its appends after the sync of its term"""
    server = Server(voters=("n1",), learners=("n2",))
    server.now_s = server.raft.wake_at_s()
    ready = begin(server, inputs.Tick())
    assert server.role is Role.LEADER
    assert ready.hard_state is not None
    assert ready.messages == []
    assert [to for to, _ in ready.messages_after_sync] == ["n2"]


def test_leader_sends_entries_during_its_own_sync():
    """thesis 10.2.1: writing to the leader's disk in parallel"""
    server = Server()
    server.become_leader()
    for follower in ("n2", "n3"):
        server.acknowledge(follower)
    ready = begin(server, inputs.Propose(1, [b"x"]))
    assert [entry.data for entry in ready.entries] == [b"x"]
    assert [to for to, message in ready.messages if message.entries] == ["n2", "n3"]


@pytest.mark.parametrize(("followers", "committed"), [(("n2",), False), (("n2", "n3"), True)])
def test_leader_counts_only_its_synced_entries(followers, committed):
    """rule 2: one follower and an unfinished write of one's own are no majority of three; two followers are"""
    server = Server()
    server.become_leader()
    server.acknowledge("n2")
    server.acknowledge("n3")
    begin(server, inputs.Propose(1, [b"x"]))
    for follower in followers:
        server.raft.step(server.now_s, received(follower, append_reply(1, 2)))
    assert server.commit_index == (2 if committed else 1)
    server.raft.advance()
    assert server.commit_index == 2


def test_there_is_no_new_work_until_the_last_is_done():
    server = Server()
    begin(server, received("n2", ask_vote(1)))

    server.raft.step(0.0, received("n3", ask_vote(1)))
    assert not server.raft.has_ready()

    server.raft.advance()
    assert server.raft.has_ready()
