"""The cases of the node's promises that the random seeds do not check (raftlab/simulation/nodes/promises)."""

import pytest

from raft_zmq import RejectedError, events
from raft_zmq.node.damage_watch import PAUSE_RATIO, SCRUB_INTERVAL_S
from raftlab.simulation.nodes.promises.loop_files import watch_loop_files
from raftlab.simulation.nodes.workloads import Writes
from tests.raft_zmq.node.slow_apply import slow_down, start_import

KIB = 1 << 10


@pytest.fixture
def backlogged(simulate):
    """A cluster, and a follower that has all entries, but needs five seconds to apply them."""
    cluster = simulate()
    follower = cluster[cluster.followers()[0]]
    slow_down(follower, 0.1)
    start_import(cluster, 50).wait()
    cluster.run_for(0.5)
    assert follower.status.last_log_index == cluster[cluster.leader()].status.last_log_index
    return cluster, follower


def test_everybody_knows_of_a_backlog(backlogged):
    cluster, follower = backlogged
    assert not follower.status.ready
    assert f"tolerates no failures. {follower.name} cannot store new writes" in " ".join(
        cluster.raftctl("status").output.split()
    )

    cluster.wait_for_voters()
    cluster.run_for(0.2)
    assert "tolerates 1 failure" in cluster.succeed("status")


def test_follower_with_a_backlog_gets_no_transfer(backlogged):
    cluster, follower = backlogged
    leader = cluster.leader()
    with pytest.raises(RejectedError, match="did not become leader"):
        cluster.client().transfer(follower.name)
    assert cluster.leader() == leader

    cluster[leader].stop()
    cluster.run_until(lambda: cluster.current_leader() not in ("", leader), within_s=0.2)
    assert cluster.leader() != follower.name


def test_resent_writes_wait_only_once(simulate):
    """A client resends after a second, and copies would soon use up the limit on pending requests."""
    cluster = simulate()
    leader = cluster[cluster.leader()]
    slow_down(leader, 0.05)
    start_import(cluster, 2).wait()  # now the leader knows their cost, and lets the next ones wait
    start_import(cluster, 100)

    cluster.run_for(3.5)
    assert leader.node.parts.admission.pending < 50


def test_only_the_leader_stays_ready_with_a_full_disk(simulate):
    cluster = simulate(fault_injection=True)
    for name in (*cluster.followers(), cluster.leader()):
        cluster.succeed("fault", name, "full_disk")
    cluster.run_for(0.5)
    assert [name for name, status in cluster.statuses().items() if status.ready] == [cluster.leader()]


def test_slow_opens_delay_no_heartbeat(simulate):
    """The leader checks and deletes its files, and reads a snapshot and old entries for a follower."""
    cluster = simulate(segment_bytes=1024 * KIB, snapshot_log_bytes=1024 * KIB, trailing_entries=0)
    leader, follower = cluster[cluster.leader()], cluster[cluster.followers()[0]]
    watch_loop_files(cluster)
    leader.disk.before_read.append(lambda call, _path: call == "open" and leader.host.sleep(0.6))

    follower.wipe()
    cluster.wait_for_steps(cluster.start_workload(Writes(clients=1, value_bytes=64 * KIB, keys=4, pause_s=0.2)), 40, 20)
    cluster.start(follower.name)
    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled), within_s=30)
    cluster.check()

    assert not leader.logged(events.SteppedDown)


@pytest.mark.slow
def test_pause_between_scrubs_grows_with_the_data(simulate):
    cluster = simulate(1)
    node, passes_s = cluster["n1"], []
    for number in range(40):  # a pass takes 0.2 s for each
        cluster.put(b"%d" % number, bytes(256 * KIB))

    scrubs = node.node.parts.storage.damage.scrubs
    node.node.parts.storage.damage.scrubs = lambda: passes_s.append(cluster.now_s) or scrubs()
    while len(passes_s) < 2:
        cluster.run_for(SCRUB_INTERVAL_S)

    first_s, second_s = passes_s
    assert second_s - first_s > PAUSE_RATIO * 40 * 0.2
