"""A dead worker's key goes between 1 and 1.2 TTLs after the last renewal, whatever slows the cluster."""

import contextlib

import pytest

from raft_zmq import RejectedError
from raft_zmq.client import lock as locking
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store
from tests.raft_zmq.client.programs import Blocking

TTL_S = 10.0
SEGMENT_BYTES = 1 << 18


def register(cluster, name=b"worker", ttl_s=TTL_S) -> float:
    """Put a key under a lock that is never renewed. Returns when the claim was sent."""
    client = cluster.client()
    lock = locking.Lock(name, ttl_s, client.host)
    run(client.engine, locking.acquire(lock, Store(client.engine), 0, 5))
    client.put(name, b"address", while_held=lock)
    return lock.renewed_s - client.host.now_s() + cluster.now_s


def assert_expires_in_time(cluster, renewed_s, commits_s=0.3):
    store = cluster[cluster.leader()].replica.store
    cluster.run_until(lambda: store.value_bytes(b"worker") == 0, "the expiry", within_s=2 * TTL_S)
    assert TTL_S <= cluster.now_s - renewed_s <= 1.2 * TTL_S + commits_s


def fill_disks(cluster, names):
    for name in names:
        cluster[name].disk.fill()
    client = cluster.client()
    with contextlib.suppress(RejectedError):
        while True:
            client.put(b"filler", bytes(8 << 10))


@pytest.mark.parametrize("leader_is_slow", [False, True])
def test_slow_syncs_do_not_delay_expiry(simulate, leader_is_slow):
    """The short lock makes the clock's steps more frequent than the syncs."""
    cluster = simulate(slow_disk_s=1.0)  # no handover, whose time would add to the bound
    waiter = Blocking(cluster)
    waiter.claim(b"other", ttl_s=3600)
    waiter.claim(b"other", ttl_s=1)
    renewed_s = register(cluster)
    for name in cluster.nodes if leader_is_slow else cluster.followers():
        cluster[name].disk.extra_sync_s = 0.25

    assert_expires_in_time(cluster, renewed_s)


@pytest.mark.parametrize("leader_is_full", [False, True])
def test_full_disks_do_not_delay_expiry(simulate, leader_is_full):
    cluster = simulate(segment_bytes=SEGMENT_BYTES)
    renewed_s = register(cluster)
    fill_disks(cluster, cluster.nodes if leader_is_full else cluster.followers())

    assert_expires_in_time(cluster, renewed_s)


def test_clock_stops_on_a_full_disk_once_everything_has_expired(simulate):
    """Nothing can be renewed, so the steps take only a small part of the reserve."""
    cluster = simulate(1, segment_bytes=SEGMENT_BYTES, session_ttl_s=30.0)
    Blocking(cluster).claim(ttl_s=1)
    register(cluster)
    fill_disks(cluster, cluster.nodes)
    cluster.run_for(35)
    last_index = cluster["n1"].status.last_applied

    cluster.run_for(10)

    replica = cluster["n1"].replica
    assert (replica.last_applied, replica.sessions, len(replica.locks)) == (last_index, 0, 0)
    cluster["n1"].disk.make_room()
    cluster.run_for(1.5)
    cluster.put(b"key", b"after")


def test_clock_leaves_the_end_of_a_full_log_to_elections(simulate):
    """All steps of this lock would not fit into the rest of the segment."""
    cluster = simulate(1, segment_bytes=SEGMENT_BYTES)
    client, node = cluster.client(), cluster["n1"]
    register(cluster)
    node.disk.fill()
    client.put(b"large", bytes(node.node.parts.storage.wal.free_bytes - 700))

    cluster.run_for(1.2 * TTL_S)

    assert len(client.get(b"large")) > SEGMENT_BYTES // 2


def test_full_memory_does_not_delay_expiry(simulate):
    cluster = simulate(segment_bytes=SEGMENT_BYTES, snapshot_log_bytes=1 << 20)
    for node in cluster:
        node.memory_limit_bytes = 8 << 20
    cluster.run_for(1.1)
    renewed_s = register(cluster)
    client = cluster.client()
    with contextlib.suppress(RejectedError):
        for number in range(1000):
            client.put(b"%d" % number, bytes(64 << 10))
    assert "full" in {node.status.memory for node in cluster}

    assert_expires_in_time(cluster, renewed_s)


def test_failed_transfers_do_not_delay_expiry(simulate):
    """The leader rejects all entries during a transfer, including the clock's steps."""
    cluster = simulate()
    renewed_s = register(cluster)
    target = cluster[cluster.followers()[0]]
    for _ in range(8):
        target.pause()
        assert cluster.raftctl("transfer", target.name, knows=(cluster.leader(),)).exit_code
        target.resume()
        cluster.run_for(0.3)

    assert_expires_in_time(cluster, renewed_s)
