"""The violations of a run by rule, in the order in which the report explains them."""

from typing import NamedTuple

from raftlab.checker.explaining.finding_text import by_severity
from raftlab.checker.facts import Run
from raftlab.checker.verdict import Verdict, Violation, by_time


class Broken(NamedTuple):
    """A rule's violations, as indexes into the verdict's. The `first` is explained. `more` includes unlisted ones."""

    first: int
    others: list[int]
    more: int


class BrokenRules(NamedTuple):
    """The rules that are explained in full, and those that get a line each, by heading."""

    causes: list[Broken]
    consequences: dict[str, list[Broken]]


def first_violation(run: Run, verdict: Verdict) -> Violation | None:
    """The violation that the report opens on."""
    return verdict.violations[broken_rules(run, verdict).causes[0].first] if verdict.violations else None


def broken_rules(run: Run, verdict: Verdict) -> BrokenRules:
    """The lab stops at the first violation, so one bug usually explains them all.

    A violation on the deployed nodes is preferred to a simulated one, because the run can show it.
    """
    if not (verdict.violations and (run.fault_scenario or run.safety_tests)):
        return BrokenRules(_by_rule(verdict, by_severity(verdict.violations)), {})

    by_rule = _by_rule(verdict, list(range(len(verdict.violations))))
    cause, *others = sorted(by_rule, key=lambda broken: verdict.violations[broken.first].simulated)
    consequences: dict[str, list[Broken]] = {}
    for broken in sorted(others, key=lambda broken: by_time(verdict.violations[broken.first])):
        heading = "Also in the simulator" if verdict.violations[broken.first].simulated else "Probable consequences"
        consequences.setdefault(heading, []).append(broken)
    return BrokenRules([cause], consequences)


def _by_rule(verdict: Verdict, order: list[int]) -> list[Broken]:
    """Rules in order of first violation, each with its violations in `order`. Simulated ones are kept apart."""
    numbers: dict[tuple[str, bool], list[int]] = {(found.rule, found.simulated): [] for found in verdict.violations}
    for number in order:
        found = verdict.violations[number]
        numbers[found.rule, found.simulated].append(number)

    totals = {check.name: check.violations for check in verdict.checks}
    broken = []
    for (rule, is_simulated), (first, *others) in numbers.items():
        more = len(others) if is_simulated else totals[rule] - len(numbers.get((rule, True), ())) - 1
        broken.append(Broken(first, others, more))
    return broken
