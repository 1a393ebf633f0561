"""Search for an order of a key's operations that is consistent with every response (Wing & Gong 1993, Lowe 2017).

The search is a depth-first search with backtracking. It appends one operation at a time, and only one that no remaining
operation must precede. A set of visited pairs (placed operations, state) prevents repeated work. Four rules reduce the
search without losing a valid order:

1. If the next operation matches its response and definitely changed nothing, it is placed at once. Every valid order
   that has it later can also have it here.
2. An operation without a response is optional. It is placed only where the next response needs it.
3. Optional operations with equal effect are interchangeable, so the one that was called first is placed first.
4. An order that has overwritten a value which a remaining operation must still observe is a dead end, unless another
   operation can write that value again (observed_values.py).
"""

import math
import sys
from collections.abc import Iterator, Sequence
from enum import Enum
from itertools import pairwise
from typing import NamedTuple

from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.model import State, effect
from raftlab.verdict.linearizability.observed_values import ObservedValues

MEMORY_BYTES_MAX = 2**30  # for the orders that one search remembers
ORDER_BYTES = 200  # for one order, without its bits and its value


class SearchOutcome(Enum):
    """Result of a search."""

    LINEARIZABLE = "linearizable"
    NOT_LINEARIZABLE = "not linearizable"
    UNDECIDED = "undecided"


class Placed(NamedTuple):
    """A partial order and its state.

    It contains all required operations before `base`, those at `base + i` for each bit i of `ahead`, and the optional
    operations of the bits in `used`.
    """

    base: int
    ahead: int
    used: int
    state: State

    def with_required(self, number: int, used: int, state: State) -> Placed:
        """Return the order with required operation `number` appended."""
        ahead = self.ahead | 1 << (number - self.base)
        leading = (~ahead & (ahead + 1)).bit_length() - 1  # consecutive placed operations from `base` on
        return Placed(self.base + leading, ahead >> leading, used, state)


START = Placed(0, 0, 0, None)


class _OutOfStepsError(Exception):
    """The search has reached its maximum number of steps, or its memory limit."""


class Search:
    """Search for an order of all `required` operations and any of the `optional` ones, which have no response.

    After `run`, `steps` is the number of steps, and `path` the order.
    """

    def __init__(self, required: Sequence[Operation], optional: Sequence[Operation], steps_max: int) -> None:
        self.required = sorted(required, key=lambda operation: operation.call)
        self.predecessors = tied_predecessors(self.required)
        self.is_alone = [*(operation.end < later.call for operation, later in pairwise(self.required)), True]
        self.classes = _alike(optional)
        self.dependent = [alike for alike in self.classes if not alike[0][1].is_blind]
        self.swapped = {operation.expected for operation in optional if operation.op == "cas"}
        self.observed_values = ObservedValues(self.required, [pair for alike in self.classes for pair in alike])

        self.path = [START]  # the successive prefixes of the order
        self.steps = 0
        self.steps_max = steps_max
        self._free_bytes = MEMORY_BYTES_MAX
        self._has_appends = any(operation.op == "append" for operation in (*required, *optional))

    def run(self) -> SearchOutcome:
        """Search for an order, starting from a key that does not exist."""
        explored: set[Placed] = set()
        branches = [iter([START])]
        try:
            while branches:
                placed = next(branches[-1], None)
                if placed is None:
                    branches.pop()
                    del self.path[len(branches) :]
                    continue

                if not placed.ahead:
                    placed = self.with_lone_operations(placed)
                if placed.base == len(self.required):
                    self.path.append(placed)
                    return SearchOutcome.LINEARIZABLE
                if placed not in explored:
                    self._reserve(placed.state, placed.ahead | placed.used)
                    explored.add(placed)
                    self.path.append(placed)
                    branches.append(self.next_orders(placed))
        except _OutOfStepsError:
            return SearchOutcome.UNDECIDED
        return SearchOutcome.NOT_LINEARIZABLE

    def with_lone_operations(self, placed: Placed) -> Placed:
        """Append operations as long as there is no choice, because each finished before the next one started.

        This covers most of a search, because few operations on a key are concurrent.
        """
        base = placed.base
        state = placed.state
        while base < len(self.required) and self.is_alone[base]:
            operation = self.required[base]
            after, output = effect(state, operation)
            if output != operation.output or (self.classes and _hides_state(operation)):
                break
            base = base + 1
            state = after

        self.count_steps(base - placed.base)
        return Placed(base, 0, placed.used, state)

    def last_value(self, writes_max: int) -> tuple[State, list[Operation]]:
        """Return the value at the end of the order, and the latest writes that produced it."""
        found: list[Operation] = []
        for after, before in pairwise(reversed(self.path)):
            for operation in self.added(before, after):
                if not operation.changed_nothing:
                    found.append(operation)
                if len(found) == writes_max or (found and (found[-1].is_blind or found[-1].op == "cas")):
                    return self.path[-1].state, found
        return self.path[-1].state, found

    def added(self, before: Placed, after: Placed) -> Iterator[Operation]:
        """Yield the operations by which two orders differ, the last one first."""
        shift = after.base - before.base
        placed = ((after.ahead + 1) << shift) - 1  # the operations of `after`, as bits from `before.base` on
        new = placed & ~before.ahead
        while new:
            number = new.bit_length() - 1
            yield self.required[before.base + number]
            new ^= 1 << number

        used = after.used & ~before.used
        yield from (operation for alike in self.classes for bit, operation in alike if bit & used)

    def next_orders(self, placed: Placed) -> Iterator[Placed]:
        """Yield every order with one more required operation; only one if rule 1 applies."""
        candidates, deadline = self.candidates(placed)
        matching: list[tuple[int, State]] = []
        for number in candidates:
            self.count_steps()
            operation = self.required[number]
            state, output = effect(placed.state, operation)
            if output == operation.output:
                if operation.changed_nothing:
                    yield placed.with_required(number, placed.used, state)
                    return
                matching.append((number, state))

        # Most likely next: an operation whose response depends on the state, then the one with the earliest response.
        matching.sort(key=lambda pair: (self.required[pair[0]].is_blind, self.required[pair[0]].end))
        for number, state in matching:
            longer = placed.with_required(number, placed.used, state)
            if not self.is_dead_end(placed, longer):
                yield longer

        if self.classes:
            matches = {number for number, _ in matching}
            for number in candidates:
                if number not in matches or _hides_state(self.required[number]):
                    yield from self.helped_orders(placed, number, deadline)

    def is_dead_end(self, placed: Placed, longer: Placed) -> bool:
        """Whether the step to `longer` overwrites for good a value that a remaining operation must see (rule 4)."""
        return self.observed_values.is_dead_end(placed.state, longer.base, longer.ahead, longer.used, longer.state)

    def candidates(self, placed: Placed) -> tuple[list[int], float]:
        """Return the required operations that may come next, and the earliest response time among them."""
        found: list[int] = []
        deadline = math.inf
        ahead = placed.ahead
        for number in range(placed.base, len(self.required)):
            operation = self.required[number]
            if operation.call > deadline:
                break
            if not ahead & 1:
                found.append(number)
                deadline = min(deadline, operation.end)
            ahead >>= 1

        if self.predecessors:
            return [number for number in found if self.predecessors.get(number, set()).isdisjoint(found)], deadline
        return found, deadline

    def helped_orders(self, placed: Placed, number: int, deadline: float) -> Iterator[Placed]:
        """Yield orders in which optional operations come first, so that operation `number` matches its response."""
        operation = self.required[number]
        waiting = [(placed.state, placed.used)]
        tried = set(waiting)
        reserved_bytes = 0

        while waiting:
            before, used_before = waiting.pop()
            for state, used in self.optional_steps(before, used_before, deadline, first=used_before == placed.used):
                if (state, used) in tried:
                    continue
                reserved_bytes += self._reserve(state, used)
                tried.add((state, used))

                after, output = effect(state, operation)
                matches = output == operation.output
                if matches:
                    longer = placed.with_required(number, used, after)
                    if not self.is_dead_end(placed, longer):
                        yield longer
                if (not matches or _hides_state(operation)) and self.may_lead_to(state, operation):
                    waiting.append((state, used))
        self._free_bytes += reserved_bytes

    def optional_steps(self, state: State, used: int, deadline: float, first: bool) -> Iterator[tuple[State, int]]:
        """Yield the states after one more optional operation; only the first may be blind, as it overwrites others."""
        for alike in self.classes if first else self.dependent:
            for bit, operation in alike:
                if used & bit:
                    continue
                self.count_steps()
                if operation.call <= deadline:
                    after, _ = effect(state, operation)
                    if after != state:
                        yield after, used | bit
                break

    def may_lead_to(self, state: State, operation: Operation) -> bool:
        """Whether more optional operations might make `operation` match its response; True if unknown.

        Appends make the value longer, increments change only numbers, and a swap needs the value that it replaces.
        """
        if state is None or not state.strip("-0123456789"):
            return True
        if operation.op == "append" and (
            operation.output is UNSET or len(f"{state}{operation.value}".encode()) <= int(operation.output or 0)
        ):
            return True
        return any(isinstance(value, str) and value.startswith(state) for value in (operation.found, *self.swapped))

    def _reserve(self, state: State, bits: int) -> int:
        """Account for the memory of one order, and return its size in bytes. Aborts the search at the limit."""
        size_bytes = ORDER_BYTES + bits.bit_length() // 8
        if self._has_appends and state is not self.path[-1].state:  # other values are shared
            size_bytes += sys.getsizeof(state)

        self._free_bytes -= size_bytes
        if self._free_bytes < 0:
            raise _OutOfStepsError
        return size_bytes

    def count_steps(self, number: int = 1) -> None:
        """Count steps, and abort the search after `steps_max`."""
        self.steps += number
        if self.steps > self.steps_max:
            raise _OutOfStepsError


def _hides_state(operation: Operation) -> bool:
    """Whether the new value depends on the old one, but several old values give the same response."""
    return operation.op == "append" or (operation.op == "incr" and operation.output is UNSET)


def tied_predecessors(operations: Sequence[Operation]) -> dict[int, set[int]]:
    """For each operation, the same client's operations that finished exactly when it started, by position.

    With a coarse clock, equal timestamps say nothing across clients, but a single client waits for each response.
    """
    ends = {operation.return_ for operation in operations}
    tied = {operation.call for operation in operations if operation.call in ends}
    if not tied:
        return {}

    ended: dict[tuple[object, int | None], list[int]] = {}
    for number, operation in enumerate(operations):
        if operation.return_ in tied:
            ended.setdefault((operation.client, operation.return_), []).append(number)

    predecessors: dict[int, set[int]] = {}
    for number, later in enumerate(operations):
        for earlier in ended.get((later.client, later.call), ()):
            if _was_sent_before(operations[earlier], later):
                predecessors.setdefault(number, set()).add(earlier)
    return predecessors


def _was_sent_before(earlier: Operation, later: Operation) -> bool:
    if isinstance(earlier.id, int) and isinstance(later.id, int):
        return earlier.id < later.id
    return (earlier.call, earlier.end) < (later.call, later.end)


def _alike(optional: Sequence[Operation]) -> list[list[tuple[int, Operation]]]:
    """Group optional operations with equal effect, each with its bit, sorted by call."""
    classes: dict[tuple[object, ...], list[tuple[int, Operation]]] = {}
    for number, operation in enumerate(sorted(optional, key=lambda operation: operation.call)):
        identity = (operation.op, operation.value, operation.expected)
        classes.setdefault(identity, []).append((1 << number, operation))
    return list(classes.values())
