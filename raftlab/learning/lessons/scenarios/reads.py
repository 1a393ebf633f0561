"""Lesson 5: linearizable reads that bypass the log (§8), and client retries."""

import msgspec

from raft_zmq.wire.client_messages import Done, Response
from raft_zmq.wire.commands import Get
from raftlab.learning import AppendEntries, AppendReply
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, Solo
from raftlab.learning.runtime.failure import expect, expect_progress
from raftlab.texts import Text

QUERY = msgspec.msgpack.encode(Get(b"k"))


def _reader(lab: Lab, *terms: int) -> Solo:
    """Start a server, and check that it implements on_read."""
    server = lab.server(*terms, term=1)
    problem = "Your class has no on_read(read) method. Without it, the node commits an entry for each read."
    expect(hasattr(server.raft, "on_read"), problem)
    return server


def confirm_leadership(lab: Lab) -> None:
    """§8: before serving a read, a leader confirms its leadership by exchanging heartbeats with a majority.

    Hint: In on_read, send AppendEntries to all peers. Once a majority has replied, call node.answer_read(read).
    """
    server = _reader(lab, 1).lead()
    server.read(1)
    problem = "n1 serves the read immediately, but another server may have become leader."
    expect(not server.completed_reads, problem, decided="response", unsafe=True)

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
    server.read(1)
    server.receive("n2", AppendReply(before.term, True, before.prev_log_index + len(before.entries), before.round))
    problem = (
        "n1 serves the read, but n2 was replying to a request sent before the read arrived. n2 may have voted for a "
        "new leader since then."
    )
    expect(not server.completed_reads, problem, decided="response", unsafe=True)

    server.receive("n3", AppendEntries(5, 0, 0, (), 0, round=8))
    with advice.checking(advice.ECHOES_ROUND):
        server.replies("a reply must echo the round of its request", round=8)


def first_commit_of_the_term(lab: Lab) -> None:
    """§8: a new leader serves reads only after committing an entry from its own term.

    Hint: A new leader does not know which entries are committed. To find out, it appends a no-op entry at the start of
    its term.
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
