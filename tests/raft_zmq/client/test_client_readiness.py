"""A client is ready when the call comes, keeps its locks without DNS, and is quiet while idle.

The three are tested together, because a change for one of them can undo another.
"""

from collections import defaultdict

import msgspec
import pytest

from raft_zmq.client import DEFAULT_TIMEOUT_S
from raft_zmq.client.config import Endpoint
from raft_zmq.client.lock import DEFAULT_TTL_S
from raft_zmq.transport import families, on_demand, sockets
from raftlab.simulation.nodes.cluster import CLIENTS
from raftlab.simulation.nodes.zeromq import Dealer
from tests.raft_zmq.client.programs import Activity, Async, Blocking

THREADS = 40  # the size of FastAPI's thread pool
LOOKUP_S = 0.15  # six queries of 25 ms, as with a pod's search list
FAILED_LOOKUP_S = 10  # the resolver's two attempts of 5 s
MINUTE_S = 60
SUFFIX = ".test"


class NameServer:
    """Resolves IP.test to IP. As in libzmq, one thread makes a name's lookups and receives its connections' data."""

    def __init__(self, scheduler):
        self.lookups = 0
        self.lookup_s = LOOKUP_S
        self.is_silent = False
        self.moved = {}  # the current "IP:port" of a name, if it has changed
        self._scheduler = scheduler
        self._busy_until_s = defaultdict(float)

    def resolve(self, address):
        return self.moved.get(address, address.replace(SUFFIX, ""))

    def look_up(self, address, then):
        self.lookups += 1
        now_s = self._scheduler.now_s
        duration_s = FAILED_LOOKUP_S if self.is_silent else self.lookup_s
        self._busy_until_s[address] = max(now_s, self._busy_until_s[address]) + duration_s
        if not self.is_silent:
            self._scheduler.at(self._busy_until_s[address] - now_s, then)

    def after_lookups(self, address, then):
        self._scheduler.at(max(0.0, self._busy_until_s[address] - self._scheduler.now_s), then)

    def search(self, address):
        search = families.AddressSearch(address)
        if not self.is_silent:
            self._scheduler.at(self.lookup_s, setattr, search, "ip_address", self.resolve(address))
        return search


@pytest.fixture
def cluster(simulate):
    return simulate()


@pytest.fixture
def dns(cluster, monkeypatch):
    dns = NameServer(cluster.network.scheduler)
    try_to_connect, receive, connect = Dealer._try_to_connect, Dealer._receive, cluster.network.connect

    def look_up_first(dealer, disconnects):
        if SUFFIX not in dealer._address:
            try_to_connect(dealer, disconnects)
        elif disconnects == dealer._disconnects:
            dns.look_up(dealer._address, lambda: try_to_connect(dealer, disconnects))

    def receive_after_lookups(dealer, prefix, message):
        if SUFFIX in dealer._address:
            dns.after_lookups(dealer._address, lambda: receive(dealer, prefix, message))
        else:
            receive(dealer, prefix, message)

    monkeypatch.setattr(on_demand, "_shortcut_worked_at", {})
    monkeypatch.setattr(Dealer, "_receive", receive_after_lookups)
    monkeypatch.setattr(Dealer, "_try_to_connect", look_up_first)
    monkeypatch.setattr(families, "search", dns.search)
    cluster.network.connect = lambda machine, address: connect(machine, dns.resolve(address))
    return dns


@pytest.fixture
def names(cluster, dns):
    """Clients know the nodes by their names."""
    config = cluster.client_config()
    named = tuple(Endpoint(node.node_id, node.address.replace(":", f"{SUFFIX}:")) for node in config.endpoints)
    cluster.client_config = lambda: msgspec.structs.replace(config, endpoints=named)


@pytest.fixture
def program(cluster, names):
    """A program that has a connection for each of its threads."""
    program = Blocking(cluster)

    call_together(program, timeout_s=MINUTE_S)
    cluster.run_for(on_demand.CROWDED_S)
    return program


def start_together(program, timeout_s=DEFAULT_TIMEOUT_S):
    calls = [Activity(program.cluster) for _ in range(THREADS)]
    for call in calls:
        program.spawn(call, lambda: program.client.incr(b"hits", timeout_s=timeout_s))
    return calls


def call_together(program, timeout_s=DEFAULT_TIMEOUT_S):
    """Return how many of the threads' calls succeed."""
    return sum(isinstance(call.wait(2 * timeout_s), int) for call in start_together(program, timeout_s))


def restart(cluster, nodes):
    for node in nodes:
        cluster.kill(node)
        cluster.run_for(1)
        cluster.start(node)
        cluster.wait_for_voters()


@pytest.mark.parametrize("idle_s", [1, MINUTE_S])
def test_threads_are_served_after_a_rolling_restart(cluster, program, idle_s):
    restart(cluster, cluster.nodes)
    cluster.run_for(idle_s)

    assert call_together(program) == THREADS


@pytest.mark.slow
def test_threads_are_served_after_two_restarts_in_a_row(cluster, program):
    for _ in range(2):
        cluster.network.reset_connections(CLIENTS)
        cluster.run_for(1)

        assert call_together(program) == THREADS


@pytest.mark.slow
def test_connection_by_name_is_served_while_the_lookups_of_others_block_it(cluster, program):
    cluster.network.reset_connections(CLIENTS)
    connected = Blocking(cluster)
    connected.call(connected.client.put, b"color", b"red")

    start_together(program)
    cluster.run_for(0.1)

    assert connected.call(connected.client.get, b"color") == b"red"


@pytest.mark.parametrize("kind", [Blocking, Async])
def test_lock_survives_the_loss_of_the_leader_and_the_name_server(cluster, names, dns, kind):
    holder = kind(cluster).claim()
    cluster.run_until(lambda: holder.lock)
    restart(cluster, cluster.followers())
    cluster.run_for(MINUTE_S)

    dns.is_silent = True
    cluster.kill(cluster.leader())
    cluster.run_for(2 * DEFAULT_TTL_S)

    assert holder.lock.held


@pytest.mark.parametrize("kind", [Blocking, Async])
def test_idle_connections_do_not_block_a_lock_while_the_name_server_is_silent(cluster, names, dns, kind):
    dns.lookup_s = 0.001  # so that no connection takes a shortcut
    idle = Blocking(cluster)
    call_together(idle)
    holder = kind(cluster).claim()
    restart(cluster, cluster.nodes)
    cluster.run_for(DEFAULT_TTL_S)
    assert holder.lock.held

    dns.is_silent = True
    cluster.run_for(MINUTE_S + DEFAULT_TTL_S)

    assert holder.lock.held


@pytest.mark.parametrize(("shares_thread", "lookups"), [(False, 2), (True, 0)])
def test_lock_holder_looks_up_a_missing_node_twice_a_minute_unless_that_blocks_another_name(
    cluster, names, dns, monkeypatch, shares_thread, lookups
):
    monkeypatch.setattr(sockets, "shares_lookup_thread", lambda _: shares_thread)
    Blocking(cluster).claim()
    cluster.run_for(DEFAULT_TTL_S)
    cluster.kill(cluster.followers()[0])
    before = dns.lookups

    cluster.run_for(MINUTE_S + DEFAULT_TTL_S)

    assert dns.lookups - before == lookups


def test_idle_threads_do_not_look_up_a_missing_node(cluster, program, dns):
    cluster.kill(cluster.followers()[0])
    before = dns.lookups

    cluster.run_for(MINUTE_S)

    assert dns.lookups == before


@pytest.mark.slow
def test_connection_by_ip_address_does_not_return_to_that_address(cluster, program, dns):
    """On Kubernetes, another node may have it by then."""
    restart(cluster, cluster.nodes)
    call_together(program)
    attempted = []
    connect = cluster.network.connect
    cluster.network.connect = lambda machine, address: (
        attempted.append((machine.name, address)) or connect(machine, address)
    )

    cluster.network.reset_connections(CLIENTS)
    cluster.run_for(MINUTE_S)

    assert [address for name, address in attempted if name == CLIENTS and SUFFIX not in address] == []


def delay_connections(dns, address):
    for _ in range(10):
        dns.look_up(address, lambda: None)


def take_a_shortcut(cluster, dns, node):
    """Make a connection wait behind the lookups of others. Returns the node's address by name."""
    address = cluster[node].address.replace(":", f"{SUFFIX}:")
    delay_connections(dns, address)
    hurried = Blocking(cluster)
    hurried.call(hurried.client.status, address)
    cluster.run_for(10 * LOOKUP_S)
    return address


def test_slow_node_is_not_replaced_by_the_one_at_its_former_ip_address(cluster, names, dns):
    node, other = cluster.followers()
    address = take_a_shortcut(cluster, dns, node)
    former_ip = cluster[node].ip
    cluster.move(node)
    cluster.network.routes[former_ip] = cluster.network.routes[cluster[other].ip]
    dns.moved[address] = cluster[node].address
    program = Blocking(cluster)
    program.call(program.client.status, address)

    cluster[node].pause()
    cluster.network.scheduler.at(0.6, cluster[node].resume)

    assert program.call(program.client.status, address).node_id == node


def test_connection_is_kept_for_a_request_that_cannot_be_repeated(cluster, names, dns):
    leader, target = cluster.leader(), cluster.followers()[0]
    program = Blocking(cluster)
    program.call(program.client.put, b"color", b"red")
    address = take_a_shortcut(cluster, dns, leader)

    delay_connections(dns, address)

    assert program.call(program.client.transfer, target) == target
