"""A client retries quickly only while somebody waits, and is no slower for it. Each attempt costs a DNS lookup."""

import pytest

from raftlab.simulation.nodes.cluster import CLIENTS
from raftlab.simulation.nodes.zeromq import Dealer
from tests.raft_zmq.client.programs import Async, Blocking

IDLE_S = 5
ROUND_TRIPS_S = 0.05


@pytest.fixture
def cluster(simulate):
    return simulate()


@pytest.fixture(params=[Blocking, Async])
def program(request, cluster):
    return request.param(cluster)


def attempts_within(cluster, seconds):
    machines = []
    connect = cluster.network.connect
    cluster.network.connect = lambda machine, address: machines.append(machine.name) or connect(machine, address)
    cluster.run_for(seconds)
    return machines.count(CLIENTS)


def use_in_many_threads(program):
    program.cluster.partition([CLIENTS], program.cluster.nodes)  # so that the calls overlap
    calls = [program.start(program.client.incr, b"hits") for _ in range(40)]
    program.cluster.heal()
    assert sorted(call.wait(10) for call in calls) == list(range(1, 41))


def test_idle_client_ignores_a_node_that_it_never_reached(cluster, program):
    cluster.kill(cluster.followers()[0])
    use_in_many_threads(program)
    cluster.run_for(IDLE_S)

    assert attempts_within(cluster, IDLE_S) == 0


def test_idle_client_ignores_the_loss_of_all_nodes(cluster, program):
    use_in_many_threads(program)
    cluster.kill(*cluster.nodes)

    assert attempts_within(cluster, IDLE_S) == 0


def test_lock_and_watch_ignore_a_dead_follower(cluster, program):
    holder = program.claim(ttl_s=2)
    program.start(program.watch().next)
    cluster.run_for(IDLE_S)
    cluster.kill(cluster.followers()[0])

    assert attempts_within(cluster, IDLE_S) == 0
    assert holder.lock.held


def test_waiting_call_keeps_trying_at_a_limited_rate(cluster, program):
    cluster.kill(*cluster.nodes)
    call = program.start(program.client.incr, b"hits", timeout_s=60)

    assert 5 <= attempts_within(cluster, IDLE_S) / IDLE_S / len(cluster.nodes) <= 20

    cluster.start(*cluster.nodes)
    cluster.leader()
    assert call.wait(1) == 1


def test_first_call_after_a_restart_of_all_nodes_waits_for_no_timer(cluster, program):
    program.call(program.client.put, b"color", b"red")
    cluster.kill(*cluster.nodes)
    cluster.run_for(IDLE_S)
    cluster.start(*cluster.nodes)
    cluster.run_for(IDLE_S)

    assert program.start(program.client.get, b"color").wait(ROUND_TRIPS_S) == b"red"


def test_nodes_that_have_returned_are_not_asked_through_a_stalled_leader(cluster, program):
    leader = cluster.leader()
    program.call(program.client.put, b"color", b"red")
    for follower in cluster.followers():
        cluster.kill(follower)
        cluster.run_for(1)
        program.call(program.client.get, b"color")
        cluster.start(follower)
        cluster.wait_for_voters()
    cluster[leader].pause()
    cluster.run_for(IDLE_S)

    assert program.start(program.client.get, b"color").wait(0.2) == b"red"


@pytest.fixture
def forwarding(cluster):
    """A client that reaches only the leader, and the address of a follower that it has asked."""
    cluster.partition([CLIENTS], cluster.followers())
    client = cluster.client()
    address = cluster[cluster.followers()[0]].address
    client.get(b"color")
    client.status(address)
    return client, address


def test_call_to_a_node_reconnects_to_the_one_that_forwards(cluster, forwarding):
    client, address = forwarding
    cluster.network.reset_connections(CLIENTS)
    cluster.run_for(IDLE_S)

    assert client.status(address, timeout_s=ROUND_TRIPS_S).role == "follower"


def test_forwarded_call_does_not_wait_for_an_attempt_that_hangs(cluster, forwarding, monkeypatch):
    client, address = forwarding
    cluster.run_for(IDLE_S)
    monkeypatch.setattr(Dealer, "_try_to_connect", lambda *_: None)  # as if a firewall dropped the packets

    assert client.status(address, timeout_s=ROUND_TRIPS_S).role == "follower"


def test_node_that_once_needed_forwarding_is_asked_directly_after_its_restart(cluster, forwarding):
    client, address = forwarding
    leader, follower = cluster.leader(), cluster.followers()[0]
    cluster.heal()
    cluster.run_for(1)
    client.status(address)
    cluster.run_for(1)

    cluster.kill(follower)
    cluster.run_for(1)
    client.get(b"color")
    cluster.start(follower)
    cluster.run_for(1)
    cluster[leader].pause()

    assert client.status(address, timeout_s=ROUND_TRIPS_S).node_id == follower
