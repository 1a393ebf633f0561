"""Lesson 5: linearizable reads that bypass the log (§8), and client retries.

The scenarios arrange the messages, and checks/reads.py checks the rounds and the commit index of each read.
"""

from collections.abc import Callable, Iterable

import msgspec

from raft_zmq.wire.client_messages import Done, Response
from raft_zmq.wire.commands import Get
from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, RequestVote
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import COPY_S, HEARTBEAT_S, REACTION_S, Solo, append
from raftlab.learning.runtime.failure import expect, expect_progress

QUERY = msgspec.msgpack.encode(Get(b"k"))
EARLIER_READS = 12  # so that the rounds of one term exceed the first rounds of the next
START_TERM = 1  # of a server from `_reader`
LATER_TERM = 100  # than any that its first election can reach


def _reader(lab: Lab, *terms: int, servers: int = 3) -> Solo:
    """Start a server, and check that it implements on_read."""
    server = lab.server(*terms, term=START_TERM, servers=servers)
    problem = "Your class has no on_read(read) method. Without it, the node commits an entry for each read."
    server.handles("read", problem)
    return server


def _start_read(server: Solo, read: int) -> list[AppendEntries]:
    """Send a read, and return the next requests to n2."""
    server.read(read)
    server.wait(HEARTBEAT_S, lambda: server.messages("n2", AppendEntries))
    return server.messages("n2", AppendEntries)


def _serve_read(server: Solo, read: int) -> list[AppendEntries]:
    """Let n2 confirm a read, and return the requests that it has acknowledged."""
    server.follow("n2")
    with advice.checking(advice.NO_LEASE):
        server.read(read)
    server.wait(COPY_S, lambda: read in server.completed_reads)
    server.followers.clear()
    requests = server.messages("n2", AppendEntries)
    server.wait(REACTION_S)  # for the last replies
    return requests


def _acknowledgments(requests: Iterable[AppendEntries]) -> list[AppendReply]:
    return [AppendReply(each.term, True, each.prev_log_index + len(each.entries), each.round) for each in requests]


def _rejections(follower: Solo, requests: Iterable[AppendEntries]) -> list[AppendReply]:
    """The class's own rejections of these requests. Its leader need not cope with any others."""
    replies = []
    for request in requests:
        replies += follower.messages("n2", AppendReply)
        follower.receive("n2", request)
    follower.wait(REACTION_S)
    replies += follower.messages("n2", AppendReply)
    return [reply for reply in dict.fromkeys(replies) if not reply.success]


def _deliver(server: Solo, replies: Iterable[AppendReply]) -> None:
    for reply in replies:
        server.receive("n2", reply)
    server.wait(REACTION_S)


def confirm_leadership(lab: Lab) -> None:
    """§8: before serving a read, a leader confirms its leadership by exchanging heartbeats with a majority.

    Hint: In on_read, send AppendEntries with a new round to all peers. Once a majority has echoed that round, call
    node.answer_read(read).
    """
    server = _reader(lab, 1, servers=5).lead()
    with advice.checking(advice.NO_LEASE):
        requests = _start_read(server, 1)
    _deliver(server, _acknowledgments(requests) * 2)  # n1 and n2 are no majority, however often n2 replies

    requests = _start_read(_reader(lab, 1), 1)
    not_won = t"n1 sends AppendEntries in term {START_TERM}, which it has not won."
    expect(not requests, not_won, decided="sent", rule=advice.ONLY_LEADERS_READ, unsafe=True)

    with advice.checking(advice.ROUND_OF_THIS_TERM):
        _read_at_deposed_leader(lab)

    server = _reader(lab, 1).lead()
    server.read(1)
    server.follow("n2", "n3")
    server.wait(COPY_S, lambda: server.completed_reads)
    problem = "n1 does not serve the read even though n2 and n3 have replied and confirmed its leadership."
    with advice.hinting(advice.SERVES_PENDING_READS):
        expect_progress(server.completed_reads == [1], problem)


def _read_at_deposed_leader(lab: Lab) -> None:
    """A leader that ignores the term of a rejection is still safe, unless the rejection confirms its read."""
    follower = lab.server(term=LATER_TERM)
    server = _reader(lab, 1).lead()
    _deliver(server, _rejections(follower, _start_read(server, 1)))
    server.read(2)


def reply_before_the_read(lab: Lab) -> None:
    """§8: only replies to requests sent after the read arrived can confirm leadership.

    Hint: Number each round of AppendEntries in the `round` field. Each read waits for a round that starts after it
    arrives, even if an earlier read is still pending.
    """
    _overlap_reads_and_commands(lab)
    with advice.checking(advice.NEW_ROUND):
        _repeat_replies_after_second_read(lab)
        _read_right_after_election(lab)
    with advice.checking(advice.ROUND_OF_THIS_TERM):
        _read_in_second_leadership(lab, _restart)
        _read_in_second_leadership(lab, _depose)

    server = _reader(lab, 1)
    server.receive("n3", AppendEntries(5, 0, 0, (), 0, round=8))
    with advice.checking(advice.ECHOES_ROUND):
        server.replies("a reply must echo the round of its request", round=8)


def _overlap_reads_and_commands(lab: Lab) -> None:
    """Let a read arrive while the replies to a heartbeat, a command or another read are in the network."""
    for earlier_event in (Solo.heartbeat, Solo.command, lambda server: server.read(1)):
        server = _reader(lab, 1).lead()
        with advice.checking(advice.NO_LEASE):
            earlier_event(server)
            request = server.message("n2", AppendEntries)
            _start_read(server, 2)
        _deliver(server, _acknowledgments([request]))

        # If the leader has sent the same round again, only this scenario knows which request the reply belongs to.
        problem = (
            "n1 serves the read, but n2 was replying to a request sent before the read arrived. n2 may have voted for "
            "a new leader since then."
        )
        expect(2 not in server.completed_reads, problem, decided="response", unsafe=True)


def _repeat_replies_after_second_read(lab: Lab) -> None:
    server = _reader(lab, 1).lead()
    replies = _acknowledgments(_serve_read(server, 1))
    _start_read(server, 2)
    _deliver(server, replies)


def _read_right_after_election(lab: Lab) -> None:
    """The replies to a new leader's first requests may commit its no-op, but they confirm no later read."""
    server = _reader(lab, 1)
    server.elect()
    replies = _acknowledgments(server.requests_to["n2"])
    server.read(1)
    _deliver(server, replies * 2)


def _read_in_second_leadership(lab: Lab, end_leadership: Callable[[Solo], None]) -> None:
    """Let the requests and replies of n1's first leadership arrive in its second one, before and after a read."""
    follower = lab.server(term=START_TERM)
    server = _reader(lab, 1).lead()
    first_term = server.raft.current_term
    old_requests = [request for read in range(EARLIER_READS) for request in _serve_read(server, read)]
    _rejections(follower, old_requests)  # it may remember their rounds

    end_leadership(server)
    if server.raft.current_term != first_term + 1:
        return  # lesson 1 or 3 reports why
    last = server.raft.log[-1]
    server.lead()

    server.heartbeat()
    follower.grants_vote("n2", RequestVote(server.raft.current_term, last.index, last.term))
    requests = [*server.messages("n2", AppendEntries), *old_requests]

    late_replies = [*_acknowledgments(old_requests), *_rejections(follower, requests)]
    _deliver(server, late_replies)
    server.events.append(Text(t"these were late replies to requests that n1 sent in term {first_term}"))
    _start_read(server, EARLIER_READS)
    _deliver(server, late_replies)


def _depose(server: Solo) -> None:
    last = server.raft.log[-1]
    server.receive("n3", append(server.raft.current_term + 1, (last.index, last.term)))
    server.wait(REACTION_S)


def _restart(server: Solo) -> None:
    server.reboot(peers=["n2", "n3"])
    _depose(server)


def first_commit_of_the_term(lab: Lab) -> None:
    """§8: a new leader serves reads only after committing an entry from its own term.

    Hint: A new leader does not know which entries are committed. To find out, it appends a no-op entry at the start of
    its term. Keep earlier reads until that entry is committed.
    """
    _read_with_outdated_commit_index(lab)

    server = _reader(lab, 1, 1)
    server.elect()
    server.read(1)
    server.follow("n2", "n3", terms=(1, 1))
    problem = (
        "n2 and n3 have caught up, but n1 does not serve the read. It must not depend on a client sending a command."
    )
    server.gets_done(lambda: server.completed_reads, problem)


def _read_with_outdated_commit_index(lab: Lab) -> None:
    """Confirm a read in a second leadership, by replies that commit nothing."""
    server = _reader(lab, 1).lead()
    inherited_index = server.lead_again()

    for request in _start_read(server, 1):
        rejection = AppendReply(request.term, False, 0, request.round)
        without_entries = AppendReply(request.term, True, min(request.prev_log_index, inherited_index), request.round)
        _deliver(server, [rejection, without_entries])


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

    cluster.note(Text(t"a client reads from {old}"))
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
    cluster.note(Text(t"three clients read from {leader} concurrently"))
    for _ in range(3):
        cluster.world.client_asks(leader, QUERY, is_read=True, respond=responses.append)
    cluster.wait()

    found = sum(isinstance(each, Done) for each in responses)
    problem = t"Three clients read from {leader} concurrently, but only {found} got a response."
    if len(responses) < 3:  # a late response or a rejection costs the point, but only silence is a stall
        cluster.wait(cluster.agree_s)
    with advice.hinting(advice.SERVES_PENDING_READS):
        expect(len(responses) == 3, problem, stalls=True)
        expect_progress(found == 3, problem)
    cluster.finish()
