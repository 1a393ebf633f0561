"""Decide whether a key's operations can be linearized, using periods if possible and a search otherwise."""

import math
from collections.abc import Sequence

import msgspec
from msgspec import UNSET, UnsetType

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.model import State
from raftlab.verdict.linearizability.periods import ContradictionError, Periods
from raftlab.verdict.linearizability.search import Search, SearchOutcome, tied_predecessors


class Decision(msgspec.Struct, frozen=True):
    """The outcome after `steps` search steps. If an order exists, `order` is the algorithm that found it.

    Otherwise, the responses up to time `until` may be enough to prove that none exists.
    """

    outcome: SearchOutcome
    steps: int = 0
    order: Periods | Search | None = None
    until: float = math.inf

    def last_value(self, writes_max: int) -> tuple[State | UnsetType, list[Operation]]:
        """Return the value at the end of the order, and the latest writes that produced it; UNSET without an order."""
        return self.order.last_value(writes_max) if self.order else (UNSET, [])


def decide(required: Sequence[Operation], optional: Sequence[Operation], steps_max: int) -> Decision:
    """Look for an order of all `required` operations and any of the `optional` ones, which have no response."""
    try:
        periods = Periods(required, optional)
    except ContradictionError as error:
        return Decision(SearchOutcome.NOT_LINEARIZABLE, until=error.until)

    if periods.is_complete:
        if not tied_predecessors(required):
            return Decision(SearchOutcome.LINEARIZABLE, order=periods)

        # Periods use only timestamps, so the search must confirm the order of each client's operations.
        outcome = Search(required, optional, steps_max).run()
        return Decision(outcome, order=periods if outcome is SearchOutcome.LINEARIZABLE else None)

    search = Search(required, optional, steps_max)
    outcome = search.run()
    return Decision(outcome, search.steps, search if outcome is SearchOutcome.LINEARIZABLE else None)


def outcome_of(operations: Sequence[Operation], steps_max: int) -> SearchOutcome:
    """Whether the operations on one key are linearizable."""
    return decide(*split(operations), steps_max).outcome


def split(operations: Sequence[Operation]) -> tuple[list[Operation], list[Operation]]:
    """Split the operations into those that every order must include, and those that it may include."""
    required = [operation for operation in operations if operation.result == "ok"]
    optional = [operation for operation in operations if operation.result == "unknown" and operation.is_write]
    return required, optional
