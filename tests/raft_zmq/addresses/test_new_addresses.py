"""Nodes find each other again at new addresses (rule 37), and one reachable node is enough for a client."""

import pytest

from raft_zmq import events
from raft_zmq.addresses import duplicates
from raft_zmq.cli.backup_files import save
from raftlab.simulation.nodes.cluster import CLIENTS


def name_new_addresses(cluster, *names: str) -> None:
    """Let the settings of these nodes name the present addresses of all nodes."""
    for name in names:
        cluster[name].settings["members"] = ",".join(node.member for node in cluster)


def wait_for_addresses(cluster) -> None:
    """Wait until every node names the present addresses, including that of the leader."""
    expected = {node.name: node.address for node in cluster}

    def are_known() -> bool:
        return all(
            node.status.client_addresses == expected
            and node.status.leader_address == expected.get(node.status.leader_id)
            for node in cluster
        )

    cluster.run_until(are_known, "the new addresses on all nodes")


@pytest.mark.parametrize("informed", [("n1", "n2", "n3"), ("n1",)], ids=["all know it", "one knows it"])
def test_all_nodes_move_while_the_cluster_is_off(simulate, informed):
    """The settings of the other nodes still name the old addresses, including their own."""
    cluster = simulate()
    cluster.put(b"key", b"before")
    cluster.kill(*cluster.nodes)
    for name in cluster.nodes:
        cluster.move(name)
    name_new_addresses(cluster, *informed)
    cluster.start(*cluster.nodes)
    wait_for_addresses(cluster)
    cluster.kill("n1")
    assert cluster.get(b"key") == b"before"


def test_replaced_machine_joins_by_itself(simulate):
    """It has the same name and a new address, first with its old disk, and then with a new one."""
    cluster = simulate()
    for end in (cluster["n3"].kill, cluster["n3"].wipe):
        end()
        cluster.move("n3")
        name_new_addresses(cluster, "n3")
        cluster.start("n3")
        cluster.wait_for_voters()
        wait_for_addresses(cluster)
    cluster.kill("n1")
    cluster.put(b"key", b"after")


def test_status_does_not_count_a_node_whose_old_process_still_runs(simulate):
    cluster = simulate()
    cluster.transfer("n1")
    moved = cluster.add_node("moved")
    moved.settings |= {"node_id": "n2", "address": moved.ip}
    moved.observers.clear()  # the invariants assume one process per name
    moved.start()
    cluster.run_for(10)

    for _ in range(20):  # the others use either process for ever longer periods
        cluster.run_for(3.3)
        shown = cluster.succeed("status")
        assert "tolerates no failures" in shown
        assert f"Duplicate node: n2 runs at {cluster['n2'].ip}:6001 and at {moved.ip}:6001." in shown

    moved.kill()
    cluster.run_for(duplicates.WINDOW_S)
    assert "3 of 3 voters responding. The cluster tolerates 1 failure. Data" in cluster.succeed("status")


def test_restart_with_an_outdated_address_is_no_duplicate(simulate):
    cluster = simulate()
    cluster.kill("n3")
    cluster.move("n3")
    name_new_addresses(cluster, "n1", "n2")
    cluster.kill("n1", "n2")
    for _ in range(2):
        cluster.start(*cluster.nodes)
        wait_for_addresses(cluster)
        assert [node.status.duplicates for node in cluster] == [{}] * 3
        cluster.run_for(duplicates.WINDOW_S)
        cluster.kill("n3")


def test_other_nodes_join_a_recovered_cluster(simulate):
    """They have lost their disks, and all nodes have new addresses."""
    cluster = simulate()
    cluster.put(b"key", b"before")
    cluster.wait_until_equal()
    cluster.kill("n1")
    cluster.wipe("n2", "n3")
    for name in cluster.nodes:
        cluster.move(name)
    name_new_addresses(cluster, *cluster.nodes)
    cluster["n1"].start(recovers=True)
    cluster.start(*cluster.nodes)
    cluster.wait_for_voters()
    cluster.kill("n1")
    assert cluster.get(b"key") == b"before"


def test_swapped_addresses_lead_to_the_wrong_nodes(simulate):
    """Two pods swap their IP addresses, while the others still have the old ones in their DNS cache for two seconds."""
    cluster = simulate()
    routes, n2, n3 = cluster.network.routes, cluster["n2"], cluster["n3"]
    routes[n2.ip], routes[n3.ip] = n3.machine, n2.machine
    for name in cluster.nodes:
        cluster.network.reset_connections(name)
    cluster.run_for(2.0)
    assert any("other_node" in event.reason for event in cluster["n1"].logged(events.PeerRejected))
    routes[n2.ip], routes[n3.ip] = n2.machine, n3.machine  # the connections stay
    cluster.wait_for_voters()
    cluster.kill("n1")
    cluster.put(b"key", b"without n1")


def client_that_reaches_only(cluster, reached: str):
    """As through `kubectl port-forward`."""
    cluster.partition([CLIENTS], [name for name in cluster.nodes if name != reached])
    return cluster.client(reached)


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_one_reachable_node_is_enough(simulate, role):
    cluster = simulate()
    leader = cluster.leader()
    reached = leader if role == "leader" else cluster.followers()[0]
    client = client_that_reaches_only(cluster, reached)
    client.put(b"through", reached.encode())
    assert client.get(b"through") == reached.encode()
    assert [node.status is not None for node in client.survey()] == [True] * 3
    assert client.status().node_id == leader
    assert client.log(client.address_of(cluster.followers()[1]), 1)[0].index == 1


@pytest.mark.parametrize("node", ["", "n2"], ids=["of the cluster", "of another node"])
@pytest.mark.parametrize("reached", ["n1", "n3"])
def test_one_reachable_node_is_enough_for_a_backup(simulate, tmp_path, reached, node):
    cluster = simulate()
    cluster.put(b"key", b"value")
    cluster.run_for(1.0)
    client = client_that_reaches_only(cluster, reached)
    began_s = cluster.now_s

    assert save(client, tmp_path / "backup", node).index > 1
    assert cluster.now_s - began_s < 3


def test_forwarded_requests_follow_the_leader(simulate):
    cluster = simulate()
    client = client_that_reaches_only(cluster, cluster.followers()[0])
    for name in (*reversed(cluster.followers()), cluster.leader()):
        assert client.transfer(name) == name
        client.put(b"key", name.encode())
        assert (client.get(b"key"), cluster.leader()) == (name.encode(), name)
