"""The responses of the ZAP handler (RFC 27) to requests of libzmq."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import zmq
from zmq.utils import z85

from raft_zmq.keys import key_folder, pairs
from raft_zmq.transport.rejections import Rejections, TransportCounters
from raft_zmq.transport.zap import ZapHandler

Ask = Callable[..., list[bytes]]


class Desk:
    """A handler and somebody who asks it, as libzmq does."""

    def __init__(self, folder: Path) -> None:
        self.context = zmq.Context()
        self.counters = TransportCounters()
        self.keys = key_folder.load_node_keys(folder)
        rejections = Rejections(lambda *_: None)
        self.handler = ZapHandler(self.context, key_folder.KeyRing(folder), self.counters, rejections)
        self.asker = self.context.socket(zmq.DEALER)
        self.asker.connect("inproc://zeromq.zap.01")

    def ask(self, *frames: bytes) -> list[bytes]:
        self.asker.send_multipart([b"", *frames])
        self.handler.handle(lambda _: True)
        assert self.asker.poll(5000)
        empty, *response = self.asker.recv_multipart()
        assert empty == b""
        return response

    def ask_for(self, key: bytes, domain: bytes) -> list[bytes]:
        return self.ask(b"1.0", b"request 7", domain, b"10.0.0.1", b"", b"CURVE", z85.decode(key))

    def close(self) -> None:
        self.handler.close()
        self.asker.close(linger=0)
        self.context.term()


@pytest.fixture(scope="module")
def desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Desk]:
    folder = tmp_path_factory.mktemp("keys")
    key_folder.generate(folder, {"app": pairs.ClientRole.READ_WRITE})
    desk = Desk(folder)
    yield desk
    desk.close()


def key_of_app(desk: Desk) -> bytes:
    return next(iter(desk.keys.clients)).encode()


def test_keys_count_in_their_own_domain_alone(desk: Desk) -> None:
    for key, domain in (
        (key_of_app(desk), b"peers"),
        (zmq.curve_keypair()[0], b"clients"),
    ):
        before = desk.counters.keys_rejected.get("unknown_key", 0)
        assert desk.ask_for(key, domain) == [b"1.0", b"request 7", b"400", b"unknown_key", b"", b""]
        assert desk.counters.keys_rejected["unknown_key"] == before + 1


def test_many_requests_take_several_calls(desk: Desk) -> None:
    for _ in range(200):
        desk.asker.send_multipart([b"", b"1.0", b"", b"peers", b"", b"", b"CURVE", bytes(32)])
    responses = 0
    while responses < 200:
        desk.handler.handle(lambda _: True)
        while desk.asker.poll(0):
            desk.asker.recv_multipart()
            responses += 1
