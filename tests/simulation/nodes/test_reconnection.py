"""A restarted node is ready only once it could form a quorum with each running voter."""

import math

import pytest

from raft_zmq.observability.probe import ReadinessProbe
from raft_zmq.transport.peer_link import PeerLink

DNS_CACHE_S = 30.0


def keep_stale_address(cluster, node, peer, seconds=math.inf):
    """Make the node's new connections to the peer fail. The peer can still connect to the node."""
    connect, until_s = cluster.network.connect, cluster.now_s + seconds

    def connect_unless_stale(machine, address):
        is_stale = machine is node.machine and address.startswith(f"{peer.ip}:") and cluster.now_s < until_s
        return None if is_stale else connect(machine, address)

    cluster.network.connect = connect_unless_stale


def restart(cluster, node):
    node.kill()
    cluster.run_for(0.5)
    cluster.start(node.name)


def wait_until_ready(cluster, node, within_s):
    cluster.run_until(lambda: node.status.ready, f"{node.name} to be ready", within_s=within_s)


@pytest.fixture
def cluster(simulate):
    return simulate()


@pytest.fixture
def followers(cluster):
    return [cluster[name] for name in cluster.followers()]


@pytest.mark.parametrize("stale_s", [3.0, DNS_CACHE_S])
@pytest.mark.parametrize("direction", [list, reversed], ids=["outgoing", "incoming"])
def test_leader_can_stop_once_the_restarted_node_is_ready(cluster, followers, direction, stale_s):
    leader = cluster[cluster.leader()]
    keep_stale_address(cluster, *direction(followers), stale_s)
    restart(cluster, followers[0])
    wait_until_ready(cluster, followers[0], within_s=stale_s + 1)

    stopped_s = cluster.now_s
    leader.stop()
    cluster.run_until(lambda: leader.host is None)
    cluster.put(b"key", b"value")

    assert cluster.now_s - stopped_s < 1


def test_node_names_the_voter_that_it_waits_for_and_finally_gives_up(cluster, followers):
    node, other = followers
    keep_stale_address(cluster, other, node)
    restart(cluster, node)
    cluster.run_for(2)

    reason = f"waiting for a connection in both directions with {other.name}"
    assert f"{node.name}: {reason}" in cluster.succeed("status")
    assert reason in str(ReadinessProbe(lambda: node.status).respond(""))

    wait_until_ready(cluster, node, within_s=34)
    assert reason not in cluster.succeed("status")


@pytest.mark.parametrize("state", ["running", "down", "cut off"])
def test_only_a_half_connected_voter_delays_readiness(cluster, followers, state):
    node, other = followers
    if state == "down":
        other.kill()
    if state == "cut off":
        cluster.partition([other.name], [node.name])

    restart(cluster, node)

    wait_until_ready(cluster, node, within_s=1)


def test_old_version_that_never_greets_does_not_delay_readiness(cluster, followers, monkeypatch):
    monkeypatch.setattr(PeerLink, "greet", lambda *_: None)

    restart(cluster, followers[0])

    wait_until_ready(cluster, followers[0], within_s=1)


def test_voter_that_stops_before_the_first_election_does_not_delay_readiness(simulate):
    cluster = simulate(nodes=5)
    cluster.kill(*cluster.nodes)
    cluster.start("n1", "n2")
    cluster.run_for(1)
    cluster.kill("n2")
    cluster.run_for(0.5)

    assert cluster["n1"].status.awaited_voters == ()


def test_ready_node_stays_ready_while_the_next_one_reconnects(cluster, followers):
    """Kubernetes would otherwise replace both at once."""
    node, other = followers
    keep_stale_address(cluster, node, other)
    restart(cluster, other)
    cluster.run_for(2)

    assert (node.status.ready, other.status.ready) == (True, False)


def test_leader_does_not_wait_because_clients_need_a_ready_node(cluster, followers):
    node, other = followers
    keep_stale_address(cluster, other, node)
    restart(cluster, node)
    cluster.run_for(2)

    cluster.succeed("transfer", node.name)

    wait_until_ready(cluster, node, within_s=0.5)
