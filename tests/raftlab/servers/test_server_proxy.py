"""The proxy between the nodes of a foreign server: its faults, and what it hides from the nodes."""

import contextlib
import socket
import threading
import time
from contextlib import contextmanager, suppress
from socketserver import StreamRequestHandler, ThreadingTCPServer

import pytest

from raftlab.clusters.connection import start_process
from raftlab.servers.network import proxy as proxy_module
from raftlab.servers.server_yaml.addresses import ProxyLink
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S, wait_until

HELD_S = 0.3  # longer than a message takes, also on a busy machine, if nothing holds it back


class Echo(StreamRequestHandler):
    """Answers each line, and says goodbye after the last one."""

    def handle(self):
        for line in self.rfile:
            self.wfile.write(line)
        self.wfile.write(b"bye\n")


class Closer(StreamRequestHandler):
    """Closes each connection at once."""

    def handle(self):
        pass


class Node(ThreadingTCPServer):
    """A node that starts again at once, also where the system still remembers closed connections."""

    allow_reuse_address = True


@pytest.fixture(scope="module")
def process():
    """A proxy with a link from n1 to n2 for each test."""
    links = [ProxyLink(free_port(), "n2", free_port(), "n1") for _ in range(8)]
    proxy = start_process(proxy_module, links)
    proxy.traffic()  # it has started
    yield proxy, links
    proxy.close()


@pytest.fixture
def proxy(process):
    yield process[0]
    process[0].change([], {}, {})


@pytest.fixture
def link(process):
    return process[1].pop()


@contextmanager
def connected(link, handler=Echo):
    """A connection through the proxy to a node that has just started."""
    with Node(("127.0.0.1", link.to_port), handler) as node:
        threading.Thread(target=node.serve_forever).start()
        try:
            wait_until(lambda: accepts(link.port), "the proxy to accept connections")
            with socket.create_connection(("127.0.0.1", link.port), TIMEOUT_S) as connection:
                yield connection
        finally:
            node.shutdown()


def accepts(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def test_address_is_closed_while_the_node_is_down(proxy, link):
    assert not accepts(link.port)
    with connected(link):
        pass
    accepts(link.port)  # the proxy notices that the node is down
    wait_until(lambda: not accepts(link.port), "the proxy to reject connections")
    with connected(link) as connection, connection.makefile("rb") as answers:  # it is back
        connection.sendall(b"hello\n")
        assert answers.readline() == b"hello\n"


def test_connection_to_a_node_that_has_just_ended_is_closed(proxy, link):
    """The proxy has accepted it already, and must not leave the other node waiting."""
    with connected(link):
        pass
    with (
        contextlib.suppress(ConnectionError),  # the proxy can notice the end before
        socket.create_connection(("127.0.0.1", link.port), TIMEOUT_S) as connection,
    ):
        connection.sendall(b"hello")  # Linux keeps a silent one half-open if the port closes during its handshake
        assert connection.recv(100) == b""


def test_end_of_the_requests_leaves_the_response(proxy, link):
    with connected(link) as connection, connection.makefile("rb") as answers:
        connection.sendall(b"hello\n")
        connection.shutdown(socket.SHUT_WR)
        assert answers.read() == b"hello\nbye\n"


@pytest.mark.parametrize("cut", [("n1", "n2"), ("n2", "n1")])
def test_cut_link_holds_messages_back(proxy, link, cut):
    with connected(link) as connection:
        connection.sendall(b"open\n")
        assert connection.recv(100) == b"open\n"
        before = proxy.broken().get(">".join(cut), 0)
        proxy.change([cut], {}, {})
        connection.sendall(b"hello\n")
        wait_until(lambda: proxy.broken().get(">".join(cut), 0) > before, "the proxy to count the message")
        connection.settimeout(HELD_S)
        with pytest.raises(TimeoutError):
            connection.recv(100)
        proxy.change([], {}, {})
        connection.settimeout(TIMEOUT_S)
        assert connection.recv(100) == b"hello\n"


@pytest.mark.parametrize("cut", [("n1", "n2"), ("n2", "n1")])
def test_no_connection_opens_across_a_partition(proxy, link, cut):
    proxy.change([cut], {}, {})
    with socket.create_server(("127.0.0.1", link.to_port)) as node:
        node.accept()[0].close()  # the proxy's check that the node listens
        wait_until(lambda: accepts(link.port), "the proxy to accept connections")
        with socket.create_connection(("127.0.0.1", link.port), TIMEOUT_S) as connection:
            connection.sendall(b"hello")
            node.settimeout(HELD_S)
            with pytest.raises(TimeoutError):
                node.accept()
            proxy.change([], {}, {})
            node.settimeout(TIMEOUT_S)
            with node.accept()[0] as accepted:
                assert accepted.recv(100) == b"hello"


@pytest.mark.slow
def test_messages_are_delayed_in_their_order(proxy, link):
    with connected(link) as connection, connection.makefile("rb") as answers:
        proxy.change([], {"n1": HELD_S}, {"n2": 0.15})  # a packet that is lost nine times takes 102 s
        began_s = time.monotonic()
        lines = [b"%d\n" % number for number in range(20)]
        for line in lines:
            connection.sendall(line)
            time.sleep(0.01)
        assert [answers.readline() for _ in lines] == lines
        assert time.monotonic() - began_s >= HELD_S


def test_messages_for_a_closed_connection_are_dropped(capfd):
    """The node has closed it, and the link is cut."""
    link = ProxyLink(free_port(), "n2", free_port(), "n1")
    proxy = start_process(proxy_module, [link])
    with connected(link, Closer) as connection:
        assert connection.recv(100) == b""
        proxy.change([("n1", "n2")], {}, {})
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for number in range(20):
            connection.sendall(b"%d" % number)
            wait_until(lambda sent=number + 1: proxy.broken().get("n1>n2", 0) >= sent, "the proxy to hold it back")
        proxy.change([], {}, {})
        proxy.traffic()
    proxy.close()
    assert capfd.readouterr().err == ""


@pytest.mark.slow
def test_proxy_ends_silently_while_nodes_connect(capfd):
    link = ProxyLink(free_port(), "n2", free_port(), "n1")
    proxy = start_process(proxy_module, [link])
    with connected(link):
        knocking = [threading.Thread(target=knock, args=(link.port,)) for _ in range(8)]
        for thread in knocking:
            thread.start()
        proxy.close()
        for thread in knocking:
            thread.join()
    assert capfd.readouterr().err == ""


def knock(port):
    """Open connections until nothing accepts them, but too few to use up the descriptors of the proxy."""
    opened = []
    with suppress(OSError):
        for _ in range(50):
            opened.append(socket.create_connection(("127.0.0.1", port)))
    for connection in opened:
        connection.close()
