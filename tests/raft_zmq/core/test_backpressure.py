"""A follower limits what it is sent. It slows the clients only if a majority needs it."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.config import FULL_TRAILING_RATIO
from raft_zmq.core.messages import AppendEntries, Entry, EntryKind, MemoryLevel
from tests.raft_zmq.core.raft_server import ELECTION_TIMEOUT_S, Server, leader, reasons

FULL = {"memory": MemoryLevel.FULL}
EXHAUSTED = {"memory": MemoryLevel.EXHAUSTED}


def entries_sent(server, to):
    return sum(len(message.entries) for message in server.sent_to(to, AppendEntries))


def full_memory(server):
    ready = server.raft.ready()
    server.raft.advance()
    return ready.full_memory


@pytest.mark.parametrize(
    ("condition", "sent"),
    [(FULL, 1), (EXHAUSTED, 0), ({"disk_full": True}, 0), ({"backlog_full": True}, 0), ({"installing": True}, 0)],
)
def test_a_follower_gets_no_entries_until_it_can_take_them(condition, sent):
    server = leader()
    server.acknowledge("n3", **condition)

    server.propose(b"x")
    assert (entries_sent(server, "n2"), entries_sent(server, "n3")) == (1, sent)

    server.acknowledge("n3", 1)
    assert entries_sent(server, "n3") == 1


def test_exhausted_voters_get_entries_that_need_them_but_learners_do_not():
    server = leader(learners=("n4",))
    for follower in ("n2", "n3", "n4"):
        server.acknowledge(follower, **EXHAUSTED)

    server.propose(b"x")

    assert [entries_sent(server, follower) for follower in ("n2", "n3", "n4")] == [1, 1, 0]


@pytest.mark.parametrize(
    ("n2", "n3", "named"),
    [
        ({}, {}, []),
        (FULL, {}, []),
        (FULL, EXHAUSTED, ["n2", "n3"]),
        (FULL, {"disk_full": True}, ["n2"]),
    ],
)
def test_full_memory_restricts_writes_only_if_a_majority_needs_it(n2, n3, named):
    server = leader()
    server.acknowledge("n2", **n2)
    server.acknowledge("n3", **n3)
    assert full_memory(server) == named


def test_a_silent_follower_does_not_count_as_free_space():
    server = leader()
    server.wait(2 * ELECTION_TIMEOUT_S[1])
    server.propose(b"x")
    assert reasons(server) == []

    server.acknowledge("n2", **FULL)
    assert full_memory(server) == ["n2"]


@pytest.mark.parametrize(("window_bytes", "sent"), [(0, 4), (1, 1), (20, 2), (1000, 4)])
def test_the_smaller_window_of_leader_and_follower_applies(window_bytes, sent):
    server = leader(inflight_bytes_max=40)
    server.acknowledge("n3", window_bytes=window_bytes)

    for _ in range(6):
        server.propose(b"x" * 10)

    assert entries_sent(server, "n3") == sent


def test_a_reply_frees_exactly_the_bytes_that_it_acknowledges():
    server = leader(inflight_bytes_max=30, append_bytes_max=1)
    server.propose(*[b"x" * 10] * 10)
    assert entries_sent(server, "n3") == 3

    server.acknowledge("n3", 3)
    assert entries_sent(server, "n3") == 5


@pytest.mark.parametrize("full_first", [False, True], ids=["after the snapshot", "before the snapshot"])
def test_full_memory_drops_most_entries_before_the_snapshot(full_first):
    entries = [Entry(index, 1, EntryKind.COMMAND, b"x" * 10) for index in range(1, 11)]
    server = Server(term=1, entries=entries, commit_index=10)
    steps = [inputs.SnapshotWritten(8, 1, 0), inputs.MemoryChanged(MemoryLevel.FULL, 20 * FULL_TRAILING_RATIO)]

    server.step(steps[full_first])
    assert server.raft.log.first_index == 1

    server.step(steps[not full_first])
    assert server.raft.log.first_index == 7


def test_a_transfer_prefers_free_memory_to_a_longer_log():
    server = leader()
    server.propose(b"x")
    server.acknowledge("n3", **FULL)

    server.step(inputs.TransferLeadership(1, ""))

    assert server.raft.state.transfer.target == "n2"
