"""Nodes in network namespaces: what the switch does to their packets, and what they can see."""

import os
import socket
import subprocess
import sys
from contextlib import ExitStack, closing

import pytest

from raftlab.clusters.connection import start_process
from raftlab.clusters.linux.namespaces import HUB
from raftlab.servers.network import switch as switch_module
from raftlab.servers.server_yaml.node_commands import own_hosts
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = [pytest.mark.processes, pytest.mark.namespaces]

N1, N2 = own_hosts(2).values()
BOTH_WAYS = [("n1", "n2"), ("n2", "n1")]
PASS_SOCKET = """
import socket, sys
created = socket.socket(type=int(sys.argv[1]))
socket.send_fds(socket.socket(fileno=0), [b"."], [created.fileno()])
"""


@pytest.fixture
def switch(monkeypatch):
    monkeypatch.setenv("HTTP_PROXY", "http://127.0.0.1:9")
    with closing(start_process(switch_module, own_hosts(2))) as calls:
        yield calls


@pytest.fixture
def socket_in(switch):
    """A socket stays in the namespace in which it was created."""

    def create(name, kind=socket.SOCK_STREAM):
        here, there = map(opened.enter_context, socket.socketpair())
        command = [*switch.prefixes()[name], sys.executable, "-S", "-c", PASS_SOCKET, str(int(kind))]
        subprocess.run(command, stdin=there, check=True)
        created = opened.enter_context(socket.socket(fileno=socket.recv_fds(here, 1, 1)[1][0]))
        created.settimeout(TIMEOUT_S)
        return created

    with ExitStack() as opened:
        yield create


@pytest.fixture
def listener(socket_in):
    listening = socket_in("n2")
    listening.bind((N2, 443))
    listening.listen()
    return listening


def test_partition_stops_handshakes_of_nodes_but_not_of_clients(switch, socket_in, listener):
    switch.change(BOTH_WAYS, {}, {})
    node = socket_in("n1")
    node.settimeout(0.2)
    with pytest.raises(TimeoutError):
        node.connect((N2, 443))
    wait_until(lambda: switch.broken().get("n1>n2"), "the switch to count the packet")
    socket_in(HUB).connect((N2, 443))


@pytest.mark.parametrize(
    ("fault", "first"),
    [
        (([("n1", "n2")], {}, {}), b"after"),
        (([], {}, {"n1": 1.0}), b"after"),
        (([], {"n1": 600}, {}), b"after"),
        (([], {"n1": 0.05}, {}), b"during"),
    ],
)
def test_faults_affect_udp_in_one_direction(switch, socket_in, fault, first):
    n1, n2 = (socket_in(name, socket.SOCK_DGRAM) for name in ("n1", "n2"))
    n1.bind((N1, 7946))
    n2.bind((N2, 7946))
    switch.change(*fault)
    n1.sendto(b"during", (N2, 7946))
    n2.sendto(bytes(5000), (N1, 7946))  # in fragments
    assert n1.recv(9000) == bytes(5000)
    wait_until(lambda: switch.broken().get("n1>n2"), "the switch to count the packet")
    if first == b"after":
        switch.change([], {}, {})
        n1.sendto(b"after", (N2, 7946))
    assert n2.recv(100) == first


def test_tcp_resumes_without_waiting_for_a_retransmission(switch, socket_in, listener):
    sender = socket_in("n1")
    sender.connect((N2, 443))
    with listener.accept()[0] as receiver:
        switch.change(BOTH_WAYS, {}, {})
        sender.sendall(b"hello")
        wait_until(lambda: switch.broken().get("n1>n2"), "the switch to drop the segment")
        switch.change([], {}, {"n1": 1.0})  # no further retransmission arrives
        receiver.settimeout(TIMEOUT_S)
        assert receiver.recv(100) == b"hello"


@pytest.mark.parametrize("name", ["n1", HUB])
def test_programs_have_no_privileges_and_no_way_out(switch, socket_in, name):
    def run(script):
        return subprocess.check_output([*switch.prefixes()[name], "sh", "-c", script], text=True).strip()

    assert int(run("id -u")) == (os.geteuid() or 65534)
    assert int(run("grep CapEff /proc/self/status | cut -f2"), 16) == 0
    assert run("echo $HTTP_PROXY") == ""
    assert {*run("tail -n+2 /proc/net/route | cut -f2 | cut -c3-").split()} == {"004D0A"}, "only 10.77.0.*"
    with socket.create_server(("127.0.0.1", 0)) as on_host, pytest.raises(ConnectionRefusedError):
        socket_in(name).connect(on_host.getsockname())
