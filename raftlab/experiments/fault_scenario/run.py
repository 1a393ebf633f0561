"""Run the phases that are possible on a cluster, and save the evidence for `raftlab verify`."""

import shutil
from collections import defaultdict
from collections.abc import Callable, Sequence

from raft_zmq.errors import RaftLabError
from raftlab.experiments.fault_scenario.clusters import LabCluster
from raftlab.experiments.fault_scenario.driver import MissedError, ScenarioDriver
from raftlab.experiments.fault_scenario.phases import PHASES, Phase
from raftlab.experiments.fault_scenario.situations import LabSituation
from raftlab.experiments.fault_scenario.watch import BrokenError
from raftlab.experiments.plan.experiment_format import Expectations, Experiment
from raftlab.experiments.run_folder import write_faults
from raftlab.verdict.facts import FaultScenario, Reached
from raftlab.verdict.parsers.lines import write_lines
from raftlab.verdict.reading.gather import SITUATIONS_FILE
from raftlab.verdict.words import listed, utc

HISTORY_FILE = "history-faults.jsonl"
SLOWDOWNS = (1, 1, 2, 2, 4, 8)  # one for each attempt of a phase
FAILOVER_NODES_MIN = 3
STOPPED_EARLY = "The scenario stopped early:"
UNFINISHED = "The scenario did not run to its end."


def run(cluster: LabCluster, is_new: bool, say: Callable[[Reached], None]) -> FaultScenario:
    """Run the fault scenario on the cluster, save its evidence, and return what happened.

    `is_new` means that this run of the lab has created the cluster, so it holds no data that anyone needs.
    """
    nodes = len(cluster.node_ids())
    phases, not_tested = plan(nodes, has_pods="delete_pod" in cluster.actions, is_new=is_new)
    scenario = FaultScenario(not_tested=not_tested)

    folder = cluster.evidence_folder
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    write_lines(folder / SITUATIONS_FILE, [FaultScenario(missed=[UNFINISHED])])

    cluster.prepare(Experiment(name="lab", lesson="", nodes=nodes, steps=(), expect=Expectations()), 0, folder)
    cluster.synchronize_clock()
    scenario.begin = utc(cluster.now_s())
    lab = ScenarioDriver(cluster, scenario, say)
    try:
        lab.watch.begin()
        run_phases(lab, phases)
        scenario.end = utc(cluster.now_s())
        (folder / HISTORY_FILE).write_text(cluster.history_since(0), encoding="utf-8")
        write_faults(folder, cluster.faults, 0.0)
    except BaseException:  # keep the violations after a lost connection or Ctrl-C
        seen = FaultScenario(missed=[UNFINISHED], violations=scenario.violations, seen_in_logs=scenario.seen_in_logs)
        write_lines(folder / SITUATIONS_FILE, [seen])
        raise

    write_lines(folder / SITUATIONS_FILE, [scenario])
    return scenario


def plan(nodes: int, has_pods: bool, is_new: bool) -> tuple[list[Phase], list[str]]:
    """The phases to run, and a sentence for each reason why others cannot."""
    possible = []
    impossible: dict[str, list[LabSituation]] = defaultdict(list)
    for phase in PHASES:
        if phase.needs_pods and not has_pods:
            impossible["this lab runs without Kubernetes"] += phase.situations
        elif phase.needs_failover and nodes < FAILOVER_NODES_MIN:
            impossible["a failover needs at least three nodes"] += phase.situations
        elif phase.may_lose_data and not is_new:
            impossible["the nodes may hold data from before this run"] += phase.situations
        else:
            possible.append(phase)

    not_tested = [f"The {_named(skipped)}, because {why}." for why, skipped in impossible.items()]
    return possible, not_tested


def run_phases(lab: ScenarioDriver, phases: Sequence[Phase]) -> None:
    """Run the phases in order. Stop once a violation is known, because whatever follows may only be its consequence.

    Each reading of the logs checks all that they hold. The phases read them for their proofs, so they are not read
    between the phases as well.
    """
    try:
        lab.settle()
        for phase in phases:
            _attempt(lab, phase)
        lab.logs()
    except (BrokenError, RaftLabError) as error:
        lab.scenario.missed.append(f"{STOPPED_EARLY} {error}")
        lab.control.read_back()  # shows the damage, if the cluster still responds
        lab.end_situation(is_broken=True)


def has_stopped_early(scenario: FaultScenario) -> bool:
    return any(reason.startswith(STOPPED_EARLY) for reason in scenario.missed)


def _attempt(lab: ScenarioDriver, phase: Phase) -> None:
    for slowdown in SLOWDOWNS:
        lab.slowdown = slowdown
        miss = _run_once(lab, phase)
        if miss is None:
            return

    missed = [situation.title for situation in phase.situations if not lab.has_reached(situation.title)]
    attempts = f"Not reached in {len(SLOWDOWNS)} attempts: {', '.join(missed)}"
    lab.scenario.missed.append(f"{attempts}; {miss}.")


def _run_once(lab: ScenarioDriver, phase: Phase) -> MissedError | None:
    """Run a phase, clear its faults, and wait until the cluster has settled.

    Returns the miss if a situation did not occur. Raises BrokenError.
    """
    miss = None
    try:
        phase.run(lab)
    except MissedError as error:
        miss = error
    finally:
        lab.end(*lab.cluster.active)

    lab.settle()
    if miss:
        lab.logs()  # a violation may be the reason
    if lab.scenario.violations:
        raise BrokenError(lab.scenario.violations[0].what)

    lab.end_situation()
    return miss


def _named(situations: Sequence[LabSituation]) -> str:
    """Name situations in a sentence. A bare title, such as "all pods deleted", would read like an event."""
    titles = listed(f'"{situation.title}"' for situation in situations)
    return f"situations {titles}" if situations[1:] else f"situation {titles}"
