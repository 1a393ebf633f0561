"""Log compaction (§7): the log stays small, a restart begins from the snapshot, and a follower that lags gets it."""

import json

import pytest

from raft_zmq import events
from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.state_machine.kv import KeyValueStore
from raftlab.simulation.nodes.workloads import Writes

SEGMENT_BYTES, SNAPSHOT_LOG_BYTES = 64 << 10, 128 << 10
COMPACT = {"snapshot_log_bytes": SNAPSHOT_LOG_BYTES, "segment_bytes": SEGMENT_BYTES, "trailing_entries": 4}


def write(cluster, times: int = 60, keys: int = 10) -> None:
    with cluster.client() as client:
        for number in range(times):
            client.put(b"key%d" % (number % keys), b"%08d" % number * 1000)


def test_restart_begins_from_the_snapshot(simulate):
    """SnapshotBasic, SnapshotAllCrash: each node takes its own snapshots, and has all data after a power failure."""
    cluster = simulate(**COMPACT)
    write(cluster)
    cluster.run_for(0.3)
    for node in cluster:
        assert node.status.first_log_index > 1
        node.cut_power()
    cluster.start(*cluster.nodes)
    assert all(node.logged(events.NodeStarted)[-1].snapshot_index for node in cluster)
    assert cluster.get(b"key9") == b"00000059" * 1000
    assert len(cluster.client().scan(b"key")) == 10
    cluster.check()


def test_installed_snapshot_frees_the_old_log(simulate):
    """Otherwise, a node without space for its own snapshot would keep the old log forever."""
    cluster = simulate(segment_bytes=SEGMENT_BYTES, trailing_entries=4)
    away = cluster[cluster.followers()[0]]
    write(cluster)
    assert away.status.wal_bytes > 4 * SEGMENT_BYTES
    away.kill()
    write(cluster, 20)
    cluster.succeed("snapshot")
    away.start()
    cluster.check()
    assert away.logged(events.SnapshotInstalled)
    assert away.status.wal_bytes < 2 * SEGMENT_BYTES


def test_killed_follower_still_gets_its_snapshot(simulate):
    """SnapshotInstallCrash: it is killed when it has a part of the snapshot."""
    cluster = simulate(**COMPACT, network_bytes_per_s=4 << 20)
    away = cluster[cluster.followers()[0]]
    away.kill()
    write(cluster, 100, keys=100)  # a snapshot of several chunks
    cluster.succeed("snapshot")
    away.start()
    cluster.run_until(lambda: any(path.name == "received.tmp" for path in away.disk.files), "the first chunk")
    away.kill()
    assert not away.logged(events.SnapshotInstalled)
    away.start()
    cluster.check()
    assert len(away.logged(events.SnapshotInstalled)) == 1


def test_old_leader_serves_no_read_from_a_half_restored_store(simulate):
    """It has granted many slow reads when it is paused, and gets a snapshot before it has served them all."""

    class SlowStore(KeyValueStore):
        def query(self, query):
            if self is old.state_machine:
                keys_seen.append(len(self))
                old.host.sleep(0.05)
            return super().query(query)

        def restore(self, chunks):
            super().restore(())
            if old and self is old.state_machine:  # and not the copy that checks a snapshot
                old.host.sleep(1.0)
            super().restore(chunks)

    keys_seen, values, old = [], [], None
    cluster = simulate(machine=SlowStore, trailing_entries=0)
    old, others = cluster[cluster.leader()], cluster.followers()
    cluster.put(b"key", b"value")
    for _ in range(30):
        client = cluster.client(old.name, timeout_s=30.0)
        cluster.client_hosts[-1].start_thread("client", lambda client=client: values.append(client.get(b"key")))
    cluster.run_until(lambda: len(keys_seen) >= 4, "the first reads")
    old.pause()
    cluster.partition([old.name], others)
    with cluster.client(*others) as client:
        client.put(b"other", b"value")
    for name in others:
        cluster.succeed("snapshot", name, knows=tuple(others))
    cluster.heal()
    old.resume()
    cluster.run_until(lambda: old.logged(events.SnapshotInstalled) and len(values) == 30, "all reads")
    assert 0 not in keys_seen
    assert set(values) == {b"value"}


def test_a_snapshot_on_demand(simulate):
    """`raftctl snapshot` says which index it covers, and removes the log before it."""
    cluster = simulate(trailing_entries=0)
    write(cluster, 5)
    cluster.wait_until_equal()
    for node in cluster:
        for _ in range(2):
            index = json.loads(cluster.succeed("snapshot", node.name, "--json"))["index"]
            status = node.status
            assert (status.last_applied, status.snapshot_index, status.first_log_index) == (index, index, index + 1)
        assert len(node.logged(events.SnapshotTaken)) == 1


@pytest.mark.slow
def test_compaction_limits_the_disk_during_many_writes(simulate):
    """A restarted node and a node without its disk also recover while the writes continue.

    The limit is that of docs/reference/storage.md. The log grows to twice the snapshot interval while a snapshot is
    written, plus the trailing entries. It consists of whole segments, one of them spare. Two snapshots exist while one
    replaces the other.
    """
    cluster = simulate(snapshot_log_bytes=SNAPSHOT_LOG_BYTES, segment_bytes=SEGMENT_BYTES)
    used_bytes: list[int] = []
    for node in cluster:
        node.disk.before_call.append(lambda *_, disk=node.disk: used_bytes.append(disk.used_bytes))
    writes = cluster.start_workload(Writes(clients=4, value_bytes=4 << 10, keys=16, pause_s=0.03))
    cluster.wait_for_steps(writes, 300)
    snapshot_bytes = max(event.total_bytes for node in cluster for event in node.logged(events.SnapshotTaken))
    assert max(used_bytes) <= (2 + 1 / 8) * SNAPSHOT_LOG_BYTES + 3 * SEGMENT_BYTES + 2 * snapshot_bytes

    restarted, wiped = (cluster[name] for name in cluster.followers())
    for node, end in ((restarted, restarted.kill), (wiped, wiped.wipe)):
        end()
        cluster.start(node.name)
        cluster.wait_for_voters(within_s=2.0)
    assert wiped.logged(events.SnapshotInstalled)
    cluster.check()
    assert not cluster.client_errors


def test_rejected_snapshot_leaves_the_revision_as_it_was(simulate):
    cluster = simulate()
    cluster.put(b"before", b"")
    follower = cluster[cluster.followers()[0]]
    last = InstallSnapshot(term=1, last_index=100, last_term=1, membership=b"", offset=0, data=b"corrupt", done=True)
    follower.node.parts.installation.receive(last)
    cluster.run_for(0.1)

    revision = cluster.client().put(b"after", b"")

    cluster.run_until(lambda: len(follower.replica.store) == 2)
    assert follower.replica.history.revision >= revision
