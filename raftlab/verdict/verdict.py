"""The result of the checker, and the format of verdict.json.

    {"ok": false, "result": "failed",
     "violations": [{"rule_id": "leader_completeness", "rule": "Leader Completeness", "section": "Figure 3, §5.4",
                     "claim": "The leaders of all higher terms have every committed entry.",
                     "ts": "2031-05-04T12:03:41.207000Z", "node": "n3", "term": 7, "index": 7,
                     "what": "n3 leads term 7 without entry 7 of term 6, which is committed.",
                     "why": ["The log of n3 ends at entry 6 (term 1).", "n1 and n2 voted for n3."],
                     "evidence": ["n3.log:41", "n1.log:37"], "repeat": "raftlab experiment run … --seed 2"}],
     "coverage": {"begin": "…", "end": "…", "clients_begin": "…", "clients_end": "…"},
     "checks": [{"rule_id": "leader_completeness", "name": "Leader Completeness", "status": "fail", "checked": 2,
                 "detail": "…", "missing": [], "violations": 1}],
     "ending": {"state": "working", "ts": "…", "summary": "At 12:04:10, n3 led term 7, and …", "leader": "n3"},
     "smallest_faults": ["kill of the leader"]}

A violation that clients observed also has a `finding`, such as {"id": "lost-write", "read": {…}, "writes": [{…}]}
(findings.py). Violations are in chronological order, after those that are `simulated`, which start with the root cause.
Unknown strings are "", and unknown numbers are 0.
"""

from typing import Literal

import msgspec

from raftlab.base.rules import Rule
from raftlab.verdict.findings import Finding

Status = Literal["pass", "fail", "inconclusive"]
Result = Literal["passed", "failed", "inconclusive"]

MISSING_MAX = 20  # shown per check
VIOLATIONS_MAX = 20  # kept per check
UNKNOWN_IN_GAPS = "It is unknown what the nodes did where their logs are incomplete."


class Violation(msgspec.Struct, frozen=True, kw_only=True):
    """A violated rule: one sentence about what happened, and an explanation based on the logs.

    `rule_id` identifies the rule in base/rules.py, which supplies `rule`, `section`, `claim` and `failure`. `ts` is
    the time in UTC, `evidence` lists log lines, and `repeat` is the command that reruns the experiment. If clients
    observed the violation, the sentences are rendered from `finding`, and `cause` is `usual_causes` as one string.
    """

    rule_id: str = ""
    rule: str = ""
    section: str = ""
    claim: str = ""
    failure: str = ""
    ts: str = ""
    node: str = ""
    term: int = 0
    index: int = 0
    what: str
    why: tuple[str, ...] = ()
    evidence: tuple[str, ...] = ()
    cause: str = ""
    repeat: str = ""
    finding: Finding | None = None
    usual_causes: tuple[str, ...] = ()
    expectation: str = ""  # the kind of expectation that was not met
    function: str = ""  # the likely place of the bug, such as "on_request_vote() in my_raft.py:88"
    simulated: bool = False  # found by the safety tests, so it has no time and no lines in this run's logs


def by_time(violation: Violation) -> str:
    """A sort key that puts violations without a time last."""
    return violation.ts or "later"  # a word sorts after every timestamp


def of(rule: Rule, violation: Violation) -> Violation:
    """Fill in the violation's descriptions from its rule."""
    texts = {"rule": rule.title, "section": rule.section, "claim": rule.claim}
    return msgspec.structs.replace(violation, rule_id=rule.id, failure=violation.failure or rule.failure, **texts)


class Checked(msgspec.Struct):
    """Result of one check function: number of checked items, summary, violations and missing evidence.

    `untested` says why nothing in a complete run could have violated the rule. Such a rule is not listed as a check.
    `untested_parts` are the periods or nodes that the check leaves out, although it can pass.
    """

    checked: int
    detail: str
    violations: list[Violation] = []
    missing: list[str] = []
    untested: str = ""
    untested_parts: list[str] = []


class Check(msgspec.Struct, frozen=True, kw_only=True):
    """A checked rule; `inconclusive` means that evidence is missing."""

    rule_id: str = ""
    name: str
    section: str
    claim: str
    status: Status
    checked: int
    detail: str
    missing: tuple[str, ...] = ()
    violations: int = 0  # the total, although the verdict lists only the first ones
    tested_by: tuple[str, ...] = ()  # the situations of the lab's fault scenario in which the check could have failed


class Gap(msgspec.Struct, frozen=True):
    """A time for which a node's log is missing. An empty `begin` or `end` leaves that side open."""

    begin: str
    end: str
    reason: str


class NodeCoverage(msgspec.Struct, frozen=True, kw_only=True):
    """The time that a node's log covers. `state` is its container's state at collection, if known."""

    node: str
    begin: str
    end: str
    state: str = ""
    gaps: tuple[Gap, ...] = ()


class Remedy(msgspec.Struct, frozen=True):
    """A step that resolves an inconclusive verdict."""

    purpose: str
    command: str


class Coverage(msgspec.Struct, frozen=True, kw_only=True):
    """The UTC time spans that the logs and client operations cover. `zero`, if known, is displayed as 0 s."""

    begin: str = ""
    end: str = ""
    clients_begin: str = ""
    clients_end: str = ""
    zero: str = ""
    judged_from: str = ""  # if set, earlier log lines were not checked
    nodes: tuple[NodeCoverage, ...] = ()


class Ending(msgspec.Struct, frozen=True, kw_only=True):
    """How the cluster was at the end, in one sentence about the time `ts`. `reasons` say why nodes do not work."""

    state: Literal["working", "stopped", "down", "unknown"]
    ts: str
    summary: str
    leader: str = ""  # of a working cluster
    reasons: tuple[str, ...] = ()


class Verdict(msgspec.Struct, frozen=True, kw_only=True):
    """Result for a run."""

    ok: bool  # whether the result is "passed"
    result: Result
    violations: tuple[Violation, ...]
    coverage: Coverage
    checks: tuple[Check, ...]
    not_checked: tuple[str, ...] = ()  # rules that need node log events, when there are none
    smallest_faults: tuple[str, ...] | None = None  # a minimal failing set, if the experiment failed in the simulator
    not_tested: tuple[str, ...] = ()  # the rules and situations that the run did not test, and why
    remedies: tuple[Remedy, ...] = ()  # only if the result is inconclusive
    ending: Ending | None = None  # None for an experiment or a plain history


def missing_evidence(verdict: Verdict) -> list[tuple[str, str]]:
    """Each sentence about missing evidence once, after the names of the checks that it concerns."""
    names: dict[str, list[str]] = {}
    for check in verdict.checks:
        for sentence in check.missing:
            names.setdefault(sentence, []).append(check.name)

    names.pop(UNKNOWN_IN_GAPS, None)  # follows from the sentence about the gap
    return [(", ".join(checks), sentence) for sentence, checks in names.items()]


def has_incomplete_logs(verdict: Verdict) -> bool:
    """Whether a gap leaves all checks of the logs open. That is one finding, not one for each check."""
    return verdict.result == "inconclusive" and any(UNKNOWN_IN_GAPS in check.missing for check in verdict.checks)


def incomplete_headline(verdict: Verdict) -> str:
    """What a verdict with incomplete logs says first."""
    works = "The cluster works. " if verdict.ending and verdict.ending.state == "working" else ""
    return f"{works}The logs show no violation, but they are incomplete."


def outage(verdict: Verdict) -> Ending | None:
    """The ending of a cluster that is down. It is the main finding, unless a rule was violated."""
    is_down = verdict.ending is not None and verdict.ending.state == "down"
    return verdict.ending if is_down and verdict.result == "inconclusive" else None


def to_check(rule: Rule, checked: Checked, tested_by: tuple[str, ...] = ()) -> Check:
    """Turn the result of checking a rule into a row of the verdict.

    A violation fails the check. Without one, the check passes only if it checked something and lacks no evidence.
    """
    status: Status = "inconclusive"
    if checked.violations:
        status = "fail"
    elif checked.checked and not checked.missing:
        status = "pass"

    missing = checked.missing[:MISSING_MAX]
    if omitted := len(checked.missing) - len(missing):
        missing.append(f"and {omitted} more")

    return Check(
        rule_id=rule.id,
        name=rule.title,
        section=rule.section,
        claim=rule.claim,
        status=status,
        checked=checked.checked,
        detail=checked.detail,
        tested_by=tested_by,
        violations=len(checked.violations),
        missing=tuple(missing),
    )
