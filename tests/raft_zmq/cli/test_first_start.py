"""After a mistake in a first start, `raftctl` and the log name the cause, and never ask to start a running node."""

import pytest

from raft_zmq import events
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.mismatches import left_out

INIT = ("init", "--yes")
INIT_MAJORITY = (*INIT, "--majority")


def started(simulate, **settings_of):
    cluster = simulate(start=False)
    for name, settings in settings_of.items():
        cluster[name].settings |= settings
    cluster.start(*cluster.nodes)
    return cluster


def messages(node):
    return [message.text for message in node.logged(events.Message)]


@pytest.mark.parametrize("groups", [(["n1"], ["n2"], ["n3"]), (["n1"], ["n2", "n3"])])
def test_closed_peer_ports(simulate, groups):
    cluster = simulate(start=False)
    cluster.partition(*groups)
    cluster.start(*cluster.nodes)
    assert cluster.raftctl(*INIT).failed(3, "peer ports")
    assert "peer ports" in cluster.succeed("status")
    assert f"cannot reach n2 at {cluster['n2'].ip}:" in messages(cluster["n1"])[-1]


def test_unfinished_first_election_is_not_lost_data(simulate):
    cluster = started(simulate)
    cluster.run_for(1)
    cluster.partition(["n1"], ["n2", "n3"])
    assert cluster.raftctl(*INIT).failed(3, "peer ports")
    assert cluster["n1"].status.voters
    assert "Not in a cluster: n1, n2, n3." in cluster.succeed("status")


@pytest.mark.parametrize(
    ("settings", "cause"),
    [
        ({"node_id": "n1"}, "responds as n1"),
        ({"node_id": "host"}, "responds as host"),
        ({"cluster_id": "other"}, "cluster_id: expected 'other'"),
    ],
)
def test_misconfigured_majority(simulate, settings, cause):
    cluster = started(simulate, n2=settings, n3=settings)
    ran = cluster.raftctl(*INIT)
    assert ran.failed(3, cause)
    assert "Start" not in str(ran)
    assert cause in cluster.succeed("status")


def test_misconfigured_minority(simulate):
    cluster = started(simulate, n3={"node_id": "host"})
    assert cluster.raftctl(*INIT).failed(3, "responds as host")
    cluster.succeed(*INIT_MAJORITY)
    status = cluster.succeed("status")
    assert "responds as host" in status
    assert "Start n3" not in status
    assert "members add" not in status
    cluster.run_for(5)
    assert "host is not in `members`" in messages(cluster["n3"])[-1]


def test_copied_id_does_not_hide_the_node_that_owns_it(simulate):
    cluster = started(simulate, n3={"node_id": "n2"})
    cluster.succeed(*INIT_MAJORITY)

    status = cluster.succeed("status")

    assert "responds as n2" in status
    assert "Empty disk" not in status


def test_one_closed_peer_port(simulate):
    cluster = simulate(start=False)
    cluster.partition(["n1", "n2"], ["n3"])
    cluster.start(*cluster.nodes)
    assert cluster.raftctl(*INIT).failed(3, "from n3. If all initial members are running, check")
    cluster.succeed(*INIT_MAJORITY)
    cluster.run_for(1)

    assert "peer ports" in cluster.succeed("status")


def test_slow_start_logs_each_change_once(simulate):
    cluster = simulate(start=False)
    for name in cluster.nodes:
        cluster.start(name)
        cluster.run_for(9)
    cluster.succeed(*INIT)
    cluster.kill("n3")
    cluster.run_for(9)
    _, *lines = messages(cluster["n1"])
    assert [line.count("cannot reach") for line in lines] == [2, 1, 0]


def test_different_members(simulate):
    cluster = simulate(start=False)
    cluster["n1"].settings["members"] = cluster["n1"].member
    for name in ("n2", "n3"):
        cluster[name].settings["members"] = f"{cluster['n2'].member},{cluster['n3'].member}"
    cluster.start(*cluster.nodes)
    client = cluster.client()
    leader_id = bootstrap(client, 5.0)
    assert left_out(client.engine.view, leader_id) == ["n2", "n3"]


def test_status_and_init_say_how_to_start_without_a_pending_node(simulate):
    cluster = simulate(start=False)
    cluster.start("n1", "n2")
    advice = "has never held data, run `raftctl init --majority`"
    assert cluster.raftctl(*INIT).failed(3, advice)
    assert advice in " ".join(cluster.raftctl("status").output.split())

    cluster.kill("n2")
    assert "--majority" not in cluster.raftctl(*INIT_MAJORITY).error
    cluster.start("n2")
    cluster.succeed(*INIT_MAJORITY)
