"""Real nodes and clients in simulated time, with default timeouts. RAFT_SEED chooses another seed."""

import contextlib
import os
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from click.testing import CliRunner

from raft_zmq.cli.context import GlobalOptions
from raft_zmq.cli.ctl import raftctl
from raft_zmq.client.config import to_yaml
from raft_zmq.errors import RaftLabError
from raftlab.simulation.core.trace import as_text
from raftlab.simulation.nodes.cluster import SimulatedCluster

SHOWN_EVENTS = 80


class Ran(NamedTuple):
    """The result of a command."""

    exit_code: int
    output: str
    error: str

    def failed(self, exit_code: int, text: str) -> bool:
        """Whether it ended with this code, and with an error of one line that has this text."""
        return self.exit_code == exit_code and text in self.error and "\n" not in self.error


class AdministeredCluster(SimulatedCluster):
    """A cluster with the commands of an administrator."""

    folder: Path

    def raftctl(self, *arguments: str, knows: tuple[str, ...] = ()) -> Ran:
        """Run raftctl in simulated time. Its configuration has the nodes `knows`, by default all."""
        file = self.folder / "client.yaml"
        file.write_text(to_yaml(self.client_config(*knows)))
        control = GlobalOptions(self.client_host())
        result = CliRunner().invoke(raftctl, [f"--config={file}", *arguments], obj=control, standalone_mode=False)
        if isinstance(result.exception, RaftLabError):
            return Ran(result.exception.exit_code, result.stdout, str(result.exception))
        if not isinstance(result.exception, SystemExit | None):
            raise result.exception
        return Ran(result.exit_code, result.stdout, "")

    def succeed(self, *arguments: str, knows: tuple[str, ...] = ()) -> str:
        """Run raftctl, and return its output with single spaces."""
        ran = self.raftctl(*arguments, knows=knows)
        assert ran.exit_code == 0, ran
        return " ".join(ran.output.split())

    def put(self, key: bytes, value: bytes) -> None:
        with self.client() as client:
            client.put(key, value)

    def get(self, key: bytes) -> bytes | None:
        with self.client() as client:
            return client.get(key)

    def transfer(self, name: str) -> None:
        if self.leader() != name:
            assert self.succeed("transfer", name) == f"New leader: {name}"
        self.wait_until_equal(name)

    def wipe(self, *names: str) -> None:
        for name in names:
            self[name].wipe()

    def start_outside(self, *names: str) -> list[str]:
        """Start nodes that are not members yet. Return the arguments for `raftctl members add`."""
        members = [self.add_node(name).member for name in names]
        self.start(*names)
        return members

    def grow(self, *names: str) -> None:
        self.succeed("members", "add", *self.start_outside(*names))
        self.wait_for_voters()


@pytest.fixture
def simulate(tmp_path: Path) -> Iterator[Callable[..., AdministeredCluster]]:
    """Create a cluster with the arguments of SimulatedCluster. A test that fails shows its last events."""
    clusters: list[AdministeredCluster] = []
    with contextlib.ExitStack() as stack:

        def new(nodes: int = 3, seed: int = 1, start: bool = True, **options) -> AdministeredCluster:
            cluster = AdministeredCluster(
                int(os.environ.get("RAFT_SEED", seed)) + 1000 * len(clusters), nodes, start=False, **options
            )
            cluster.folder = tmp_path
            clusters.append(stack.enter_context(cluster))
            if start:
                cluster.form()
            return cluster

        yield new
    for cluster in clusters:
        print(*as_text(cluster.scheduler.trace[-SHOWN_EVENTS:]), sep="\n")
