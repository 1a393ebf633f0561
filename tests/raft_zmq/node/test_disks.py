"""Slow, full and failing disks."""

import errno

import pytest

from raft_zmq import events
from raft_zmq.errors import NotDoneError, OutcomeUnknownError, RejectedError
from raft_zmq.wire.commands import Put
from raftlab.simulation.nodes.disk import os_error

SEGMENT_BYTES = 1 << 18
VALUE = bytes(8 << 10)


def write(client, count: int, value: bytes = b"value") -> None:
    for number in range(count):
        client.put(b"key%d" % (number % 10), value)


def slow_down(cluster, sync_s: float, *names: str) -> None:
    for name in names:
        cluster[name].disk.extra_sync_s = sync_s


@pytest.mark.parametrize("nodes", [1, 3])
def test_no_acknowledgement_before_a_majority_has_synced(simulate, nodes):
    """Rule 2. A leader with followers may respond before its own sync (thesis 10.2.1), so theirs are slow."""
    cluster = simulate(nodes)
    client = cluster.client()
    client.put(b"key", b"before")
    slow_down(cluster, 0.2, *(cluster.followers() or cluster.nodes))
    began_s = cluster.now_s
    client.put(b"key", b"after")
    assert 0.2 < cluster.now_s - began_s < 0.22


# -- slow disks --------------------------------------------------------------------------------------------------------


def test_leader_with_a_slow_disk_transfers_leadership(simulate):
    cluster = simulate()
    client, old = cluster.client(), cluster.leader()
    slow_down(cluster, 0.15, old)
    write(client, 5)
    new = cluster.leader()
    assert [event.target for event in cluster[old].logged(events.DiskTransferStarted)] == [new]
    slow_down(cluster, 0.0, old)
    write(client, 20)
    assert cluster.leader() == new, "a node does not take leadership back when its disk is fast again"


def test_equally_slow_disks_keep_the_leader(simulate):
    cluster = simulate()
    leader = cluster[cluster.leader()]
    term = leader.status.term
    slow_down(cluster, 0.15, *cluster.nodes)
    write(cluster.client(), 10)
    assert len(leader.logged(events.SlowDisk)) >= 10
    assert (leader.status.role, leader.status.term, leader.logged(events.DiskTransferStarted)) == ("leader", term, [])


@pytest.mark.parametrize("sync_s", [(1.0, 1.0), (0.05, 0.8)], ids=str)
def test_nodes_with_slow_disks_elect_a_leader(simulate, sync_s):
    """Rule 32: a sync may take longer than the election timeout. If timeouts did not grow, this took up to 50 terms."""
    cluster = simulate(5)
    first_term = cluster[cluster.leader()].status.term
    for node in cluster:
        node.disk.sync_s = sync_s
    for _ in range(3):
        old = cluster[cluster.leader()]
        old.pause()
        cluster.wait_until_equal(cluster.leader(within_s=20), within_s=20)
        old.resume()
        cluster.wait_for_voters(within_s=20)
    assert cluster[cluster.leader()].status.term - first_term <= 9
    cluster.check()


def test_a_vote_counts_after_the_election_timeout(simulate):
    """Rule 31: the only other voter needs three of the candidate's election timeouts to sync its vote."""
    cluster = simulate()
    cluster.transfer("n2")
    cluster.wait_until_equal()
    cluster.kill("n3")
    term = cluster["n2"].status.term
    slow_down(cluster, 1.5, "n2")
    cluster.succeed("transfer", "n1")
    assert term + 1 in [event.term for event in cluster["n1"].logged(events.BecameLeader)]


# -- full disks --------------------------------------------------------------------------------------------------------


def test_leader_with_full_disk_transfers_leadership(simulate):
    """No write fails, because the other nodes have space."""
    cluster = simulate(segment_bytes=SEGMENT_BYTES)
    client, full = cluster.client(), cluster[cluster.leader()]
    full.disk.fill()
    write(client, 100, VALUE)
    assert [event.disk for event in full.logged(events.DiskTransferStarted)] == ["full"]
    assert (full.status.role, full.status.disk) == ("follower", "full")
    full.disk.make_room()
    cluster.check()
    assert full.status.disk == "usable"


def test_full_disks_reject_writes_and_serve_reads(simulate):
    cluster = simulate(segment_bytes=SEGMENT_BYTES)
    client = cluster.client()
    client.put(b"first", b"before")
    for node in cluster:
        node.disk.fill()
    write(client, 15, VALUE)  # half a segment is there without a new one
    with pytest.raises(RejectedError, match="the disk cannot accept more data on") as rejected:
        write(client, 2, VALUE)
    assert rejected.value.kind == "disk_full"
    assert client.get(b"first") == b"before"
    cluster.kill(cluster.leader())
    assert client.get(b"first") == b"before", "half a segment is left for term, vote and the leader's first entry"
    for node in cluster:
        node.disk.make_room()
    cluster.run_for(1.5)
    client.put(b"first", b"after")


def test_record_waits_for_space(simulate):
    cluster = simulate(1, segment_bytes=SEGMENT_BYTES)
    client, node = cluster.client(), cluster["n1"]
    client.put(b"key", b"before")
    node.disk.fill()
    with pytest.raises(OutcomeUnknownError):
        client.put(b"key", bytes(SEGMENT_BYTES))
    node.stop()
    cluster.run_for(0.1)
    assert node.logged(events.NodeStopped)[-1].reason == "SIGTERM"
    cluster.start("n1")
    assert client.get(b"key") == b"before"
    with pytest.raises(OutcomeUnknownError):
        client.send_command(client.open_session().next_command(Put(b"key", bytes(SEGMENT_BYTES))))
    with pytest.raises(RejectedError) as rejected:
        client.put(b"other", b"value")
    assert (rejected.value.kind, node.status.disk, node.status.ready) == ("disk_full", "full", False)
    node.disk.make_room()
    cluster.run_for(2.5)
    assert (node.status.ready, client.get(b"key")) == (True, bytes(SEGMENT_BYTES))
    client.put(b"key", b"after")


# -- failing disks -----------------------------------------------------------------------------------------------------


def fail(node, failing_call: str, prefix: str) -> None:
    def watch(call, path):
        if call == failing_call and path.name.startswith(prefix):
            raise os_error(errno.EIO)

    node.disk.before_call.append(watch)


def test_failed_sync_ends_the_node(simulate):
    """Rule 25: the node does not retry a failed sync."""
    cluster = simulate(1, start=False)
    cluster.start("n1")
    fail(node := cluster["n1"], "fdatasync", "wal-")  # so the first election cannot be stored
    with pytest.raises((NotDoneError, OutcomeUnknownError)):
        cluster.client().bootstrap_cluster(node.address)
    assert "The node is stopping" in str(node.error)
    assert isinstance(node.logged(events.Event)[-1], events.NodeStopped)
    assert not node.logged(events.BecameLeader)


def test_injected_stall_happens_once(simulate):
    """If the response waited for the slow sync, the client would resend the fault and so stall the node again."""
    cluster = simulate(fault_injection=True)
    follower = cluster[cluster.followers()[0]]
    with cluster.client() as client:
        client.status(follower.address)
        follower.disk.extra_sync_s = 0.05  # so that the fault arrives in the same turn as the next entry
        write(client, 2)
        client.fault(follower.address, "slow_disk", seconds=3.0, duration_s=1.0)
        cluster.run_for(3.5)
    assert [round(slow.sync_s) for slow in follower.logged(events.SlowDisk)] == [3]
    assert len(follower.logged(events.FaultInjected)) == 1
