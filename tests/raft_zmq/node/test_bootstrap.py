"""A cluster starts once, whatever is lost afterwards and in whatever order its nodes return (rules 15, 29, 30)."""

import pytest

from raft_zmq import events
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.errors import NotDoneError


def grown_from_one_node(simulate):
    """The settings of n1 name only itself. It has lost its disk, and the other two nodes are down."""
    cluster = simulate(1)
    cluster.put(b"precious", b"yes")
    cluster.grow("n2", "n3")
    cluster.kill(*cluster.nodes)
    cluster.wipe("n1")
    cluster.start("n1")
    return cluster


def test_initial_node_with_lost_disk_creates_no_cluster(simulate):
    cluster = grown_from_one_node(simulate)
    assert cluster.raftctl("put", "precious", "no").failed(3, "No response from a leader")
    assert cluster.raftctl("init", "--yes").failed(3, "Start n2, n3")
    assert cluster["n1"].status.voters == ()
    cluster.start("n2", "n3")
    cluster.wait_for_voters()
    for leader in cluster.nodes:
        cluster.transfer(leader)
        assert cluster.get(b"precious") == b"yes"
    cluster.check()


def test_init_with_the_initial_settings_asks_first(simulate):
    """A configuration made from these settings names only n1, so `raftctl init` does not miss the other nodes."""
    cluster = grown_from_one_node(simulate)
    assert cluster.raftctl("init", knows=("n1",)).failed(2, "If this cluster has never run before")
    assert cluster["n1"].status.voters == ()
    cluster.succeed("init", "--yes", knows=("n1",))
    cluster.start("n2", "n3")
    assert "Two clusters: " in cluster.succeed("status")


def test_init_never_replaces_a_cluster_without_majority(simulate):
    cluster = simulate()
    cluster.kill("n3")
    cluster.wipe("n1", "n2")
    cluster.start(*cluster.nodes)
    assert cluster.raftctl("init", "--yes").failed(3, "n3 holds data from a cluster")
    cluster.scheduler.at(0.5, cluster.kill, "n3")  # after it has responded
    with pytest.raises(NotDoneError):
        bootstrap(cluster.client(), 5.0)
    assert cluster["n1"].status.voters == cluster["n2"].status.voters == ()


def test_init_waits_for_the_last_one(simulate):
    """A reinstalled chart finds two empty disks before the node with data starts."""
    cluster = simulate()
    cluster.kill("n3")
    cluster.wipe("n1", "n2")
    cluster.start("n1", "n2")
    init = ("init", "--yes")
    assert cluster.raftctl(*init).failed(3, "Start n3: a node that does not respond may hold")
    cluster.start("n3")
    assert cluster.raftctl(*init).failed(3, "n3 holds data from a cluster")
    assert cluster["n1"].status.voters == cluster["n2"].status.voters == ()
    cluster.wipe("n3")
    cluster.start("n3")
    cluster.succeed(*init)


@pytest.mark.parametrize("known", [("n1",), ("n1", "n2")], ids=" ".join)
def test_init_waits_for_a_node_that_the_client_does_not_know(simulate, known):
    """As through a Service or a forwarded port."""
    cluster = simulate()
    cluster.kill("n3")
    cluster.wipe("n1", "n2")
    cluster.start("n1", "n2")
    assert cluster.raftctl("init", "--yes", knows=known).failed(3, "no report of an empty disk has arrived from n3")
    assert cluster["n1"].status.voters == cluster["n2"].status.voters == ()

    cluster.wipe("n3")
    cluster.start("n3")
    cluster.succeed("init", "--yes", knows=known)


def test_a_majority_of_the_initial_members_is_enough_on_request(simulate):
    """Rule 30: the third one starts later, and becomes a voter by itself."""
    cluster = simulate(start=False)
    cluster.start("n1", "n2")
    cluster.succeed("init", "--yes", "--majority")
    cluster.put(b"key", b"value")
    cluster.start("n3")
    cluster.wait_for_voters()
    cluster.kill("n1")
    assert cluster.get(b"key") == b"value"


@pytest.mark.parametrize(
    ("moment", "victim"), [(events.BecameCandidate, "n2"), (events.BecameLeader, "n2"), (events.BecameLeader, "n1")]
)
def test_disk_lost_during_the_first_election_is_replaced(simulate, moment, victim):
    """Rule 15: the first configuration may name the lost disk."""
    cluster = simulate(start=False)

    def lose_disk(node, event):
        if (
            isinstance(event, moment)
            and len(node.logged(moment)) == len(cluster[victim].logged(events.NodeStarted)) == 1
        ):
            cluster.scheduler.at(0.0, cluster[victim].wipe)
            cluster.scheduler.at(0.3, cluster[victim].start)

    cluster["n1"].observers.append(lose_disk)
    cluster.start(*cluster.nodes)
    cluster.succeed("init", "--yes")
    cluster.wait_for_voters()
    assert len({start.incarnation for start in cluster[victim].logged(events.NodeStarted)}) == 2
    cluster.kill("n3")
    cluster.put(b"key", b"with its vote")


def test_node_with_an_address_joins_by_itself(simulate):
    """As a pod does after `kubectl scale`."""
    cluster = simulate()
    new = cluster.add_node("n4")
    new.settings["address"] = new.ip
    cluster.start("n4")
    cluster.wait_for_voters("n1", "n2", "n3", "n4")
    assert "Not a member of any cluster yet" in new.logged(events.Message)[0].text


def test_clusters_of_the_same_name_do_not_mix(simulate):
    """A node with the disk of the second cluster comes up at the address of a node of the first."""
    first, second = simulate(), simulate()
    for cluster, value in ((first, b"first"), (second, b"second")):
        cluster.put(b"key", value)
        cluster.wait_until_equal()
    first.kill("n3")
    first["n3"].disk.replace_files(second["n3"].disk.copy_files())
    first.start("n3")
    first.run_until(lambda: first["n3"].logged(events.ForeignCluster), "n3 to notice the other cluster")
    first.put(b"key", b"still first")
    assert first.get(b"key") == b"still first"
    assert not first["n3"].status.ready


def test_old_copy_of_a_disk_is_detected(simulate):
    """Rule 34: the node restarts with an empty disk by itself, and the cluster tolerates the next failure."""
    cluster = simulate()
    victim, other = (cluster[name] for name in cluster.followers())
    before, old = victim.status.incarnation, victim.disk.copy_files()
    cluster.put(b"key", b"acknowledged")
    cluster.wait_until_equal()
    victim.kill()
    victim.disk.replace_files(old)
    victim.start()
    cluster.run_until(lambda: victim.logged(events.SyncedEntriesLost), "the node to find out")
    cluster.wait_for_voters()
    assert victim.status.incarnation != before
    other.kill()
    assert cluster.get(b"key") == b"acknowledged"


def test_committed_data_survives_an_unnoticed_disk_loss(simulate):
    """The majority that accepts new writes lacks an old one: a node was down, and the other has an old disk."""
    cluster = simulate()
    intact, victim, behind = (cluster[name] for name in (cluster.leader(), *cluster.followers()))
    behind.kill()
    old = victim.disk.copy_files()
    for _ in range(10):  # more entries than the other nodes append later
        cluster.put(b"key", b"acknowledged")
    cluster.kill(intact.name, victim.name)
    victim.disk.replace_files(old)
    for node in cluster:
        node.observers.clear()  # the nodes now break State Machine Safety
    cluster.start(victim.name, behind.name)
    cluster.put(b"key", b"new")
    intact.start()
    assert "Stop writing" in str(cluster.run_until(lambda: intact.error, "the node with the write to stop"))
    assert intact.logged(events.CommittedEntryConflict)


def test_wiped_founder_rejoins_through_an_unknown_leader(simulate):
    """Rule 15: the settings of an initial member name only initial members, but the leader was added later."""
    cluster = simulate()
    cluster.grow("n4")
    cluster.transfer("n4")
    cluster.wipe("n1")
    cluster.start("n1")
    cluster.wait_for_voters()
    assert cluster.leader() == "n4"
    cluster.check()


def test_half_of_the_nodes_are_not_enough(simulate):
    cluster = simulate(2, start=False)
    cluster.start("n1")

    ran = cluster.raftctl("init", "--yes", "--majority")

    assert ran.failed(3, "Start n2")
    assert "Enough nodes respond" not in str(ran)
    assert cluster["n1"].status.voters == ()
