"""The violations of a run by rule, in the order in which the terminal and the report explain them."""

from typing import NamedTuple

from raftlab.base import rules
from raftlab.verdict.explaining.finding_text import by_severity
from raftlab.verdict.verdict import Verdict, Violation, by_time


class Broken(NamedTuple):
    """A rule's violations, as indexes into the verdict's. The `first` is explained. `more` includes unlisted ones."""

    first: int
    others: list[int]
    more: int


class BrokenRules(NamedTuple):
    """The rules that are explained in full, and those that get a line each, by heading."""

    causes: list[Broken]
    consequences: dict[str, list[Broken]]


def first_violation(verdict: Verdict) -> Violation | None:
    """The violation that is explained first."""
    return verdict.violations[broken_rules(verdict).causes[0].first] if verdict.violations else None


def is_of_the_lab(verdict: Verdict) -> bool:
    has_scenario = any(check.rule_id == rules.FAULT_SCENARIO.id for check in verdict.checks)
    return has_scenario or any(violation.simulated for violation in verdict.violations)


def broken_rules(verdict: Verdict) -> BrokenRules:
    """Group the violations by rule, and choose the rules to explain in full.

    A run of the lab gets only one: it stops at the first violation, so one bug usually explains them all.

    A violation on the deployed nodes is preferred to a simulated one, because the run can show it.
    """
    if not (verdict.violations and is_of_the_lab(verdict)):
        return BrokenRules(_by_rule(verdict, by_severity(verdict.violations)), {})

    by_rule = _by_rule(verdict, list(range(len(verdict.violations))))
    cause, *others = sorted(by_rule, key=lambda broken: verdict.violations[broken.first].simulated)
    consequences: dict[str, list[Broken]] = {}
    for broken in sorted(others, key=lambda broken: _deployed_by_time(verdict.violations[broken.first])):
        heading = "Also in the simulator" if verdict.violations[broken.first].simulated else "Probable consequences"
        consequences.setdefault(heading, []).append(broken)
    return BrokenRules([cause], consequences)


def _deployed_by_time(violation: Violation) -> tuple[bool, str]:
    return violation.simulated, by_time(violation)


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
