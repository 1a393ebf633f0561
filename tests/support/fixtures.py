"""Fixtures for tests of the client and of commands."""

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path
from random import Random

import click
import pytest

from raft_zmq.client import command_line
from raft_zmq.client.client import RaftClient
from raft_zmq.host import REAL_HOST, Host
from raftlab.simulation.nodes.host import SimulatedHost
from raftlab.simulation.nodes.network import Machine, Network
from raftlab.simulation.nodes.processes import Scheduler
from tests.raft_zmq.client.fake_nodes import FakeNode, LoopbackFakeNode, SimulatedFakeNode, config
from tests.support.waiting import TIMEOUT_S


@pytest.fixture
def network() -> Network:
    network = Network(Scheduler(), Random(1), bytes_per_s=100 << 20)
    network.latency_s = (0.001, 0.002)
    return network


@pytest.fixture
def host(network: Network, monkeypatch: pytest.MonkeyPatch) -> SimulatedHost:
    """A simulated machine as the default host, so that the clients inside commands use it too."""
    simulated = SimulatedHost(network, Machine("client"), Random(1))
    for name in vars(Host):
        if not name.startswith("_"):
            monkeypatch.setitem(vars(REAL_HOST), name, getattr(simulated, name))
    return simulated


@pytest.fixture
def nodes(network: Network, host: SimulatedHost) -> Iterator[list[FakeNode]]:
    """Three nodes named a, b, and c in simulated time, which do not respond until the test gives them a role."""
    three = [SimulatedFakeNode(name, network) for name in "abc"]
    yield three
    for node in three:
        node.stop()


@pytest.fixture
def node(nodes: list[FakeNode]) -> FakeNode:
    """The node a."""
    return nodes[0]


@pytest.fixture
def real_node() -> Iterator[FakeNode]:
    """A node named a on loopback, for tests of libzmq, threads and processes."""
    node = LoopbackFakeNode("a")
    yield node
    node.stop()


@pytest.fixture
def connect() -> Iterator[Callable[..., RaftClient]]:
    """Return a client of the given nodes."""
    with contextlib.ExitStack() as clients:
        yield lambda *nodes, timeout_s=TIMEOUT_S: clients.enter_context(RaftClient(config(*nodes), timeout_s=timeout_s))


@pytest.fixture
def client_yaml(node: FakeNode, tmp_path: Path) -> str:
    """Path of a client configuration for `node`."""
    file = tmp_path / "client.yaml"
    file.write_text(f"auth: none\nendpoints: ['a={node.address}']\n")
    return str(file)


@pytest.fixture
def run_command(capfd: pytest.CaptureFixture[str]) -> Callable[..., tuple[int, str, str]]:
    """Run a command and return its exit code, standard output, and standard error."""

    def run(command: click.Command, *arguments: str) -> tuple[int, str, str]:
        with pytest.raises(SystemExit) as ended:
            command_line.run(command, command.name, arguments)
        printed = capfd.readouterr()
        return ended.value.code, printed.out, printed.err

    return run
