"""Closed-loop benchmark that models separate clients, with several connections to the leader.

All connections share one socket and requests are never retried, so the benchmark takes little CPU time away from nodes
on the same machine. Any unsuccessful response aborts it, for example after a leader change.
"""

import os
import random
import time
from collections import Counter, defaultdict
from collections.abc import Generator
from contextlib import closing
from typing import Any

import msgspec
import zmq

from client.bench import READ_SHARE, Load, measure
from raft_zmq.client.client import output_of
from raft_zmq.client.config import ClientConfig
from raft_zmq.client.engine import Engine
from raft_zmq.client.session import ClientSession, opening
from raft_zmq.errors import NotDoneError, RejectedError
from raft_zmq.transport import sockets
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import Done, Read, Request, Response, Write
from raft_zmq.wire.commands import Get, Outcome, Put
from raft_zmq.wire.frames import PROTOCOL_VERSION, ClientHeader

type _Client = Generator[Request, bytes]

_RECEIVE_MS = 10  # a blocking receive is cheaper than a poll; a run may last this much longer
_encode = msgspec.msgpack.Encoder().encode


def run(engine: Engine, config: ClientConfig, load: Load) -> dict[str, Any]:
    """Find the leader with `engine`, connect to it, warm up, measure, and return the result."""
    engine.wait_for(engine.read(_encode(Get(b"bench")), load.timeout_s))
    assert engine.view.leader is not None  # it has just responded
    with closing(_Clients(config, engine.view.leader.address, load)) as clients:
        clients.start()
        return measure(clients.run, load, clients.latencies_s, Counter())


def _client(number: int, load: Load) -> _Client:
    """Open a session and write a value, then read it or write it again. Receives the result of each request."""
    put = Put(f"bench/{number}".encode(), os.urandom(load.size))
    session = ClientSession(output_of((yield Write(number, opening()))))  # type: ignore[arg-type]
    yield Write(number, session.next_command(put))
    read, value = Read(number, _encode(Get(put.key))), _encode(Outcome(put.value))
    rng = random.Random(number)
    while True:
        reads = rng.random() < READ_SHARE[load.op]
        found = yield read if reads else Write(number, session.next_command(put))
        is_expected = found == value if reads else output_of(found) is None
        if not is_expected:
            raise RejectedError("unexpected_result", f"Client {number} received {output_of(found)!r:.100}.")


class _Clients:
    """The clients and their connections. A client's number is also its request ID."""

    def __init__(self, config: ClientConfig, address: str, load: Load) -> None:
        """Connect, and send the first request of each client."""
        self.latencies_s: list[float] = []
        self._address, self._timeout_s = address, load.timeout_s
        self._header = codec.encode(ClientHeader(PROTOCOL_VERSION, config.cluster_id))
        self._clients = [_client(number, load) for number in range(load.clients)]
        self._sent_s = [0.0] * load.clients
        self._heard_s = time.monotonic()
        self._socket = sockets.new_socket(sockets.shared_context(os.getpid()), zmq.ROUTER)
        if config.keys:
            sockets.use_curve(self._socket, config.keys.own, config.keys.servers[-1])  # never a retiring key
        self._socket.set(zmq.RCVTIMEO, _RECEIVE_MS)
        first: dict[bytes, list[Request]] = defaultdict(list)
        for number, client in enumerate(self._clients):
            first[b"%d" % (number % load.connections)].append(next(client))
        for connection, requests in first.items():
            self._socket.set(zmq.CONNECT_ROUTING_ID, connection)
            sockets.connect(self._socket, address)
            self._send(connection, requests)

    def start(self) -> None:
        """Run until each client has a session and has written its value."""
        while len(self.latencies_s) < 2 * len(self._clients):
            self._turn()

    def run(self, seconds: float) -> None:
        """Send each client's next request as soon as the previous one completes."""
        ends_s = time.monotonic() + seconds
        while time.monotonic() < ends_s:
            self._turn()

    def close(self) -> None:
        self._socket.close(linger=0)

    def _turn(self) -> None:
        """Wait briefly for a message, and reply with the next requests of its clients."""
        receive = self._socket.recv
        try:
            connection, _header, body = receive(), receive(), receive()
        except zmq.Again:
            if time.monotonic() < self._heard_s + self._timeout_s:
                return
            raise NotDoneError(
                f"No response from the leader at {self._address} within {self._timeout_s:g} s."
            ) from None
        self._heard_s = time.monotonic()
        self._send(connection, list(map(self._next_request, codec.decode_responses(body))))

    def _next_request(self, response: Response) -> Request:
        if not isinstance(response, Done):
            raise RejectedError("not_done", f"The leader did not execute a request, and responded with {response}.")
        number = response.request_id
        self.latencies_s.append(self._heard_s - self._sent_s[number])
        return self._clients[number].send(response.body)

    def _send(self, connection: bytes, requests: list[Request]) -> None:
        send = self._socket.send
        send(connection, sockets.MORE_FRAMES)
        send(self._header, sockets.MORE_FRAMES)
        send(codec.encode(requests), sockets.LAST_FRAME)
        now_s = time.monotonic()
        for request in requests:
            self._sent_s[request.request_id] = now_s
