"""Report a broken rule from a check that is not one of the invariants."""

from raftlab.base.rules import Rule
from raftlab.simulation.core.checker import ViolationError
from raftlab.verdict.verdict import Violation


def violated(rule: Rule, what: str) -> ViolationError:
    return ViolationError(rule, Violation(what=what))
