"""Which failures are unsafe or stalled. `raftlab grade` marks them, and `raftlab safety` fails for them alone."""

from typing import Literal

from msgspec.structs import replace

from raft_zmq.errors import InvariantError
from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.learning.lessons.solo import SAVES
from raftlab.learning.runtime.failure import RuleBrokenError, StalledError, TooManyMessagesError, UnsafeCallError
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.simulation import TooSlowError, UndecidedError

Verdict = Literal["", "unsafe", "stalled"]

# These rules measure efficiency: a Raft that breaks only them is slow or wasteful, but safe. All other checks count.
NOT_SAFETY = frozenset(
    (
        rules.MAJORITY_MAKES_A_LEADER.id,
        rules.COMPACTION_IS_BOUNDED.id,
        rules.APPLYING_YIELDS.id,
        rules.NEEDED_ENTRIES_ARE_KEPT.id,
    )
)
# Figure 2's own formula can lower a commit index, and the node still applies each entry once.
HARMLESS = NOT_SAFETY | {rules.COMMIT_INDEX_NEVER_GOES_BACK.id}

UNSAFE = replace(rules.SAFETY_TESTS, failure="the code broke a safety rule")  # one that only its scenario states
STALLS = (rules.MAJORITY_COMMITS, rules.RECOVERS_FROM_FAULTS, rules.SAFETY_TESTS)  # the last one is an exception


def broken_rule(error: Exception, call: UnsafeCallError | None, *, is_among_itself: bool) -> Rule | None:
    """The rule that makes this failure unsafe or stalled; None if it is harmless.

    `call` is the run's first unsafe call. Only a cluster of the class alone proves that it crashes or gets stuck,
    because its own peers may never act like a script or a built-in server.
    """
    match error:
        case RuleBrokenError(unsafe=True):
            return _safety_rule(error, call)
        case ViolationError() if error.rule not in STALLS:
            return None if error.rule.id in HARMLESS else error.rule
        case StalledError() | TooSlowError() | ViolationError():
            return rules.RECOVERS_FROM_FAULTS if is_among_itself else None
        case RuleBrokenError():
            return rules.RECOVERS_FROM_FAULTS if error.stalls else None
        case TooManyMessagesError() | UndecidedError():
            return None
        case InvariantError():
            return UNSAFE
        case _:
            return rules.SAFETY_TESTS if is_among_itself else None


def _safety_rule(error: RuleBrokenError, call: UnsafeCallError | None) -> Rule:
    if call:
        return call.invariant
    if error.rule == SAVES:
        return rules.PROMISE_IS_DURABLE
    return rules.READ_IS_FRESH if error.decided == "response" else UNSAFE


def verdict_of(rule: Rule | None) -> Verdict:
    if rule is None:
        return ""
    return "stalled" if rule in STALLS else "unsafe"
