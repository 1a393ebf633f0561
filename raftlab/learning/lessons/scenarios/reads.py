"""Lesson 5: linearizable reads without a log entry (§8), and clients that repeat their requests."""

import msgspec

from raft_zmq.wire.client_messages import Done, Response
from raft_zmq.wire.commands import Get
from raftlab.learning import AppendEntries, AppendReply
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, Solo
from raftlab.learning.runtime.failure import expect
from raftlab.texts import Text

QUERY = msgspec.msgpack.encode(Get(b"k"))


def _reader(lab: Lab, *terms: int) -> Solo:
    """A server that handles reads."""
    server = lab.server(*terms, term=1)
    problem = "Your class has no method on_read(read). Without it, the node commits an entry for each read."
    expect(hasattr(server.raft, "on_read"), problem)
    return server


def confirm_leadership(lab: Lab) -> None:
    """§8: before it responds to a read, a leader exchanges messages with a majority, so that it knows it still leads.

    Hint: In on_read, send AppendEntries to all. When a majority has replied, call node.answer_read(read).
    """
    server = _reader(lab, 1).lead()
    server.read(1)
    problem = "n1 responds to the read at once, but another server may be leader now."
    expect(not server.completed_reads, problem, decided="response", unsafe=True)
    server.follow("n2", "n3")
    server.wait(COPY_S, lambda: server.completed_reads)
    problem = "n2 and n3 have replied to n1, so a majority has confirmed the leader. The read has no response."
    expect(server.completed_reads == [1], problem)


def reply_before_the_read(lab: Lab) -> None:
    """§8: only a reply to a request that was sent after the read began confirms the leader.

    Hint: Number the rounds of AppendEntries in the field `round`. The reply repeats the number.
    """
    server = _reader(lab, 1).lead()
    server.heartbeat()
    before = server.message("n2", AppendEntries)
    server.read(1)
    server.receive("n2", AppendReply(before.term, True, before.prev_log_index + len(before.entries), before.round))
    problem = "n1 sent this request before the read. In the meantime, n2 may have elected another leader."
    expect(not server.completed_reads, problem, decided="response", unsafe=True)
    server.receive("n3", AppendEntries(5, 0, 0, (), 0, round=8))
    server.replies("the leader needs the round of its request", round=8)


def first_commit_of_the_term(lab: Lab) -> None:
    """§8: a new leader responds to reads only after it has committed an entry of its own term.

    Hint: A new leader does not know which entries are committed. It appends an empty entry at the start of its term.
    """
    server = _reader(lab, 1, 1)
    server.elect()
    server.read(1)
    server.follow("n2", "n3", terms=(1, 1))
    server.wait(COPY_S, lambda: server.completed_reads)
    problem = "n2 and n3 have all entries of n1 now. The read has no response, although no client sends a command."
    expect(server.completed_reads, problem)
    commit_index = server.commit_index_of_read
    problem = (
        "n1 responds to the read, but does not know yet that entries 1 and 2 are committed: its commit_index is {0}."
    )
    expect(commit_index > 2, problem, commit_index, decided="response", unsafe=True)


def stale_leader(lab: Lab) -> None:
    """§8: a disconnected leader responds to no reads, because the others may have elected a new one.

    Hint: See ConfirmLeadership.
    """
    cluster = lab.cluster(3)
    cluster.one(3)
    old = cluster.leader()
    cluster.disconnect(old)
    cluster.one(2)
    cluster.note(Text("a client reads from {0}", old))
    cluster.world.client_asks(old, QUERY, is_read=True, respond=lambda _response: None)
    cluster.wait()
    cluster.connect(old)
    cluster.one(3)


def clients(lab: Lab) -> None:
    """§8: every operation of a client takes effect once, between its request and its response.

    Hint: Clients repeat requests without a response. The state machine ignores repeated commands.
    """
    cluster = lab.cluster(3, clients=3)
    for turn in range(6):
        cluster.wait(0.5)
        leader = cluster.leader()
        cluster.disconnect(leader) if turn % 2 else cluster.crash(leader)
        cluster.wait(0.7)
        cluster.restart(leader)
    cluster.wait()  # the server that has returned may start an election
    leader, responses = cluster.leader(), list[Response]()
    cluster.note(Text("three clients read from {0} at once", leader))
    for _ in range(3):
        cluster.world.client_asks(leader, QUERY, is_read=True, respond=responses.append)
    cluster.wait()
    found = sum(isinstance(each, Done) for each in responses)
    expect(found == 3, "Three clients read from {0} at once, and {1} got a response.", leader, found)
    cluster.finish()
