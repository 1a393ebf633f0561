"""Applying yields to heartbeats and to other clients, and a backlog slows its writer."""

import pytest

from raft_zmq import events
from raftlab.simulation.nodes.workloads import RandomOperations, Writes
from tests.raft_zmq.node.slow_apply import APPLY_S, slow_down, start_import
from tests.support.sampling import slow


def backlog(node):
    return node.status.commit_index - node.status.last_applied


@pytest.mark.parametrize("value_bytes", [1, slow(2000)])
def test_import_disturbs_neither_the_leader_nor_other_clients(simulate, value_bytes):
    cluster = simulate()
    client, leader = cluster.client(timeout_s=120), cluster[cluster.leader()]
    for node in cluster:
        slow_down(node)
    client.put(b"other", b"")
    term = leader.status.term

    importer = start_import(cluster, 500, bytes(value_bytes))
    while not importer.done:
        begun_s = cluster.now_s
        client.put(b"other", b"%f" % begun_s)
        assert client.get(b"other") == b"%f" % begun_s
        assert cluster.now_s - begun_s < 1.0
        if leader.status.last_applied < 500:  # the client's retries follow, which cost nothing to apply
            assert leader.status.last_log_index - leader.status.last_applied < 50

    assert importer.outcome == [value_bytes * count for count in range(1, 501)], "the writes keep their order"
    assert leader.status.term == term


def test_slow_follower_replies_and_limits_its_backlog(simulate):
    cluster = simulate()
    follower = cluster[cluster.followers()[0]]
    slow_down(follower)
    importer = start_import(cluster, 200)
    cluster.run_for(1.0)
    assert importer.done
    assert backlog(follower) > 50, "the status counts only what is applied"
    assert cluster.client(timeout_s=0.2).status(follower.address).role == "follower"

    slow_down(follower, 10 * APPLY_S)
    cluster.run_for(1.0)
    last_index = follower.status.last_log_index
    start_import(cluster, 50).wait(1.0)
    cluster.run_for(0.5)
    assert follower.status.last_log_index == last_index

    del follower.state_machine.execute
    cluster.wait_until_equal()


def test_snapshot_replaces_the_backlog(simulate):
    cluster = simulate(segment_bytes=4096, snapshot_log_bytes=8192, trailing_entries=0)
    follower = cluster[cluster.followers()[0]]
    slow_down(follower, 0.1)
    start_import(cluster, 200).wait(2.0)
    cluster.start_workload(Writes(clients=1, value_bytes=4096, keys=1, pause_s=0.01))

    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled), within_s=10)
    del follower.state_machine.execute
    cluster.stop_workloads()
    cluster.wait_until_equal()


def test_new_leader_with_a_backlog_reads_acknowledged_writes(simulate):
    cluster = simulate()
    client, follower = cluster.client(), cluster[cluster.followers()[0]]
    slow_down(follower)
    start_import(cluster, 80).wait(1.0)

    client.transfer(follower.name)
    assert backlog(follower) > 10
    assert client.get(b"imported") == b"v" * 80


def test_leader_with_a_backlog_confirms_its_own_removal(simulate):
    cluster = simulate()
    leader = cluster[cluster.leader()]
    slow_down(leader)
    cluster.start_workload(RandomOperations())
    importer = start_import(cluster, 200)
    cluster.run_until(lambda: backlog(leader) > 20)

    cluster.client().change_members(remove=[leader.name])
    assert sorted(importer.wait(10)) == list(range(1, 201))


def test_stop_does_not_wait_for_the_backlog(simulate):
    cluster = simulate()
    follower = cluster[cluster.followers()[0]]
    slow_down(follower, 0.05)
    start_import(cluster, 200).wait(2.0)

    follower.stop()
    cluster.run_until(lambda: follower.host is None, within_s=0.3)
    cluster.start(follower.name)
    cluster.wait_until_equal()
