"""Hostile clients of a cluster on loopback: connections without a valid key, and invalid messages with one."""

import contextlib
import random
import socket
from collections import deque
from collections.abc import Callable
from pathlib import Path

import msgspec
import zmq

from raft_zmq.core.messages import VoteRequest
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientKeys, KeyPair, client_pair
from raft_zmq.transport import sockets
from raft_zmq.wire import codec
from raft_zmq.wire.client_messages import LogRange, Read, Status, Transfer, Write
from raft_zmq.wire.commands import OpenSession, Put, Scan, SessionCommand
from raft_zmq.wire.frames import CLIENT_BATCH_MAX, FRAME_BYTES_MAX, ClientHeader, PeerHeader
from tests.raft_zmq.transport import zmtp
from tests.support.waiting import TIMEOUT_S

CLUSTER_ID = "local"
OPEN_MAX = 64  # connections; a new one closes the oldest
HIGH_TERM = 1_000_000

HEADER = codec.encode(ClientHeader(1, CLUSTER_ID))
encode = msgspec.msgpack.encode


class UnauthenticatedClient:
    """Connects in each way that a node must reject, and sends a write to `stolen` or a vote request."""

    def __init__(self, keys_dir: Path, client_address: str, peer_address: str) -> None:
        self.responses = 0
        self._context = zmq.Context()
        self._open: deque[zmq.Socket[bytes] | socket.socket] = deque()
        self._client_address = client_address
        self._peer_address = peer_address
        app = key_folder.load_client_keys(keys_dir, "app")
        revoked = client_pair(key_folder.read_secrets(keys_dir)[0], "revoked")
        unknown = KeyPair(*zmq.curve_keypair())
        # libzmq ends these handshakes by itself, and the node does not hear of them.
        self.ended_by_zeromq: dict[str, Callable[[], None]] = {
            "without a key": lambda: self._greet(client_address, zmtp.GREETING),
            "without a key at the peer port": lambda: self._greet(peer_address, zmtp.GREETING),
            "with a wrong server key": lambda: self._greet(client_address, zmtp.CURVE_GREETING + zmtp.hello()),
        }
        self.rejected_by_node: dict[str, Callable[[], None]] = {
            "with an unknown key": lambda: self._write(unknown, app.servers[0]),
            "with a revoked key": lambda: self._write(revoked, app.servers[0]),
            "with a client's key at the peer port": lambda: self._request_vote(app),
        }

    def connect_in_each_way(self) -> None:
        for connect in (*self.ended_by_zeromq.values(), *self.rejected_by_node.values()):
            connect()

    def close(self) -> None:
        while self._open:
            self._close_oldest()
        self._context.destroy(linger=0)

    def _greet(self, address: str, greeting: bytes) -> None:
        host, _, port = address.rpartition(":")
        with contextlib.suppress(OSError):  # the node may close the connection before the greeting is sent
            connection = socket.create_connection((host, int(port)), timeout=TIMEOUT_S)
            self._keep(connection)
            connection.sendall(greeting)

    def _write(self, own: KeyPair, server_public: bytes) -> None:
        write = SessionCommand(1, 1, 0, encode(Put(b"stolen", b"without a valid key")))
        requests = [Write(1, encode(OpenSession(b"hostile"))), Write(2, encode(write)), Transfer(3), Status(4)]
        self._send(self._client_address, own, server_public, [HEADER, codec.encode(requests)])

    def _request_vote(self, keys: ClientKeys) -> None:
        request = VoteRequest(
            term=HIGH_TERM, last_log_index=HIGH_TERM, last_log_term=HIGH_TERM, pre_vote=False, transfer=True
        )
        header = codec.encode(PeerHeader(1, CLUSTER_ID, "n2", "x"))
        self._send(self._peer_address, keys.own, keys.servers[0], [header, codec.encode(request)])

    def _send(self, address: str, own: KeyPair, server_public: bytes, message: list[bytes]) -> None:
        dealer = self._context.socket(zmq.DEALER)
        dealer.set(zmq.LINGER, 0)
        sockets.use_curve(dealer, own, server_public)
        dealer.connect(f"tcp://{address}")
        with contextlib.suppress(zmq.Again):  # the node has already rejected the handshake
            dealer.send_multipart(message, zmq.DONTWAIT)
        self._keep(dealer)

    def _keep(self, connection: zmq.Socket[bytes] | socket.socket) -> None:
        self._open.append(connection)
        if len(self._open) > OPEN_MAX:
            self._close_oldest()

    def _close_oldest(self) -> None:
        connection = self._open.popleft()
        if isinstance(connection, zmq.Socket) and connection.poll(0):
            self.responses += 1
        connection.close()


class InvalidMessages:
    """A client with a valid key that sends invalid and very large messages, and reads few of the responses."""

    def __init__(self, keys: ClientKeys, address: str) -> None:
        self._random = random.Random(7)
        self._keys = keys
        self._address = address
        self._context = zmq.Context()
        self._dealers = [self._connect() for _ in range(4)]
        self._sent = 0
        self._kinds: list[Callable[[], list[bytes]]] = [
            lambda: [HEADER, self._random.randbytes(self._random.randrange(5000))],
            lambda: [self._random.randbytes(self._random.randrange(50)) for _ in range(5)],
            self._truncated,
            self._with_flipped_bits,
            lambda: [HEADER, bytes(FRAME_BYTES_MAX + 1)],
            lambda: [HEADER, b"\x91" * 1_000_000],  # arrays in arrays
            lambda: [HEADER, b"\x91\x93\xa4Read\x01" + b"\x91" * 500_000],
            lambda: _requests([Read(1, b"\x91" * 10_000)] * 100),
            lambda: [HEADER, *[b""] * 20_000],
            lambda: [HEADER, b"\xdc\x10\x00" + b"\x92\xa8Surprise\x07" * CLIENT_BATCH_MAX],
            lambda: [HEADER, b"\xdd\xff\xff\xff\xff" + bytes(1000)],  # an array with a wrong length
            self._with_a_million_members,
            lambda: _requests([Read(number, encode(Scan(b"", 10_000))) for number in range(4000)]),
            lambda: _requests([LogRange(number, 1, 10_000) for number in range(4000)]),
            lambda: _requests([Status(number) for number in range(4000)]),
            lambda: _requests([Write(number, b"\x92\x02" + self._random.randbytes(100)) for number in range(1000)]),
            lambda: _requests([self._write_in_unknown_session(number) for number in range(1000)]),
            lambda: _requests([Read(number, bytes(15_000)) for number in range(200)]),
        ]

    def send_each_kind(self) -> None:
        for make in self._kinds:
            self._sent += 1
            number = self._sent % len(self._dealers)
            with contextlib.suppress(zmq.Again):  # the node reads no more from this connection for now
                self._dealers[number].send_multipart(make(), zmq.DONTWAIT)
            if number % 2 and self._dealers[number].poll(0):
                self._dealers[number].recv_multipart()

    def close(self) -> None:
        self._context.destroy(linger=0)

    def _connect(self) -> zmq.Socket[bytes]:
        dealer = sockets.new_socket(self._context, zmq.DEALER)
        dealer.set(zmq.HEARTBEAT_IVL, 0)  # libzmq 4.3.5 would abort this process if the node disconnects
        sockets.use_curve(dealer, self._keys.own, self._keys.servers[0])
        sockets.connect(dealer, self._address)
        return dealer

    def _valid(self) -> bytes:
        return codec.encode(
            [Write(1, encode(OpenSession(b"n"))), Read(2, encode(Scan(b"k"))), LogRange(3, 1, 10), Transfer(4, "n2")]
        )

    def _truncated(self) -> list[bytes]:
        valid = self._valid()
        return [HEADER, valid[: self._random.randrange(len(valid))]]

    def _with_flipped_bits(self) -> list[bytes]:
        valid = bytearray(self._valid())
        for _ in range(3):
            valid[self._random.randrange(len(valid))] ^= 1 << self._random.randrange(8)
        return [HEADER, bytes(valid)]

    def _with_a_million_members(self) -> list[bytes]:
        number = 1_000_000
        return [HEADER, b"\x91\x93\xadChangeMembers\x01" + b"\xdd" + number.to_bytes(4, "big") + b"\x91\xa1x" * number]

    def _write_in_unknown_session(self, number: int) -> Write:
        return Write(number, encode(SessionCommand(number + 1, 1, 0, self._random.randbytes(50))))


def _requests(requests: list[Read] | list[Write] | list[LogRange] | list[Status]) -> list[bytes]:
    return [HEADER, codec.encode(requests)]
