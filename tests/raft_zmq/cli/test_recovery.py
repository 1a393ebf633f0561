"""A cluster continues after the loss of a majority of its disks: from the data of one node, or from a backup."""

import shlex
from functools import partial

import pytest

from raft_zmq import events
from raft_zmq.cli.backup_files import download
from raft_zmq.errors import RejectedError
from raft_zmq.storage.snapshot_file import meta_in
from raft_zmq.wire.client_messages import ReadSnapshot, SnapshotPart
from raft_zmq.wire.commands import Increment
from raftlab.simulation.nodes.cluster import CLIENTS
from raftlab.simulation.nodes.workloads import RandomOperations


def test_one_node_continues_after_the_loss_of_a_majority(simulate):
    """Its log has several messages' worth of entries, and a snapshot of the old cluster."""
    cluster = simulate(1)
    cluster.grow("n2")
    cluster.succeed("members", "add", "--learner", *cluster.start_outside("n3"))
    cluster.wait_until_equal()
    cluster.succeed("members", "promote", "n3")
    cluster.put(b"before", b"the snapshot")
    cluster.succeed("snapshot", "n2")
    for number in range(4):
        cluster.put(b"large %d" % number, bytes(1_000_000))
    cluster.put(b"key", b"acknowledged")
    cluster.wait_until_equal()
    cluster.kill("n2")
    cluster.wipe("n1", "n3")
    cluster["n2"].start(recovers=True)
    cluster.start(*cluster.nodes)
    cluster.wait_for_voters()
    cluster.kill("n2")
    assert (cluster.get(b"before"), cluster.get(b"key")) == (b"the snapshot", b"acknowledged")
    assert cluster.get(b"large 3") == bytes(1_000_000)


def test_nodes_with_old_data_stop_after_a_recovery(simulate):
    """Otherwise, two clusters would accept writes: the lost nodes are a majority of the old one."""
    cluster = simulate()
    cluster.put(b"key", b"old")
    cluster.wait_until_equal()
    cluster.kill("n1")
    cluster.put(b"key", b"by the old majority")
    cluster["n1"].start(recovers=True)
    cluster.run_until(lambda: [status.outdated for status in cluster.statuses().values()] == [False, True, True])
    assert cluster.get(b"key") == b"old"
    cluster.put(b"key", b"new")
    cluster.kill(*cluster.nodes)
    cluster.start("n2", "n3")  # they remember it
    assert cluster.raftctl("put", "key", "lost").failed(3, "restart the node with an empty one")
    assert "n2, n3: outdated data" in cluster.succeed("status")
    assert "outdated data" in cluster["n2"].logged(events.Message)[-1].text
    cluster.wipe("n2", "n3")
    cluster.start(*cluster.nodes)
    cluster.wait_for_voters()
    assert cluster.get(b"key") == b"new"


def test_a_cluster_continues_with_the_newest_data(simulate, tmp_path):
    """n1 was down for the last write. n3 has it, and the disks of the others are lost."""
    cluster = simulate(5)
    assert cluster.raftctl("recover", "--yes").failed(2, "does not need recovery")
    cluster.kill("n1")
    cluster.put(b"k", b"new")
    cluster.wait_until_equal("n2", "n3", "n4", "n5")
    cluster.kill("n3")
    cluster.wipe("n2", "n4", "n5")
    cluster.start(*cluster.nodes)
    asked = cluster.raftctl("recover")
    assert asked.failed(2, "To confirm, add --yes")
    assert "Empty disk: n2, n4, n5.\nOlder data: n1." in asked.output
    copy = shlex.split(asked.output.partition("To back up this data first: raftctl")[2])
    assert "Saved" in cluster.succeed(*copy[:-1], str(tmp_path / copy[-1]))
    assert "The cluster was recovered from n3." in cluster.succeed("recover", "--yes")
    cluster.wait_for_voters("n2", "n3", "n4", "n5")
    assert cluster.get(b"k") == b"new"
    assert "n1: outdated data" in cluster.succeed("status")


def test_new_disk_with_entries_is_no_part_of_a_majority(simulate):
    """The leader is lost after it has sent its log to the new disk, but before it could record that disk."""
    cluster = simulate()
    leader, replaced, intact = (cluster[name] for name in (cluster.leader(), *cluster.followers()))
    cluster.put(b"key", b"value")
    cluster.wait_until_equal()
    intact.kill()
    replaced.wipe()
    replaced.start()
    cluster.run_until(lambda: replaced.node and replaced.status.voters, "the new disk to receive entries")
    leader.kill()
    intact.start()
    cluster.run_for(5.0)
    assert cluster.current_leader() == ""
    cluster.succeed("recover", "--yes")
    assert cluster.get(b"key") == b"value"


@pytest.mark.parametrize("has_lost_witness", [False, True])
def test_old_copy_is_no_part_of_a_majority(simulate, has_lost_witness):
    """The leader is gone for good. If the witness then loses its disk too, the old copy is all that is left."""
    cluster = simulate()
    copied, witness = (cluster[name] for name in cluster.followers())
    cluster.put(b"key", b"old")
    cluster.wait_until_equal()
    old = copied.disk.copy_files()
    cluster.put(b"key", b"new")
    cluster.run_for(1.0)
    cluster.kill(*cluster.nodes)
    copied.disk.replace_files(old)
    cluster.start(copied.name, witness.name)
    cluster.run_for(5.0)
    assert (copied.status.stale_data, copied.status.ready, cluster.current_leader()) == (True, False, "")
    status = cluster.raftctl("status").output
    assert "No majority" in status
    assert f"Stale disk: {copied.name}." in status

    if has_lost_witness:
        witness.wipe()
        witness.start()
    cluster.succeed("recover", "--yes")
    assert cluster.get(b"key") == (b"old" if has_lost_witness else b"new")


@pytest.mark.parametrize(
    ("command", "error"),
    [(("recover", "--yes"), "does not need recovery"), (("restore", "-"), "n1 already has cluster data")],
)
def test_slow_node_does_not_count_as_lost(simulate, command, error):
    """`recover` and `restore` wait for it as long as `--timeout-s` allows."""
    cluster = simulate(1)
    cluster["n1"].pause()
    cluster.scheduler.at(4.0, cluster["n1"].resume)
    assert cluster.raftctl(*command).failed(2, error)


# -- backups -----------------------------------------------------------------------------------------------------------


@pytest.fixture
def file(tmp_path) -> str:
    return str(tmp_path / "cluster.backup")


def test_a_backup_restores_data_and_sessions(simulate, file):
    """A request of a client that is repeated after the restore still counts once."""
    cluster = simulate()
    client = cluster.client()
    command = client.open_session().next_command(Increment(b"counter", 5))
    assert client.send_command(command) == 5
    cluster.wait_for_steps(cluster.start_workload(RandomOperations()))
    cluster.succeed("backup", file)
    cluster.stop_workloads()
    client.put(b"later", b"lost")
    assert "can be restored: " in cluster.succeed("backup", "check", file)
    assert cluster.raftctl("restore", file).failed(2, "n1, n2, n3 already have cluster data")
    cluster.wipe(*cluster.nodes)
    cluster.start(*cluster.nodes)
    cluster.succeed("restore", file)
    cluster.wait_for_voters()
    cluster.kill("n1")  # the others have the data too
    assert cluster.client().send_command(command) == 5
    assert (cluster.get(b"counter"), cluster.get(b"later")) == (b"5", None)


@pytest.mark.parametrize("fault", ["wipe", "kill"])
def test_a_backup_is_complete_if_the_leader_restarts_before_it_reports_its_index(simulate, monkeypatch, fault):
    cluster = simulate()
    client, leader = cluster.client(), cluster[cluster.leader()]
    acknowledged = []

    def find_and_restart(**options):
        monkeypatch.undo()
        client.put(b"k", b"v")  # the followers do not know yet that this is committed
        acknowledged.append(leader.status.commit_index)
        getattr(leader, fault)()
        cluster.start(leader.name)
        return leader.address

    monkeypatch.setattr(client, "find_leader", find_and_restart)
    assert meta_in(next(download(client)).data).index >= acknowledged[0]


def test_two_clients_save_backups_at_the_same_time(simulate):
    """Each one reads its own snapshot to the end, although a newer one exists."""
    cluster = simulate(1)
    client, address = cluster.client(), cluster["n1"].address
    client.put(b"k", b"1")
    first = client.snapshot(address)
    client.ask(partial(ReadSnapshot, index=first, offset=0), SnapshotPart, address)
    client.put(b"k", b"2")
    second = client.snapshot(address)
    assert second > first
    for index in (second, first, second):
        assert client.ask(partial(ReadSnapshot, index=index, offset=1), SnapshotPart, address).data


def test_a_restore_creates_no_second_cluster(simulate, file):
    """n1 has lost its disk, and the command reaches only n1. The others have the data, and are down (rule 29)."""
    cluster = simulate()
    cluster.succeed("backup", file)
    cluster.kill("n2", "n3")
    cluster.wipe("n1")
    cluster.start("n1")
    assert cluster.raftctl("restore", file, knows=("n1",)).failed(1, "n2, n3 may have data")
    cluster.start("n2", "n3")
    cluster.wait_for_voters()


def test_last_node_saves_all_its_data(simulate, file):
    """Two of three nodes are gone, with a write that the last one has, but does not know to be committed."""
    cluster = simulate()
    leader, last, away = cluster.leader(), *cluster.followers()
    cluster.kill(away)
    cluster.client().put(b"k", b"newest")
    cluster.kill(leader)
    assert cluster[last].status.commit_index < cluster[last].status.last_log_index
    assert cluster.raftctl("backup", file).failed(3, "use `raftctl backup --node NODE FILE`")
    assert f"all data from {last} up to entry" in cluster.succeed("backup", f"--node={last}", file)
    other = simulate(1, start=False)
    other.run_for(cluster.now_s)  # each simulation has its own clock
    other.start("n1")
    other.succeed("restore", file)
    assert other.get(b"k") == b"newest"


def test_restore_without_a_machine_that_is_gone(simulate, file):
    """The error names the steps, and they work."""
    cluster = simulate()
    cluster.put(b"k", b"v")
    cluster.succeed("backup", file)
    cluster.wipe(*cluster.nodes)
    left = ("n1", "n2")
    cluster.start(*left)
    assert cluster.raftctl("restore", file).failed(3, "remove its node from `members`")
    cluster.kill(*left)
    for name in left:
        cluster[name].settings["members"] = ",".join(cluster[name].member for name in left)
    cluster.start(*left)
    cluster.succeed("restore", file, knows=left)
    assert cluster.get(b"k") == b"v"


# -- data directories that somebody deletes while the nodes run --------------------------------------------------------


def states(cluster) -> list[tuple[str, bool]]:
    return [(status.disk, status.ready) for status in cluster.statuses().values()]


def test_one_node_restarts_with_the_data_of_the_others(simulate):
    cluster = simulate()
    deleted = cluster.leader()
    cluster[deleted].disk.delete_directory()
    cluster.run_until(lambda: ("deleted", False) in states(cluster), "the node to notice it", within_s=1.5)
    assert f"Deleted data directory: {deleted}. Restart the node" in cluster.succeed("status")
    cluster.put(b"k", b"2")
    assert cluster.leader() != deleted
    cluster.kill(deleted)
    cluster.start(deleted)
    cluster.wait_for_voters()
    cluster.check()


def test_no_data_is_lost_while_the_nodes_run(simulate, file):
    """All directories are gone. The nodes must not exit, because only they have the data."""
    cluster = simulate(segment_bytes=1 << 16, snapshot_log_bytes=1 << 17)
    client = cluster.client()
    for number in range(30):
        client.put(b"%d" % number, bytes(10_000))
    for node in cluster:
        node.disk.delete_directory()
    cluster.run_for(2.0)
    assert states(cluster) == [("deleted", False)] * 3
    with pytest.raises(RejectedError, match="`raftctl status` shows why"):
        client.put(b"k", b"v")
    assert client.get(b"29") == bytes(10_000)
    assert "Back it up now with `raftctl backup FILE`" in cluster.succeed("status")
    cluster.succeed("backup", file)
    cluster.kill(*cluster.nodes)
    cluster.start(*cluster.nodes)
    cluster.succeed("restore", file)
    assert cluster.get(b"29") == bytes(10_000)


def test_only_old_backups_of_the_same_cluster_are_deleted(simulate, tmp_path):
    first, other, folder = simulate(), simulate(1), tmp_path / "backups"
    folder.mkdir()
    (folder / "my.backup").write_text("mine")
    for cluster, day in ((first, 1), (first, 2), (other, 3)):
        cluster.succeed("backup", str(folder / f"200001{day:02}T000000Z.backup"))
    for cluster in (first, other):
        cluster.succeed("backup", "--keep=2", str(folder))
    *old, _, _, mine = sorted(path.name for path in folder.iterdir())
    assert (old, mine) == (["20000102T000000Z.backup", "20000103T000000Z.backup"], "my.backup")


def test_recover_outlasts_a_lost_dns_query_for_the_survivor(simulate):
    cluster = simulate()
    cluster.kill("n2", "n3")
    cluster.partition([CLIENTS], ["n1"])
    assert cluster.raftctl("recover", "--yes").failed(2, "No response: n1, n2, n3.")

    cluster.scheduler.at(5.2, cluster.heal)

    assert "recovered from n1" in cluster.succeed("recover", "--yes")


def test_recover_outlasts_a_lost_dns_query_for_the_newer_survivor(simulate):
    cluster = simulate(5)
    cluster.kill("n1")
    cluster.succeed("put", "newest", "write")
    cluster.run_for(1)
    cluster.kill("n3", "n4", "n5")
    cluster.partition([CLIENTS, "n1"], ["n2"])
    cluster.start("n1")

    cluster.scheduler.at(5.2, cluster.heal)

    assert "recovered from n2" in cluster.succeed("recover", "--yes")
