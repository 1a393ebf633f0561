"""Nodes at their memory limit. The simulator fails a test as soon as a node exceeds it."""

import pytest

from raft_zmq import StructMachine, events
from raft_zmq.errors import InvariantError, RejectedError
from raft_zmq.observability.health import health
from raftlab.simulation.nodes.memory import SimulatedMemory

KIB, MIB = 1 << 10, 1 << 20
LIMIT_BYTES = 8 * MIB
VALUE = bytes(64 * KIB)
SIZES = {"snapshot_log_bytes": 4 * MIB, "segment_bytes": 256 * KIB}


def fill(cluster) -> int:
    """Write new keys until the memory stays full; returns their number."""
    count = rejections = 0
    with cluster.client() as client:
        while rejections < 3:
            try:
                client.put(b"%d" % count, VALUE)
                count, rejections = count + 1, 0
            except RejectedError as error:
                if error.kind != "memory_full":
                    raise
                rejections += 1
                cluster.run_for(1.1)
    return count


def delete(cluster, count: int) -> None:
    with cluster.client() as client:
        for number in range(count):
            client.delete(b"%d" % number)


def limit_follower(cluster):
    follower = cluster[cluster.followers()[0]]
    follower.memory_limit_bytes = LIMIT_BYTES
    cluster.run_for(1.1)
    return follower


def test_full_follower_gets_no_entries_until_its_limit_is_raised(simulate):
    cluster = simulate(**SIZES)
    follower = limit_follower(cluster)
    with cluster.client() as client:
        for number in range(150):  # 9.4 MiB
            client.put(b"%d" % number, VALUE)
            cluster.run_for(0.01)
    cluster.run_until(lambda: not follower.status.ready, within_s=12.0)
    assert (follower.status.memory, follower.status.keys < 150) == ("full", True)
    assert "receives no new entries" in " ".join(health(list(cluster.statuses().values())))
    follower.memory_limit_bytes = 0
    cluster.check()


def test_leader_accepts_only_deletes_if_a_majority_needs_the_full_follower(simulate):
    cluster = simulate(**SIZES)
    follower = limit_follower(cluster)
    cluster.kill(*(name for name in cluster.followers() if name != follower.name))
    cluster.run_for(1.0)
    count = fill(cluster)
    with cluster.client() as client:
        with pytest.raises(RejectedError, match=f"memory is full on {follower.name}"):
            client.put(b"more", VALUE)
        delete(cluster, count)
        cluster.run_until(lambda: follower.status.memory == "good")
        cluster.run_for(0.2)
        client.put(b"more", VALUE)


@pytest.mark.slow
def test_leader_spares_followers_with_less_memory(simulate):
    """As in a rolling update to a higher limit. If the followers were OOM-killed, the cluster would lose its quorum."""
    cluster = simulate(**SIZES)
    for name in cluster.followers():
        cluster[name].memory_limit_bytes = LIMIT_BYTES
    cluster.run_for(1.1)
    assert fill(cluster) * len(VALUE) > 0.6 * LIMIT_BYTES
    assert sorted(node.status.memory for node in cluster) == ["full", "full", "good"]
    cluster.wait_until_equal()
    assert cluster.client().delete(b"0")


@pytest.mark.parametrize("restarts", [False, True], ids=["running", "just restarted"])
@pytest.mark.slow
def test_entries_in_flight_fit_into_the_limit_of_a_stalled_follower(simulate, restarts):
    cluster = simulate()
    follower = limit_follower(cluster)
    if restarts:
        follower.kill()
    else:
        follower.pause()
    with cluster.client() as client:
        for _ in range(40):  # 10 MiB
            client.put(b"key", bytes(256 * KIB))
    if restarts:
        follower.disk.extra_sync_s = 0.1
        cluster.start(follower.name)
        cluster.run_for(1.0)
    assert cluster.network.sent_bytes[cluster.leader(), follower.name] > 512 * KIB
    follower.memory_limit_bytes = 0
    follower.disk.extra_sync_s = 0.0
    follower.resume()
    cluster.check()


@pytest.mark.slow
@pytest.mark.parametrize("snapshot_log_bytes", [MIB, 4 * MIB, 16 * MIB, 64 * MIB, 4096 * MIB])
def test_log_never_keeps_memory_full(simulate, snapshot_log_bytes):
    """Memory stays full only above 70% of the limit. An empty node and the newest entries take less than 6%."""
    cluster = simulate(1, memory_limit_bytes=LIMIT_BYTES, **SIZES | {"snapshot_log_bytes": snapshot_log_bytes})
    assert fill(cluster) * len(VALUE) / LIMIT_BYTES > 0.64


@pytest.mark.slow
def test_restart_of_a_full_follower_needs_no_snapshot(simulate):
    """As in the rolling restart that raises the limit."""
    cluster = simulate(memory_limit_bytes=LIMIT_BYTES, **SIZES)
    leader, follower = cluster[cluster.leader()], cluster[cluster.followers()[0]]
    cluster[cluster.followers()[1]].memory_limit_bytes = 0  # otherwise, two full followers may end `fill` early
    fill(cluster)
    cluster.wait_until_equal()
    follower.kill()
    with cluster.client() as client:
        client.delete(b"absent")
        client.snapshot(leader.address)
    assert leader.status.memory == "full"
    cluster.start(follower.name)
    cluster.wait_until_equal()
    assert not follower.logged(events.SnapshotInstalled)


@pytest.mark.slow
def test_last_record_does_not_keep_a_follower_from_receiving_entries(simulate):
    """The data takes 74% of the limit. With a copy of the large value, the follower would stay above 85%."""
    cluster = simulate(**SIZES)
    follower = limit_follower(cluster)
    with cluster.client() as client:
        for number in range(74):
            client.put(b"%d" % number, VALUE)
            cluster.run_for(0.02)
        cluster.run_for(1.0)
        client.snapshot(follower.address)
        cluster.run_for(2.0)
        client.put(b"large", bytes(1300 * KIB))
        cluster.run_for(3.0)
        client.delete(b"large")
    cluster.check()


@pytest.mark.slow
def test_equal_limits_fill_and_clear_on_all_nodes(simulate):
    cluster = simulate(memory_limit_bytes=LIMIT_BYTES, **SIZES)
    count = fill(cluster)
    assert count * len(VALUE) > 0.6 * LIMIT_BYTES
    delete(cluster, count)
    cluster.run_until(lambda: all(node.status.memory == "good" and not node.status.keys for node in cluster))


@pytest.mark.slow
def test_installed_snapshot_takes_the_place_of_the_old_log(simulate):
    cluster = simulate(memory_limit_bytes=LIMIT_BYTES, **SIZES)
    follower = cluster[cluster.followers()[0]]
    with cluster.client() as client:
        for _ in range(56):  # 3.5 MiB of log, and later 5.5 MiB of data
            client.put(b"one", VALUE)
    cluster.wait_until_equal()
    follower.kill()
    fill(cluster)
    cluster.start(follower.name)
    cluster.wait_until_equal()
    assert follower.logged(events.SnapshotInstalled)[-1].total_bytes > 5 * MIB


@pytest.mark.slow
@pytest.mark.parametrize("recovers", [False, True], ids=["restart", "recover"])
def test_start_fits_although_the_snapshot_holds_deleted_data(simulate, recovers):
    cluster = simulate(1, memory_limit_bytes=LIMIT_BYTES, **SIZES)
    node, count = cluster["n1"], fill(cluster)
    with cluster.client() as client:
        client.snapshot(node.address)
        delete(cluster, count)
        cluster.run_until(lambda: node.status.memory == "good")
        for _ in range(56):  # 3.5 MiB of log beside 5.5 MiB of snapshot
            client.put(b"one", VALUE)
    assert node.logged(events.SnapshotTaken)[-1].total_bytes > 5 * MIB
    node.kill()
    node.start(recovers=recovers)
    cluster.wait_for_voters()
    assert node.status.keys == 1


def test_recovery_of_a_full_store_fits_the_same_limit_but_not_half_of_it(simulate):
    """The second part shows that the simulator measures the state that `recover` builds."""
    cluster = simulate(1, memory_limit_bytes=LIMIT_BYTES, **SIZES)
    node, count = cluster["n1"], fill(cluster)
    node.kill()
    node.start(recovers=True)
    cluster.wait_for_voters()
    assert node.status.keys == count
    node.kill()
    node.memory_limit_bytes = LIMIT_BYTES // 2
    node.start(recovers=True)
    with pytest.raises(InvariantError, match="n1 is out of memory") as raised:
        cluster.wait_for_voters()
    assert "recover" in [entry.name for entry in raised.traceback]


@pytest.mark.slow
def test_backup_of_a_full_store_is_restored_within_the_same_limit(simulate, tmp_path):
    cluster = simulate(memory_limit_bytes=LIMIT_BYTES, **SIZES)
    count = fill(cluster)
    cluster.succeed("backup", str(tmp_path / "full.backup"))
    cluster.wipe(*cluster.nodes)
    cluster.start(*cluster.nodes)
    cluster.succeed("restore", str(tmp_path / "full.backup"))
    cluster.wait_for_voters()
    assert {node.status.keys for node in cluster} == {count}


@pytest.mark.parametrize("has_snapshot", [True, False])
def test_restart_returns_freed_memory_before_the_limit(simulate, monkeypatch, has_snapshot):
    """The worst allocator reuses no read buffer, so all that was read since the last trim stays resident."""
    cluster = simulate(1, segment_bytes=256 * KIB)
    node = cluster["n1"]
    for _ in range(2 * LIMIT_BYTES // len(VALUE) // 3):
        cluster.put(b"%d" % node.status.commit_index, VALUE)
    if has_snapshot:
        cluster.succeed("snapshot", node.name)
    node.kill()

    trimmed_at = [node.disk.read_bytes]
    resident = []

    def used_bytes(_gauge):
        resident.append(len(node.state_machine) * len(VALUE) + node.disk.read_bytes - trimmed_at[-1])
        return resident[-1]

    monkeypatch.setattr(SimulatedMemory, "used_bytes", used_bytes)
    monkeypatch.setattr(SimulatedMemory, "return_freed", lambda _: trimmed_at.append(node.disk.read_bytes))
    node.memory_limit_bytes = LIMIT_BYTES
    cluster.start(node.name)
    assert LIMIT_BYTES / 2 < max(resident) < LIMIT_BYTES


class Unrestorable(StructMachine):
    values: list = []  # noqa: RUF012

    def apply(self, operation):
        self.values.append((len(operation),))  # only the log is large, because a snapshot needs copies of the state
        return b""


def fill_log(write):
    with pytest.raises(RejectedError, match=r"memory full: .* snapshots fail"):
        [write() for _ in range(2 * LIMIT_BYTES // len(VALUE))]


def test_failing_snapshots_end_writes_early_and_after_a_restart(simulate):
    cluster = simulate(machine=Unrestorable, memory_limit_bytes=LIMIT_BYTES, **SIZES | {"snapshot_log_bytes": MIB})
    client = cluster.client()
    fill_log(lambda: client.execute(VALUE))
    cluster.kill(*cluster.nodes)
    cluster.start(*cluster.nodes)
    cluster.run_for(1.0)
    fill_log(lambda: client.execute(VALUE))

    assert not any(node.logged(events.SnapshotTaken) for node in cluster)
    assert max(node.status.memory_bytes for node in cluster) < 0.7 * LIMIT_BYTES
    assert "until writes fail" in cluster.raftctl("status").output


def test_deletes_cannot_fill_a_log_that_no_snapshot_frees(simulate):
    """Lock renewals, which are also accepted when memory is full, would do the same more slowly."""
    cluster = simulate(1, memory_limit_bytes=LIMIT_BYTES, **SIZES)
    cluster["n1"].state_machine.snapshot = None
    client, keys = cluster.client(), [b"%4096d" % number for number in range(16)]
    fill_log(lambda: client.transact(delete=keys))
    assert cluster["n1"].status.memory == "full"

    del cluster["n1"].state_machine.snapshot
    cluster.run_until(lambda: cluster["n1"].status.memory == "good")
    client.put(b"key", VALUE)


def test_followers_with_less_memory_end_writes_early_too(simulate):
    cluster = simulate(machine=Unrestorable, **SIZES | {"snapshot_log_bytes": MIB})
    for name in cluster.followers():
        cluster[name].memory_limit_bytes = LIMIT_BYTES
    cluster.run_for(1.1)
    client = cluster.client()

    fill_log(lambda: (client.execute(VALUE), cluster.run_for(0.02)))

    assert max(node.status.memory_bytes for node in cluster) < 0.7 * LIMIT_BYTES
