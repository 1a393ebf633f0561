"""A follower that needs a snapshot catches up, however fast the clients write."""

import pytest

from raft_zmq import events
from raft_zmq.client import lock as locking
from raft_zmq.client.lock import Lock
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store
from raft_zmq.state_machine.kv import KeyValueStore
from raftlab.node_simulator.workloads import Workload, Writes

KIB, MIB = 1 << 10, 1 << 20
SMALL_LOG = {"snapshot_log_bytes": 512 * KIB, "segment_bytes": 256 * KIB}


def fill(cluster, count: int, keys: int = 32) -> None:
    with cluster.client() as client:
        for number in range(count):
            client.put(b"%d" % (number % keys), bytes(256 * KIB))


@pytest.fixture
def returning(simulate):
    """A cluster with 256 KiB per key, and a follower with an empty disk that is about to start."""

    def new(keys=32, **options):
        cluster = simulate(**SMALL_LOG, **options)
        follower = cluster[cluster.followers()[0]]
        follower.wipe()
        fill(cluster, 32, keys)
        cluster.run_for(1.0)
        return cluster, follower

    return new


def test_follower_catches_up_although_clients_write_faster_than_it_can(returning):
    cluster, follower = returning()
    follower.disk.bytes_per_s = 16 * MIB
    writes = cluster.start_workload(Writes(clients=4, value_bytes=256 * KIB, keys=4))
    cluster.wait_for_steps(writes)
    cluster.start(follower.name)
    steps = writes.steps
    cluster.wait_for_voters()
    assert len(follower.logged(events.SnapshotInstalled)) == 1
    assert writes.steps > steps + 10, "the clients are slowed, not stopped"


@pytest.mark.parametrize("log_bytes", [8 * MIB, MIB], ids=["from the log", "compacted while entries are in flight"])
def test_learner_catches_up_although_it_is_only_as_fast_as_the_clients(simulate, log_bytes):
    cluster = simulate(network_bytes_per_s=4 * MIB, snapshot_log_bytes=log_bytes)
    follower = cluster[cluster.followers()[0]]
    follower.wipe()
    cluster.wait_for_steps(cluster.start_workload(Writes(clients=4, value_bytes=256 * KIB, keys=4)), 12)
    cluster.start(follower.name)
    cluster.wait_for_voters()


@pytest.mark.parametrize("value_bytes", [128 * KIB, 512 * KIB])
def test_learner_with_a_slow_disk_catches_up(simulate, value_bytes):
    """It syncs everything that it has received at once, so its acknowledgements come in bursts."""
    cluster = simulate()
    learner = cluster[cluster.followers()[0]]
    learner.wipe()
    learner.disk.bytes_per_s = 2 * MIB
    fill(cluster, 8)
    writes = cluster.start_workload(Writes(clients=1, value_bytes=value_bytes, keys=1, pause_s=value_bytes / (3 * MIB)))
    cluster.start(learner.name)
    cluster.wait_for_voters(within_s=45)
    cluster.wait_for_steps(writes, 2, within_s=1.0)
    assert not cluster.client_errors


def test_learner_with_slow_syncs_catches_up_without_stalling_writes(simulate):
    """Lock commands are not throttled, so the log never pauses long enough for this learner to reach its end."""

    class Locker(Workload):
        clients, pause_s = 1, 0.02

        def step(self, client, name, rng):
            run(client.engine, locking.release(Lock(b"job", 1.0, client.host), Store(client.engine), 1.0))

    cluster = simulate(snapshot_log_bytes=MIB)
    learner = cluster[cluster.followers()[0]]
    learner.wipe()
    learner.disk.extra_sync_s = 0.3
    cluster.start_workload(Locker())
    writes = cluster.start_workload(Writes(clients=1, value_bytes=16 * KIB, keys=1, pause_s=0.1))
    cluster.start(learner.name)
    cluster.wait_for_steps(writes, 20, within_s=3.0)
    cluster.wait_for_voters()


def test_follower_that_stops_catching_up_no_longer_slows_the_clients(returning):
    cluster, follower = returning()
    follower.disk.bytes_per_s = 2 * MIB
    cluster.start(follower.name)
    cluster.run_for(1.0)
    writes = cluster.start_workload(Writes(clients=4, value_bytes=256 * KIB, keys=4))
    cluster.run_for(1.0)
    assert 0 < writes.steps < 20
    follower.kill()
    cluster.wait_for_steps(writes, 40, within_s=3.0)


@pytest.fixture
def throttled(returning):
    """A cluster that accepts 512 KiB/s, and clients that each have 256 KiB in flight."""

    def new(clients):
        cluster, follower = returning()
        follower.disk.bytes_per_s = 2 * MIB
        cluster.start(follower.name)
        cluster.run_for(1.1)
        writes = cluster.start_workload(Writes(clients=clients, value_bytes=256 * KIB, keys=clients))
        cluster.run_for(0.5)
        return cluster, writes

    return new


def test_throttling_does_not_delay_lock_renewals(throttled):
    cluster, writes = throttled(clients=32)
    with cluster.client() as client:
        store, lock = Store(client.engine), Lock(b"job", 1.0, client.host)
        run(store.engine, locking.acquire(lock, store, 0.0, 1.0))
        for _ in range(6):
            run(store.engine, locking.renew(lock, store))
            assert lock.held
    assert writes.steps < 32, "some clients have been waiting all the time"


def test_throttled_writes_keep_succeeding(throttled):
    """With a long queue, the leader would spend all credit on writes whose clients have timed out."""
    cluster, writes = throttled(clients=32)
    cluster.run_for(5.0)
    cluster.wait_for_steps(writes, 4, within_s=3.0)
    assert not cluster.are_voters(), "the follower is still catching up"


def test_throttled_write_may_be_larger_than_the_queue(throttled):
    cluster, writes = throttled(clients=4)
    cluster.wait_for_steps(writes, 4)
    cluster.put(b"large", bytes(3 * MIB))
    assert not cluster.are_voters()


def test_throttled_writes_take_little_memory(throttled):
    """They are applied all at once when the throttling ends, without another check of the memory."""
    cluster, writes = throttled(clients=32)
    leader = cluster[cluster.leader()]
    leader.memory_limit_bytes = 256 * MIB  # only then is the usage measured
    cluster.run_for(1.2)
    stored_bytes = 8 * MIB + 2 * writes.steps * 256 * KIB  # new values are also in the log
    assert 8 * MIB < leader.status.memory_bytes < stored_bytes + 4 * MIB


class SlowStore(KeyValueStore):
    """Its owner can make `restore` wait."""

    def before_restore(self):
        pass

    def restore(self, chunks):
        self.before_restore()
        super().restore(chunks)


class CustomStore(SlowStore):
    """A node restores a state machine with its own `apply` in the loop, and sends nothing meanwhile."""

    def apply(self, operation):
        return super().apply(operation)


@pytest.fixture
def installing(returning):
    """A follower that has begun a slow restore, and clients that could write more than the leader keeps meanwhile."""

    def new(machine, keys=32, restore_s=8.0):
        def wait():
            restoring.append(True)
            follower.host.sleep(restore_s)

        restoring = []
        cluster, follower = returning(keys, machine=machine)
        cluster.start(follower.name)
        cluster.run_until(lambda: follower.is_up)
        follower.state_machine.before_restore = wait
        cluster.run_until(lambda: restoring)
        return cluster, follower, cluster.start_workload(Writes(clients=2, value_bytes=256 * KIB, keys=2, pause_s=0.1))

    return new


@pytest.mark.parametrize("machine", [SlowStore, CustomStore])
@pytest.mark.parametrize("keys", [2, 32], ids=["one chunk", "several chunks"])
def test_clients_write_during_a_slow_restore_and_one_snapshot_is_enough(installing, machine, keys):
    cluster, follower, writes = installing(machine, keys)
    cluster.run_for(3.0)
    cluster.wait_for_steps(writes, 4, within_s=2.0)
    cluster.wait_for_voters()
    cluster.check()
    assert len(follower.logged(events.SnapshotInstalled)) == 1


def test_node_responds_while_it_restores_the_store(installing):
    cluster, follower, _ = installing(SlowStore)
    leader = cluster[cluster.leader()]
    term = leader.status.term
    cluster.run_for(3.0)
    with cluster.client(timeout_s=1.0) as client:
        assert not client.status(follower.address).ready
    assert all(peer.active for peer in leader.status.peers)
    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled))
    assert follower.status.term == term


def test_follower_that_is_killed_during_a_restore_no_longer_slows_the_clients(installing):
    cluster, follower, writes = installing(CustomStore)
    cluster.run_for(1.0)
    follower.kill()
    cluster.wait_for_steps(writes, 30, within_s=3.0)


def test_paused_follower_slows_the_clients_for_a_limited_time(returning):
    cluster, follower = returning()
    cluster.start(follower.name)
    cluster.run_until(lambda: cluster[cluster.leader()].core.state.progress[follower.name].snapshot_offset)
    follower.pause()
    writes = cluster.start_workload(Writes(clients=1, value_bytes=256 * KIB, keys=1, pause_s=0.05))
    cluster.run_for(3.0)
    steps = writes.steps
    cluster.run_for(3.0)
    assert writes.steps - steps in (11, 12, 13), "1 MiB/s"
    cluster.stop_workloads()
    cluster.run_for(24.0)
    writes = cluster.start_workload(Writes(clients=1, value_bytes=256 * KIB, keys=1, pause_s=0.05))
    cluster.wait_for_steps(writes, 12, within_s=1.5)


def test_long_restore_does_not_stall_writes_during_a_later_pause(installing):
    cluster, follower, writes = installing(CustomStore, keys=2, restore_s=5.0)
    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled))
    follower.disk.bytes_per_s = 2 * MIB
    cluster.run_for(0.2)
    follower.pause()
    cluster.run_for(2.0)
    cluster.wait_for_steps(writes, 6, within_s=2.0)


def test_light_load_is_not_slowed_during_a_restore(installing):
    cluster, _, _ = installing(SlowStore, keys=2, restore_s=20.0)
    cluster.stop_workloads()
    writes = cluster.start_workload(Writes(clients=1, value_bytes=8 * KIB, keys=1, pause_s=0.007))
    cluster.run_for(1.0)
    cluster.wait_for_steps(writes, 180, within_s=2.0)  # it writes 0.8 MiB/s


def test_corrupt_snapshot_of_one_chunk_is_replaced_by_a_newer_one(returning):
    cluster, follower = returning(keys=1)
    for path, file in cluster[cluster.leader()].disk.files.items():
        if "snapshot" in path.name:
            file.cached[len(file.cached) // 2] ^= 1
    cluster.start(follower.name)
    cluster.run_for(1.0)
    assert not follower.logged(events.SnapshotInstalled)
    cluster.start_workload(Writes(clients=1, value_bytes=64 * KIB, keys=1, pause_s=0.05))
    cluster.wait_for_voters()


def test_long_first_sync_needs_no_second_snapshot(installing):
    """The follower is silent for longer than the leader has ever seen."""
    cluster, follower, _ = installing(SlowStore, keys=2, restore_s=3.0)
    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled))
    follower.disk.bytes_per_s = 512 * KIB
    cluster.wait_for_voters(within_s=60)
    assert len(follower.logged(events.SnapshotInstalled)) == 1


def test_write_amplification_does_not_grow_with_the_data(simulate):
    cluster = simulate(1, snapshot_log_bytes=128 * KIB, segment_bytes=256 * KIB)
    fill(cluster, 32)
    before = len(cluster["n1"].logged(events.SnapshotTaken))
    with cluster.client() as client:
        for _ in range(32):  # 8 MiB, with time for a snapshot after each write
            client.put(b"0", bytes(256 * KIB))
            cluster.run_for(0.2)
    rewritten_bytes = sum(taken.total_bytes for taken in cluster["n1"].logged(events.SnapshotTaken)[before:])
    assert 2 < rewritten_bytes / (8 * MIB) <= 5
