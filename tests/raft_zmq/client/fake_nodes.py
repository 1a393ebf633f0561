"""Nodes for the client's tests: simulated or on loopback, with responses that the test chooses."""

import threading
from collections.abc import Callable
from random import Random

import msgspec
import zmq

from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.core.log import RaftLog
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.node.status import log_range
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import SESSION_EXPIRED, Replica
from raft_zmq.transport import sockets
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import (
    Done,
    Forward,
    LogRange,
    NodeStatus,
    Read,
    Redirect,
    Rejected,
    Request,
    Response,
    Status,
    Write,
)
from raft_zmq.wire.frames import PROTOCOL_VERSION, ClientHeader
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.network import Machine, Network
from tests.raft_zmq.node_status import STATUS

Responder = Callable[[Request], Response | None]


def config(*nodes: FakeNode) -> ClientConfig:
    endpoints = tuple(Endpoint(node.node_id, node.address) for node in nodes)
    return ClientConfig(cluster_id="raft", endpoints=endpoints, keys=None)


class FakeNode:
    """A ROUTER that passes each request to `responder` (None: no response); `batches` has the requests by message."""

    address: str

    def __init__(self, node_id: str, socket: zmq.Socket) -> None:
        self.node_id = node_id
        self.responder: Responder = lambda request: None
        self.batches: list[list[Request]] = []
        self._socket = socket

    @property
    def requests(self) -> list[Request]:
        return [request for batch in self.batches for request in batch]

    def received(self, kind: type) -> list[Request]:
        return [request for request in self.requests if isinstance(request, kind)]

    def _respond(self) -> None:
        route, _, body = self._socket.recv_multipart()
        requests = codec.decode_requests(body)
        self.batches.append(requests)
        if responses := [response for response in map(self.responder, requests) if response is not None]:
            header = codec.encode(ClientHeader(PROTOCOL_VERSION, "raft"))
            self._socket.send_multipart([route, header, codec.encode(responses)])


class SimulatedFakeNode(FakeNode):
    """On a simulated machine, whose time passes only while a client waits."""

    def __init__(self, node_id: str, network: Network) -> None:
        ip = f"127.0.0.{len(network.routes) + 1}"  # a real client that gets it by mistake stays on this machine
        network.routes[ip] = Machine(node_id)
        self.host = SimulatedHost(network, network.routes[ip], Random(node_id))
        super().__init__(node_id, sockets.new_socket(self.host.context(), zmq.ROUTER))
        self.address = f"{ip}:1"
        self._socket.bind(f"tcp://{self.address}")
        self.host.start_thread("node", self._serve)

    def stop(self) -> None:
        self.host.kill()

    def _serve(self) -> None:
        poller = self.host.new_poller()
        poller.register(self._socket)
        while poller.poll():
            self._respond()
            poller.recheck(self._socket)


class LoopbackFakeNode(FakeNode):
    """With a real socket and thread."""

    def __init__(self, node_id: str, address: str = "127.0.0.1:*") -> None:
        self._context = zmq.Context()
        super().__init__(node_id, self._context.socket(zmq.ROUTER))
        self._socket.linger = 0
        self._socket.ipv6 = address.startswith("[")
        self._socket.bind(f"tcp://{address}")
        self.address = self._socket.last_endpoint.decode().removeprefix("tcp://")
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._ending.set()
        self._thread.join()
        self._context.destroy(linger=0)

    def _serve(self) -> None:
        while not self._ending.is_set():
            if self._socket.poll(20):
                self._respond()


def status(node_id: str, role: str = "follower", term: int = 1, leader: FakeNode | None = None) -> NodeStatus:
    leader_id, leader_address = (leader.node_id, leader.address) if leader else ("", "")
    own = {"node_id": node_id, "role": role, "term": term, "leader_id": leader_id, "leader_address": leader_address}
    return msgspec.structs.replace(STATUS, **own, first_log_index=1, voters=("a", "b", "c"), peers=())


class Leader:
    """The responses of a single leader: a real replica applies each write at once."""

    def __init__(self, node: FakeNode, term: int = 1, replica: Replica | None = None) -> None:
        self.node = node
        self.term = term
        self.replica = replica or Replica(KeyValueStore())
        self.entries: list[Entry] = []
        self.responders: dict[type, Responder] = {}  # by request type, instead of `respond`
        node.responder = self

    def __call__(self, request: Request) -> Response | None:
        return self.responders.get(type(request), self.respond)(request)

    def respond(self, request: Request) -> Response | None:
        """The correct response."""
        if isinstance(request, Write):
            return self._apply(request)
        if isinstance(request, Read):
            return Done(request.request_id, self.replica.query(request.query))
        if isinstance(request, Status):
            return Done(request.request_id, msgspec.msgpack.encode(self.status()))
        if isinstance(request, LogRange):
            found = log_range(RaftLog(self.entries, 0, 0, 0), request.first_index, request.limit)
            return Done(request.request_id, msgspec.msgpack.encode(found))
        return Rejected(request.request_id, "invalid", "a fake leader cannot do that")

    def status(self) -> NodeStatus:
        applied = self.replica.last_applied
        return msgspec.structs.replace(
            status(self.node.node_id, "leader", self.term, self.node),
            last_log_index=applied,
            last_log_term=self.term,
            commit_index=applied,
            last_applied=applied,
            digest=self.replica.digest,
            voters=(self.node.node_id,),
            client_addresses={self.node.node_id: self.node.address},
        )

    def _apply(self, request: Write) -> Response:
        entry = Entry(self.replica.last_applied + 1, self.term, EntryKind.COMMAND, request.command)
        self.entries.append(entry)
        (outcome,) = self.replica.apply([entry])
        assert outcome is not None
        if outcome == SESSION_EXPIRED:
            return Rejected(request.request_id, "session_expired", "expected a live session")
        return Done(request.request_id, outcome)


class Follower:
    """The responses of a follower that names that leader, or none."""

    def __init__(self, node: FakeNode, term: int = 1, leader: FakeNode | None = None) -> None:
        self.node, self.term, self.leader = node, term, leader
        node.responder = self

    def __call__(self, request: Request) -> Response | None:
        if isinstance(request, Status):
            own = status(self.node.node_id, "follower", self.term, self.leader)
            return Done(request.request_id, msgspec.msgpack.encode(own))
        if isinstance(request, Forward):
            return Redirect(request.request_id, "", "")  # it has no connection to any node
        if isinstance(request, Write | Read):
            return Redirect(
                request.request_id, *((self.leader.node_id, self.leader.address) if self.leader else ("", ""))
            )
        return Rejected(request.request_id, "invalid", "a fake follower cannot do that")
