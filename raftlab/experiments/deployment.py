"""A deployment is what differs between servers under test: who starts the nodes, where, and which faults reach them.

`ServerPlatform` (foreign.py) runs the experiments in the same way on each one. described_server.py has those that the
lab starts, and running_pods.py the one that it finds.
"""

from collections.abc import Sequence
from contextlib import ExitStack
from typing import NamedTuple, Protocol

from raftlab.checker.facts import Primary
from raftlab.experiments import run_folder
from raftlab.experiments.experiment import Experiment, Step
from raftlab.experiments.platform import Injector
from raftlab.experiments.recovery import Recovery, Responses
from raftlab.foreign.cluster import Cluster
from raftlab.foreign.contract import Behavior
from raftlab.foreign.trial import Trial

DATA = run_folder.RUNS / "servers"  # of running nodes


class Pace(NamedTuple):
    """How slow a deployment may be."""

    time_factor: float  # for the time limits of experiments
    all_s: float  # for all experiments together
    write_interval_s: float  # a leader acknowledges writes more often than that
    restart_s: float = 0.0  # after a fault, in addition to what its first start took
    rejoin_s: float = 0.0  # for a node that has lost its data


class Deployment(Protocol):
    """The nodes of a server. `Platform` describes the attributes and methods that have the same names there."""

    behavior: Behavior
    pace: Pace
    nodes: int
    actions: frozenset[str]
    starts_nodes: bool
    is_raft: bool
    primary: Primary | None  # if one node acknowledges writes, and the others do not vote

    def lacks(self, action: str) -> str: ...

    def forbids(self, step: Step) -> str: ...

    def cannot_reach(self, situation: str) -> str: ...

    def untested(self) -> list[str]: ...

    def agree(self, experiments: Sequence[Experiment]) -> None: ...

    def open(self, cleanup: ExitStack) -> None:
        """Provide what all clusters of the command need, such as an image."""

    def start(self, count: int) -> Cluster:
        """Start the clients and whatever injects the faults, but not the nodes."""

    def injectors(self, cluster: Cluster, trial: Trial) -> Sequence[Injector]:
        """What injects faults into the cluster, whose first operations have succeeded."""

    def wipes(self, action: str) -> bool:
        """Whether nodes restart without data after this action."""

    def check_recovery(self, seen: Responses) -> Recovery:
        """Whether the server works again."""
