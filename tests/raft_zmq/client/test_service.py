"""Clients that know only the Service, which leads each new connection to a random ready node."""

from unittest.mock import Mock

import pytest

from raft_zmq import NotDoneError
from raft_zmq.errors import SettingsError
from raft_zmq.observability.probe import GRACE_S
from raftlab.simulation.nodes.cluster import CLIENTS
from raftlab.simulation.nodes.service import PERIOD_S
from tests.raft_zmq.client.programs import Async, Blocking
from tests.support.sampling import sweep

KIB = 1 << 10


@pytest.fixture
def cluster(simulate):
    cluster = simulate()
    cluster.start_service()
    return cluster


def pause(node):
    """Stall the process, which then completes no handshake."""
    node.pause()


def hang_disk(node):
    """Stall the loop at its next write. The node still completes handshakes."""
    node.disk.is_hung = True


def lead_connections_to(cluster, *names):
    """Choose the nodes of the next connections. The last one gets all further ones."""
    ips = (cluster[name].ip for name in names)
    (service_ip,) = cluster.network.balancers
    cluster.network.balancers[service_ip] = lambda: next(ips, cluster[names[-1]].ip)


def hide_nodes(cluster):
    """Let clients reach only the Service, as from outside Kubernetes."""
    connect = cluster.network.connect

    def connect_unless_hidden(machine, address):
        is_hidden = machine.name == CLIENTS and address != cluster.service.address
        return None if is_hidden else connect(machine, address)

    cluster.network.connect = connect_unless_hidden


def open_connections(cluster):
    return sum(stream.link[0] == CLIENTS for stream in cluster.network.streams)


def failures_of_new_clients(cluster, kind):
    programs = [kind(cluster) for _ in range(100)]
    writes = [program.start(program.client.put, b"color", b"red") for program in programs]
    return [write.outcome for write in writes if isinstance(write.wait(10), Exception)]


def test_stalled_node_stays_in_the_service_for_the_grace_period(cluster):
    cluster["n1"].pause()
    cluster.run_for(GRACE_S)
    assert "n1" in cluster.service.ready

    cluster.run_for(2 * PERIOD_S)
    assert "n1" not in cluster.service.ready

    cluster["n1"].resume()
    cluster.run_until(lambda: "n1" in cluster.service.ready)


@pytest.mark.parametrize("kind", sweep([Blocking, Async], Blocking))
@pytest.mark.parametrize("stall", [pause, hang_disk])
@pytest.mark.parametrize("role", ["follower", "leader"])
def test_99_of_100_new_clients_write_while_a_node_is_stalled(cluster, role, stall, kind):
    stall(cluster[cluster.leader() if role == "leader" else cluster.followers()[0]])

    assert len(failures_of_new_clients(cluster, kind)) <= 1
    assert len(cluster.service.ready) == 3


@pytest.mark.slow
def test_99_of_100_new_clients_write_from_outside(cluster):
    hide_nodes(cluster)
    cluster[cluster.leader()].pause()

    assert len(failures_of_new_clients(cluster, Blocking)) <= 1


@pytest.mark.parametrize("command", ["put color red", "status", "members list", "log n1", "transfer n2"])
def test_raftctl_reaches_the_stalled_node_six_times(cluster, command):
    cluster.transfer("n1")
    cluster["n3"].pause()
    lead_connections_to(cluster, *["n3"] * 6, "n2")

    cluster.succeed(*command.split())


def test_client_of_a_healthy_cluster_connects_once(cluster):
    client = cluster.client()
    for _ in range(3):
        client.survey()
        client.put(b"color", b"red")
        cluster.run_for(1)

    assert cluster.service.connections == 1


def test_client_on_a_slow_link_connects_once(simulate):
    cluster = simulate(1)
    cluster.start_service()
    cluster.network.latency_s = (0.4, 0.4)

    cluster.client().status(cluster.service.address)

    assert cluster.service.connections == 1


def test_client_that_reaches_members_opens_no_spare(cluster):
    stalled = cluster.followers()[0]
    lead_connections_to(cluster, stalled)
    client = cluster.client()
    client.survey()
    before = open_connections(cluster)

    cluster[stalled].pause()
    client.survey()

    assert open_connections(cluster) == before


def test_slow_handshake_is_kept_beside_one_spare(cluster):
    slow, stalled = cluster.followers()
    cluster[slow].pause()
    cluster[stalled].pause()
    lead_connections_to(cluster, slow, stalled)

    program = Blocking(cluster)
    request = program.start(program.client.status, cluster.service.address)
    cluster.run_for(3.3)
    assert open_connections(cluster) == 2

    cluster[slow].resume()
    assert request.wait().node_id == slow
    assert open_connections(cluster) == 1


def test_no_spare_is_replaced_before_it_has_reached_a_node(cluster):
    """Its DNS lookup may be slow, and further lookups would block the first connection too."""
    stalled, down = cluster.followers()
    cluster[stalled].pause()
    cluster[down].kill()
    lead_connections_to(cluster, stalled, down)

    program = Blocking(cluster)
    program.start(program.client.get, b"color")
    cluster.run_for(1)
    sockets = list(program.host.sockets.sockets)
    cluster.run_for(3)

    assert list(program.host.sockets.sockets) == sockets


def test_slow_request_is_not_lost_to_an_earlier_spare(cluster):
    slow, other = (cluster[name] for name in cluster.followers())
    slow.pause()
    other.pause()
    slow.disk.sync_s = (0.5, 0.5)
    lead_connections_to(cluster, slow.name, other.name)
    cluster.scheduler.at(0.7, slow.resume)
    cluster.scheduler.at(0.9, other.resume)

    assert cluster.client(timeout_s=30).snapshot(cluster.service.address) > 0


def test_request_of_a_lost_connection_does_not_prevent_spares(simulate):
    cluster = simulate(5)
    cluster.start_service()
    hide_nodes(cluster)
    lost, stalled, healthy, _ = cluster.followers()
    hang_disk(cluster[stalled])
    lead_connections_to(cluster, lost, *[stalled] * 4, healthy)
    client = cluster.client()
    client.put(b"color", b"red")

    cluster[lost].pause()
    cluster.scheduler.at(0.05, cluster[lost].kill)

    assert client.get(b"color") == b"red"


def test_spares_become_rare_in_a_long_stall(cluster):
    for node in cluster:
        node.pause()
    with pytest.raises(NotDoneError):
        cluster.client(timeout_s=10).get(b"color")

    assert cluster.service.connections < 15  # every 0.5 s, there would be 20


def test_spares_stay_rare_after_the_first_handshake_has_timed_out(cluster):
    lead_connections_to(cluster, "n1")
    cluster["n1"].pause()
    (service_ip,) = cluster.network.balancers
    balancer = cluster.network.balancers[service_ip] = Mock(wraps=cluster.network.balancers[service_ip])

    with pytest.raises(NotDoneError):
        cluster.client(timeout_s=60).get(b"color")

    assert balancer.call_count < 45  # if the backoff began again every 10 s, there would be about 70


def test_search_for_an_unknown_node_ends_at_the_given_timeout(cluster):
    for node in cluster:
        node.pause()
    began_s = cluster.now_s

    with pytest.raises(SettingsError):
        cluster.client().address_of("n1", timeout_s=0.5)

    assert cluster.now_s - began_s < 1


def test_connection_with_a_large_response_is_kept(cluster):
    """The status requests wait behind the response, so a spare would always be faster."""
    value = bytes(300 * KIB)
    cluster.put(b"large", value)
    hide_nodes(cluster)
    for node in cluster:
        cluster.network.set_bandwidth(node.name, CLIENTS, 100 * KIB)

    assert cluster.client().get(b"large") == value


def test_error_names_the_handshake_instead_of_the_majority(cluster):
    stalled = cluster.followers()[0]
    cluster[stalled].pause()
    lead_connections_to(cluster, stalled)

    with pytest.raises(NotDoneError, match="did not complete the handshake") as raised:
        cluster.put(b"color", b"red")
    assert "majority" not in str(raised.value)


def test_error_names_a_majority_that_is_down(cluster):
    cluster.kill(*cluster.followers())
    cluster.run_for(1)

    with pytest.raises(NotDoneError, match="Check that a majority"):
        cluster.put(b"color", b"red")
