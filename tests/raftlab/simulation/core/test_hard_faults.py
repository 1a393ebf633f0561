"""Faults at the worst moment. test_faults.py has faults at random moments."""

import msgspec
import pytest

from raft_zmq.wire.client_messages import Done, Response
from raftlab.learning.lessons.cluster import ELECTION_S, LessonCluster
from raftlab.simulation.core import network
from raftlab.simulation.core.server import STAGES
from raftlab.simulation.core.world import World

LONG_S = 5 * ELECTION_S


def submit(cluster: LessonCluster, name: str) -> tuple[bytes, list[Response]]:
    """Send a client's command to a server. Returns the command and the list for its responses."""
    command, responses = cluster.command(), []
    cluster.world.servers[name].service.ask_for_client(command, is_read=False, respond=responses.append)
    return command, responses


def is_committed(responses: list[Response]) -> bool:
    return any(isinstance(response, Done) for response in responses)


def assert_stable(cluster: LessonCluster) -> None:
    """The leader keeps its term and commits commands quickly; after the faults have ended, all servers agree."""
    leader = cluster.leader()
    term = cluster.world.servers[leader].core.status().term
    until_s = cluster.world.now_s + LONG_S
    while cluster.world.now_s < until_s:
        _, responses = submit(cluster, leader)
        cluster.wait(0.1)
        assert is_committed(responses), f"{leader} committed nothing for 0.1 s"
        assert cluster.world.servers[leader].core.status().term == term
    cluster.world.heal()
    for server in cluster.world.servers.values():
        server.sync_s = (0.0, 0.0)
    cluster.one(len(cluster.names))


@pytest.mark.parametrize(
    ("servers", "partition"),
    [
        (5, network.ring),
        (3, network.bridge),
        (5, network.bridge),
        (3, lambda names: network.one_way(names[1], names, deaf=True)),
        (3, lambda names: network.one_way(names[1], names, deaf=False)),
    ],
    ids=["ring", "bridge of 3", "bridge of 5", "deaf follower", "mute follower"],
)
def test_partition_does_not_replace_a_connected_leader(servers, partition):
    """Thesis 9.6: the followers that do not hear the leader get no pre-votes."""
    cluster = LessonCluster(servers)
    cluster.one(servers)
    leader = cluster.leader()
    cluster.world.network.cut(partition([leader, *cluster.others(leader)]))
    assert_stable(cluster)
    assert cluster.leader() == leader


def test_only_connected_server_becomes_leader():
    """All others reach only this one, so the old leader must step down."""
    cluster = LessonCluster(5)
    cluster.one(5)
    hub = cluster.others(cluster.leader())[0]
    spokes = [name for name in cluster.names if name != hub]
    cluster.world.network.cut([(spoke, other) for spoke in spokes for other in spokes if spoke != other])
    cluster.world.run(until=lambda: cluster.leader() == hub, limit_s=LONG_S)
    assert_stable(cluster)


@pytest.mark.parametrize("fault", ["full", "failing_sync"])
def test_follower_with_failed_disk_acknowledges_nothing(fault):
    """Rule 25: the follower stops."""
    cluster = LessonCluster(3)
    cluster.one(3)
    leader = cluster.leader()
    (other, follower) = cluster.others(leader)
    cluster.disconnect(other)
    setattr(cluster.world.servers[follower].disk, fault, True)
    _, responses = submit(cluster, leader)
    cluster.wait(0.1)
    assert not cluster.world.servers[follower].up
    assert responses == []
    cluster.connect(other)
    cluster.one(2)
    cluster.world.servers[follower].disk.full = False
    cluster.restart(follower)
    cluster.one(3)


@pytest.mark.parametrize("stage", STAGES)
def test_crash_of_all_keeps_acknowledged_commands(stage):
    """All servers lose their unsynced writes at the same step of a round."""
    fates = set()
    for seed in range(4):
        cluster = LessonCluster(3, seed=seed, sync_s=(0.001, 0.003), snapshot_entries=4, trailing_entries=0)
        cluster.one(3)
        leader = cluster.leader()
        for server in cluster.world.servers.values():
            server.crash_at = stage
        submitted = [submit(cluster, leader) for _ in range(5)]
        cluster.wait(0.5)
        cluster.crash(*cluster.names)
        fates |= cluster.world.counts.keys() & {"kept_write", "lost_write", "torn_write"}
        cluster.restart(*cluster.names)
        cluster.one(3)
        committed = cluster.committed_commands()
        assert all(command in committed for command, responses in submitted if is_committed(responses))
    if stage == "written":
        assert fates == {"kept_write", "lost_write", "torn_write"}


def test_slow_follower_disk_does_not_delay_commits():
    cluster = LessonCluster(3)
    cluster.one(3)
    cluster.world.servers[cluster.others(cluster.leader())[0]].sync_s = (1.0, 1.0)
    assert_stable(cluster)


@pytest.mark.parametrize("sync_s", [(1.0, 1.0), (0.05, 0.8)], ids=str)
@pytest.mark.slow
def test_slow_disks_have_a_leader_within_ten_seconds(sync_s):
    """rule 32: at the start, and after the leader has failed"""
    for seed in range(20):
        world = World.cluster(3, seed=seed, sync_s=sync_s)
        world.run(until=world.leader, limit_s=10.0)
        world.run_for(5.0)
        world.crash(world.run(until=world.leader, limit_s=10.0).node_id)
        world.run(until=world.leader, limit_s=10.0)


def test_leader_with_a_slow_disk_is_replaced():
    cluster = LessonCluster(3)
    cluster.one(3)
    leader = cluster.leader()
    cluster.world.servers[leader].sync_s = (1.0, 1.0)
    submit(cluster, leader)
    cluster.world.run(until=lambda: any(each.node_id != leader for each in cluster.leaders()), limit_s=2 * ELECTION_S)
    assert_stable(cluster)


@pytest.fixture
def receiving() -> tuple[LessonCluster, str, str]:
    """A cluster, its leader, and a disconnected follower that has received a part of a snapshot."""
    cluster = LessonCluster(3, snapshot_entries=10, trailing_entries=0, chunk_bytes=10)
    cluster.one(3)
    leader = cluster.leader()
    follower = cluster.others(leader)[0]
    cluster.disconnect(follower)
    cluster.some(12, servers=2)
    cluster.wait(0.1)
    cluster.connect(follower)
    cluster.world.run(until=lambda: received_bytes(cluster, follower) >= 30)
    assert cluster.world.counts["snapshot_installed"] == 0
    cluster.disconnect(follower)
    return cluster, leader, follower


def received_bytes(cluster: LessonCluster, name: str) -> int:
    incoming = cluster.world.servers[name].core.state.snapshot_in
    return incoming.next_offset if incoming is not None else 0


def test_snapshot_transfer_resumes_after_a_partition(receiving):
    cluster, _, follower = receiving
    before = received_bytes(cluster, follower)
    cluster.wait(2 * ELECTION_S)
    offsets = []
    cluster.world.watchers.append(lambda server: offsets.append(received_bytes(cluster, follower)))
    cluster.connect(follower)
    cluster.world.run(until=lambda: cluster.world.counts["snapshot_installed"] == 1)
    assert min(offsets[:-1]) >= before
    cluster.one(3)


def test_newer_snapshot_replaces_a_damaged_one(receiving):
    cluster, leader, follower = receiving
    sender = cluster.world.servers[leader]
    damaged_index = sender.core.state.progress[follower].snapshot_index
    newest = sender.disk.snapshot
    damaged = msgspec.structs.replace(newest, data=bytes([*newest.data[:-1], newest.data[-1] ^ 1]))
    sender._snapshots[newest.index] = damaged  # the receiver detects it at the end of the transfer
    cluster.some(12, servers=2)
    cluster.connect(follower)
    cluster.one(3)
    assert cluster.world.counts["snapshot_installed"] == 1
    assert cluster.world.servers[follower].disk.snapshot.index > damaged_index
