"""The result of the safety tests, which run the deployed code in the simulators, and its part of the verdict."""

import msgspec

from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import counted

SAFETY_TESTS_FILE = "safety-tests.json"
SKIPPED = "Rare interleavings such as Figure 8, because the step `simulate` was not part of this run."

Rows = dict[str, tuple[Rule, Checked]]  # by the rule's title


class SafetyTests(msgspec.Struct, kw_only=True):
    """The contents of safety-tests.json.

    `passed` names the scenarios that ran to their end. `violations` has one per rule, the root cause first, and
    `failed` names the scenario of each. `missing` says why a scenario could not run, and `not_tested` what the tests do
    not cover for this `code`.
    """

    code: str
    passed: list[str] = []
    failed: list[str] = []
    violations: list[Violation] = []
    missing: list[str] = []
    not_tested: list[str] = []


def add_rows(rows: Rows, tests: SafetyTests) -> None:
    """Fail the row of each violated rule. Without a violation, the tests get one row of their own."""
    if tests.missing or (tests.passed and not tests.violations):
        detail = f"{tests.code} passed {counted(len(tests.passed), 'simulated scenario')}"
        rows[rules.SAFETY_TESTS.title] = rules.SAFETY_TESTS, Checked(len(tests.passed), detail, missing=tests.missing)

    for found in tests.violations:
        rule = Rule(found.rule_id, found.rule, found.section, found.claim, failure=found.failure)
        _, checked = rows.setdefault(found.rule, (rule, Checked(1, "")))
        if not any(violation.simulated for violation in checked.violations):
            checked.detail = "; ".join(filter(None, ("violated in the simulator", checked.detail)))
        checked.violations = [*checked.violations, found]
