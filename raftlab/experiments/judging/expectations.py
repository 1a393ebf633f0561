"""Compare a run's evidence with its expectations. Each expectation passes, fails or is inconclusive."""

import itertools
import math
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal, Self

import msgspec

from raftlab.experiments.judging.majority import check_majority
from raftlab.experiments.judging.situations import Election, Install, Limits, Observations
from raftlab.experiments.plan.experiment_format import Experiment, seconds
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict import findings as checker
from raftlab.verdict.checks import clients
from raftlab.verdict.facts import Expectation, Histories, Primary, Run
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import counted

Status = Literal["passed", "failed", "inconclusive"]
RULES = "raft_rules"
WORKS_AGAIN = "works_again"
HEALTHY_AGAIN = "healthy_again"
MAJORITY = "writes_need_majority"
REACH = "reach"
FAULTS = "faults"
LAB = "lab"
TIME_LIMITS = ("new_leader_within", "write_gap_below")
PROMISES: dict[str, Any] = {"lost_writes": 0, "linearizable": True}  # asynchronous replication cannot guarantee these
NEED_EVENTS = (RULES, "new_leader_within", "same_leader", "voters")  # need nodes that log events
LOST_SHOWN = 2  # maximum number of lost writes listed in the result


class Result(msgspec.Struct):
    """One thing that was checked, and what the evidence shows."""

    expectation: str  # the label to print, such as "lost_writes: 0"
    status: Status
    detail: str
    violation: Violation | None = None  # set if the platform stopped at a violation
    findings: tuple[checker.Finding, ...] = ()  # for failures that the history alone does not show
    kind: str = ""  # a constant above, or a key of CHECKS; a label without a value is its own kind
    value: str = ""  # what was expected, or the situation to reach

    def __post_init__(self) -> None:
        self.kind = self.kind or self.expectation

    @classmethod
    def of(cls, kind: str, value: str, status: Status, detail: str) -> Self:
        return cls(f"{kind}: {value}", status, detail, kind=kind, value=value)

    def recorded(self) -> Expectation:
        return Expectation(self.expectation, self.status, self.detail, self.findings, self.kind, self.value)


Finding = tuple[Status, str]


class Evidence(msgspec.Struct, kw_only=True):
    """The evidence from a run. All times use the same clock as the operations.

    For a server whose nodes log no events, `recovery` says whether it recovered after the last step, `nodes` lists the
    nodes that appear in the operations, and `forwards` says whether all of them accept writes.
    """

    histories: Histories
    elections: Sequence[Election] = ()
    installs: Sequence[Install] = ()
    voters: int = 0
    violations: Sequence[Violation] = ()  # of Raft's rules
    missing: Sequence[str] = ()  # evidence that Raft's rules need
    rules_checked_on: str = ""  # how much evidence there was: "1,200 log lines"
    recovery: Finding | None = None
    findings: tuple[checker.Finding, ...] = ()  # why the server did not recover
    nodes: Sequence[str] = ()
    forwards: bool = False
    primary: Primary | None = None  # set for primary-replica servers
    allows_stale_reads: bool = False
    formed_s: float | None = 0.0  # from when all `nodes` count as voters; None if unknown

    @property
    def logs_events(self) -> bool:
        """Whether these are this project's nodes. Any other server can only be observed from outside."""
        return self.recovery is None


class Observed(msgspec.Struct):
    """The evidence, the faults, the time span from the first step until the clients stopped, and the lab's stalls.

    `limits` holds the platform's phase limits. The web page has no phases, because its clients never stop.
    """

    evidence: Evidence
    faults: Sequence[TargetedFault]
    began_s: float
    ended_s: float
    late_s: Mapping[str, float] = {}
    limits: Limits | None = None

    @property
    def seen(self) -> Observations:
        """The part of the evidence that is needed to detect situations."""
        evidence = self.evidence
        elections = evidence.elections if evidence.logs_events else None
        return Observations(evidence.histories.operations, elections, evidence.installs, self.limits or Limits())


def compare(experiment: Experiment, observed: Observed, time_factor: float) -> list[Result]:
    """One result for each promise and expectation that can be checked with these nodes."""
    evidence = observed.evidence
    recovery = observed.evidence.recovery
    if recovery:
        status, detail = recovery
        findings = evidence.findings if status == "failed" else ()
        results = [Result(WORKS_AGAIN, status, detail, findings=findings)]
    else:
        results = [Result(RULES, *_raft_rules(evidence))]

    if majority := _majority(observed):
        results.append(majority)
    for name, expected in expected_values(experiment).items():
        if evidence.logs_events or name not in NEED_EVENTS:
            results.append(_expectation(name, expected, observed, time_factor))
    return results


def _expectation(name: str, expected: Any, observed: Observed, time_factor: float) -> Result:
    evidence = observed.evidence
    value = str(expected).lower()
    if name in PROMISES and evidence.primary and evidence.primary.asynchronous:
        expected = PROMISES[name]
        value = "not promised"
    elif name == "linearizable" and evidence.allows_stale_reads:
        value = "except stale reads"

    limit = seconds(expected) * time_factor if name in TIME_LIMITS else expected
    if name == "write_gap_below":  # time spent holding a fault is not the server's fault
        limit += sum(fault.held_s for fault in observed.faults)

    status, detail = CHECKS[name](observed, limit)
    if name in TIME_LIMITS and time_factor > 1:
        detail += f" (limit with real nodes: {limit:.3g} s)"
    return Result.of(name, value, status, detail)


def _majority(observed: Observed) -> Result | None:
    """Check for writes acknowledged without a quorum. Ambiguous responses prove nothing."""
    evidence = observed.evidence
    weighed = observed.evidence.histories.weighed
    seen = check_majority(evidence.histories.operations, observed.faults, evidence.nodes, evidence.formed_s)
    found = check_majority(weighed.operations, observed.faults, evidence.nodes, evidence.formed_s)
    if seen and found and seen.status == "failed" and found.status != "failed":
        return Result(MAJORITY, "inconclusive", [*weighed.questions, *weighed.other_questions][0])
    return found and Result(MAJORITY, found.status, found.detail, findings=found.findings)


def expected_values(experiment: Experiment) -> dict[str, Any]:
    """The expectations that the experiment file sets."""
    fields = msgspec.structs.asdict(experiment.expect)
    return {name: value for name, value in fields.items() if value is not msgspec.UNSET}


def _status(passed: bool) -> Status:
    return "passed" if passed else "failed"


def _raft_rules(evidence: Evidence) -> Finding:
    if evidence.violations:
        rules = dict.fromkeys(violation.rule for violation in evidence.violations)
        return "failed", f"{evidence.violations[0].what} Violated rules: {', '.join(rules)}."
    if evidence.missing:
        return "inconclusive", "; ".join(evidence.missing)
    return "passed", f"checked on {evidence.rules_checked_on}"


def _new_leader_within(observed: Observed, limit_s: float) -> Finding:
    """Check that every step that unseats the leader is followed by a timely election.

    If the step stops a majority, the time is measured from when all nodes respond again.
    """
    slowest_s = 0.0
    last = ""
    hits = [fault for fault in observed.faults if fault.unseats]
    if not hits:
        return "inconclusive", "no step affected a leader"

    for hit in hits:
        possible_s = hit.at_s + seconds(hit.step.duration) + hit.held_s if hit.stops_majority else hit.at_s
        election = next((election for election in observed.evidence.elections if election.at_s > possible_s), None)
        if election is None:
            return "failed", f"no leader was elected after {hit.step.action}"

        delay_s = max(0.0, election.at_s - (hit.end_s if hit.stops_majority else hit.at_s))
        if delay_s >= slowest_s:
            slowest_s = delay_s
            last = f"{election.node_id} became leader of term {election.term} after {slowest_s:.2f} s"
    return _status(slowest_s <= limit_s), last


def _same_leader(observed: Observed, expected: bool) -> Finding:
    changes = [election for election in observed.evidence.elections if election.at_s >= observed.began_s]
    detail = "no candidate won an election"
    if changes:
        detail = f"{changes[0].node_id} became leader of term {changes[0].term}"
    return _status((not changes) == expected), detail


def _writes_s(observed: Observed, without_late: bool = False) -> list[float]:
    """The times at which writes were acknowledged.

    A late acknowledgment proves nothing about a fault: the write may have been committed before it.
    """
    writes = [write for write in observed.seen.operations if write.is_write and write.result == "ok"]
    begins_ns = [fault.at_s * 1e9 for fault in observed.faults if without_late]
    return sorted(
        write.return_ / 1e9
        for write in writes
        if write.return_ and not any(write.call < begin_ns < write.return_ for begin_ns in begins_ns)
    )


def _write_gap(observed: Observed, above_s: float = 0.0, below_s: float = math.inf) -> Finding:
    writes_s = _writes_s(observed, without_late=above_s > 0)
    began_s = observed.began_s
    ended_s = observed.ended_s
    if not writes_s or writes_s[0] > began_s:
        return "inconclusive", "no write was acknowledged before the first step"

    points = [began_s, *(at for at in writes_s if began_s < at < ended_s), ended_s]
    gap_s = max(after - before for before, after in itertools.pairwise(points))
    return _status(above_s <= gap_s < below_s), f"longest time without an acknowledged write: {gap_s:.2f} s"


def _acknowledged_writes(observed: Observed, expected: int) -> Finding:
    count = len(_writes_s(observed))
    return _status(count >= expected), f"{count:,} writes"


def _voters(observed: Observed, expected: int) -> Finding:
    return _status(observed.evidence.voters == expected), f"{observed.evidence.voters} voters at the end"


def _run(observed: Observed) -> Run:
    evidence = observed.evidence
    return Run(histories=evidence.histories, primary=evidence.primary, allows_stale_reads=evidence.allows_stale_reads)


def _lost_writes(observed: Observed, expected: int) -> Finding:
    found = clients.acknowledged_writes(_run(observed))
    if len(found.violations) > expected:
        if observed.evidence.primary:
            return "failed", found.detail
        shown = " ".join(violation.what for violation in found.violations[:LOST_SHOWN])
        rest = len(found.violations) - LOST_SHOWN
        return "failed", f"{shown} {counted(rest, 'more violation')}." if rest > 0 else shown
    return _without_violation(found, "passed")


def _linearizable(observed: Observed, expected: bool) -> Finding:
    found = clients.linearizability(_run(observed))
    if found.violations:
        return _status(not expected), found.violations[0].what
    return _without_violation(found, _status(expected))


def _without_violation(found: Checked, status: Status) -> Finding:
    """Return the status, or "inconclusive" with the reason if evidence is missing."""
    if found.missing:
        return "inconclusive", found.missing[0]
    return (status if found.checked else "inconclusive"), found.detail


CHECKS: dict[str, Callable[[Observed, Any], Finding]] = {
    "new_leader_within": _new_leader_within,
    "same_leader": _same_leader,
    "write_gap_below": lambda observed, limit_s: _write_gap(observed, below_s=limit_s),
    "write_gap_above": lambda observed, expected: _write_gap(observed, above_s=seconds(expected)),
    "acknowledged_writes": _acknowledged_writes,
    "voters": _voters,
    "lost_writes": _lost_writes,
    "linearizable": _linearizable,
}
