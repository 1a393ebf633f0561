"""The leader detects a follower that lost synced entries (rule 34)."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.messages import InstallSnapshot, MatchCheck
from raft_zmq.events import CommittedEntryConflict, SyncedEntriesLost
from tests.raft_zmq.core.raft_group import Group
from tests.raft_zmq.core.raft_server import Server, append, append_rejection, log


def test_leader_asks_a_follower_about_acknowledged_entries():
    server = Server(term=1, entries=log(1, 1, 1))
    server.become_leader()
    server.acknowledge("n3")
    server.take_sent()
    server.receive("n3", append_rejection(2, prev_log_index=4, hint=(1, 1)))
    assert server.take_sent() == [("n3", MatchCheck(term=2, match_index=4))]


def test_a_follower_reports_that_its_disk_lost_entries():
    server = Server(term=1, entries=log(1, 1))
    server.receive("n2", MatchCheck(term=1, match_index=2))
    assert not [event for event in server.events if isinstance(event, SyncedEntriesLost)]
    server.receive("n2", MatchCheck(term=1, match_index=3))
    (lost,) = [event for event in server.events if isinstance(event, SyncedEntriesLost)]
    assert lost == SyncedEntriesLost(term=1, last_log_index=2, acknowledged_index=3)


@pytest.mark.parametrize(
    ("prev", "entries", "index"),
    [((1, 1), log(1, 1, 3)[1:], 3), ((3, 3), (), 3), ((4, 3), log(1, 1, 3, 3, 3)[4:], 4)],
)
def test_leader_without_a_committed_entry_is_not_followed(prev, entries, index):
    """The entry was on two of three disks. The leader was elected after one of these disks was lost unnoticed."""
    server = Server(term=2, entries=log(1, 1, 2, 2), commit_index=4)
    server.receive("n2", append(3, prev, entries))
    assert server.log_terms() == [1, 1, 2, 2]
    assert not server.sent, "it acknowledges nothing"
    (conflict,) = [event for event in server.events if isinstance(event, CommittedEntryConflict)]
    assert conflict == CommittedEntryConflict(term=3, index=index, own_term=2, leader_term=3)


@pytest.mark.parametrize(
    "message",
    [
        append(3, (1, 1), log(1, 3)[1:]),
        append(3, (2, 3)),
        InstallSnapshot(term=3, last_index=2, last_term=3, membership=b"", offset=0),
        InstallSnapshot(term=3, last_index=4, last_term=3, membership=b"", offset=0),
    ],
    ids=["entry", "heartbeat", "older snapshot", "snapshot of the same length"],
)
def test_compacted_entry_does_not_match_one_of_a_later_term(message):
    server = Server(term=2, entries=log(1, 1, 2, 2), commit_index=4, trailing_entries=0)
    server.step(inputs.SnapshotWritten(4, 2, 0))
    assert server.raft.log.first_index == 5
    server.receive("n2", message)
    assert not server.sent, "it acknowledges nothing"
    assert any(isinstance(event, CommittedEntryConflict) for event in server.events)


def test_late_message_about_compacted_entries_is_acknowledged():
    server = Server(term=2, entries=log(1, 1, 2, 2), commit_index=4, trailing_entries=0)
    server.step(inputs.SnapshotWritten(4, 2, 0))
    server.receive("n2", append(2, (1, 1), log(1, 1)[1:]))
    ((_, reply),) = server.sent
    assert reply.ok


def test_entries_that_a_leader_lacks_do_not_count_as_its_own():
    """n2 starts with an old copy of its disk, and n3 was stopped. Only n1 has the acknowledged entries."""
    group = Group("n1", "n2", "n3")
    group.elect("n1")
    group.stop("n3")
    old = group["n2"].stored()
    for number in range(5):
        group.propose(b"acknowledged %d" % number)
        group.await_agreement("n1", "n2")
    group.stop("n1")
    group.start("n2", old)
    group.restart("n3")
    leader = group.await_leader("n2", "n3")
    group.restart("n1")
    group.run(1.0)
    assert leader.raft.state.progress["n1"].match_index <= old.entries[-1].index
    assert any(isinstance(event, CommittedEntryConflict) for event in group["n1"].events)
