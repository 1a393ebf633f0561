"""Judge the period in which the client of playbooks/check.yml ran.

A stable cluster logs little, so the statuses that the nodes reported to the client also count as evidence. A rule that
nothing in the period could have violated is listed as not tested, and does not count as passed.
"""

from collections import defaultdict

from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.verdict.parsers.evidence_file import MANIFEST_FILE, Observation, Period
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import counted, in_order, listed

Results = dict[Rule, Checked | None]

NEEDS = {
    "no election": (rules.ONE_VOTE_PER_TERM, rules.LEADER_APPEND_ONLY, rules.LEADER_COMPLETENESS),
    "nothing to compare": (
        rules.TERM_NEVER_GOES_BACK,
        rules.LOG_MATCHING,
        rules.STATE_MACHINE_SAFETY,
        rules.COMMITTED_ENTRIES_STAY,
    ),
}


def judge_period(period: Period, of_logs: Results) -> tuple[Results, tuple[str, ...]]:
    """Return the results of the rules that the period tested, and sentences about the other rules."""
    results = dict(of_logs)
    results[rules.ELECTION_SAFETY] = _combine(results.get(rules.ELECTION_SAFETY), _leaders(period))
    results[rules.STATE_MACHINE_SAFETY] = _combine(results.get(rules.STATE_MACHINE_SAFETY), _digests(period))

    not_tested = []
    for reason, needing in NEEDS.items():
        untested = [rule for rule in needing if _is_empty(results.get(rule))]
        results.update(dict.fromkeys(untested))
        if untested:
            not_tested.append(f"{listed(rule.title for rule in untested)}: the logs of this period show {reason}.")
    return results, tuple(not_tested)


def _is_empty(result: Checked | None) -> bool:
    return result is None or not (result.checked or result.violations or result.missing or result.untested)


def _combine(logged: Checked | None, observed: Checked) -> Checked:
    if logged is None or _is_empty(logged):
        return observed
    return Checked(
        logged.checked + observed.checked,
        f"{logged.detail}; {observed.detail}",
        logged.violations + observed.violations,
        logged.missing + observed.missing,
    )


def _leaders(period: Period) -> Checked:
    first_by_term: dict[int, Observation] = {}
    violations: dict[int, Violation] = {}
    for seen in period.observations:
        first = first_by_term.setdefault(seen.term, seen)
        if seen.leader != first.leader:
            what = f"{first.leader} and {seen.leader} are both leaders of term {seen.term}."
            violations.setdefault(seen.term, _contradiction(first, seen, what))

    detail = f"the nodes reported the leader of {counted(len(first_by_term), 'term')}"
    return Checked(len(first_by_term), detail, list(violations.values()))


def _digests(period: Period) -> Checked:
    """Compare the digests. Comparisons that include all of the client's writes must connect all members."""
    by_index: dict[int, list[Observation]] = defaultdict(list)
    for seen in period.observations:
        by_index[seen.applied].append(seen)

    violations = []
    groups: list[set[str]] = []  # of nodes that were compared, directly or through others
    for index, (first, *others) in by_index.items():
        if other := next((seen for seen in others if seen.digest != first.digest), None):
            what = f"{first.node} and {other.node} applied different entries up to entry {index}."
            violations.append(_contradiction(first, other, what))
        nodes = {seen.node for seen in (first, *others)}
        if index >= period.written_index and len(nodes) > 1:
            joined = nodes.union(*(group for group in groups if group & nodes))
            groups = [*(group for group in groups if not group & nodes), joined]

    compared = max(groups, key=len, default=set())
    rest = f"that of {listed(in_order(compared))}" if len(groups) > 1 else "another node's"
    missing = [
        f"{node} reported no digest that includes the client's writes and can be compared with {rest}."
        for node in period.members
        if node not in compared and len(period.members) > 1
    ]
    return Checked(
        len(compared), f"{counted(len(compared), 'node')} compared after the last write", violations, missing
    )


def _contradiction(first: Observation, second: Observation, what: str) -> Violation:
    why = f"{first.node} and {second.node} reported this in their status."
    return Violation(ts=second.ts, node=second.node, term=second.term, what=what, why=(why,), evidence=(MANIFEST_FILE,))
