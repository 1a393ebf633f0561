"""What a server tells its node about itself and its followers: progress, lag and readiness."""

import pytest

from raft_zmq.core import inputs
from raft_zmq.core.followers import LAG_S, Follower
from raft_zmq.core.interface import Role, Status
from raft_zmq.core.messages import AppendEntries, AppendReply, MemoryLevel
from tests.raft_zmq.core.raft_server import (
    ELECTION_TIMEOUT_S,
    HEARTBEAT_INTERVAL_S,
    Server,
    append,
    append_rejection,
    change,
    leader,
    log,
    members,
    reasons,
)

SLOW_SYNC_MS = round(2000 * HEARTBEAT_INTERVAL_S)


def fall_behind(server, seconds, follower="n3", **condition):
    """n2 commits an entry. The follower replies to each heartbeat, but does not get that entry."""
    match_index = server.follower(follower).match_index
    server.propose(b"x")
    server.acknowledge("n2")

    for _ in range(round(seconds / HEARTBEAT_INTERVAL_S)):
        server.wait(HEARTBEAT_INTERVAL_S)
        server.acknowledge(follower, match_index, **condition)


def test_a_follower_reports_its_own_progress_and_that_of_its_leader():
    server = Server(term=2, voted_for="n2", entries=log(1, 2))
    heartbeat = AppendEntries(
        term=2, prev_log_index=2, prev_log_term=2, entries=(), leader_commit=9, read_token=0, leader_applied=7
    )
    server.receive("n2", heartbeat)

    assert server.raft.status() == Status(
        role=Role.FOLLOWER,
        term=2,
        voted_for="n2",
        leader_id="n2",
        membership=server.raft.state.membership,
        commit_index=2,
        leader_commit_index=9,
        leader_applied=7,
        last_applied=2,
    )


def test_a_restarted_server_knows_nothing_about_a_leader():
    server = Server(term=2)
    assert server.raft.status() == Status(
        role=Role.FOLLOWER, term=2, membership=server.raft.state.membership, commit_index=0, last_applied=0
    )


def test_a_new_leader_knows_nothing_about_its_followers():
    server = Server(term=1, entries=log(1, 1))
    server.become_leader()
    assert server.follower("n2") == Follower("n2", "probe", match_index=0, next_index=3, active=True)


def test_a_leader_reports_the_last_reply_of_each_follower():
    server = leader()
    server.acknowledge("n2", disk_full=True, sync_ms=250)

    assert server.raft.status().followers == (
        Follower("n2", "replicate", 1, 2, active=True, can_lead=True, disk_full=True, sync_s=0.25, stuck=True),
        Follower("n3", "replicate", 1, 2, active=True, can_lead=True),
    )


def test_a_leader_reports_a_transfer():
    server = leader()
    server.step(inputs.TransferLeadership(1, "n2"))
    assert server.raft.status().transferring


@pytest.mark.parametrize(("sync_ms", "timeout_s"), [(0, ELECTION_TIMEOUT_S[1]), (500, ELECTION_TIMEOUT_S[1] + 1)])
def test_a_follower_is_active_for_an_election_timeout_and_two_syncs(sync_ms, timeout_s):
    server = leader()
    server.acknowledge("n2", sync_ms=sync_ms)
    heard_s = server.now_s

    server.step_at(heard_s + timeout_s, inputs.Tick())
    assert server.follower("n2").active

    server.wait(HEARTBEAT_INTERVAL_S * 1.5)
    assert (server.follower("n2").active, server.follower("n2").can_lead) == (False, False)


def test_a_leader_tells_its_followers_how_far_it_has_applied_and_how_slow_its_disk_is():
    server = leader()
    assert server.raft.status().leader_applied == 0

    server.step(inputs.BacklogChanged(applied_index=7, full=False))
    server.raft.ready()
    server.raft.advance(sync_s=1.5)
    server.wait(HEARTBEAT_INTERVAL_S)

    (heartbeat,) = server.sent_to("n2", AppendEntries)
    assert (heartbeat.leader_applied, heartbeat.sync_ms, server.raft.status().leader_applied) == (7, 1500, 7)


def test_a_follower_tells_its_leader_about_its_memory_backlog_and_disk():
    server = Server(term=1, entries=log(1))
    server.receive("n2", append(1, prev=(1, 1), read_token=4))

    server.step(inputs.MemoryChanged(MemoryLevel.FULL, window_bytes=4096))
    server.step(inputs.BacklogChanged(applied_index=1, full=True))
    server.raft.ready()
    server.raft.advance(sync_s=1.5)
    server.receive("n2", append(1, prev=(1, 1), read_token=4))

    plain = {"term": 1, "ok": True, "match_index": 1, "prev_log_index": 1, "read_token": 4}
    assert server.sent_to("n2", AppendReply) == [
        AppendReply(**plain),
        AppendReply(**plain, memory=MemoryLevel.FULL, window_bytes=4096, backlog_full=True, sync_ms=1500),
    ]


@pytest.mark.parametrize(
    ("condition", "bottleneck"),
    [
        ({"disk_full": True}, "disk_full"),
        ({"memory": MemoryLevel.EXHAUSTED}, "memory_full"),
        ({"installing": True}, "install"),
        ({"backlog_full": True}, "apply"),
        ({"sync_ms": SLOW_SYNC_MS}, "disk"),
        ({"sync_ms": SLOW_SYNC_MS, "disk_full": True}, "disk_full"),
        ({"memory": MemoryLevel.FULL}, "link"),
        ({}, "link"),
    ],
)
def test_a_leader_says_why_a_follower_lags(condition, bottleneck):
    server = leader()

    fall_behind(server, LAG_S - 0.5, **condition)
    assert server.follower("n3").bottleneck == ""

    fall_behind(server, 1.0, **condition)
    assert (server.follower("n3").bottleneck, server.follower("n2").bottleneck) == (bottleneck, "")


def test_a_silent_follower_lags_because_it_does_not_reply():
    server = leader()
    fall_behind(server, LAG_S + 1, disk_full=True)

    server.wait(LAG_S - 0.5)
    assert server.follower("n3").bottleneck == "disk_full"

    server.wait(1.0)
    assert server.follower("n3").bottleneck == "no_reply"


@pytest.mark.parametrize(("messages_max", "bottleneck"), [(64, "leader_disk"), (1, "link")])
def test_the_disk_of_the_leader_is_the_bottleneck_only_if_the_window_has_room(messages_max, bottleneck):
    server = leader(inflight_messages_max=messages_max)
    fall_behind(server, LAG_S + 1)

    server.step(inputs.DiskReadsPaused(server.now_s, {}))
    assert server.follower("n3").bottleneck == bottleneck

    fall_behind(server, 2 * HEARTBEAT_INTERVAL_S)
    assert server.follower("n3").bottleneck == "link"


def test_a_follower_lags_until_it_completes_a_round_in_time():
    """thesis 4.2.1"""
    server = leader()
    fall_behind(server, LAG_S + 1)
    server.acknowledge("n3")

    server.wait(HEARTBEAT_INTERVAL_S)
    assert (server.follower("n3").bottleneck, server.follower("n3").stuck) == ("link", False)

    server.wait(HEARTBEAT_INTERVAL_S)
    assert server.follower("n3").bottleneck == ""


def test_a_removed_server_has_no_bottleneck_and_keeps_no_log():
    server = leader(term=1, entries=log(1, 1, 1), learners=("n4",))
    server.propose(b"x", b"y")
    fall_behind(server, LAG_S + 1, "n4")
    server.acknowledge("n4", 5)
    assert (server.follower("n4").bottleneck, server.follower("n4").needs_from) == ("link", 6)

    server.acknowledge("n2")
    change(server, members("n1", "n2", "n3"))
    assert (server.follower("n4").bottleneck, server.follower("n4").needs_from) == ("", 0)


@pytest.mark.parametrize(
    ("condition", "stuck"),
    [
        ({"disk_full": True}, True),
        ({"memory": MemoryLevel.EXHAUSTED}, True),
        ({"installing": True}, True),
        ({"backlog_full": True}, True),
        ({"memory": MemoryLevel.FULL}, False),
    ],
)
def test_a_follower_that_refuses_entries_is_stuck(condition, stuck):
    """rule 38"""
    server = leader()
    server.acknowledge("n3", **condition)
    assert server.follower("n3").stuck is stuck


def test_a_follower_that_needs_a_snapshot_is_stuck():
    server = Server(term=1, entries=log(1, 1), trailing_entries=0)
    server.become_leader()
    server.acknowledge("n2")
    server.step(inputs.SnapshotWritten(3, 2, 0))

    server.receive("n3", append_rejection(2, prev_log_index=2, hint=(0, 0)))

    assert (server.follower("n3").state, server.follower("n3").stuck) == ("snapshot", True)


def test_a_follower_is_stuck_while_it_lacks_an_old_committed_entry():
    """rule 35"""
    server = leader()

    fall_behind(server, ELECTION_TIMEOUT_S[1] - 0.5)
    assert not server.follower("n3").stuck

    fall_behind(server, 1.0)
    assert server.follower("n3").stuck


def test_a_learner_that_stays_a_second_behind_can_be_promoted():
    """thesis 4.2.1: with a slow link it never gets closer while clients write"""
    server = leader(learners=("n4",))
    for _ in range(3):
        fall_behind(server, 0.5, "n4")
        server.acknowledge("n4", server.commit_index - 1)

    change(server, members("n1", "n2", "n3", "n4"))

    assert (reasons(server), server.raft.state.membership.joint) == ([], True)
