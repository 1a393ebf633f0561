"""What the simulator assumes about libzmq: it reports each failed attempt, and then waits a long time for `retry`."""

import math
import time

import pytest
import zmq

from raft_zmq.keys.pairs import ClientKeys, KeyPair, issued_keys
from raft_zmq.transport import on_demand
from raft_zmq.transport.on_demand import RETRY_S_MAX, OnDemandConnection
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S


@pytest.fixture
def context():
    context = zmq.Context()
    yield context
    context.destroy(linger=0)


@pytest.fixture
def connect(context):
    links = []

    def connect(address, keys=None, ip_address=""):
        links.append(OnDemandConnection(address, keys, "raft", context, time.monotonic, ip_address))
        return links[-1]

    yield connect
    for link in links:
        link.close()


def wait_until(link, condition):
    while not condition():
        assert link.monitor.socket.poll(TIMEOUT_S * 1000)
        link.changes()


def wait_until_stopped(link):
    wait_until(link, lambda: link.retry_at < math.inf)


def retry_and_connect(link):
    """Like the owner, ask again after each change: the last events of a failed attempt postpone the retry."""

    def is_connected():
        if link.retry_at < math.inf:
            link.retry(link.retry_at)
        return link.connected

    wait_until(link, is_connected)


def test_refused_and_lost_connections_wait_for_a_retry(context, connect):
    link = connect(f"127.0.0.1:{free_port()}")
    wait_until_stopped(link)

    with context.socket(zmq.ROUTER) as node:
        node.bind(f"tcp://{link.address}")
        assert not link.monitor.socket.poll(3000 * RETRY_S_MAX)
        retry_and_connect(link)

    wait_until_stopped(link)


def test_libzmq_retries_in_the_background(context, connect, monkeypatch):
    monkeypatch.setattr(on_demand, "BACKGROUND_RETRY_S", 1)
    link = connect(f"127.0.0.1:{free_port()}")
    wait_until_stopped(link)

    with context.socket(zmq.ROUTER) as node:
        node.bind(f"tcp://{link.address}")
        wait_until(link, lambda: link.connected)

        assert link.retry_at == math.inf


def test_ip_address_replaces_the_name_until_the_connection_is_lost(context, connect):
    with context.socket(zmq.ROUTER) as old, context.socket(zmq.ROUTER) as new:
        old_port, new_port = (node.bind_to_random_port("tcp://127.0.0.1") for node in (old, new))
        link = connect(f"localhost:{new_port}", ip_address=f"127.0.0.1:{old_port}")
        wait_until(link, lambda: link.connected)
        link.send_frames([b"first"])
        assert old.poll(TIMEOUT_S * 1000)

        old.close()
        wait_until(link, lambda: link.target == link.address and link.connected)
        link.send_frames([b"second"])

        assert new.poll(TIMEOUT_S * 1000)


def test_failed_lookup_is_reported(connect):
    link = connect("empty..label:6000")  # fails without a query
    wait_until_stopped(link)

    link.retry(link.retry_at)

    assert link.retry_at == math.inf
    wait_until_stopped(link)


def test_response_before_the_loss_survives_a_retry(context, connect):
    with context.socket(zmq.DEALER) as node:
        link = connect(f"127.0.0.1:{node.bind_to_random_port('tcp://127.0.0.1')}")
        node.send(b"response")
    wait_until_stopped(link)

    link.retry(link.retry_at)

    assert link.socket.recv(zmq.DONTWAIT) == b"response"


def test_retry_uses_the_other_key_of_a_rotation(context, connect):
    own, old, new = (KeyPair(*zmq.curve_keypair()) for _ in range(3))
    with context.socket(zmq.ROUTER) as node:
        node.curve_server, node.curve_secretkey = True, new.secret
        port = node.bind_to_random_port("tcp://127.0.0.1")
        link = connect(f"127.0.0.1:{port}", ClientKeys(own, (old.public, new.public)))
        wait_until_stopped(link)

        retry_and_connect(link)


def test_connection_with_a_retiring_key_waits_for_a_retry(context, connect, monkeypatch):
    """Otherwise, libzmq could send queued requests to a server that has given no proof."""
    monkeypatch.setattr(on_demand, "BACKGROUND_RETRY_S", 0)
    own, old, new = (KeyPair(*zmq.curve_keypair()) for _ in range(3))
    link = connect(f"127.0.0.1:{free_port()}", issued_keys(own, (old.public, new.public)))
    wait_until_stopped(link)

    with context.socket(zmq.ROUTER) as node:
        node.bind(f"tcp://{link.address}")
        assert not link.monitor.socket.poll(3000 * RETRY_S_MAX)
