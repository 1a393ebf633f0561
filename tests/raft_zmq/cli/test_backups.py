"""A backup succeeds while a majority is healthy, and can be restored."""

from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from raft_zmq.cli import backup_source
from raft_zmq.cli.backup_files import download, save, save_to_folder
from raft_zmq.cli.data_directory import read_backup
from raftlab.simulation.nodes.run import run_seed
from tests.raft_zmq.node_status import STATUS

KEYS = 16


def dead(node, rng):
    node.kill()


def no_room_for_a_snapshot(node, rng):
    node.disk.capacity_bytes = node.disk.used_bytes + (1 << 20)


def hung_disk(node, rng):
    node.disk.is_hung = True


def damaged_snapshot(node, rng):
    (file,) = (file for path, file in node.disk.files.items() if path.suffix == ".snap")
    file.write(b"damage", rng.randrange(KEYS << 17))


def stream(client, file):
    file.write_bytes(b"".join(part.data for part in download(client)))


@pytest.mark.parametrize(("name", "back_up"), [("n1", save), ("n2", stream), ("n3", save)])
@pytest.mark.parametrize("fault", [dead, no_room_for_a_snapshot, hung_disk, damaged_snapshot])
def test_one_faulty_node_does_not_prevent_a_backup(simulate, tmp_path, fault, name, back_up):
    cluster = simulate()
    client = cluster.client()
    for number in range(KEYS):
        client.put(b"%d" % number, bytes(128 << 10))
    cluster.wait_until_equal()
    if fault is damaged_snapshot:
        client.snapshot(cluster[name].address)
    fault(cluster[name], cluster.random(f"{name}/{back_up.__name__}"))

    began_s = client.host.now_s()
    back_up(client, tmp_path / "backup")

    assert client.host.now_s() - began_s < 2 * backup_source.NEXT_FOLLOWER_S
    replica, _ = read_backup(tmp_path / "backup")
    assert len(replica.store) == KEYS


def test_older_backup_is_deleted_only_after_the_new_name_is_synced(simulate, tmp_path, monkeypatch):
    client = simulate().client()
    old, _ = save_to_folder(client, tmp_path, keep=1)
    synced = {}
    monkeypatch.setattr("raft_zmq.own_files.sync", lambda path: synced.update({path: set(path.glob("*"))}))

    new, _ = save_to_folder(client, tmp_path, keep=1)

    assert synced[tmp_path] == {old, new}
    assert not old.exists()


def test_snapshot_that_was_already_being_written_is_not_used(simulate, tmp_path):
    cluster = simulate()
    client = cluster.client()
    client.put(b"large", bytes(2 << 20))
    cluster.wait_until_equal()
    for node in cluster:
        node.disk.bytes_per_s = 1 << 20
        own = cluster.client()
        own.host.start_thread("snapshot", lambda own=own, node=node: own.snapshot(node.address, timeout_s=60))
    cluster.run_for(0.1)
    client.put(b"later", b"write")

    save(client, tmp_path / "backup")
    replica, _ = read_backup(tmp_path / "backup")
    assert len(replica.store) == 2


@pytest.mark.parametrize("keep", [1, 2])
def test_backup_with_a_future_date_displaces_no_newer_one(simulate, tmp_path, keep):
    client = simulate().client()
    folder = tmp_path / "kept"
    first, _ = save_to_folder(client, folder, keep)
    first.rename(folder / "20990101T000000Z.backup")

    newer = []
    for _ in range(keep):
        client.put(b"k", b"v")
        newer.append(save_to_folder(client, folder, keep)[0])
    assert sorted(folder.iterdir()) == newer


def test_backups_from_before_a_recovery_are_deleted_first(simulate, tmp_path):
    cluster, folder = simulate(1), tmp_path / "kept"
    save_to_folder(cluster.client(), folder, 2)
    cluster.kill("n1")
    cluster["n1"].start(recovers=True)
    cluster.wait_for_voters()

    newer = [save_to_folder(cluster.client(), folder, 2)[0] for _ in range(2)]

    assert sorted(folder.iterdir()) == newer


def test_leader_that_was_elected_again_must_confirm_its_commit_index():
    terms_and_indexes = [(1, 9), (2, 0), (2, 10)]
    statuses = [replace(STATUS, term=term, commit_index=index) for term, index in terms_and_indexes]

    assert backup_source._confirmed_leader(Mock(status=Mock(side_effect=statuses))).commit_index == 10


def test_snapshot_that_began_before_an_acknowledged_write_is_not_used(simulate, tmp_path):
    cluster = simulate(1)
    node = cluster["n1"]

    def delay_snapshot(call, path):
        if call == "fdatasync" and path.name.startswith("snapshot"):
            node.host.sleep(1.0)

    node.disk.before_call.append(delay_snapshot)
    administrator = cluster.client()
    administrator.host.start_thread("snapshot", lambda: administrator.snapshot(node.address))
    cluster.run_for(0.2)
    cluster.put(b"key", b"value")

    acknowledged = node.status.commit_index
    assert save(cluster.client(), tmp_path / "backup").index >= acknowledged


@pytest.mark.slow
def test_other_nodes_are_asked_again_while_one_hangs(simulate, tmp_path):
    cluster = simulate()
    client = cluster.client()
    client.put(b"large", bytes(KEYS << 17))
    cluster.wait_until_equal()
    hung, follower = cluster.followers()
    cluster[hung].disk.is_hung = True
    for name in (follower, cluster.leader()):
        client.snapshot(cluster[name].address)
        damaged_snapshot(cluster[name], cluster.random(name))

    began_s = client.host.now_s()
    save(client, tmp_path / "backup")
    assert client.host.now_s() - began_s < 2 * backup_source.LEADER_S


@pytest.mark.slow
def test_backup_does_not_wait_for_a_node_that_was_down_when_its_turn_came():
    assert not run_seed(73864).failure


@pytest.mark.parametrize("back_up", [save, stream])
def test_backup_omits_the_old_values_that_the_node_keeps_for_watches(simulate, tmp_path, back_up):
    cluster = simulate(1)
    client = cluster.client()
    after = client.get_prefix(b"").revision
    for key in (b"deleted", b"overwritten"):
        client.put(key, b"old secret" * 10_000)
    client.delete(b"deleted")
    client.put(b"overwritten", b"new")

    back_up(client, file := tmp_path / "backup")

    assert b"old secret" not in file.read_bytes()
    assert len(read_backup(file)[0].store) == 1
    assert cluster["n1"].node.parts.measures.backup_at_s
    cluster.kill("n1")
    cluster.start("n1")
    with client.watch(b"deleted", after=after) as watch:
        assert watch.next(timeout_s=5).value.startswith(b"old secret")
