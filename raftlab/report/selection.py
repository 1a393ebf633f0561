"""Sample the operations for the timeline, because a browser cannot draw a million of them."""

from collections.abc import Sequence

from raftlab.checker.linearizability import Explanation
from raftlab.history import Operation

DRAWN_MAX = 20_000  # about 2 MB of the page
NEAR = 50  # operations on the same key to keep before and after a violating one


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
