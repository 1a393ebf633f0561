"""A deployment covers the differences between servers under test: how and where they run, and which faults apply.

`ServerPlatform` runs experiments the same way on every deployment. described_server.py implements the
deployments that the lab starts, and running_pods.py the one that is already running.
"""

from collections.abc import Sequence
from contextlib import ExitStack
from typing import NamedTuple, Protocol

from raftlab.experiments import run_folder
from raftlab.experiments.judging.recovery import NodeResponses, Recovery
from raftlab.experiments.plan.experiment_format import Experiment, Step
from raftlab.experiments.platform import Injector
from raftlab.servers.cluster import ServerCluster
from raftlab.servers.server_yaml.server_format import Behavior
from raftlab.servers.smoke_test.first_operations import Trial
from raftlab.verdict.facts import Primary

DATA = run_folder.RUNS / "servers"  # data directories of running nodes


class Pace(NamedTuple):
    """Timing allowances for a deployment."""

    time_factor: float  # multiplies the time limits in experiments
    all_s: float  # for all experiments combined
    write_interval_s: float  # upper bound on the gap between a leader's acknowledgments
    restart_s: float = 0.0  # allowed after a fault, in addition to the initial startup time
    rejoin_s: float = 0.0  # for a node that has lost its data


class Deployment(Protocol):
    """The nodes of a server. See `Platform` for the attributes and methods of the same name."""

    behavior: Behavior
    pace: Pace
    nodes: int
    actions: frozenset[str]
    starts_nodes: bool
    is_raft: bool
    why_no_overlap: str
    primary: Primary | None  # set if a single node acknowledges writes and the replicas do not vote

    def lacks(self, action: str) -> str: ...

    def forbids(self, step: Step) -> str: ...

    def cannot_reach(self, situation: str) -> str: ...

    def untested(self) -> list[str]: ...

    def agree(self, experiments: Sequence[Experiment]) -> None: ...

    def open(self, cleanup: ExitStack) -> None:
        """Prepare anything that all of the command's clusters need, such as an image."""

    def start(self, count: int) -> ServerCluster:
        """Start the clients and the fault injection helpers, but not the nodes."""

    def injectors(self, cluster: ServerCluster, trial: Trial) -> Sequence[Injector]:
        """Return the injectors for a cluster that has passed its smoke test."""

    def wipes(self, action: str) -> bool:
        """Whether nodes restart without data after this action."""

    def check_recovery(self, seen: NodeResponses) -> Recovery:
        """Whether the server has recovered."""
