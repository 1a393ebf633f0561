"""The outcome of a scenario of the safety tests, and how a lesson's failure becomes one."""

import ast
import contextlib
from pathlib import Path

import msgspec

from raftlab.base.rules import Rule
from raftlab.learning.lessons.explain import Failure
from raftlab.learning.lessons.last_events import last_events
from raftlab.verdict.verdict import Violation, of


class SafetyOutcome(msgspec.Struct, frozen=True):
    """The result of a scenario. It has passed if all other fields are empty."""

    scenario: str
    violation: Violation | None = None
    not_reached: str = ""  # why it ended early, which proves nothing about safety
    missing: str = ""  # why it could not run

    @property
    def is_final(self) -> bool:
        """Whether the tests end here. Later scenarios would only show the consequences."""
        return bool(self.violation or self.missing)


def violation_of(failure: Failure, broken: Rule, file: Path) -> Violation:
    """Describe a failure that has broken this rule, in the words of its lesson."""
    section, _, claim = failure.rule.partition(": ")
    if claim:
        broken = msgspec.structs.replace(broken, section=section, claim=claim[:1].upper() + claim[1:])

    found = Violation(
        what=failure.problem,
        why=tuple(event.strip() for event in last_events(failure.events)),
        usual_causes=(failure.hint,) if failure.hint else (),
        function=function_at(file, failure.line),
    )
    return of(broken, found)


def function_at(file: Path, line: int) -> str:
    """Name a line of a Python file, such as "on_request_vote() in my_raft.py:88"; "" if it is in no function."""
    if line:
        with contextlib.suppress(OSError, SyntaxError, ValueError):
            for node in ast.walk(ast.parse(file.read_bytes())):
                if isinstance(node, ast.FunctionDef) and node.lineno <= line <= (node.end_lineno or 0):
                    return f"{node.name}() in {file.name}:{line}"
    return ""
