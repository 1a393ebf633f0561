"""libzmq cannot cancel a name lookup, so a new socket would wait for that of the old one."""

import socket
import threading
from contextlib import closing
from unittest.mock import Mock

import pytest

from raft_zmq.core.membership import Member
from raft_zmq.transport import families
from tests.raft_zmq.transport.transport_world import Node
from tests.support.ports import free_port


def test_socket_is_kept_while_it_tries_to_reach_a_name(monkeypatch):
    monkeypatch.setattr(families, "search", Mock(return_value=None))
    with closing(Node("n1", None, clock=Mock(return_value=0.0))) as node:
        node.transport.set_members([node.member, Member("n2", f"localhost:{free_port()}")])
        link = node.transport._links["n2"]

        for now_s in range(60):
            node.clock.return_value = now_s
            node.transport.check_connections(now_s)

        assert node.transport._links["n2"] is link


def records(*ips):
    return [(socket.AF_INET6 if ":" in ip else socket.AF_INET, socket.SOCK_STREAM, 0, "", (ip, 0)) for ip in ips]


def test_running_search_is_shared(monkeypatch):
    answered = threading.Event()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_: answered.wait() and records("127.0.0.1"))

    first, second = families.search("shared.test:1"), families.search("shared.test:1")
    answered.set()
    first.thread.join()
    later = families.search("shared.test:1")
    later.thread.join()

    assert first is second
    assert later is not first


@pytest.mark.parametrize(
    ("ips", "ip_address"),
    [(["127.0.0.1", "127.0.0.1"], "127.0.0.1:1"), (["::1"], "[::1]:1"), (["127.0.0.1", "::1"], "")],
)
def test_search_reports_the_only_ip_address(monkeypatch, ips, ip_address):
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_: records(*ips))
    monkeypatch.setattr(socket, "create_connection", Mock(side_effect=ConnectionRefusedError))

    search = families.search("node.test:1")
    search.thread.join()

    assert search.ip_address == ip_address
