"""Nodes that share one busy disk take turns at being slow. Moving the leader then helps nobody."""

import itertools

import pytest

from raft_zmq import events
from raftlab.simulation.nodes.workloads import Writes

FAST_S, SLOW_S = (0.001, 0.002), (0.2, 0.3)


@pytest.mark.slow
def test_leader_stays_when_all_disks_take_turns_at_being_slow(simulate):
    cluster = simulate()
    turns = itertools.cycle([*cluster.followers(), cluster.leader()])
    cluster.start_workload(Writes(clients=1, value_bytes=10, pause_s=0.05))
    for name in itertools.islice(turns, 6):
        cluster[name].disk.sync_s = SLOW_S
        cluster.run_for(1.5)
        cluster[name].disk.sync_s = FAST_S
        cluster.run_for(0.5)
    assert len(cluster[cluster.leader()].logged(events.SlowDisk)) >= 6
    assert [event for node in cluster for event in node.logged(events.DiskTransferStarted)] == []
