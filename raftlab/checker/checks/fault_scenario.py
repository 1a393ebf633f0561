"""Checks that apply only to the lab's fault scenario, where the lab knows everything that was done to the nodes."""

from collections import Counter
from collections.abc import Iterator, Sequence

from raft_zmq.events import BecameCandidate, Checkpoint, Event, NodeStarted, VoteGranted
from raftlab import rules
from raftlab.actions import action_named
from raftlab.checker.facts import NO_EFFECT, Fault, FaultScenario, Restart, Run
from raftlab.checker.formats.node_events import Line, has
from raftlab.checker.times import to_unix_s, unix_s
from raftlab.checker.verdict import Checked, Violation
from raftlab.checker.words import clock, counted, listed, violation
from raftlab.rules import Rule

CLOCK_SKEW_S = 1.0  # between the machines of a node and of the scenario

Lines = Sequence[Line[Event]]


def tested_by(run: Run, rule: Rule) -> tuple[str, ...]:
    """The situations in which this rule could have failed."""
    if run.fault_scenario is None:
        return ()
    return tuple(reached.title for reached in run.fault_scenario.reached if rule.id in reached.tests)


def completed(run: Run) -> Checked | None:
    """Every possible situation occurred, and only the scenario stopped nodes."""
    scenario = run.fault_scenario
    if scenario is None:
        return None

    unexpected = list(_unexpected_restarts(run, scenario))
    detail = f"{counted(len(scenario.reached), 'situation')} reached with {counted(len(run.faults), 'fault')}"
    crashes = _observed(scenario, rules.FAULT_SCENARIO)
    return Checked(len(scenario.reached), detail, crashes, [*scenario.missed, *unexpected])


def _unexpected_restarts(run: Run, scenario: FaultScenario) -> Iterator[str]:
    """Each fault that stops a node explains one restart."""
    starts = [start for _, start in _restarts(run, scenario)]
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
    """Runs of 0.4.0 have only times to go by."""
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


def state_survives_restarts(run: Run) -> Checked | None:
    """Compare what each node loaded with what it had logged before. The scenario never removes a disk."""
    if run.fault_scenario is None:
        return None

    restarts = list(_restarts(run, run.fault_scenario))
    missing = list(_unseen_restarts(run, run.fault_scenario, [start for _, start in restarts]))
    if not restarts and not missing:
        return None  # the scenario lists them as missed or as not tested
    losses = [_loss(before, start) for before, start in restarts]
    return Checked(len(restarts), counted(len(restarts), "restart"), [loss for loss in losses if loss], missing)


def _unseen_restarts(run: Run, scenario: FaultScenario, starts: Lines) -> Iterator[str]:
    if scenario.missed:  # a node may never have returned
        return

    for log in run.logs:
        stops = sum(not stop.effect.startswith(NO_EFFECT) for stop in _stops(run, log.node))
        seen = sum(start.node == log.node for start in starts)
        if seen < stops:
            yield f"The lab stopped {log.node} {counted(stops, 'time')}, but its log shows {counted(seen, 'restart')}."


def _restarts(run: Run, scenario: FaultScenario) -> Iterator[tuple[Lines, Line[NodeStarted]]]:
    """Each start during the scenario, with the lines of the node's previous process."""
    for log in run.logs:
        for start in log.events:
            if has(start, NodeStarted) and _is_during(scenario, start):
                before = [line for line in log.events if line.process == start.process - 1]
                if before:
                    yield before, start


def _is_during(scenario: FaultScenario, start: Line[NodeStarted]) -> bool:
    if scenario.restarts is None:
        return scenario.begin < start.ts < scenario.end
    return Restart.of(start) in scenario.restarts


def _loss(before: Lines, start: Line[NodeStarted]) -> Violation | None:
    return _lost_identity(before, start) or _lost_entries(before, start) or _lost_vote(before, start)


def _lost_identity(before: Lines, start: Line[NodeStarted]) -> Violation | None:
    last = before[-1]
    if not last.process or last.incarnation == start.incarnation:  # without its start, its identity is unknown
        return None
    return violation(
        start,
        f"{start.node} restarted with a new data directory.",
        f"Its incarnation was {last.incarnation}, and is now {start.incarnation}.",
        f"Its log now has {counted(start.event.last_log_index, 'entry', 'entries')}.",
        evidence=[last.place],
    )


def _lost_entries(before: Lines, start: Line[NodeStarted]) -> Violation | None:
    """A node applies only entries that it has synced."""
    checkpoints = [line for line in before if has(line, Checkpoint)]
    applied = max(checkpoints, key=lambda line: line.event.index, default=None)
    if applied is None or applied.event.index <= start.event.last_log_index:
        return None
    return violation(
        start,
        f"{start.node} restarted with a log that ends at entry {start.event.last_log_index}.",
        f"It had applied entry {applied.event.index} at {clock(applied.ts)}.",
        index=applied.event.index,
        evidence=[applied.place],
    )


def _lost_vote(before: Lines, start: Line[NodeStarted]) -> Violation | None:
    """A node logs a vote only after it has synced it."""
    votes = [line for line in before if isinstance(line.event, VoteGranted | BecameCandidate)]
    if not votes or votes[-1].term != start.term or start.event.voted_for != "":
        return None
    return violation(
        start,
        f"{start.node} restarted without its vote in term {start.term}, so it could vote again.",
        f"It had voted at {clock(votes[-1].ts)}.",
        evidence=[votes[-1].place],
    )
