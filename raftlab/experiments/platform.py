"""What an experiment runs on: nodes of some kind in some place.

A platform is one class with a line in platforms.py. It lives as long as the command, and prepares a cluster for each
experiment. Its injectors do the actions: the place where the nodes run, the network between them, or the nodes
themselves. So the actions that are possible follow from what these can do.
"""

import math
import time
from abc import abstractmethod
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, ClassVar, Protocol, Self

from raftlab.actions import ENDS_PROCESS
from raftlab.checker.facts import Histories
from raftlab.experiments import record, run_folder
from raftlab.experiments.expectations import Evidence, Observed, Result
from raftlab.experiments.experiment import Experiment, Step
from raftlab.experiments.situations import Limits
from raftlab.experiments.steps import Cluster
from raftlab.experiments.targets import Effect, Fault
from raftlab.history import Operation, decode
from raftlab.learning.runtime.adapter import LACKS
from raftlab.remote.lateness import Lateness

CONTROL = "control"  # the part of the lab that starts and breaks the nodes
RECENT_S = 5.0  # operations that began this long before a fault can still belong to its situation


class Injector(Protocol):
    """Does some of the actions to nodes, and undoes them."""

    actions: ClassVar[frozenset[str]]

    def begin(self, fault: Fault) -> str:
        """Do it to all nodes of the fault at the same time. Returns what went wrong, or ""."""

    def end(self, fault: Fault) -> Effect:
        """Undo it, if it does not end by itself, and say what it did."""


class Platform(Cluster):
    """The nodes, the clients and the clock of one experiment after the other.

    The keyword arguments of the constructor are the options of `raftlab experiment run` that the platform knows.
    """

    time_factor = 1.0  # other programs delay real nodes, so their limits are longer
    starts_nodes = True  # so it can replace broken ones, and others can repeat a failure
    cores: ClassVar[int] = 0  # that one experiment needs, if several can run side by side
    limits = Limits()
    actions: frozenset[str]
    injectors: Sequence[Injector] = ()  # the first one that can do an action does it
    nodes = 0  # the only possible number of nodes; 0 if any is
    all_s = math.inf  # timeout for all experiments
    clock_error_s = 0.0  # how much later than `now_s` it can be for the clients
    utc_offset_s: float = 0.0  # from `now_s` to Unix time
    is_raft = True  # the nodes should follow its rules
    histories: Histories | None = None  # what the clients saw, if it has been checked already

    def __enter__(self) -> Self:
        self.running = ExitStack()  # what ends with the platform, or with the cluster that it belongs to
        return self

    def __exit__(self, *error: Any) -> None:
        self.running.__exit__(*error)

    def lacks(self, action: str) -> str:
        """Why an action is impossible, if there is more to say than the names of the platforms that can do it."""
        return f"{action} requires the built-in Raft. Remove --raft." if action in LACKS else ""

    def forbids(self, step: Step) -> str:  # noqa: ARG002
        """Why no server of this kind can survive a step, although the platform can do it; "" if one can."""
        return ""

    def cannot_reach(self, situation: str) -> str:  # noqa: ARG002
        """Why no run can reach this situation; "" if one can."""
        return ""

    def untested(self) -> list[str]:
        """What no experiment covers with these nodes, besides the situations."""
        return []

    def agree(self, experiments: Sequence[Experiment]) -> None:
        """Ask the user, if the nodes are not the lab's own. Raises SettingsError without an agreement."""

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the nodes for this experiment, or use those that run. Its evidence belongs to the folder."""
        self.experiment, self.seed, self.folder = experiment, seed, folder
        self.faults: list[Fault] = []  # that have begun
        self.active: list[Fault] = []
        self.began_s: float | None = None  # when the warm-up ended

    def begin(self, fault: Fault) -> None:
        """Do the fault to its nodes."""
        self.faults.append(fault)
        self.active.append(fault)
        problem = self._injector(fault).begin(fault) if fault.nodes else f"found no {fault.step.target} to target"
        fault.acted_s = self.now_s() + self.clock_error_s, math.inf
        if problem:
            fault.effect += Effect("skipped", problem)

    def end(self, fault: Fault) -> None:
        """Undo the fault. Leaving the context also undoes every fault that still acts."""
        is_restarted_early = not self.starts_nodes and fault.step.action in ENDS_PROCESS  # by its supervisor
        fault.acted_s = fault.acted_s[0], fault.acted_s[0] if is_restarted_early else self.now_s()
        if fault.nodes:
            fault.effect += self._injector(fault).end(fault)
        self.active.remove(fault)
        fault.end_s = self.now_s()

    def can_hold(self, fault: Fault) -> bool:  # noqa: ARG002
        return True

    def _injector(self, fault: Fault) -> Injector:
        return next(one for one in self.injectors if fault.step.action in one.actions)

    @abstractmethod
    def wait_until(self, at_s: float) -> None:
        """Let the nodes work until then."""

    @abstractmethod
    def wait_until_healthy(self, limit_s: float) -> bool:
        """Wait until all nodes work together, but not longer than the limit."""

    @abstractmethod
    def start_clients(self) -> None:
        """Start them, and wait until they write."""

    @abstractmethod
    def stop_clients(self) -> None:
        """Stop them after a last read of every key."""

    @abstractmethod
    def evidence(self) -> Evidence:
        """Gather what the nodes and the clients have seen."""

    def late_s(self) -> dict[str, float]:
        """The longest time that each part of the lab itself was late."""
        return {}

    def record(self, observed: Observed) -> None:
        """Keep the evidence, so that the verdict can be computed again."""

    def save(self, results: Sequence[Result]) -> None:
        """Write to the folder what it does not have yet."""
        run_folder.write_expectations(self.folder, results)

    def remarks(self) -> list[str]:
        """What helps to understand a failure besides the evidence."""
        return []


class LivePlatform(Platform):
    """Nodes in real time. All times are Unix times of the machine with the clients."""

    _offset_s = 0.0  # from the monotonic clock of this process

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
        """The operations since shortly before the oldest fault that acts, or else the last one; at first, all."""
        text = self.history_since(self._history_bytes)
        self._history_bytes += len(text.encode())
        since_s = min((fault.at_s for fault in self.active or self.faults[-1:]), default=0.0) - RECENT_S
        operations = (*self._recent, *map(decode, text.split("\n")[:-1]))
        self._recent = [one for one in operations if one.call / 1e9 >= since_s]
        return self._recent

    def record(self, observed: Observed) -> None:
        record.write(self.folder, self.experiment, observed, self.time_factor)

    def _set_clock(self, ask: Callable[[], float]) -> None:
        """Use the clock of the clients, which `ask` returns."""
        before_s = time.monotonic()
        now_s, after_s = ask(), time.monotonic()
        self._offset_s, self.clock_error_s = now_s - after_s, after_s - before_s
        self._lateness.take()

    def late_s(self) -> dict[str, float]:
        """The longest time that the lab was late since the clock was set."""
        return {CONTROL: self._lateness.take()}

    def now_s(self) -> float:
        return time.monotonic() + self._offset_s

    def wait_until(self, at_s: float) -> None:
        time.sleep(max(0.0, at_s - self.now_s()))
