"""Checks that apply only to the lab's fault scenario, where the lab knows everything that was done to the nodes."""

from collections import Counter
from collections.abc import Iterator

from raft_zmq.events import Event, NodeStarted
from raftlab.base import rules
from raftlab.base.actions import action_named
from raftlab.base.rules import Rule
from raftlab.verdict.facts import NO_EFFECT, Fault, FaultScenario, Restart, Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, unix_s
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import clock, counted, listed

CLOCK_SKEW_S = 1.0  # between the machines of a node and of the scenario


def tested_by(run: Run, rule: Rule) -> tuple[str, ...]:
    """The situations in which this rule could have failed."""
    if run.fault_scenario is None:
        return ()
    return tuple(reached.title for reached in run.fault_scenario.reached if rule.id in reached.tests)


def completed(run: Run) -> Checked | None:
    """Check that every possible situation of the fault scenario occurred, and that only the scenario stopped nodes."""
    scenario = run.fault_scenario
    if scenario is None:
        return None

    unexpected = list(_unexpected_restarts(run, scenario))
    detail = f"{counted(len(scenario.reached), 'situation')} reached with {counted(len(run.faults), 'fault')}"
    crashes = _observed(scenario, rules.FAULT_SCENARIO)
    return Checked(len(scenario.reached), detail, crashes, [*scenario.missed, *unexpected])


def _unexpected_restarts(run: Run, scenario: FaultScenario) -> Iterator[str]:
    """Describe the restarts that the scenario did not cause. Each fault that stops a node explains one restart."""
    starts = list(_restarts(run))
    if scenario.restarts is None:
        yield from (_not_stopped(start) for start in starts if not _was_stopped(run, start))
        return

    for node, restarts in Counter(restart.node for restart in scenario.restarts).items():
        stops = len(_stops(run, node))
        if restarts > stops:
            places = [start.place for start in starts if start.node == node] or [f"its restarts in {node}.log"]
            yield (
                f"{node} restarted {counted(restarts, 'time')}, although the lab stopped it {counted(stops, 'time')}. "
                f"For the reason, see the lines before {listed(places)}."
            )


def _stops(run: Run, node: str) -> list[Fault]:
    return [fault for fault in run.faults if action_named(fault.action).ends_process and node in fault.nodes]


def _was_stopped(run: Run, start: Line[NodeStarted]) -> bool:
    """Whether the node started during a fault that had stopped it. Runs of 0.4.0 have only times to go by."""
    return any(
        to_unix_s(stop.ts) - CLOCK_SKEW_S < unix_s(start) < to_unix_s(stop.end_ts) + CLOCK_SKEW_S
        for stop in _stops(run, start.node)
    )


def _not_stopped(start: Line[NodeStarted]) -> str:
    return (
        f"{start.node} restarted at {clock(start.ts)}, although the lab had not stopped it. For the reason, see the "
        f"lines before {start.place}."
    )


def writes_need_majority(run: Run) -> Checked | None:
    """Report writes that were acknowledged while the scenario kept them from a majority of the disks."""
    if run.fault_scenario is None:
        return None

    situations = tested_by(run, rules.ACKNOWLEDGED_BY_A_MAJORITY)
    violations = _observed(run.fault_scenario, rules.ACKNOWLEDGED_BY_A_MAJORITY)
    if not situations and not violations:
        return None  # `completed` says why
    return Checked(len(situations), "writes were kept from a majority", violations)


def majority_commits(run: Run) -> Checked | None:
    """Report a stall that the scenario has proven. Without one, `completed` covers the cluster's progress."""
    stalls = _observed(run.fault_scenario, rules.MAJORITY_COMMITS) if run.fault_scenario else []
    return Checked(len(stalls), "a running, connected majority was observed", stalls) if stalls else None


def _observed(scenario: FaultScenario, rule: Rule) -> list[Violation]:
    return [found for found in scenario.violations if found.rule_id == rule.id]


def unseen_restarts(run: Run) -> Iterator[str]:
    """Describe the restarts that the scenario has caused, but the logs lack."""
    if run.fault_scenario is None or run.fault_scenario.missed:  # a node may never have returned
        return

    seen = Counter(start.node for start in _restarts(run))
    for node in (log.node for log in run.logs):
        stops = sum(not stop.effect.startswith(NO_EFFECT) for stop in _stops(run, node))
        if seen[node] < stops:
            restarts = counted(seen[node], "restart")
            yield f"The lab stopped {node} {counted(stops, 'time')}, but its log shows {restarts}."


def _restarts(run: Run) -> Iterator[Line[NodeStarted]]:
    """Each start during the scenario that follows the lines of another process."""
    processes = {(line.node, line.process) for line in run.of(Event)}
    restarts = (start for start in run.of(NodeStarted) if (start.node, start.process - 1) in processes)
    return (start for start in restarts if is_of_the_scenario(run, start))


def is_of_the_scenario(run: Run, line: Line[Event]) -> bool:
    """Whether this line is a start during the fault scenario."""
    scenario = run.fault_scenario
    if scenario is None or not has(line, NodeStarted):
        return False
    if scenario.restarts is None:
        return scenario.begin < line.ts < scenario.end
    return Restart.of(line) in scenario.restarts
