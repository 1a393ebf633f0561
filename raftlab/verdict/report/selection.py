"""Choose the operations, messages and states that the timeline of a long run shows, so that it opens quickly."""

from bisect import bisect_right
from collections.abc import Sequence
from itertools import groupby

from raftlab.base.history import Operation
from raftlab.verdict.linearizability import Explanation
from raftlab.verdict.report.states import NodeState

DRAWN_MAX = 20_000  # about 2 MB of the page
NEAR = 50  # operations on the same key to keep before and after a violating one
MESSAGES_MAX = 20_000  # about 3 MB
STATES_MAX = 3_000  # per node, not counting the changes of its role, term, leader or vote

Message = tuple[float, float | None, int, int, str, str]  # sent, received, from, to, kind, text


def choose_messages(messages: list[Message], violated: float | None) -> list[Message]:
    """Choose the messages to draw: those around the violation, or else the first ones.

    A sample would show requests without their replies.
    """
    middle = bisect_right(messages, violated or 0.0, key=lambda message: message[0])
    first = max(0, min(middle - MESSAGES_MAX // 2, len(messages) - MESSAGES_MAX))
    return messages[first : first + MESSAGES_MAX]


def choose_states(states: list[NodeState]) -> list[NodeState]:
    """Sample the states in which only the applied index has grown. It is a lower bound in any case."""
    every = -(-len(states) // STATES_MAX)
    periods = groupby(states, lambda state: (state.role, state.term, state.leader, state.vote))
    return [state for _, same in periods for state in list(same)[::every]]


def choose(
    operations: Sequence[Operation], explanations: Sequence[Explanation]
) -> tuple[list[tuple[Operation, bool]], int]:
    """Return the operations to draw, and the sampling interval.

    The operations around a violation are always drawn. Those outside the sample are marked False, so that they do not
    skew the throughput.
    """
    every = -(-len(operations) // DRAWN_MAX)
    if every <= 1:
        return [(operation, True) for operation in operations], 1
    drawn = dict.fromkeys(range(0, len(operations), every), True)
    for place in _around(operations, explanations):
        drawn.setdefault(place, False)
    return [(operations[place], drawn[place]) for place in sorted(drawn)], every


def _around(operations: Sequence[Operation], explanations: Sequence[Explanation]) -> set[int]:
    """Return the positions of the operations that explain a violation, and of their neighbors on the same key."""
    keys: dict[str, list[int]] = {found.key: [] for found in explanations}
    for place, operation in enumerate(operations):
        if operation.key in keys:
            keys[operation.key].append(place)
    found: set[int] = set()
    for explanation in explanations:
        places = keys[explanation.key]
        named = {operation.name for operation in (explanation.stuck, *explanation.involved)}
        if explanation.loss:
            named |= {operation.name for operation in (explanation.loss.read, *explanation.loss.writes)}
        for number, place in enumerate(places):
            if operations[place].name in named:
                found.update(places[max(0, number - NEAR) : number + NEAR])
    return found
