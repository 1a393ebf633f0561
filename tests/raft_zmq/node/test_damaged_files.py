"""A running node finds a damaged file, reports it, and replaces it from memory."""

from functools import partial

import pytest

from raft_zmq import events
from raft_zmq.errors import RejectedError
from raft_zmq.node.damage_watch import SCRUB_INTERVAL_S
from raft_zmq.storage.snapshot_file import verify
from raft_zmq.wire.client_messages import ReadSnapshot, SnapshotPart
from raftlab.simulation.nodes.disk import DAMAGE_KINDS, FileDamage

KIB = 1 << 10
VALUE = bytes(200 * KIB)


def fill(cluster) -> None:
    with cluster.client() as client:
        for number in range(4):
            client.put(b"%d" % number, VALUE)


def damage(node, suffix: str, kind: str, offset: int, position: int = -1) -> str:
    path = sorted(path for path in node.disk.files if path.name.endswith(suffix))[position]
    node.disk.damage[node.disk.files[path]] = FileDamage(kind, offset)
    return path.name


def wait_for_repair(cluster, node, name: str) -> None:
    cluster.run_until(lambda: node.logged(events.FileRepaired), "the repair", SCRUB_INTERVAL_S + 10)
    assert [event.file for event in node.logged(events.FileDamaged)] == [name]
    assert not node.disk.damage.keys() & set(node.disk.files.values())
    assert node.status.damaged_files == ()


@pytest.fixture
def behind(simulate):
    """A cluster, its leader, and a stopped voter that needs the leader's snapshot."""
    cluster = simulate(trailing_entries=0)
    leader = cluster[cluster.leader()]
    follower = cluster[cluster.followers()[0]]
    follower.kill()
    fill(cluster)
    cluster.run_for(1.0)
    cluster.succeed("snapshot", leader.name)
    return cluster, leader, follower


@pytest.mark.parametrize("offset", [3, 500 * KIB])
@pytest.mark.parametrize("kind", DAMAGE_KINDS)
def test_follower_catches_up_although_the_snapshot_is_damaged(behind, kind, offset):
    cluster, leader, follower = behind
    name = damage(leader, ".snap", kind, offset)
    cluster.start(follower.name)

    cluster.check()
    wait_for_repair(cluster, leader, name)
    assert cluster.leader() == leader.name


def test_node_with_a_damaged_file_does_not_restart_for_a_recovery(behind):
    cluster, leader, follower = behind
    damage(leader, ".snap", "flipped", 500 * KIB)
    leader.disk.fill()
    cluster.start(follower.name)
    cluster.run_until(lambda: leader.status.damaged_files)
    cluster.kill(*cluster.followers())
    cluster.run_for(2.0)

    assert "a restart would lose its data" in cluster.raftctl("recover", "--yes").error


@pytest.mark.slow
def test_status_explains_a_voter_that_waits_for_a_repair(behind):
    cluster, leader, follower = behind
    name = damage(leader, ".snap", "flipped", 500 * KIB)
    leader.disk.fill()
    cluster.start(follower.name)
    cluster.run_for(6.0)

    status = cluster.succeed("status")
    assert f"tolerates no failures. {follower.name} cannot store new writes" in status
    assert "because the leader's snapshot is damaged" in status
    assert f"{leader.name}: damaged files ({name})" in status

    leader.disk.make_room()
    cluster.check()
    cluster.run_until(lambda: not leader.status.lagging, "the follower's acknowledgment", within_s=0.5)
    assert "tolerates 1 failure" in cluster.succeed("status")


@pytest.mark.parametrize("kind", DAMAGE_KINDS)
def test_damaged_snapshot_is_not_served_for_a_backup(simulate, kind):
    cluster = simulate(1)
    node = cluster["n1"]
    fill(cluster)
    with cluster.client() as client:
        index = client.snapshot(node.address)
        name = damage(node, ".snap", kind, 10 * KIB)
        with pytest.raises(RejectedError, match="the snapshot is damaged"):
            client.ask(partial(ReadSnapshot, index=index, offset=0), SnapshotPart, node.address)

        wait_for_repair(cluster, node, name)
        with pytest.raises(RejectedError, match="restart the backup"):
            client.ask(partial(ReadSnapshot, index=index, offset=256 * KIB), SnapshotPart, node.address)


def test_backup_of_the_only_node_survives_a_damaged_snapshot(simulate, tmp_path):
    cluster = simulate(1)
    fill(cluster)
    cluster.succeed("snapshot", "n1")
    damage(cluster["n1"], ".snap", "flipped", 500 * KIB)

    cluster.succeed("backup", str(tmp_path / "backup"))
    assert cluster["n1"].logged(events.FileDamaged)
    assert verify(tmp_path / "backup").index == cluster["n1"].status.commit_index


@pytest.mark.parametrize(("suffix", "position"), [(".snap", 0), (".log", -2), (".log", -1), ("identity.json", 0)])
@pytest.mark.parametrize("kind", DAMAGE_KINDS)
def test_idle_node_repairs_a_file_that_nobody_reads(simulate, kind, suffix, position):
    cluster = simulate(1, segment_bytes=256 * KIB)
    node = cluster["n1"]
    cluster.succeed("snapshot", node.name)
    fill(cluster)
    wait_for_repair(cluster, node, damage(node, suffix, kind, 20, position))
    cluster.put(b"later", b"value")

    node.cut_power()
    cluster.start(node.name)
    assert cluster.get(b"3") == VALUE
    assert cluster.get(b"later") == b"value"


def test_emptied_directory_is_left_alone(simulate):
    cluster = simulate(1)
    node = cluster["n1"]
    node.disk.replace_files({})
    cluster.run_for(SCRUB_INTERVAL_S + 10)
    assert node.status.disk == "deleted"
    assert not node.disk.files
    assert not node.logged(events.FileDamaged)


def test_deleted_current_segment_is_repaired_without_waiting_for_the_scrub(simulate):
    cluster = simulate(1)
    node = cluster["n1"]
    fill(cluster)
    del node.disk.files[max(path for path in node.disk.files if path.suffix == ".log")]

    cluster.run_until(lambda: node.logged(events.FileRepaired), "the repair", 5)
    cluster.put(b"later", b"value")
    node.cut_power()
    cluster.start(node.name)
    assert cluster.get(b"3") == VALUE
