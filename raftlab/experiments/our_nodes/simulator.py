"""The `simulator` platform: a cluster in simulated time, with Raft's rules checked after every node step."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from raft_zmq.core.raft import Raft
from raft_zmq.errors import SettingsError
from raftlab.experiments import run_folder
from raftlab.experiments.judging.expectations import Evidence, Result
from raftlab.experiments.judging.judge import verdict
from raftlab.experiments.judging.situations import Observations
from raftlab.experiments.minimize import smallest
from raftlab.experiments.our_nodes.simulated_faults import SimulatedFaults, evidence_of
from raftlab.experiments.our_nodes.unsupported import unsupported_by
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.experiments.platform import Platform
from raftlab.learning.runtime.load import load_factory
from raftlab.simulation.core.failure import explain
from raftlab.simulation.core.known_bugs import BUGS
from raftlab.simulation.core.run import final_reads
from raftlab.simulation.core.run_folder import write_run
from raftlab.simulation.core.server import no_bug
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.simulation.core.world import World

# These limits prolong every outage. They apply only to the experiment and the bugs that need a new leader's old entries
# to reach a majority before its own.
ENTRY_BY_ENTRY: dict[str, Any] = {"append_bytes_max": 50, "inflight_messages_max": 1}
NEED_ENTRY_BY_ENTRY = {"figure-8", "commits-an-earlier-term-by-counting", "reads-before-the-first-commit-of-the-term"}
SNAPSHOT_ENTRIES = 20  # between snapshots, if the experiment needs them

BUG_NAMES = {bug.name.replace("_", "-"): bug for bug in BUGS if bug.scenario is None}


class Simulator(Platform):
    """Creates a new simulated world for each experiment."""

    actions = SimulatedFaults.actions
    utc_offset_s = BEGIN_S

    def __init__(self, *, raft: Path | None = None, bug: str = "") -> None:
        if raft and bug:
            raise SettingsError("--bug applies only to the built-in Raft. Remove --raft.")

        self._make_raft = load_factory(raft) if raft else Raft
        self._limits = {} if raft else ENTRY_BY_ENTRY
        if raft:
            self.exclude(unsupported_by(raft))
        self._bug = bug
        self._inject = BUG_NAMES[bug].inject if bug else no_bug

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        super().prepare(experiment, seed, folder)
        limits = self._limits if {experiment.name, self._bug} & NEED_ENTRY_BY_ENTRY else {}
        options = limits | {"keys": experiment.workload.keys}
        if "snapshot_catch_up" in experiment.situations:
            options |= {"snapshot_entries": SNAPSHOT_ENTRIES, "trailing_entries": 0}
        self._world = World.cluster(experiment.nodes, seed, self._make_raft, self._inject, **options)
        self._cluster = SimulatedFaults(self._world)
        self.injectors = (self._cluster,)

    def now_s(self) -> float:
        return self._cluster.now_s()

    def wait_until(self, at_s: float) -> None:
        self._world.run(until_s=at_s)

    def wait_until_healthy(self, limit_s: float) -> bool:
        """Wait until all members have applied the same log."""
        try:
            self._world.run(until=self._world.agreed, limit_s=limit_s)
        except TooSlowError:
            return False
        return True

    def leader(self) -> str:
        return self._cluster.leader()

    def node_ids(self) -> list[str]:
        return self._cluster.node_ids()

    def seen(self) -> Observations:
        return self._cluster.seen()

    def probe(self, node_id: str) -> None:
        self._cluster.probe(node_id)

    def start_clients(self) -> None:
        self._world.start_clients(self.experiment.workload.clients)

    def stop_clients(self) -> None:
        """Wait for the last responses, then read every key."""
        self._world.stop_clients()
        if self.wait_until_healthy(10.0):
            final_reads(self._world)

    def evidence(self) -> Evidence:
        return evidence_of(self._world)

    def save(self, results: Sequence[Result]) -> None:
        """Save the run, along with the smallest set of faults that explains a failure."""
        super().save(results)
        world = self._world
        faults = self.faults  # `smallest` replaces both
        violation = next((result.violation for result in results if result.violation), None)
        explained = violation and explain(violation, world)
        fewest = smallest(self.experiment, self, len(faults)) if verdict(results) == "failed" else None
        write_run(self.folder, world, explained, fewest)
        run_folder.write_faults(self.folder, faults, BEGIN_S)
