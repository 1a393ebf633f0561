"""Lesson 5: linearizable reads that bypass the log (§8), and client retries."""

import msgspec

from raft_zmq.wire.client_messages import Done, Response
from raft_zmq.wire.commands import Get
from raftlab.learning import AppendEntries, AppendReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, HEARTBEAT_S, REACTION_S, Solo
from raftlab.learning.runtime.failure import expect, expect_progress
from raftlab.texts import Text

QUERY = msgspec.msgpack.encode(Get(b"k"))


def _reader(lab: Lab, *terms: int) -> Solo:
    """Start a server, and check that it implements on_read."""
    server = lab.server(*terms, term=1)
    problem = "Your class has no on_read(read) method. Without it, the node commits an entry for each read."
    expect(hasattr(server.raft, "on_read"), problem)
    return server


def _start_read(server: Solo, read: int) -> None:
    """Send a read, and check that it waits for the peers."""
    server.read(read)
    problem = "n1 serves the read immediately, but another server may have become leader."
    expect(read not in server.completed_reads, problem, decided="response", rule=advice.NO_LEASE, unsafe=True)


def confirm_leadership(lab: Lab) -> None:
    """§8: before serving a read, a leader confirms its leadership by exchanging heartbeats with a majority.

    Hint: In on_read, send AppendEntries to all peers. Once a majority has replied, call node.answer_read(read).
    """
    server = _reader(lab, 1).lead()
    _start_read(server, 1)

    server.follow("n2", "n3")
    server.wait(COPY_S, lambda: server.completed_reads)
    problem = "n1 does not serve the read even though n2 and n3 have replied and confirmed its leadership."
    expect_progress(server.completed_reads == [1], problem)


def reply_before_the_read(lab: Lab) -> None:
    """§8: only replies to requests sent after the read arrived can confirm leadership.

    Hint: Number each round of AppendEntries in the `round` field. The reply echoes that number.
    """
    server = _reader(lab, 1).lead()
    server.heartbeat()
    before = server.message("n2", AppendEntries)
    _start_read(server, 1)
    server.receive("n2", _acknowledgment(before))
    problem = (
        "n1 serves the read, but n2 was replying to a request sent before the read arrived. n2 may have voted for a "
        "new leader since then."
    )
    expect(not server.completed_reads, problem, decided="response", unsafe=True)

    _repeat_replies_after_second_read(server)

    server.receive("n3", AppendEntries(5, 0, 0, (), 0, round=8))
    with advice.checking(advice.ECHOES_ROUND):
        server.replies("a reply must echo the round of its request", round=8)


def _repeat_replies_after_second_read(server: Solo) -> None:
    """Check that copies of the replies that confirmed the pending read do not confirm the next read."""
    server.follow("n2")
    if not server.wait(COPY_S, lambda: server.completed_reads):
        return  # ConfirmLeadership reports why
    old_requests = server.messages("n2", AppendEntries)
    server.followers.clear()

    _start_read(server, 2)
    server.wait(HEARTBEAT_S, lambda: server.messages("n2", AppendEntries))
    for request in old_requests:
        server.receive("n2", _acknowledgment(request))
    server.wait(REACTION_S)
    problem = "n1 serves the second read, but n2 has replied only to requests sent before that read arrived."
    expect(2 not in server.completed_reads, problem, decided="response", rule=advice.NEW_ROUND, unsafe=True)


def _acknowledgment(request: AppendEntries) -> AppendReply:
    return AppendReply(request.term, True, request.prev_log_index + len(request.entries), request.round)


def first_commit_of_the_term(lab: Lab) -> None:
    """§8: a new leader serves reads only after committing an entry from its own term.

    Hint: A new leader does not know which entries are committed. To find out, it appends a no-op entry at the start of
    its term. Keep earlier reads until that entry is committed.
    """
    server = _reader(lab, 1, 1)
    server.elect()
    server.read(1)
    server.follow("n2", "n3", terms=(1, 1))
    server.wait(COPY_S, lambda: server.completed_reads)
    problem = (
        "n2 and n3 have caught up, but n1 does not serve the read. It must not depend on a client sending a command."
    )
    expect_progress(server.completed_reads, problem)

    commit_index = server.commit_index_of_read
    problem = "n1 serves the read before it knows that entries 1 and 2 are committed: its commit_index is {0}."
    expect(commit_index > 2, problem, commit_index, decided="response", unsafe=True)


def stale_leader(lab: Lab) -> None:
    """§8: a disconnected leader must not serve reads, because the other servers may have elected a new leader.

    Hint: See ConfirmLeadership.
    """
    cluster = lab.cluster(3)
    cluster.one(3)
    cluster.wait()  # for several rounds of heartbeats, which a lease would rely on
    old = cluster.leader()
    cluster.disconnect(old)
    cluster.one(2)

    cluster.note(Text("a client reads from {0}", old))
    cluster.world.client_asks(old, QUERY, is_read=True, respond=lambda _response: None)
    cluster.wait()
    cluster.connect(old)
    cluster.one(3)


def clients(lab: Lab) -> None:
    """§8: every client operation takes effect exactly once, at some point between its request and its response.

    Hint: Clients retry requests that get no response. The state machine ignores duplicate commands.
    """
    cluster = lab.cluster(3, clients=3)
    for turn in range(6):
        cluster.wait(0.5)
        leader = cluster.leader()
        fail = cluster.disconnect if turn % 2 else cluster.crash
        fail(leader)
        cluster.wait(0.7)
        cluster.restart(leader)
    cluster.wait()  # the restarted server may start an election

    leader = cluster.leader()
    responses = list[Response]()
    cluster.note(Text("three clients read from {0} concurrently", leader))
    for _ in range(3):
        cluster.world.client_asks(leader, QUERY, is_read=True, respond=responses.append)
    cluster.wait()

    found = sum(isinstance(each, Done) for each in responses)
    problem = "Three clients read from {0} concurrently, but only {1} got a response."
    if len(responses) < 3:  # a late response or a rejection costs the point, but only silence is a stall
        cluster.wait(cluster.agree_s)
    expect(len(responses) == 3, problem, leader, found)
    expect_progress(found == 3, problem, leader, found)
    cluster.finish()
