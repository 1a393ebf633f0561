"""A node rarely looks up the name of a peer that is down, and still connects at once when the peer returns."""

from contextlib import closing
from unittest.mock import Mock

import pytest
import zmq

from raft_zmq.addresses.book import ANNOUNCE_S
from raft_zmq.core.membership import Member
from raft_zmq.transport import families, peer_link
from tests.ports import free_port
from tests.unit.transport_world import Node, until


@pytest.fixture
def n1():
    with closing(Node("n1", None, clock=Mock(return_value=0.0))) as node:
        yield node


def expect_n2_at(node, address):
    node.transport.set_members([node.member, Member("n2", address)])


def pass_time(node, seconds):
    for _ in range(int(seconds * 4)):
        node.clock.return_value += 0.25
        node.transport.check_connections(node.clock())


def retry_ms(node):
    return node.transport._links["n2"].socket.get(zmq.RECONNECT_IVL)


def test_name_of_a_silent_peer_is_rarely_looked_up(n1, monkeypatch):
    expect_n2_at(n1, f"localhost:{free_port()}")
    monkeypatch.setattr(families, "search", search := Mock(return_value=None))
    pass_time(n1, 9)
    assert retry_ms(n1) == 20

    pass_time(n1, 2)
    search.reset_mock()
    pass_time(n1, 60)

    assert (retry_ms(n1), search.call_count) == (500, 12)


def test_ip_address_needs_no_backoff(n1):
    expect_n2_at(n1, f"127.0.0.1:{free_port()}")
    pass_time(n1, 60)
    assert retry_ms(n1) == 20


def test_greeting_ends_the_backoff(n1, monkeypatch):
    monkeypatch.setitem(peer_link._BACKOFF_OPTIONS, zmq.RECONNECT_IVL, -1)  # so that nothing else can connect them
    port = free_port()
    expect_n2_at(n1, f"localhost:{port}")
    pass_time(n1, 60)

    with closing(Node("n2", None, peer_port=port)) as n2:
        n2.transport.set_members([n1.member])
        until(lambda: n1.connected_to("n2"), n1, n2)


def test_no_backoff_while_the_name_of_a_running_peer_is_stale(n1):
    expect_n2_at(n1, f"localhost:{free_port()}")

    with closing(Node("n2", None, clock=n1.clock)) as n2:
        n2.transport.set_members([n1.member])
        for _ in range(4):
            pass_time(n1, ANNOUNCE_S)
            assert retry_ms(n1) == 20
            until(lambda: n1.transport._seen_at_s["n2"] == n1.clock(), n1, n2)
