"""The operating system tells which node has opened a connection."""

import os
import socket
from contextlib import suppress

import pytest

from raftlab.clusters.linux import sockets
from raftlab.clusters.linux.sockets import TcpConnection, connections_of, is_possible
from raftlab.servers.network import senders
from raftlab.servers.network.senders import Senders

pytestmark = pytest.mark.skipif(not is_possible(), reason="only Linux tells who owns a connection")


@pytest.fixture(params=["127.0.0.1", "::1", "::ffff:127.0.0.1"], ids=["IPv4", "IPv6", "IPv4 in IPv6"])
def ends(request):
    """Both sockets of a connection, the one that connected first."""
    family = socket.AF_INET6 if ":" in request.param else socket.AF_INET
    listens = "127.0.0.1" if "127" in request.param else request.param
    try:
        server = socket.create_server((listens, 0), family=socket.AF_INET if "127" in request.param else family)
    except OSError:
        pytest.skip("this machine has no IPv6")
    with server, socket.socket(family) as connection:
        connection.connect((request.param, server.getsockname()[1]))
        accepted, _ = server.accept()
        with accepted:
            yield connection, accepted


@pytest.mark.parametrize("netlink", [sockets.NETLINK, 255], ids=["netlink", "no netlink"])
def test_owner_of_a_connection_is_found_while_it_is_open(ends, monkeypatch, netlink):
    monkeypatch.setattr(sockets, "NETLINK", netlink)
    known = Senders()
    connection, accepted = ends
    addresses = accepted.getpeername()[:2], accepted.getsockname()[:2]
    assert known.find(*addresses) == "", "no node is known"
    known.nodes = {"n1": os.getsid(0)}
    assert known.find(*addresses) == "n1"
    connection.close()
    with suppress(OSError):
        accepted.recv(1)
    assert known.find(*addresses) is None


def test_sender_is_unknown_without_netlink_and_proc(ends, monkeypatch, tmp_path):
    """As on macOS. The proxy must still forward the connection."""
    monkeypatch.setattr(sockets, "NETLINK", 255)
    monkeypatch.setattr(sockets, "TABLES", (tmp_path / "missing",))
    assert Senders().find(ends[1].getpeername()[:2], ends[1].getsockname()[:2]) is None


def test_other_processes_do_not_delay_the_search(ends, monkeypatch):
    """The proxy carries no message meanwhile. To look into all processes of a busy machine takes too long."""
    examined = []
    monkeypatch.setattr(senders, "sockets_of", lambda pid: examined.append(pid) or set())
    found = Senders()
    found.nodes = {"n1": 1 << 30, "n2": (1 << 30) + 1}  # no such processes
    assert found.find(ends[1].getpeername()[:2], ends[1].getsockname()[:2]) == ""
    assert examined == [*found.nodes.values()]


def test_connections_of_a_node_name_both_ends(ends):
    port, to_port = (end.getsockname()[1] for end in ends)
    found = connections_of({"n1": os.getsid(0)})["n1"]
    # Other tests are in the same session, and their connections can have one of these ports.
    by_ports = {
        tuple(int(end.rpartition(":")[2]) for end in (connection.local, connection.remote)): connection
        for connection in found
    }
    opened, accepted = by_ports[port, to_port], by_ports[to_port, port]
    assert (opened.local, opened.remote) == (accepted.remote, accepted.local)
    assert isinstance(opened, TcpConnection)
    assert (opened.accepted, accepted.accepted) == (False, True)
