"""A follower that lags never holds back the majority. It catches up if it can, and is reported if it cannot."""

import pytest

from raft_zmq import events
from raft_zmq.client import lock as locking
from raft_zmq.client.lock import Lock
from raft_zmq.client.steps import run
from raft_zmq.client.store import Store
from raft_zmq.node import kept_log
from raft_zmq.state_machine.kv import KeyValueStore
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS, SimulatedWorkload, Writes
from tests.support.sampling import nightly

KIB, MIB = 1 << 10, 1 << 20
SMALL_LOG = {"snapshot_log_bytes": 512 * KIB, "segment_bytes": 256 * KIB}


def fill(cluster, count: int, keys: int = 32) -> None:
    with cluster.client() as client:
        for number in range(count):
            client.put(b"%d" % (number % keys), bytes(256 * KIB))


def steady(bytes_per_s: float, value_bytes: int = 256 * KIB) -> Writes:
    return Writes(clients=1, value_bytes=value_bytes, keys=1, pause_s=value_bytes / bytes_per_s)


class SmallWrites(SimulatedWorkload):
    """Records the latency of its slowest write."""

    clients, pause_s, slowest_s = 1, 0.1, 0.0

    def step(self, client, name, rng):
        begun_s = client.host.now_s()
        try:
            client.put(b"small", bytes(KIB))
        finally:
            self.slowest_s = max(self.slowest_s, client.host.now_s() - begun_s)

    def check(self, client):
        assert client.get(b"small") == bytes(KIB)


@pytest.fixture
def returning(simulate):
    """A cluster with 256 KiB per key, its leader, and a follower with an empty disk that is about to start."""

    def new(keys=16, **options):
        cluster = simulate(**SMALL_LOG, **options)
        follower = cluster[cluster.followers()[0]]
        follower.wipe()
        fill(cluster, max(keys, 8), keys)
        cluster.run_for(1.0)
        return cluster, cluster[cluster.leader()], follower

    return new


def begin_transfer(cluster, leader, follower) -> None:
    cluster.start(follower.name)
    cluster.run_until(lambda: leader.core.state.progress[follower.name].snapshot_offset)


def transfers(leader, follower) -> int:
    return sum(started.to == follower.name for started in leader.logged(events.SnapshotSendStarted))


# -- what can hold a follower back, and how the leader names it --------------------------------------------------------


def flapping(cluster, follower):
    def script():
        while True:
            follower.pause()
            yield 7.0
            follower.resume()
            yield 0.05

    cluster.scheduler.play(script())


def slow_disk(cluster, follower):
    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled))
    follower.disk.bytes_per_s = 512 * KIB


def slow_link(cluster, follower):
    cluster.set_bandwidth(follower.name, 256 * KIB)


def hung_install(cluster, follower):
    def hang(call, path):
        follower.disk.is_hung |= call == "rename" and path.name.startswith("snapshot")

    follower.disk.before_call.append(hang)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "bottleneck", "reason"),
    [
        (flapping, "no_reply", "it does not reply"),
        (slow_disk, "disk", "its disk is slow"),
        (slow_link, "link", "its network link or its CPU is slow"),
        (hung_install, "install", "it is installing a snapshot"),
    ],
)
def test_majority_keeps_its_pace_and_reports_the_follower(returning, fault, bottleneck, reason):
    cluster, leader, follower = returning()
    bulk, small = cluster.start_workload(steady(2 * MIB, 128 * KIB)), cluster.start_workload(SmallWrites())
    cluster.set_bandwidth(follower.name, 8 * MIB)
    begin_transfer(cluster, leader, follower)
    fault(cluster, follower)
    term = leader.status.term
    for _ in range(6):
        cluster.wait_for_steps(bulk, 24, within_s=2.0)  # it offers 32
    cluster.run_until(lambda: [lag.bottleneck for lag in leader.status.lagging] == [bottleneck])
    assert (leader.status.role, leader.status.term) == ("leader", term)
    assert small.slowest_s < 0.1
    assert not cluster.client_errors
    assert [lag.peer for lag in leader.logged(events.FollowerLagging)] == [follower.name]
    assert leader.status.lagging[0].backlog_bytes > 8 * MIB
    status = cluster.succeed("status", knows=(leader.name,))
    assert f"{follower.name} lags by " in status
    assert f" MiB), because {reason}." in status


@pytest.mark.slow
def test_lag_is_reported_once_from_the_crash_until_the_follower_has_caught_up(returning):
    cluster, leader, follower = returning()
    cluster.run_until(lambda: leader.logged(events.FollowerLagging))
    slow_link(cluster, follower)
    cluster.start(follower.name)
    cluster.run_until(lambda: leader.logged(events.FollowerCaughtUp), within_s=20)
    assert follower.status.last_log_index >= leader.status.commit_index - 2  # its promotion
    assert len(leader.logged(events.FollowerLagging)) == 1
    assert "lags" not in cluster.succeed("status")


@pytest.mark.slow
def test_follower_without_space_for_the_snapshot_is_reported_and_left_alone(returning):
    cluster, leader, follower = returning()
    follower.disk.capacity_bytes = 3 * MIB
    cluster.start(follower.name)
    cluster.run_for(2.0)
    sent_bytes = cluster.network.sent_bytes[leader.name, follower.name]
    cluster.run_for(6.0)
    assert [lag.bottleneck for lag in leader.status.lagging] == ["disk_full"]
    assert cluster.network.sent_bytes[leader.name, follower.name] - sent_bytes < 256 * KIB
    follower.disk.capacity_bytes = 100 * MIB
    cluster.wait_for_voters()


@pytest.mark.slow
def test_leader_without_space_for_a_transfer_names_its_own_disk(returning):
    cluster, leader, follower = returning(disk_bytes=12 * MIB)
    cluster.set_bandwidth(follower.name, MIB)
    cluster.start_workload(steady(MIB // 2))
    cluster.start(follower.name)
    cluster.run_until(lambda: leader.status.lagging)
    assert [lag.bottleneck for lag in leader.status.lagging] == ["leader_disk"]
    assert not cluster.client_errors


def test_leader_that_reads_slowly_names_its_own_disk(returning):
    cluster, leader, follower = returning(keys=32)
    leader.disk.read_bytes_per_s = 3 * MIB
    cluster.start(follower.name)
    (lag,) = cluster.run_until(lambda: leader.logged(events.FollowerLagging))
    assert lag.bottleneck == "leader_disk"


@pytest.mark.slow
def test_restart_and_failover_report_no_lag(returning):
    """The next leader does not know how much a silent node has."""
    cluster, leader, follower = returning()
    cluster.start(follower.name)
    cluster.wait_for_voters()
    cluster.start_workload(SmallWrites())
    for node in (follower, leader):
        node.kill()
        cluster.run_for(6.0)
        cluster.start(node.name)
        cluster.wait_for_voters()
    assert not [lag for node in cluster for lag in node.logged(events.FollowerLagging)]


def test_next_leader_reports_a_follower_that_never_replies(simulate):
    cluster = simulate()
    hung, successor = (cluster[name] for name in cluster.followers())
    hung.disk.is_hung = True
    fill(cluster, 8)
    cluster.succeed("transfer", successor.name)
    fill(cluster, 8)
    (lag,) = cluster.run_until(lambda: successor.logged(events.FollowerLagging))
    assert (lag.peer, lag.bottleneck, round(lag.backlog_bytes / MIB)) == (hung.name, "no_reply", 2)


@pytest.mark.parametrize("has_replied", [False, True])
def test_aborted_transfer_to_a_paused_follower_causes_no_election(simulate, has_replied):
    cluster = simulate(lease_reads=True)
    leader, target = cluster[cluster.leader()], cluster[cluster.followers()[0]]
    cluster.run_for(1.0)
    state, term = leader.core.state, leader.status.term

    def pause():
        while has_replied and not (state.transfer and state.transfer.timeout_now_sent):
            yield 0.00005
        target.pause()

    cluster.scheduler.play(pause())
    with cluster.client(leader.name) as client, pytest.raises(CLIENT_ERRORS):
        client.transfer(target.name)
    cluster.run_for(2.0)
    target.resume()
    cluster.run_for(1.0)
    assert (leader.status.role, leader.status.term) == ("leader", term)
    assert (state.lease_until_s > state.now_s) != has_replied


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "source"), [(3, "snapshot"), (5, "snapshot"), (3, "log")])
def test_reading_for_followers_leaves_the_leader_time_for_clients(simulate, nodes, source):
    cluster = simulate(nodes, trailing_entries=0)
    leader, followers = cluster[cluster.leader()], cluster.followers()[: nodes // 2]
    for name in followers:
        cluster[name].wipe()
    fill(cluster, 32 if source == "snapshot" else 4)
    cluster.succeed("snapshot", leader.name)
    if source == "log":
        cluster.set_bandwidth(followers[0], 8 * MIB)
        begin_transfer(cluster, leader, cluster[followers[0]])
        cluster[followers[0]].pause()
        cluster.set_bandwidth(followers[0], None)
        fill(cluster, 32)
        cluster.succeed("snapshot", leader.name)
    leader.disk.bytes_per_s = 20 * MIB
    writes = cluster.start_workload(Writes(clients=1, value_bytes=100, keys=1))
    cluster.run_for(0.3)
    alone, read_bytes = writes.steps, leader.disk.read_bytes
    cluster[followers[0]].resume()
    cluster.start(*followers)
    cluster.run_until(lambda: leader.disk.read_bytes > read_bytes + 2 * MIB)
    cluster.wait_for_steps(writes, alone // 2, within_s=0.3)
    writes.pause_s = 0.1
    cluster.wait_for_voters()
    assert not leader.logged(events.SteppedDown)
    assert leader.disk.read_bytes - read_bytes < len(followers) * 11 * MIB


@pytest.mark.slow
def test_nothing_is_kept_or_reported_for_a_removed_member(returning):
    cluster, leader, follower = returning()
    hung_install(cluster, follower)
    cluster.start_workload(steady(MIB))
    cluster.start(follower.name)
    cluster.run_until(lambda: leader.status.lagging)
    cluster.succeed("members", "remove", follower.name)
    cluster.run_for(0.5)
    assert not leader.status.lagging
    assert leader.status.wal_bytes < 3 * MIB


# -- a follower that is faster than the clients catches up -------------------------------------------------------------


@pytest.mark.slow
def test_slow_link_carries_everything_once(returning):
    """For much longer than the transport's timeout, its queue is never empty."""
    cluster, leader, follower = returning(keys=32)
    slow_link(cluster, follower)
    link, connections = (leader.name, follower.name), len(leader.logged(events.PeerLost))
    sent_bytes = cluster.network.sent_bytes[link]
    writes = cluster.start_workload(steady(64 * KIB, 64 * KIB))
    cluster.start(follower.name)
    cluster.wait_for_voters(within_s=1.2 * (8 * MIB + 2 * MIB) / (192 * KIB))
    (installed,) = follower.logged(events.SnapshotInstalled)
    needed_bytes = 8 * MIB + writes.steps * 64 * KIB
    assert needed_bytes <= cluster.network.sent_bytes[link] - sent_bytes < 1.03 * needed_bytes, installed
    assert (transfers(leader, follower), len(leader.logged(events.PeerLost))) == (1, connections)


@pytest.mark.slow
def test_heartbeats_behind_a_full_window_do_not_overflow_the_queue(simulate):
    cluster = simulate()
    leader, follower = cluster.leader(), cluster.followers()[0]
    cluster.set_bandwidth(follower, 128 * KIB)
    fill(cluster, 64, keys=1)
    cluster.run_for(90.0)
    counters = cluster[leader].node.parts.network.counters
    dropped = counters.peer_messages_dropped
    cluster.run_for(5.0)
    assert counters.peer_messages_dropped == dropped


@pytest.mark.slow
def test_value_that_takes_longer_than_the_transport_timeout_arrives(simulate):
    cluster = simulate()
    slow_link(cluster, cluster[cluster.followers()[0]])
    cluster.put(b"large", bytes(10 * MIB))
    cluster.wait_until_equal(within_s=1.1 * 10 * MIB / (256 * KIB))


@pytest.mark.slow
def test_two_followers_receive_different_snapshots(simulate):
    cluster = simulate(5, **SMALL_LOG)
    leader, followers = cluster[cluster.leader()], [cluster[name] for name in cluster.followers()[:2]]
    for follower in followers:
        follower.wipe()
        cluster.set_bandwidth(follower.name, MIB)
    fill(cluster, 12)
    for follower in followers:
        cluster.run_for(0.5)
        begin_transfer(cluster, leader, follower)
        fill(cluster, 4)
    cluster.wait_for_voters()
    assert len({follower.logged(events.SnapshotInstalled)[0].index for follower in followers}) == 2
    assert [transfers(leader, follower) for follower in followers] == [1, 1]


def test_follower_with_a_slow_disk_catches_up_from_the_log_on_disk(returning):
    cluster, leader, follower = returning()
    follower.disk.bytes_per_s = 8 * MIB
    cluster.start_workload(steady(MIB))
    begin_transfer(cluster, leader, follower)
    fill(cluster, 12)
    cluster.run_until(lambda: leader.status.first_log_index > leader.core.log.oldest_index)
    cluster.wait_for_voters()
    cluster.check()
    assert transfers(leader, follower) == 1
    cluster.run_for(0.5)
    assert leader.core.log.oldest_index == leader.status.first_log_index
    assert leader.status.wal_bytes < 3 * MIB


def test_learner_with_slow_syncs_is_promoted(simulate):
    """It is always hundreds of kilobytes behind, but it keeps up."""
    cluster = simulate()
    learner = cluster[cluster.followers()[0]]
    learner.wipe()
    learner.disk.extra_sync_s = 0.3
    cluster.start_workload(steady(MIB, 16 * KIB))
    cluster.start(learner.name)
    cluster.wait_for_voters()


def test_corrupt_snapshot_of_one_chunk_is_replaced_by_a_newer_one(simulate):
    cluster = simulate(trailing_entries=0)
    leader, follower = cluster[cluster.leader()], cluster[cluster.followers()[0]]
    follower.wipe()
    cluster.put(b"key", bytes(KIB))
    cluster.succeed("snapshot", leader.name)
    for path, file in leader.disk.files.items():
        if "snapshot" in path.name:
            file.cached[len(file.cached) // 2] ^= 1
    cluster.start(follower.name)
    cluster.wait_for_voters()
    assert leader.logged(events.FileDamaged)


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
    """A follower that has begun a slow restore, while the leader writes several snapshots."""

    def new(machine, keys=16, restore_s=4.0, **options):
        def wait():
            restoring.append(True)
            follower.host.sleep(restore_s)

        restoring = []
        cluster, leader, follower = returning(keys, machine=machine, **options)
        cluster.start(follower.name)
        cluster.run_until(lambda: follower.is_up)
        follower.state_machine.before_restore = wait
        cluster.run_until(lambda: restoring)
        return cluster, leader, follower, cluster.start_workload(steady(4 * MIB))

    return new


@pytest.mark.slow
@pytest.mark.parametrize(("machine", "keys"), [(SlowStore, 16), (CustomStore, 1)])
def test_clients_write_during_a_slow_restore_and_one_snapshot_is_enough(installing, machine, keys):
    cluster, leader, follower, writes = installing(machine, keys)
    cluster.wait_for_steps(writes, 40, within_s=3.5)
    cluster.wait_for_voters()
    cluster.check()
    assert transfers(leader, follower) == 1


def test_next_leader_sends_no_entries_during_an_installation(installing):
    cluster, leader, follower, _ = installing(SlowStore)
    (successor,) = {*cluster.nodes} - {leader.name, follower.name}
    cluster.stop_workloads()
    cluster.run_for(0.5)
    cluster.succeed("transfer", successor)
    cluster.put(b"key", bytes(100 * KIB))
    cluster.run_for(0.2)
    sent_bytes = cluster.network.sent_bytes[successor, follower.name]
    cluster.run_for(2.0)
    assert cluster.network.sent_bytes[successor, follower.name] - sent_bytes < 16 * KIB
    follower.state_machine.before_restore = lambda: None
    cluster.wait_for_voters()


@pytest.mark.slow
def test_node_responds_while_it_restores_the_store(installing):
    cluster, leader, follower, _ = installing(SlowStore)
    term = leader.status.term
    cluster.run_for(2.0)
    with cluster.client(timeout_s=1.0) as client:
        assert not client.status(follower.address).ready
    assert all(peer.active for peer in leader.status.peers)
    cluster.run_until(lambda: follower.logged(events.SnapshotInstalled))
    assert follower.status.term == term


# -- the leader limits what it keeps -----------------------------------------------------------------------------------


def peak_wal_bytes(cluster, leader, seconds: float) -> int:
    sizes = []
    for _ in range(round(seconds / 0.05)):
        cluster.run_for(0.05)
        sizes.append(leader.status.wal_bytes)
    return max(sizes)


@pytest.mark.slow
def test_kept_log_stays_within_its_budget(installing, monkeypatch):
    monkeypatch.setattr(kept_log, "KEPT_BYTES", 6 * MIB)
    cluster, leader, follower, _ = installing(SlowStore, keys=1)
    assert 5 * MIB < peak_wal_bytes(cluster, leader, 3.5) < 8 * MIB
    follower.state_machine.before_restore = lambda: None
    cluster.wait_for_voters()
    assert transfers(leader, follower) == 2


@pytest.mark.slow
def test_kept_log_never_fills_the_disk(installing):
    cluster, leader, _, _ = installing(SlowStore, keys=1, disk_bytes=12 * MIB)
    assert 4 * MIB < peak_wal_bytes(cluster, leader, 3.5) < 8 * MIB
    assert not leader.logged(events.DiskFull)
    assert not cluster.client_errors


@pytest.mark.slow
def test_kept_log_takes_no_memory(installing):
    """The simulator stops a node that exceeds its limit."""
    cluster, leader, follower, _ = installing(SlowStore, keys=1, memory_limit_bytes=12 * MIB)
    assert peak_wal_bytes(cluster, leader, 3.8) > 12 * MIB
    cluster.wait_for_voters()
    assert (transfers(leader, follower), dict(cluster.client_errors)) == (1, {})


def test_follower_that_loses_ground_gets_a_new_snapshot(simulate):
    """Otherwise it would have to replay up to a gigabyte of log for a few keys."""
    cluster = simulate(**SMALL_LOG)
    leader, follower = cluster[cluster.leader()], cluster[cluster.followers()[0]]
    cluster.set_bandwidth(follower.name, 2 * MIB)
    cluster.start_workload(steady(12 * MIB))
    cluster.run_until(lambda: transfers(leader, follower), within_s=6)
    assert leader.status.wal_bytes < 4 * MIB


def test_corrupt_kept_log_is_replaced_by_a_snapshot(installing):
    cluster, leader, follower, _ = installing(SlowStore, keys=1, restore_s=2.0)
    cluster.run_for(1.5)
    segments = sorted(path for path in leader.disk.files if path.suffix == ".log")
    for path in segments[2:6]:
        leader.disk.files[path].cached[100 * KIB] ^= 1
    follower.state_machine.before_restore = lambda: None
    cluster.wait_for_voters()
    cluster.check()
    assert transfers(leader, follower) == 2
    assert any("is corrupt" in message.text for message in leader.logged(events.Message))


# -- bulk writes -------------------------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize(("clients", "value_bytes"), [(12, 256 * KIB), nightly(130, 15 * KIB)])
def test_small_writes_and_locks_overtake_bulk_writes(simulate, clients, value_bytes):
    """The bulk writes need over a second on the links between the nodes, which they still keep busy."""
    cluster = simulate()
    for name in cluster.followers():
        cluster.set_bandwidth(name, 1.5 * MIB)
    term = cluster[cluster.leader()].status.term
    bulk = cluster.start_workload(Writes(clients=clients, value_bytes=value_bytes, keys=clients))
    small = cluster.start_workload(SmallWrites())
    with cluster.client() as client:
        store, lock = Store(client.engine), Lock(b"job", 1.5, client.host)
        run(store.engine, locking.acquire(lock, store, 0.0, 1.0))
        while bulk.steps < clients:
            run(store.engine, locking.renew(lock, store))
            assert lock.held
    assert small.steps > 2
    assert small.slowest_s < 0.7
    link = cluster.leader(), cluster.followers()[0]
    sent_bytes = cluster.network.sent_bytes[link]
    cluster.run_for(2.0)
    assert cluster.network.sent_bytes[link] - sent_bytes > 2.6 * MIB
    assert cluster[cluster.leader()].status.term == term


def test_slow_syncs_do_not_limit_bulk_writes_to_the_smallest_window(simulate):
    cluster = simulate(1)
    cluster["n1"].disk.extra_sync_s = 0.2
    bulk = cluster.start_workload(Writes(clients=32, value_bytes=256 * KIB, keys=32))
    cluster.run_for(1.5)
    cluster.wait_for_steps(bulk, 64, within_s=2.0)  # the smallest window would allow 10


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
