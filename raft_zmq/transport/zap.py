"""Authenticate keys with the ZeroMQ Authentication Protocol (ZAP, RFC 27), in the node's loop.

For each CURVE handshake, libzmq sends a request over an inproc socket and waits for the response. The user id in the
response is the public key. The ports check it for every message, so revoked keys also stop working in open connections.

pyzmq's own authenticator would not do: it runs in a separate thread, which dies on an exception.
"""

from collections.abc import Callable

import zmq
from zmq.utils import z85

from raft_zmq.keys.key_folder import KeyRing
from raft_zmq.keys.pairs import ClientRole, ClientUser
from raft_zmq.transport.monitor import ZAP_OVER_LIMIT, ZAP_REVOKED
from raft_zmq.transport.rejections import PEERS, Rejections, TransportCounters
from raft_zmq.transport.sockets import Context, Socket, is_readable, open_files_max

_ADDRESS = "inproc://zeromq.zap.01"
_REQUESTS_PER_CALL = 64


class ZapHandler:
    """Accepts or rejects the key of each new connection.

    Create it before the ports are bound. Poll `.socket`, and call `.handle()` when it is readable.
    """

    def __init__(self, context: Context, keys: KeyRing, counters: TransportCounters, rejections: Rejections) -> None:
        self._keys = keys
        self._rejections = rejections
        self._counters = counters
        self.socket: Socket = context.socket(zmq.ROUTER)
        self.socket.set(zmq.LINGER, 0)
        self.socket.bind(_ADDRESS)

    def handle(self, admit: Callable[[ClientUser], bool]) -> None:
        """Respond to waiting requests, up to a limit. Never blocks. `admit` decides on a client with a valid key."""
        for _ in range(_REQUESTS_PER_CALL):
            if not is_readable(self.socket):
                return
            self._respond(self.socket.recv_multipart(zmq.DONTWAIT), admit)

    def close(self) -> None:
        """Stop. libzmq then rejects all new connections."""
        self.socket.close(linger=0)

    def _respond(self, request: list[bytes], admit: Callable[[ClientUser], bool]) -> None:
        """Respond to a ZAP request. It always contains a key, because all ports with a ZAP domain use CURVE."""
        routing_id, _, version, request_id, domain, address, _, _, public_key = request
        key, port = z85.encode(public_key).decode(), domain.decode()
        client = self._keys.client_of(key)
        accepted = (
            self._keys.is_node(key) if port == PEERS else client is not None and client.role is not ClientRole.NONE
        )
        if client is not None and accepted and port != PEERS and not admit(client):
            self._counters.keys_rejected["too_many_connections"] += 1
            found = f"it has its share of the node's {open_files_max()} open files (ulimit -n)"
            self._rejections.note(port, client.name, "too_many_connections", detail=found)
            response = [b"%d" % ZAP_OVER_LIMIT, b"too_many_connections", b"", b""]
        elif accepted:
            self._counters.keys_admitted += 1
            response = [b"200", b"OK", key.encode(), b""]
        else:
            self._counters.keys_rejected["unknown_key"] += 1
            expected = "a node key" if port == PEERS else "a key that is not revoked"
            found = f"expected {expected}, found the key of client {client.name}" if client else ""
            source = address.decode().removeprefix("::ffff:")
            self._rejections.note(port, "", "unknown_key", address=source, detail=found)
            response = [b"%d" % (ZAP_REVOKED if key in self._keys.current.inquiries else 400), b"unknown_key", b"", b""]
        self.socket.send_multipart([routing_id, b"", version, request_id, *response], zmq.DONTWAIT)
