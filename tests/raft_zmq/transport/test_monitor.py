"""Connections: their monitor, and their I/O threads."""

import contextlib
import gc
import time
from collections.abc import Iterator
from math import inf

import pytest
import zmq

from raft_zmq.core.membership import Member
from raft_zmq.transport import monitor as watching
from raft_zmq.transport import sockets
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.transport.monitor import ConnectionMonitor
from tests.raft_zmq.transport.transport_world import ClosingPort, Node, until
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S, wait_until

Watched = tuple[sockets.Socket, ConnectionMonitor]


@pytest.fixture
def eager() -> Iterator[Watched]:
    """A socket that reconnects every millisecond, and its monitor."""
    context = zmq.Context()
    watched = sockets.new_socket(context, zmq.DEALER)
    watched.set(zmq.RECONNECT_IVL, 1)
    watched.set(zmq.RECONNECT_IVL_MAX, 0)
    monitor = ConnectionMonitor(watched)
    yield watched, monitor
    monitor.close()
    context.destroy(linger=0)


def test_absent_node_leaves_no_events(eager: Watched) -> None:
    """Otherwise an idle client would collect several events per second for days."""
    away, monitor = eager
    sockets.connect(away, f"127.0.0.1:{free_port()}")
    assert not monitor.socket.poll(1_000), "failed attempts to connect cause events"


def test_client_of_a_closing_port_connects_once() -> None:
    """An idle client must not reconnect for days to a proxy without a running node."""
    with (
        ClosingPort() as port,
        zmq.Context() as context,
        contextlib.closing(ClientConnection(port.address, None, "raft", context=context)) as connection,
    ):
        changes = []
        wait_until(lambda: changes.extend(connection.changes()) or connection.monitor.given_up_at < inf)
        wait_until(lambda: port.connections)
        time.sleep(0.5)
        assert port.connections == 1
        assert changes + connection.changes() == []
        assert connection.monitor.broken_handshakes == 1
        assert connection.monitor.given_up_at <= time.monotonic()


def test_member_never_connected_is_not_reported_as_lost() -> None:
    node = Node("n1", None)
    with ClosingPort() as port:
        node.transport.set_members([node.member, Member("n2", peer_address=port.address)])
        until(lambda: port.connections > 3, node)
    assert node.connections == []
    node.close()


def test_many_events_are_read_in_parts(eager: Watched, monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise the first call of an idle client would take long."""
    monkeypatch.setattr(watching, "_EVENTS_PER_CALL", 5)
    rejected, monitor = eager
    with ClosingPort() as port:
        sockets.connect(rejected, port.address)
        wait_until(lambda: port.connections > 50)
    monitor.changes()
    assert 1 <= monitor.broken_handshakes <= 5
    assert sockets.is_readable(monitor.socket)


@pytest.mark.slow
def test_unread_events_do_not_block_connections(eager: Watched) -> None:
    """libzmq reports each attempt to connect. It would block all connections when the queue of a socket is full."""
    rejected, monitor = eager
    context = rejected.context
    server, client = context.socket(zmq.REP), context.socket(zmq.REQ)
    client.connect(f"tcp://127.0.0.1:{server.bind_to_random_port('tcp://127.0.0.1')}")
    with ClosingPort() as port:
        sockets.connect(rejected, port.address)
        while port.connections < 1500:
            client.send(b"request")
            assert server.poll(TIMEOUT_S * 1000), "the connections of the context are blocked"
            server.send(server.recv())
            assert client.poll(TIMEOUT_S * 1000)
            client.recv()
    assert monitor.changes() == []
    assert monitor.broken_handshakes > 0
    for used in (server, client):
        used.close(linger=0)


def test_name_lookups_do_not_block_other_connections() -> None:
    context = sockets.new_context()
    for address in ("10.0.0.1:6001", "[fd00::1]:6001", "localhost:6001"):
        assert sockets.io_thread_for(context, address) == 0
    names = [f"raft-{number}.lookups:6001" for number in range(sockets.LOOKUP_THREADS)]
    threads = [sockets.io_thread_for(context, name) for name in names]
    assert sorted(threads) == list(range(1, 1 + sockets.LOOKUP_THREADS))
    assert sockets.io_thread_for_clients(context) not in (0, *threads)
    assert [sockets.io_thread_for(context, name) for name in names] == threads, "a name blocks only its own thread"
    context.term()


def test_names_share_a_lookup_thread_only_when_there_are_too_many(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sockets, "_lookup_threads", {})
    names = [f"raft-{number}.lookups:6001" for number in range(sockets.LOOKUP_THREADS + 1)]
    with sockets.new_context() as context:
        for name in names:
            sockets.io_thread_for(context, name)

    assert [name for name in names if sockets.shares_lookup_thread(name)] == [names[0], names[-1]]
    assert not sockets.shares_lookup_thread("10.0.0.1:6001")


def test_context_with_one_thread_uses_it_for_all() -> None:
    context = zmq.Context()
    assert sockets.io_thread_for(context, "raft-0.raft-headless:6001") == 0
    context.term()


def test_dropped_connection_stops_monitoring_before_its_sockets_close(monkeypatch: pytest.MonkeyPatch) -> None:
    """In any other order, one more event would block all connections of the context."""
    context = zmq.Context()
    calls = []

    def record(method):
        def recorded(socket, **options):
            if socket.context is context:
                calls.append(method.__name__)
            method(socket, **options)

        monkeypatch.setattr(zmq.Socket, method.__name__, recorded)

    record(zmq.Socket.disable_monitor)
    record(zmq.Socket.close)
    connection = ClientConnection(f"127.0.0.1:{free_port()}", None, "raft", context=context)
    connection.cycle = connection
    del connection
    gc.collect()

    context.term()
    assert calls == ["disable_monitor", "close", "close"]
