"""A connection to one node: a DEALER socket that sends to its peer port or client port."""

import math
import os
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import zmq

from raft_zmq.errors import PeerError, SettingsError
from raft_zmq.keys.pairs import ClientKeys
from raft_zmq.transport import families, sockets
from raft_zmq.transport.monitor import ConnectionChange, ConnectionMonitor
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import Request, Response
from raft_zmq.wire.frames import PROTOCOL_VERSION, ClientHeader

_MESSAGES_PER_RECEIVE = 256
_CHECK_ADDRESS_S = 0.25  # two checks find another address within the timeout of `raftctl status`, 1 s


class Connection:
    """A DEALER socket to "host:port" that reconnects until it is closed. Use it from one thread.

    Poll `.socket` for responses and `.monitor.socket` for connection changes. If the connection stays lost
    (`.monitor.given_up_at`), or if it uses the wrong address (`uses_wrong_address`), close it and create another.
    """

    extra_events: int = 0  # what a subclass needs from the monitor, besides the usual events

    def __init__(
        self,
        context: sockets.Context,
        address: str,
        keys: ClientKeys | None,
        options: Mapping[Any, int],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        """Connect in the background. Raises SettingsError if the address is invalid."""
        self.address = address
        self._keys = keys
        self._key_in_turn = 0
        self.search: families.AddressSearch | None = None  # the latest one that this connection has joined
        # When to call `uses_wrong_address` next.
        self.check_address_at = clock() + _CHECK_ADDRESS_S if families.is_name(address) else math.inf
        self.socket = sockets.new_socket(context, zmq.DEALER, sockets.io_thread_for(context, address))
        for option, value in options.items():
            self.socket.set(option, value)
        try:
            self.monitor = ConnectionMonitor(self.socket, clock, self.extra_events)
        except zmq.ZMQError:
            self.socket.close(linger=0)
            raise
        try:
            self.connect()
        except SettingsError:
            self.close()
            raise

    @property
    def connected(self) -> bool:
        """Whether there is a connection, as of the last call of `changes`."""
        return self.monitor.connected

    @property
    def server_key(self) -> bytes:
        """The public key that the next attempt expects of the other side; b"" without encryption."""
        return self._keys.servers[self._key_in_turn % len(self._keys.servers)] if self._keys else b""

    @property
    def target(self) -> str:
        """The "host:port" that libzmq connects to."""
        return self.address

    def send_frames(self, frames: Sequence[bytes]) -> bool:
        """Send one ZeroMQ message without blocking; returns False if it was dropped."""
        try:
            send = self.socket.send
            for frame in frames[:-1]:
                send(frame, sockets.MORE_FRAMES)
            send(frames[-1], sockets.LAST_FRAME)
        except zmq.Again:
            # In the middle of a message, this means the connection was lost. libzmq then drops the remaining frames of
            # the message.
            return False
        return True

    def changes(self) -> list[ConnectionChange]:
        """Return the connection changes since the last call, oldest first, without blocking."""
        changes = self.monitor.changes()
        if self.turn_to_next_key():
            self.reconnect()
        return changes

    def uses_wrong_address(self, now_s: float) -> bool:
        """Whether the host accepts connections only at another of its addresses. Never blocks."""
        if now_s < self.check_address_at:
            return False
        self.check_address_at = now_s + _CHECK_ADDRESS_S
        if self.monitor.accepted:
            families.note_resolved(self.address)
            return False
        if sockets.is_readable(self.monitor.socket):
            return False
        if families.prefers_ipv6(self.target) != bool(self.socket.get(zmq.IPV6)):
            return True
        self.search = families.search(self.address)
        return False

    def close(self) -> None:
        """Close immediately and drop unsent messages."""
        self.monitor.close()
        self.socket.close(linger=0)

    def turn_to_next_key(self) -> bool:
        """After a failed handshake, choose another key, if any. During a rotation, the other side may have either."""
        if not (self._keys and len(self._keys.servers) > 1 and self.monitor.broken_handshakes):
            return False
        self._key_in_turn += 1
        self.monitor.broken_handshakes = 0
        return True

    def reconnect(self) -> None:
        """Drop the current connection or attempt, and start another."""
        self.socket.disconnect(sockets.last_endpoint(self.socket))
        self.connect()

    def connect(self) -> None:
        """Start an attempt with the current server key. The constructor starts the first."""
        if self._keys:
            sockets.use_curve(self.socket, self._keys.own, self.server_key)
        sockets.connect(self.socket, self.target)


class ClientConnection(Connection):
    """A client's connection to one node.

    Requests are queued in the socket while there is no connection, up to a limit. Responses may arrive in any order. A
    response with `request_id` 0 refers to a message that the node could not decode.
    """

    def __init__(
        self,
        address: str,
        keys: ClientKeys | None,
        cluster_id: str,
        *,
        context: sockets.Context | None = None,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        """Connect in the background.

        Without `keys` the connection is not encrypted; the node needs `auth: none`, too.
        """
        self._header = codec.encode(ClientHeader(PROTOCOL_VERSION, cluster_id))
        context = context or sockets.shared_context(os.getpid())
        # A proxy without a node behind it accepts and closes connections instantly. Without this option, libzmq would
        # reconnect about 50 times per second.
        options = {zmq.RECONNECT_STOP: int(zmq.RECONNECT_STOP_HANDSHAKE_FAILED)}
        super().__init__(context, address, keys, options, clock)

    def send(self, requests: Sequence[Request]) -> bool:
        """Send up to CLIENT_BATCH_MAX requests as one message, without blocking; returns False if the queue is full."""
        return self.send_frames((self._header, codec.encode(requests)))

    def receive(self) -> list[Response]:
        """Return the received responses in order, without blocking. Skip those that this version cannot decode."""
        responses: list[Response] = []
        for _ in range(_MESSAGES_PER_RECEIVE):
            try:
                frame = self.socket.recv(sockets.LAST_FRAME, copy=False)  # the header
            except zmq.Again:
                break
            while frame.more:  # cheaper than the socket option that `recv_multipart` reads
                frame = self.socket.recv(sockets.LAST_FRAME, copy=False)
                try:
                    responses += codec.decode_responses(frame.buffer)
                except PeerError:
                    continue
            if not sockets.is_readable(self.socket):
                break
        return responses
