"""Lease reads (thesis 6.4.1; rule 19)."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.messages import AppendEntries, VoteReply
from raft_zmq.core.ready import ReadGranted
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    append_reply,
    ask_vote,
    leader,
    log,
    vote,
)

DRIFT = 0.1
LEASE_S = ELECTION_TIMEOUT_S[0] * (1 - DRIFT)


OPTIONS = {"lease_reads": True, "check_quorum": True, "clock_drift_max": DRIFT}


@pytest.fixture
def server() -> Server:
    """A leader that has committed the first entry of its term, and has no lease yet."""
    return leader(**OPTIONS)


def confirm(server: Server, follower: str = "n2") -> None:
    """That follower replies to the newest round."""
    server.acknowledge(follower, read_token=server.raft.state.read_token)


def wait_silently(server: Server, seconds: float) -> None:
    """Let time pass in small steps, as a node's loop does, without replies."""
    for _ in range(round(seconds / HEARTBEAT_INTERVAL_S)):
        server.wait(HEARTBEAT_INTERVAL_S)


def test_confirmed_round_gives_a_lease_for_reads(server):
    server.read(ticket=1)
    confirm(server)
    server.take_sent()
    server.read(ticket=2)
    assert server.reads == [ReadGranted(1, 1), ReadGranted(2, 1)]
    assert server.take_sent() == []


def test_lease_ends_before_another_leader_is_elected(server):
    """rule 19: the limit for clock drift shortens the lease"""
    server.read(ticket=1)
    confirm(server)
    begun_s = server.now_s
    wait_silently(server, LEASE_S - HEARTBEAT_INTERVAL_S)
    server.read(ticket=2)
    assert [read.ticket for read in server.reads] == [1, 2]
    wait_silently(server, HEARTBEAT_INTERVAL_S)
    assert server.now_s - begun_s < ELECTION_TIMEOUT_S[0]
    server.read(ticket=3)
    assert [read.ticket for read in server.reads] == [1, 2]
    confirm(server)  # the rounds of the heartbeats
    confirm(server)
    assert [read.ticket for read in server.reads] == [1, 2, 3], "it uses ReadIndex then"


def test_lease_starts_when_the_round_was_sent(server):
    """rule 19: the follower may have received the message at any time since then"""
    server.read(ticket=1)
    token = server.raft.state.read_token
    wait_silently(server, 0.5)
    server.acknowledge("n2", read_token=token)
    wait_silently(server, LEASE_S - 0.5)
    server.read(ticket=2)
    assert [read.ticket for read in server.reads] == [1]


def test_heartbeats_extend_the_lease(server):
    for _ in range(40):
        server.wait(HEARTBEAT_INTERVAL_S)
        confirm(server)
    server.take_sent()
    server.read(ticket=1)
    assert [read.ticket for read in server.reads] == [1]
    assert server.take_sent() == []


def test_no_lease_before_the_first_commit():
    """rule 16"""
    server = Server(**OPTIONS, term=1, entries=log(1), commit_index=1)
    server.become_leader()
    for _ in range(3):
        server.wait(HEARTBEAT_INTERVAL_S)
        server.receive("n2", append_reply(2, 1, read_token=server.raft.state.read_token))
    server.read()
    assert (server.reads, server.rejected) == ([], [])


def test_transfer_ends_the_lease_for_the_whole_term(server):
    """rule 19: the target may be elected later, also after the transfer has failed"""
    server.read(ticket=1)
    confirm(server)
    server.step(inputs.TransferLeadership(9, "n2"))
    server.read(ticket=2)
    assert [read.ticket for read in server.reads] == [1]
    for _ in range(30):
        server.wait(HEARTBEAT_INTERVAL_S)
        confirm(server)
    assert [done.leader_id for done in server.transfers] == [""]
    server.take_sent()
    server.read(ticket=3)
    assert [read.ticket for read in server.reads] == [1, 2]
    assert len(server.sent_to("n2", AppendEntries)) == 1


def test_a_pause_of_the_process_voids_the_lease(server):
    """rule 19: the clock may have stopped together with the process"""
    server.read(ticket=1)
    confirm(server)
    server.now_s += 0.6 * ELECTION_TIMEOUT_S[0]
    server.read(ticket=2)
    assert [read.ticket for read in server.reads] == [1]


def test_a_clock_that_goes_back_stands_still(server):
    """rule 19: the clock is monotonic"""
    server.read(ticket=1)
    confirm(server)
    at_s = server.now_s
    server.raft.step(at_s - 100.0, inputs.Tick())
    assert server.raft.state.now_s == at_s
    wait_silently(server, LEASE_S)
    server.read(ticket=2)
    assert [read.ticket for read in server.reads] == [1]


@pytest.mark.parametrize(("lease_reads", "granted"), [(True, False), (False, True)])
def test_restarted_follower_respects_a_possible_lease(lease_reads, granted):
    """rule 19: it does not know when it last heard from a leader"""
    server = Server(term=1, **{**OPTIONS, "lease_reads": lease_reads})
    server.receive("n3", ask_vote(2))
    assert server.take_sent() == ([("n3", vote(2))] if granted else [])


def test_voter_protects_its_leader_in_a_newer_term():
    """thesis 6.4.1: also if another message has raised the voter's term"""
    server = Server(**OPTIONS, term=3, now_s=10.0)
    server.receive("n2", append(3))
    term = 4
    server.receive("n3", vote(term, granted=False))
    assert server.term == term
    server.sent.clear()
    server.receive("n3", ask_vote(term))
    assert not [message for _, message in server.sent if isinstance(message, VoteReply) and message.granted]
    server.now_s += ELECTION_TIMEOUT_S[0]
    server.receive("n3", ask_vote(term))
    assert [message.granted for _, message in server.sent if isinstance(message, VoteReply)] == [True]


def has_lease(server: Server) -> bool:
    """Whether a confirmed round lets the leader serve the next read at once."""
    server.read()
    confirm(server, "n3")
    server.read(ticket=99)
    return server.reads[-1].ticket == 99


def test_the_lease_returns_after_a_transfer_that_never_told_its_target(server):
    server.step(inputs.TransferLeadership(9, "n2"))
    for _ in range(30):
        server.wait(HEARTBEAT_INTERVAL_S)
        confirm(server, "n3")
    assert has_lease(server)


def test_a_second_transfer_does_not_bring_back_the_lease(server):
    """rule 19: the first TimeoutNow may still arrive"""
    for target in ("n3", "n2"):
        server.step(inputs.TransferLeadership(9, target))
        for _ in range(25):
            confirm(server, "n3")
            server.wait(HEARTBEAT_INTERVAL_S)
    confirm(server, "n3")
    assert not has_lease(server)


def test_a_new_term_has_a_lease_again_but_not_the_old_one(server):
    server.step(inputs.TransferLeadership(9, "n2"))
    server.receive("n2", append(2))
    server.become_leader()
    server.acknowledge("n2")

    server.read()
    assert server.reads == []
    assert has_lease(server)
