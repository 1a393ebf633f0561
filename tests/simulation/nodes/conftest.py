"""Real nodes and clients in simulated time, with default timeouts. RAFT_SEED chooses another seed."""

import contextlib
import os
from collections.abc import Callable, Iterator

import pytest

from raftlab.node_simulator.cluster import SimulatedCluster
from raftlab.simulator.trace import as_text

SHOWN_EVENTS = 80


@pytest.fixture
def simulate() -> Iterator[Callable[..., SimulatedCluster]]:
    """Create a cluster with the arguments of SimulatedCluster. A test that fails shows its last events."""
    clusters: list[SimulatedCluster] = []
    with contextlib.ExitStack() as stack:

        def new(nodes: int = 3, seed: int = 1, start: bool = True, **options) -> SimulatedCluster:
            cluster = SimulatedCluster(int(os.environ.get("RAFT_SEED", seed)), nodes, start=False, **options)
            clusters.append(stack.enter_context(cluster))
            if start:
                cluster.form()
            return cluster

        yield new
    for cluster in clusters:
        print(*as_text(cluster.scheduler.trace[-SHOWN_EVENTS:]), sep="\n")
