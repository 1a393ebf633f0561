"""The interface for platforms: a type of node combined with an environment to run it in.

A platform is a class registered in platforms.py. It lives as long as the command, and prepares a cluster for each
experiment. Its injectors carry out the actions through the environment, the network or the nodes themselves, and so
determine which actions the platform supports.
"""

import math
import time
from abc import abstractmethod
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, ClassVar, Protocol, Self

from raft_zmq.errors import RaftLabError
from raftlab.base.history import Operation, decode
from raftlab.clusters.linux.own_stalls import Lateness
from raftlab.experiments import run_folder
from raftlab.experiments.judging.expectations import Evidence, Observed, Result
from raftlab.experiments.judging.situations import Limits
from raftlab.experiments.plan.experiment_format import Experiment, Step
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.experiments.steps import StepTarget
from raftlab.verdict.explaining.finding_text import render
from raftlab.verdict.facts import Histories
from raftlab.verdict.findings import Finding
from raftlab.verdict.words import utc

CONTROL = "control"  # the part of the lab that starts nodes and injects faults
RECENT_S = 5.0  # operations that started this long before a fault can still be part of its situation


class ServerFailedError(RaftLabError):
    """The server failed before any experiment started. `note` is printed after the usual causes."""

    def __init__(self, finding: Finding, note: str = "") -> None:
        self.finding = finding
        found = render(finding, lambda at_ns: utc(at_ns / 1e9))
        causes = ["Usual causes:", *(f"  {cause}" for cause in found.usual_causes)]
        lines = [*found.why, *causes, *filter(None, [note])]
        super().__init__("\n  ".join([f"FAILED  {finding.id}: {found.what}", *lines]))


class Injector(Protocol):
    """Applies a set of actions to nodes, and reverts them."""

    actions: ClassVar[frozenset[str]]

    def begin(self, fault: TargetedFault) -> str:
        """Apply the fault to all of its nodes at once. Returns an error message, or ""."""

    def end(self, fault: TargetedFault) -> Effect:
        """Clear the fault unless it expires on its own, and report its effect."""


class Platform(StepTarget):
    """Provides the nodes, clients and clock for a series of experiments.

    The constructor's keyword arguments are the `raftlab experiment run` options that the platform supports.
    """

    time_factor = 1.0  # real nodes compete for CPU, so their limits are longer
    starts_nodes = True  # if so, broken nodes can be replaced and failures reproduced elsewhere
    cores: ClassVar[int] = 0  # needed per experiment; 0 if experiments cannot run in parallel
    limits = Limits()
    actions: frozenset[str]
    injectors: Sequence[Injector] = ()  # the first one that supports an action handles it
    nodes = 0  # the required cluster size; 0 for any
    why_no_overlap = ""  # set if random faults must run one at a time
    in_memory = False  # whether a node loses its data when it exits
    all_s = math.inf  # timeout for all experiments
    clock_error_s = 0.0  # how far the clients' clock can be ahead of `now_s`
    utc_offset_s: float = 0.0  # from `now_s` to Unix time
    is_raft = True  # whether Raft's rules apply to the nodes
    formed_s: float | None = 0.0  # from when all nodes count as voters; None if unknown
    histories: Histories | None = None  # the client history, if it has already been checked
    _excluded: Mapping[str, str] = {}

    def __enter__(self) -> Self:
        self.running = ExitStack()  # resources released with the platform or its current cluster
        return self

    def __exit__(self, *error: Any) -> None:
        self.running.__exit__(*error)

    def exclude(self, reasons: Mapping[str, str]) -> None:
        """Mark these actions and situations as impossible with the nodes under test."""
        self._excluded = reasons
        self.actions = self.actions.difference(reasons)

    def lacks(self, action: str) -> str:
        """Why an action is unsupported; "" if listing the platforms that support it is enough."""
        return self._excluded.get(action, "")

    def forbids(self, step: Step) -> str:  # noqa: ARG002
        """Why this kind of server cannot survive a step that the platform supports; "" if it can."""
        return ""

    def cannot_reach(self, situation: str) -> str:
        """Why this situation is unreachable; "" if it is reachable."""
        return self._excluded.get(situation, "")

    def untested(self) -> list[str]:
        """Gaps in coverage with these nodes, other than situations."""
        return []

    def agree(self, experiments: Sequence[Experiment]) -> None:
        """Ask for confirmation if the lab does not own the nodes. Raises SettingsError if the user declines."""

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the nodes for this experiment, or reuse running ones. The evidence goes into `folder`."""
        self.experiment = experiment
        self.seed = seed
        self.folder = folder
        self.faults: list[TargetedFault] = []  # all faults started so far
        self.active: list[TargetedFault] = []
        self.began_s: float | None = None  # when the warm-up ended

    def begin(self, fault: TargetedFault) -> None:
        """Apply the fault to its nodes."""
        self.faults.append(fault)
        self.active.append(fault)
        problem = self._injector(fault).begin(fault) if fault.nodes else f"found no {fault.step.target} to target"
        fault.acted_s = self.now_s() + self.clock_error_s, math.inf
        if problem:
            fault.effect += Effect("skipped", problem)

    def end(self, fault: TargetedFault) -> None:
        """Clear the fault. Leaving the context also clears all active faults."""
        is_restarted_early = not self.starts_nodes and fault.step.kind.ends_process  # by its supervisor
        fault.acted_s = fault.acted_s[0], fault.acted_s[0] if is_restarted_early else self.now_s()
        ending = self._injector(fault).end(fault) if fault.nodes else Effect()
        fault.effect += ending
        fault.is_over = ending.state != "unknown"
        self.active.remove(fault)
        fault.end_s = self.now_s()

    def can_hold(self, fault: TargetedFault) -> bool:  # noqa: ARG002
        return True

    def all_operations(self) -> Sequence[Operation]:
        """The whole history so far."""
        return self.seen().operations

    def _injector(self, fault: TargetedFault) -> Injector:
        return next(injector for injector in self.injectors if fault.step.action in injector.actions)

    @abstractmethod
    def wait_until(self, at_s: float) -> None:
        """Let the cluster run until this time."""

    @abstractmethod
    def wait_until_healthy(self, limit_s: float) -> bool:
        """Wait until the cluster is healthy, for at most `limit_s`."""

    @abstractmethod
    def start_clients(self) -> None:
        """Start the clients, and wait until they are writing."""

    @abstractmethod
    def stop_clients(self) -> None:
        """Stop the clients after a final read of every key."""

    @abstractmethod
    def evidence(self) -> Evidence:
        """Collect what the nodes and clients observed."""

    def late_s(self) -> dict[str, float]:
        """The longest stall in each part of the lab."""
        return {}

    def record(self, observed: Observed) -> None:
        """Save the evidence so that the verdict can be recomputed."""

    def save(self, results: Sequence[Result]) -> None:
        """Write any remaining files to the run's directory."""
        run_folder.write_expectations(self.folder, results)

    def remarks(self) -> list[str]:
        """Additional information that helps to explain a failure."""
        return []


class LivePlatform(Platform):
    """Nodes that run in real time. All times are Unix times on the clients' machine."""

    _offset_s = 0.0  # relative to this process's monotonic clock

    def __enter__(self) -> Self:
        self._lateness = Lateness()
        return super().__enter__()

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        super().prepare(experiment, seed, folder)
        self._recent: list[Operation] = []
        self._history_bytes = 0

    @abstractmethod
    def history_since(self, offset_bytes: int) -> str:
        """The complete lines of the history after this offset."""

    def recent_operations(self) -> list[Operation]:
        """The operations since just before the oldest active fault, or the last fault; all before the first fault."""
        text = self.history_since(self._history_bytes)
        self._history_bytes += len(text.encode())
        since_s = min((fault.at_s for fault in self.active or self.faults[-1:]), default=0.0) - RECENT_S
        operations = (*self._recent, *map(decode, text.split("\n")[:-1]))
        self._recent = [operation for operation in operations if operation.call / 1e9 >= since_s]
        return self._recent

    def all_operations(self) -> Sequence[Operation]:
        return [*map(decode, self.history_since(0).split("\n")[:-1])]

    def record(self, observed: Observed) -> None:
        run_folder.write_record(self.folder, self.experiment, observed, self.time_factor)

    def _set_clock(self, ask: Callable[[], float]) -> None:
        """Synchronize with the clients' clock, which `ask` reads."""
        before_s = time.monotonic()
        now_s = ask()
        after_s = time.monotonic()
        self._offset_s = now_s - after_s
        self.clock_error_s = after_s - before_s
        self._lateness.take()

    def late_s(self) -> dict[str, float]:
        """The lab's longest stall since the clock was set."""
        return {CONTROL: self._lateness.take()}

    def now_s(self) -> float:
        return time.monotonic() + self._offset_s

    def wait_until(self, at_s: float) -> None:
        time.sleep(max(0.0, at_s - self.now_s()))
