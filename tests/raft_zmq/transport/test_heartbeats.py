"""libzmq 4.3.5 aborts the process if it handles a ZeroMQ heartbeat on a broken connection whose queue is full."""

import contextlib
import socket
import struct
import time
from collections.abc import Iterator

import pytest
import zmq

from raft_zmq.transport.monitor import ConnectionChange
from raft_zmq.transport.peer_link import GREETING_INTERVAL_S, SILENCE_S, PeerLink
from tests.raft_zmq.transport import zmtp
from tests.raft_zmq.transport.transport_world import Node, client_of, until

PING = zmtp.frame(b"\x04PING\0\0", command=True)


@pytest.fixture
def node() -> Iterator[Node]:
    with contextlib.closing(Node("n1", None)) as opened:
        yield opened


def test_no_socket_sends_heartbeats(node: Node) -> None:
    link = PeerLink(node.context, node.member.peer_address, None)
    with contextlib.closing(link), client_of(node, None) as client:
        ours = (node.port.socket, node.transport.socket, link.socket, client.socket)
        assert [(each.get(zmq.HEARTBEAT_IVL), each.get(zmq.TCP_KEEPALIVE)) for each in ours] == [(0, 1)] * 4


@pytest.mark.parametrize(("port", "messages"), [("client", 100), ("peer", 2000)])
def test_stalled_node_survives_the_heartbeats_of_an_older_version(node: Node, port: str, messages: int) -> None:
    """The node reads nothing until the sender has given up. With a short queue, this test aborts the process."""
    router = node.port.socket if port == "client" else node.transport.socket
    with zmtp.connect(getattr(node.member, f"{port}_address")) as connection:
        connection.sendall((zmtp.frame(b"message") + PING) * messages)
        router.poll()
        time.sleep(0.1)  # only makes a failure likely: libzmq has filled the queue
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # close with a reset
    time.sleep(0.1)
    with client_of(node, None) as client:
        until(lambda: not client.changes() and client.connected and not router.poll(0), node)


def test_link_fails_when_its_greetings_stay_unanswered(node: Node) -> None:
    """As behind a proxy that keeps the connection open."""
    now_s = 0.0
    with contextlib.closing(PeerLink(node.context, node.member.peer_address, None, lambda: now_s)) as link:
        until(lambda: ConnectionChange.CONNECTED in link.changes())
        link.greet(b"")
        assert [link.has_failed(waited_s, 1.0) for waited_s in (SILENCE_S - 1, SILENCE_S)] == [False, True]
        assert not link.reaches_node
        link.answered(by_right_node=True)
        assert [link.is_due_for_greeting(at_s) for at_s in (0.0, GREETING_INTERVAL_S)] == [False, True]
        now_s = 1000.0  # this node was paused
        assert not link.has_failed(now_s, 1.0)
        link.greet(b"")
        assert not link.is_due_for_greeting(now_s)
        assert [link.has_failed(now_s + waited_s, 1.0) for waited_s in (SILENCE_S - 1, SILENCE_S)] == [False, True]
