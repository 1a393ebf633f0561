"""Check that a history of operations on several keys and their locks is linearizable.

raftlab.verdict treats each key on its own, which cannot show that an operation on a prefix or a lock is atomic.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from math import inf
from typing import Literal, NamedTuple

from raftlab.base import rules
from raftlab.simulation.core.simulation import UndecidedError
from raftlab.simulation.core.violated import violated

ORDERS_MAX = 500_000
REFUSED = "the key belongs to another lock, or is persistent"
LOST = "the lock has ended"

Pairs = frozenset[tuple[bytes, bytes]]
Kind = Literal["put", "put_if_unchanged", "delete_prefix", "read", "end_lock", "has_ended"]


@dataclass(eq=False)
class RegistryCall:
    """One call. Without a `return_s`, it has no output, and may take effect at any time or never."""

    kind: Kind
    call_s: float
    key: bytes = b""  # or a prefix
    value: bytes = b""
    token: int = 0  # of a lock that was acquired before the call; 0 for none
    expected: Pairs = frozenset()
    return_s: float = inf
    output: object = None


class RegistryValue(NamedTuple):
    """A key, with the token of the lock to which it belongs, or 0."""

    key: bytes
    value: bytes
    token: int


class RegistryState(NamedTuple):
    """All keys, and the tokens of the locks that have ended."""

    stored: frozenset[RegistryValue] = frozenset()
    ended: frozenset[int] = frozenset()

    @property
    def pairs(self) -> Pairs:
        return frozenset((each.key, each.value) for each in self.stored)


def effect(state: RegistryState, operation: RegistryCall) -> tuple[RegistryState, object]:
    """The specification: the state after an operation, and its output."""
    match operation.kind:
        case "read":
            return state, state.pairs
        case "has_ended":
            return state, operation.token in state.ended
        case "end_lock":
            kept = frozenset(each for each in state.stored if each.token != operation.token)
            return RegistryState(kept, state.ended | {operation.token}), None
        case "delete_prefix":
            kept = frozenset(each for each in state.stored if not each.key.startswith(operation.key))
            return RegistryState(kept, state.ended), len(state.stored - kept)
        case "put_if_unchanged" if state.pairs != operation.expected:
            return state, False
        case "put" | "put_if_unchanged":
            return _put(state, RegistryValue(operation.key, operation.value, operation.token))


def _put(state: RegistryState, new: RegistryValue) -> tuple[RegistryState, object]:
    old = {each for each in state.stored if each.key == new.key}
    if new.token in state.ended:
        return state, LOST
    if any(each.token != new.token for each in old):
        return state, REFUSED
    return RegistryState(state.stored - old | {new}, state.ended), True


def check_linearizable(history: Sequence[RegistryCall]) -> None:
    """Search depth-first for an order that explains every output (Wing & Gong 1993). Raises InvariantError."""
    history = sorted(history, key=lambda operation: operation.return_s)
    start = (tuple(range(len(history))), RegistryState())
    seen, branches = {start}, [iter([start])]
    furthest = 0  # all operations before it fit one order
    while branches:
        if (order := next(branches[-1], None)) is None:
            branches.pop()
            continue

        remaining, state = order
        if not remaining or history[remaining[0]].return_s == inf:
            return
        if len(seen) > ORDERS_MAX:
            raise UndecidedError("Linearizability: the history of the registry is undecided")
        furthest = max(furthest, remaining[0])
        longer = [each for each in _longer_orders(history, remaining, state) if each not in seen]
        seen.update(longer)
        branches.append(iter(longer))
    raise violated(rules.LINEARIZABILITY, f"Linearizability: no order explains {history[furthest]}")


def _longer_orders(
    history: Sequence[RegistryCall], remaining: tuple[int, ...], state: RegistryState
) -> Iterator[tuple[tuple[int, ...], RegistryState]]:
    """Yield the remaining operations and the state after each operation that can come next."""
    first_return_s = history[remaining[0]].return_s
    for position, number in enumerate(remaining):
        operation = history[number]
        if operation.call_s > first_return_s:
            continue
        after, output = effect(state, operation)
        # An operation without a response is optional, so it matters only where it changes something.
        fits = after != state if operation.return_s == inf else output == operation.output
        if fits:
            yield remaining[:position] + remaining[position + 1 :], after
