"""Log replication (§5.3) and Figure 2, AppendEntries RPC and Leaders."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendEntries, AppendReply, Entry, EntryKind
from raft_zmq.core.ready import Rejected
from tests.raft_zmq.core.raft_server import (
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    append_rejection,
    append_reply,
    incarnation,
    leader,
    log,
)

FIVE = ("n1", "n2", "n3", "n4", "n5")


def test_a_leader_starts_replication():
    """leader starts replication (§5.3)"""
    server = leader()
    server.propose(b"x")
    entry = Entry(2, 1, EntryKind.COMMAND, b"x")
    assert server.log_terms() == [1, 1]
    assert server.sent == [
        ("n2", append(1, prev=(1, 1), entries=[entry], commit=1)),
        ("n3", append(1, prev=(1, 1), entries=[entry], commit=1)),
    ]
    assert server.accepted[-1].first_index == 2
    assert server.commit_index == 1


@pytest.mark.parametrize(
    ("voters", "holders", "commits"),
    [
        (FIVE[:1], (), True),
        (FIVE[:3], (), False),
        (FIVE[:3], ("n2",), True),
        (FIVE[:3], ("n2", "n3"), True),
        (FIVE[:4], ("n2",), False),
        (FIVE[:4], ("n2", "n3"), True),
        (FIVE, ("n2",), False),
        (FIVE, ("n2", "n2", "n2"), False),  # three replies of one server
        (FIVE, ("n2", "n3"), True),
        (FIVE, FIVE[1:], True),
    ],
)
def test_a_leader_commits_what_a_majority_holds(voters, holders, commits):
    """leader commits, leader acknowledges commit (§5.3)"""
    server = leader(voters)
    server.propose(b"x")
    for follower in holders:
        server.acknowledge(follower)
    assert [entry.data for entry in server.applied] == ([b"", b"x"] if commits else [b""])
    assert server.commit_index == (2 if commits else 1)


@pytest.mark.parametrize("terms", [(), (2,), (1, 2), (1,)])
def test_leader_commits_preceding_entries(terms):
    """leader commits preceding entries (§5.3)"""
    server = Server(term=2, entries=log(*terms))
    server.become_leader()
    server.propose(b"x")
    assert server.applied == []
    server.acknowledge("n2")
    assert [entry.index for entry in server.applied] == list(range(1, len(terms) + 3))
    assert [entry.term for entry in server.applied] == [*terms, 3, 3]


@pytest.mark.parametrize(("leader_commit", "applied"), [(0, []), (1, [1]), (2, [1, 2]), (3, [1, 2, 3]), (9, [1, 2, 3])])
def test_a_follower_commits_and_applies_in_order(leader_commit, applied):
    """follower commits (§5.3)"""
    server = Server(term=1)
    server.receive("n2", append(1, entries=log(1, 1, 1), commit=leader_commit))
    assert [entry.index for entry in server.applied] == applied


def test_follower_commits_only_verified_entries():
    """rule 4: entry 2 may differ from the leader's"""
    server = Server(term=2, entries=log(1, 1))
    server.receive("n2", append(2, prev=(1, 1), commit=2))
    assert server.commit_index == 1
    server.receive("n2", append(2, prev=(1, 1), entries=log(1, 2)[1:], commit=2))
    assert (server.commit_index, server.log_terms()) == (2, [1, 2])


def test_the_commit_index_never_goes_back():
    """Figure 2, AppendEntries RPC, 5: only if leaderCommit > commitIndex"""
    server = Server(term=1)
    server.receive("n2", append(1, entries=log(1, 1), commit=2))
    server.receive("n2", append(1, prev=(2, 1), commit=1))
    assert server.commit_index == 2


@pytest.mark.parametrize(
    ("prev", "match_index"),
    [((0, 0), 0), ((1, 1), 1), ((2, 2), 2), ((2, 1), None), ((2, 3), None), ((3, 3), None)],
)
def test_follower_checks_the_preceding_entry(prev, match_index):
    """follower checks append (§5.3)"""
    server = Server(term=3, entries=log(1, 2), commit_index=1)
    server.receive("n2", append(3, prev=prev))
    ((to, reply),) = server.take_sent()
    assert isinstance(reply, AppendReply)
    assert (to, reply.ok, reply.prev_log_index) == ("n2", match_index is not None, prev[0])
    assert reply.match_index == (match_index or 0)
    assert server.log_terms() == [1, 2], "a check removes nothing"


@pytest.mark.parametrize(
    ("prev", "sent_terms", "log_after", "written"),
    [
        ((2, 2), (3,), [1, 2, 3], [3]),
        ((1, 1), (3, 4), [1, 3, 4], [2, 3]),  # a conflict at 2 removes all later entries
        ((0, 0), (1,), [1, 2], []),
        ((0, 0), (3,), [3], [1]),
        ((0, 0), (1, 2), [1, 2], []),
        ((0, 0), (1, 2, 4), [1, 2, 4], [3]),
        ((1, 1), (2,), [1, 2], []),
    ],
)
def test_a_follower_appends_what_is_new(prev, sent_terms, log_after, written):
    """follower appends (§5.3; Figure 2, AppendEntries RPC, 3 and 4)"""
    server = Server(term=4, entries=log(1, 2))
    sent = tuple(Entry(prev[0] + n, term, EntryKind.COMMAND, b"new") for n, term in enumerate(sent_terms, start=1))
    server.raft.step(0.0, inputs.Received("n2", "disk-of-n2", append(4, prev=prev, entries=sent)))
    ready = server.raft.ready()
    assert [entry.index for entry in ready.entries] == written
    assert server.log_terms() == log_after
    ((_, reply),) = ready.messages_after_sync
    assert (reply.ok, reply.match_index) == (True, prev[0] + len(sent))


def test_a_late_shorter_append_removes_nothing():
    """rule 3"""
    server = Server(term=1)
    server.receive("n2", append(1, entries=log(1, 1, 1)))
    server.take_sent()
    server.receive("n2", append(1, entries=log(1)))
    assert server.log_terms() == [1, 1, 1]
    server.receive("n2", append(1, prev=(2, 1)))
    assert server.log_terms() == [1, 1, 1]
    assert [reply.match_index for _, reply in server.take_sent()] == [1, 2]


def test_a_leader_never_changes_its_own_log():
    """Leader Append-Only (Figure 3)"""
    server = leader()
    server.propose(b"x")
    server.receive("n2", append(1, prev=(1, 1), entries=[Entry(2, 1, EntryKind.COMMAND, b"y")]))
    assert [entry.data for entry in server.raft.state.log.entries(1, 2)] == [b"", b"x"]
    assert server.role is Role.LEADER


def test_a_leader_steps_back_until_the_logs_agree():
    """§5.3: by a whole term at once"""
    server = Server(term=5, entries=log(1, 1, 2, 2, 3, 3, 4, 4))
    server.become_leader()
    server.receive("n2", append_rejection(6, prev_log_index=8, hint=(5, 1)))
    ((to, probe),) = server.take_sent()
    assert (to, probe.prev_log_index, probe.prev_log_term) == ("n2", 2, 1)
    server.receive("n2", append_reply(6, 9))
    assert server.raft.state.progress["n2"].match_index == 9


def test_match_index_never_moves_back():
    """rule 8"""
    server = leader()
    server.propose(b"x", b"y")
    server.acknowledge("n2", 3)
    server.acknowledge("n2", 2)
    server.receive("n2", append_rejection(1, prev_log_index=1, hint=(0, 0)))
    progress = server.raft.state.progress["n2"]
    assert (progress.match_index, progress.next_index) == (3, 4)


def test_a_reply_of_an_older_term_is_dropped():
    """rule 8"""
    server = Server(term=4, entries=log(1, 1))
    server.become_leader()
    server.receive("n2", append_reply(4, 3))
    assert server.raft.state.progress["n2"].match_index == 0
    assert server.commit_index == 0


def test_match_index_comes_from_the_request():
    """rule 8: the follower has more entries, which the request did not verify"""
    server = Server(term=2, entries=log(1, 1, 1))
    server.receive("n2", append(2, prev=(1, 1)))
    assert server.take_sent()[0][1].match_index == 1


def test_leader_resends_entries_after_a_reply():
    """§5.3; rule 36: a follower that does not reply gets only heartbeats"""
    server = Server()
    server.become_leader()
    server.acknowledge("n2")
    server.propose(b"x")
    for _ in range(5):
        server.take_sent()
        server.wait(2 * HEARTBEAT_INTERVAL_S)
        assert {message.entries for message in server.sent_to("n3", AppendEntries)} == {()}
    server.receive("n3", append_reply(1, 0))
    server.wait(HEARTBEAT_INTERVAL_S)
    assert any(message.entries for message in server.sent_to("n3", AppendEntries))
    server.acknowledge("n3")
    assert server.raft.state.progress["n3"].match_index == 2


@pytest.mark.parametrize(("waiting", "handed_out"), [(256, 256), (20_000, 1_024)])
def test_batch_of_committed_entries_is_limited(waiting, handed_out):
    server = Server(term=1, entries=log(*[1] * waiting))
    heartbeat = append(1, prev=(waiting, 1), commit=waiting)
    server.raft.step(server.now_s, inputs.Received("n2", incarnation("n2"), heartbeat))
    assert len(server.raft.ready().committed) == handed_out
    server.raft.advance()
    assert server.raft.has_ready() is (waiting > handed_out)


def test_only_a_leader_accepts_commands():
    server = Server(term=1)
    server.propose(b"x", ticket=7)
    assert (server.rejected, server.log_terms()) == ([Rejected(7, "not_leader")], [])


@pytest.mark.parametrize(("prev", "hint"), [((9, 4), (5, 3)), ((5, 2), (3, 2)), ((4, 1), (1, 1))])
def test_a_rejection_says_where_the_logs_may_match(prev, hint):
    """§5.3: the leader then skips whole terms"""
    server = Server(term=4, entries=log(1, 2, 2, 3, 3))
    server.receive("n2", append(4, prev=prev))
    assert server.take_sent() == [("n2", append_rejection(4, prev_log_index=prev[0], hint=hint))]
