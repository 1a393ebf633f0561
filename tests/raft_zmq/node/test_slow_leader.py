"""A slow leader keeps its leadership, and the status says what slows it."""

import pytest

from raftlab.simulation.nodes.workloads import Writes

KIB = 1 << 10


def slow_link(cluster, node):
    cluster.set_bandwidth(node.name, 256 * KIB)
    yield 14.0
    cluster.set_bandwidth(node.name, None)


def slow_syncs(_cluster, node):
    node.disk.extra_sync_s = 0.09
    yield 14.0
    node.disk.extra_sync_s = 0.0


def little_cpu(_cluster, node):
    for _ in range(70):
        node.pause()
        yield 0.2
        node.resume()
        yield 0.005


@pytest.mark.parametrize(
    ("fault", "cause"), [(slow_link, "replication is slow"), (slow_syncs, "its disk"), (little_cpu, "its process")]
)
@pytest.mark.slow
def test_slow_leader_is_reported_until_it_recovers(simulate, fault, cause):
    cluster = simulate()
    leader = cluster[cluster.leader()]
    term = leader.status.term
    cluster.start_workload(Writes(clients=1, value_bytes=32 * KIB, keys=1, pause_s=0.1))
    cluster.scheduler.play(fault(cluster, leader))
    cluster.run_for(5.0)
    assert leader.status.slow_leader is None, "a short slowdown is not reported"

    cluster.run_for(8.0)
    status = cluster.succeed("status")
    assert f"Slow leader: {leader.name}" in status
    assert f"because {cause}" in status

    cluster.run_until(lambda: leader.status.slow_leader is None)
    assert leader.status.term == term


def test_leader_is_not_blamed_for_a_slow_follower(simulate):
    cluster = simulate()
    cluster.start_workload(Writes(clients=1, value_bytes=KIB, keys=1, pause_s=0.1))
    cluster.scheduler.play(slow_syncs(cluster, cluster[cluster.followers()[0]]))
    cluster.run_for(13.0)
    assert "Slow leader" not in cluster.succeed("status")
