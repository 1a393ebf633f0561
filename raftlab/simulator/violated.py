"""Report a broken rule from a check that is not one of the invariants."""

from raftlab.checker.verdict import Violation
from raftlab.rules import Rule
from raftlab.simulator.checker import ViolationError


def violated(rule: Rule, what: str) -> ViolationError:
    return ViolationError(rule, Violation(what=what))
