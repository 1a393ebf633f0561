"""The transports of nodes on loopback, in the test's thread."""

import contextlib
import socket
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import zmq

from raft_zmq.addresses.book import AddressBook
from raft_zmq.core.membership import Member
from raft_zmq.core.messages import AppendReply, PeerMessage
from raft_zmq.keys import pairs
from raft_zmq.keys.key_folder import KeyRing
from raft_zmq.settings import Settings
from raft_zmq.transport import sockets
from raft_zmq.transport.clients import ClientPort
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.transport.peers import PeerTransport
from raft_zmq.transport.rejections import PEERS, Rejections, TransportCounters
from raft_zmq.transport.zap import ZapHandler
from raft_zmq.wire.client_messages import Batch
from raft_zmq.wire.frames import Contact
from raft_zmq.wire.node_messages import NodeMessage
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S


def reply(number: int) -> PeerMessage:
    """Return a small message that contains this number."""
    return AppendReply(term=1, ok=True, match_index=number, prev_log_index=0, hint_index=0, hint_term=0, read_token=0)


def number_of(message: PeerMessage) -> int:
    assert isinstance(message, AppendReply)
    return message.match_index


class Node:
    """The transport of one node, and all that it has received."""

    def __init__(
        self,
        node_id: str,
        keys_dir: Path | None,
        *,
        peer_port: int = 0,
        client_port: int = 0,
        cluster_id: str = "raft",
        clock: Callable[[], float] = time.monotonic,
        **limits: int,
    ) -> None:
        self.clock = clock
        self.settings = Settings(
            node_id=node_id,
            cluster_id=cluster_id,
            bind_host="127.0.0.1",
            peer_port=peer_port or free_port(),
            client_port=client_port or free_port(),
            auth="curve" if keys_dir else "none",
            **limits,
        )
        self.context = sockets.new_context()
        self.counters = TransportCounters()
        self.received: list[tuple[str, str, NodeMessage]] = []
        self.batches: list[Batch] = []
        self.rejected: list[tuple[str, str]] = []
        self.connections: list[tuple[str, bool]] = []
        self.ring = KeyRing(keys_dir) if keys_dir else None
        self.rejections = Rejections(self._rejected)
        self.zap = ZapHandler(self.context, self.ring, self.counters, self.rejections) if self.ring else None
        self.transport = PeerTransport(
            self.context,
            self.settings,
            f"incarnation-{node_id}",
            self.ring,
            self.counters,
            self.rejections,
            AddressBook(Contact(node_id)),
            on_connection=lambda peer, connected: self.connections.append((peer, connected)),
            clock=clock,
        )
        self.port = ClientPort(self.context, self.settings, self.ring, self.counters, self.rejections, clock)
        self.poller = zmq.Poller()
        for polled in (self.transport.socket, self.port.socket, *([self.zap.socket] if self.zap else [])):
            self.poller.register(polled, zmq.POLLIN)

    @property
    def member(self) -> Member:
        host = self.settings.bind_host
        return Member(self.settings.node_id, f"{host}:{self.settings.peer_port}", f"{host}:{self.settings.client_port}")

    def turn(self) -> None:
        """Run one round of the loop, and wait a moment if there is nothing to do."""
        self.poller.poll(2)
        if self.zap:
            self.zap.handle(self.port.admit)
        self.transport.check_connections(self.clock())
        self.received += [(header.sender, header.incarnation, message) for header, message in self.transport.receive()]
        self.batches += self.port.receive()

    def connected_to(self, node_id: str) -> bool:
        return [state for peer, state in self.connections if peer == node_id][-1:] == [True]

    def numbers(self) -> list[int]:
        return [number_of(message) for _, _, message in self.received]

    def _rejected(self, port: str, who: str, address: str, reason: str) -> None:
        if port == PEERS and not reason.startswith("unknown_key"):
            self.rejected.append((who, reason))

    def close(self) -> None:
        self.transport.close()
        self.port.close()
        if self.zap:
            self.zap.close()
        self.context.destroy(linger=0)


def until(condition: Callable[[], object], *nodes: Node) -> None:
    """Run the loops of these nodes until the condition is true."""
    deadline_s = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline_s, f"the condition is still false after {TIMEOUT_S:g} s"
        for node in nodes:
            node.turn()


def connect_all(*nodes: Node) -> None:
    """Make the nodes members of one cluster, and wait until each has its connections."""
    for node in nodes:
        node.transport.set_members(other.member for other in nodes)
    ids = {node.settings.node_id for node in nodes}
    for node in nodes:
        until(lambda n=node: all(n.connected_to(peer) for peer in ids - {n.settings.node_id}), *nodes)


class SlowLink:
    """A proxy for that port that limits the speed in both directions, and sends nothing during `delay_s`.

    The next connections go to `next_ports` instead, as behind a load balancer.
    """

    def __init__(self, port: int, bytes_per_s: int, delay_s: float) -> None:
        self.connections = 0
        self.next_ports: list[int] = []
        self._delay_s = delay_s
        self._port = port
        self._bytes_per_s = bytes_per_s
        self._server = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._server.getsockname()[1]}"
        self._start(self._accept)

    def close(self) -> None:
        self._server.shutdown(socket.SHUT_RDWR)
        self._server.close()

    def _accept(self) -> None:
        while True:
            near, _ = self._server.accept()
            self.connections += 1
            port = self.next_ports.pop(0) if self.next_ports else self._port
            far = socket.create_connection(("127.0.0.1", port))
            self._start(self._carry, near, far)
            self._start(self._carry, far, near)

    def _carry(self, source: socket.socket, target: socket.socket) -> None:
        with source:
            time.sleep(self._delay_s)
            while data := source.recv(self._bytes_per_s // 100):
                threading.Event().wait(len(data) / self._bytes_per_s)
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)

    def _start(self, work: Callable[..., None], *arguments: socket.socket) -> None:
        def until_closed() -> None:
            with contextlib.suppress(OSError):
                work(*arguments)

        threading.Thread(target=until_closed, daemon=True).start()


@contextlib.contextmanager
def slow_link(port: int, bytes_per_s: int = 2_000_000, delay_s: float = 0.0) -> Iterator[SlowLink]:
    link = SlowLink(port, bytes_per_s, delay_s)
    yield link
    link.close()


class ClosingPort:
    """An address that accepts every connection and closes it at once."""

    def __init__(self) -> None:
        self.connections = 0
        self.address = f"127.0.0.1:{free_port()}"

    def __enter__(self) -> ClosingPort:
        host, _, port = self.address.rpartition(":")
        self._server = socket.create_server((host, int(port)))
        self._thread = threading.Thread(target=self._close_connections)
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._server.close()

    def _close_connections(self) -> None:
        with contextlib.suppress(OSError):  # shut down
            while True:
                self._server.accept()[0].close()
                self.connections += 1


@contextlib.contextmanager
def client_of(
    node: Node, client_keys: pairs.ClientKeys | None, cluster_id: str = "raft", *, address: str = ""
) -> Iterator[ClientConnection]:
    context = zmq.Context()
    connection = ClientConnection(address or node.member.client_address, client_keys, cluster_id, context=context)
    try:
        yield connection
    finally:
        connection.close()
        context.destroy(linger=0)
