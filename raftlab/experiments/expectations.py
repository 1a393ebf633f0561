"""Compare a run's evidence with its expectations. Each expectation passes, fails or is inconclusive."""

import itertools
import math
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal

import msgspec

from raftlab.checker import findings as checker
from raftlab.checker.checks import clients
from raftlab.checker.facts import Histories, Primary, Run
from raftlab.checker.verdict import Checked, Violation
from raftlab.checker.words import counted
from raftlab.experiments import judge
from raftlab.experiments.describe import Experiment, length_s, seconds
from raftlab.experiments.majority import check_majority
from raftlab.experiments.situations import Election, Install, Limits, Seen
from raftlab.experiments.targets import Fault

Status = Literal["passed", "failed", "inconclusive"]
RULES = "raft_rules"
TIME_LIMITS = ("new_leader_within", "write_gap_below")
PROMISES: dict[str, Any] = {"lost_writes": 0, "linearizable": True}  # asynchronous replication cannot guarantee these
NEED_EVENTS = (RULES, "new_leader_within", "same_leader", "voters")  # need nodes that log events
WORKS_AGAIN = "works_again"
LAB = "lab"
MAJORITY = "writes_need_majority"
SAFETY = (RULES, MAJORITY, "lost_writes", "linearizable")  # must hold under any fault or stall
LATE_S = 0.2  # a stall this long can trigger a server's election timeout
STILL_S = 2.0  # clients that stall this long can miss an entire fault
LOST_SHOWN = 2  # maximum number of lost writes listed in the result


class Result(msgspec.Struct):
    """One expectation and what the evidence shows."""

    expectation: str
    status: Status
    detail: str
    violation: Violation | None = None  # set if the platform stopped at a violation
    findings: tuple[checker.Finding, ...] = ()  # for failures that the history alone does not show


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


class Observed(msgspec.Struct):
    """The evidence, the faults, the time span from the first step until the clients stopped, and the lab's stalls.

    `limits` holds the platform's phase limits. The web page has no phases, because its clients never stop.
    """

    evidence: Evidence
    faults: Sequence[Fault]
    began_s: float
    ended_s: float
    late_s: Mapping[str, float] = {}
    limits: Limits | None = None

    @property
    def seen(self) -> Seen:
        """The part of the evidence that is needed to detect situations."""
        evidence = self.evidence
        elections = None if evidence.recovery else evidence.elections
        return Seen(evidence.histories.operations, elections, evidence.installs, self.limits or Limits())


def verdict(results: Sequence[Result]) -> Status:
    found = {result.status for result in results}
    return "failed" if "failed" in found else "inconclusive" if "inconclusive" in found else "passed"


def check(experiment: Experiment, observed: Observed, time_factor: float = 1.0) -> list[Result]:
    """Check Raft's rules and the experiment's expectations and situations. `time_factor` scales the time limits.

    If a fault had no effect or the lab stalled, that is reported first, and only safety violations count as failures.
    """
    observed = msgspec.structs.replace(
        observed, faults=[judge.as_observed(one, observed.seen) for one in observed.faults]
    )
    results = [*_check_all(experiment, observed, time_factor), *_check_reach(experiment, observed)]
    missed = judge.without_effect(observed.faults)
    doubts = [Result(judge.FAULTS, "inconclusive", "; ".join(missed))] if missed else []
    failed = [one for one in results if one.status == "failed" and not _is_certain(one)]
    is_foreign = observed.evidence.recovery is not None  # this project's nodes do not depend on the lab
    limit_s = LATE_S if failed else max(STILL_S, length_s(experiment.steps) / 2) if is_foreign else math.inf
    late = "longest stall: " + ", ".join(f"{part} {time_s:.2f} s" for part, time_s in observed.late_s.items())
    if max(observed.late_s.values(), default=0.0) > limit_s:
        slow = f"too slow to check everything ({late}). Close other programs and try again"
        doubts.insert(0, Result(LAB, "inconclusive", slow))
    elif is_foreign:
        results.append(Result(LAB, "passed", late))
    may_lack_voters = any(one.expectation == MAJORITY and one.status == "inconclusive" for one in results)
    for result in failed if doubts or may_lack_voters else ():
        result.status = "inconclusive"
    return [*doubts, *results]


def _is_certain(failure: Result) -> bool:
    """Whether the failure stands even if the lab stalled or a fault had no effect."""
    has_crashed = any(isinstance(one, checker.NodeCrashed) for one in failure.findings)
    return has_crashed or failure.expectation.partition(":")[0] in SAFETY


def _check_reach(experiment: Experiment, observed: Observed) -> list[Result]:
    """One result for each declared situation, and one for each phase that did not complete."""
    found = [*judge.declared(experiment, observed.seen, observed.faults)]
    if observed.limits:
        times_s = observed.began_s, observed.ended_s
        evidence = observed.evidence
        phases = [*judge.incomplete_phases(observed.seen, *times_s, evidence.forwards)]
        if evidence.allows_stale_reads or (evidence.primary and evidence.primary.asynchronous):
            phases += judge.divergence(observed.seen, observed.ended_s)
        found += [(name, False, why) for name, why in phases]
    return [Result(f"{judge.REACH}: {name}", "passed" if met else "inconclusive", why) for name, met, why in found]


def _check_all(experiment: Experiment, observed: Observed, time_factor: float) -> list[Result]:
    evidence, recovery = observed.evidence, observed.evidence.recovery
    if recovery:
        results = [Result(WORKS_AGAIN, *recovery, findings=evidence.findings if recovery[0] == "failed" else ())]
    else:
        results = [Result(RULES, *_raft_rules(evidence))]
    results += filter(None, [_majority(observed)])
    for name, expected in expected_values(experiment).items():
        if recovery and name in NEED_EVENTS:
            continue
        if name in PROMISES and observed.evidence.primary and observed.evidence.primary.asynchronous:
            results.append(Result(f"{name}: not promised", *CHECKS[name](observed, PROMISES[name])))
            continue
        if name == "linearizable" and evidence.allows_stale_reads:
            results.append(Result(f"{name}: except stale reads", *CHECKS[name](observed, expected)))
            continue
        limit = seconds(expected) * time_factor if name in TIME_LIMITS else expected
        if name == "write_gap_below":  # time spent holding a fault is not the server's fault
            limit += sum(fault.held_s for fault in observed.faults)
        status, detail = CHECKS[name](observed, limit)
        if name in TIME_LIMITS and time_factor > 1:
            detail += f" (limit with real nodes: {limit:.3g} s)"
        results.append(Result(f"{name}: {_as_written(expected)}", status, detail))
    return results


def _majority(observed: Observed) -> Result | None:
    """Check for writes acknowledged without a quorum. Ambiguous responses prove nothing."""
    evidence, weighed = observed.evidence, observed.evidence.histories.weighed
    seen = check_majority(evidence.histories.operations, observed.faults, evidence.nodes, evidence.formed_s)
    found = check_majority(weighed.operations, observed.faults, evidence.nodes, evidence.formed_s)
    if seen and found and seen[0] == "failed" != found[0]:
        return Result(MAJORITY, "inconclusive", [*weighed.questions, *weighed.other_questions][0])
    return found and Result(MAJORITY, found.status, found.detail, findings=found.findings)


def expected_values(experiment: Experiment) -> dict[str, Any]:
    """The expectations that the experiment file sets."""
    fields = msgspec.structs.asdict(experiment.expect)
    return {name: value for name, value in fields.items() if value is not msgspec.UNSET}


def _as_written(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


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
    slowest_s, last = 0.0, ""
    hits = [fault for fault in observed.faults if fault.unseats]
    if not hits:
        return "inconclusive", "no step affected a leader"
    for hit in hits:
        possible_s = hit.at_s + seconds(hit.step.duration) + hit.held_s if hit.stops_majority else hit.at_s
        election = next((one for one in observed.evidence.elections if one.at_s > possible_s), None)
        if election is None:
            return "failed", f"no leader was elected after {hit.step.action}"
        delay_s = max(0.0, election.at_s - (hit.end_s if hit.stops_majority else hit.at_s))
        if delay_s >= slowest_s:
            slowest_s = delay_s
            last = f"{election.node_id} became leader of term {election.term} after {slowest_s:.2f} s"
    return _status(slowest_s <= limit_s), last


def _same_leader(observed: Observed, expected: bool) -> Finding:
    changes = [one for one in observed.evidence.elections if one.at_s >= observed.began_s]
    detail = (
        f"{changes[0].node_id} became leader of term {changes[0].term}" if changes else "no candidate won an election"
    )
    return _status((not changes) == expected), detail


def _writes_s(observed: Observed, without_late: bool = False) -> list[float]:
    """The times at which writes were acknowledged.

    A late acknowledgment proves nothing about a fault: the write may have been committed before it.
    """
    writes = [one for one in observed.evidence.histories.operations if one.is_write and one.result == "ok"]
    begins_ns = [fault.at_s * 1e9 for fault in observed.faults if without_late]
    return sorted(
        one.return_ / 1e9
        for one in writes
        if one.return_ and not any(one.call < begin_ns < one.return_ for begin_ns in begins_ns)
    )


def _write_gap(observed: Observed, above_s: float = 0.0, below_s: float = math.inf) -> Finding:
    writes_s, began_s, ended_s = _writes_s(observed, without_late=above_s > 0), observed.began_s, observed.ended_s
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
