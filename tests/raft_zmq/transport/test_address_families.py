"""Host names with an IPv6 and an IPv4 address.

libzmq resolves names itself. Therefore each test runs in a process that sees a hosts file of its own.
"""

import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.client.engine import Engine
from raft_zmq.core.membership import Member
from raft_zmq.wire.client_messages import Status
from tests.raft_zmq.client.fake_nodes import Leader, LoopbackFakeNode
from tests.raft_zmq.transport.transport_world import Node, until
from tests.support.waiting import TIMEOUT_S

pytestmark = [pytest.mark.ipv6, pytest.mark.mount]

HOSTS = "127.0.0.1 localhost node\n::1 localhost node\n"
WITH_HOSTS = 'mount --bind "$0" /etc/hosts && exec "$@"'


def run_with_hosts(hosts: Path, work: Callable[..., None], *arguments: str) -> None:
    """Call this function of this module in a process in which `hosts` replaces /etc/hosts."""
    hosts.write_text(HOSTS, encoding="utf-8")
    program = f"from {__name__} import {work.__name__} as work; work(*{arguments!r})"
    command = ["unshare", "--mount", "sh", "-c", WITH_HOSTS, str(hosts), sys.executable, "-c", program]
    subprocess.run(command, check=True, timeout=3 * TIMEOUT_S)


def ask_as_client(name: str, listens_at: str) -> None:
    node = LoopbackFakeNode("a", f"{listens_at}:*")
    Leader(node)
    address = f"{name}:{node.address.rpartition(':')[2]}"
    engine = Engine(ClientConfig(cluster_id="raft", endpoints=(Endpoint("a", address),), keys=None))
    engine.wait_for(engine.ask(Status, TIMEOUT_S, address=address))
    engine.close()
    node.stop()


def connect_as_peer() -> None:
    n1, n2 = Node("n1", None), Node("n2", None)
    n1.transport.set_members([n1.member, Member("n2", peer_address=f"node:{n2.settings.peer_port}")])
    until(lambda: n1.connected_to("n2"), n1, n2)
    for node in (n1, n2):
        node.close()


@pytest.mark.parametrize(("name", "listens_at"), [("node", "127.0.0.1"), ("localhost", "[::1]")])
@pytest.mark.slow
def test_client_reaches_node_at_either_address(name, listens_at, tmp_path):
    run_with_hosts(tmp_path / "hosts", ask_as_client, name, listens_at)


def test_peer_reaches_node_at_either_address(tmp_path):
    run_with_hosts(tmp_path / "hosts", connect_as_peer)
