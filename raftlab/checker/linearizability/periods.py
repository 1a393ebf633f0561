"""Compare the periods during which a key held each value, in O(n log n).

This follows Gibbons & Korach, "Testing shared memories" (1997). If only one operation can have written a value, the key
holds that value for a single period, from the write until the next change. Every operation that observed the value took
effect in that period. A successful `cas` ends one period and starts the next, so both belong to one gapless chain. The
same goes for an `append` whose result was observed.

Of any two chains, one must come first. It is therefore a contradiction if each contains an operation that finished
before an operation in the other started. If there is no such pair, the chains can be ordered. This decides keys with
unique values that clients only read, put, swap and append to. For other keys, the absence of a contradiction proves
nothing, and search.py decides.
"""

import math
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, pairwise
from typing import NamedTuple

from msgspec import UNSET

from raftlab.checker.linearizability.model import State
from raftlab.checker.linearizability.observed_values import find_readers
from raftlab.history import Operation

REGISTER = {"get", "put", "cas", "append"}

Readers = dict[State, list[Operation]]  # the operations that observed each value
Writers = dict[State, Operation | None]  # None: several operations may have written the value


class ContradictionError(Exception):
    """No order of the operations fits all responses. The responses up to time `until` may be enough to prove it."""

    def __init__(self, until: float = math.inf) -> None:
        super().__init__("no order")
        self.until = until


class Period:
    """The interval during which a key holds a value. With no writer, it is the interval before the first write.

    `readers` observed the value. If one of them replaced it, `next` is the period that followed.
    """

    __slots__ = ("next", "readers", "value", "writer")

    def __init__(self, value: State, writer: Operation | None, readers: Sequence[Operation]) -> None:
        self.value = value
        self.writer = writer
        self.readers = readers
        self.next: Period | None = None

    def steps(self) -> Iterator[Sequence[Operation]]:
        """Yield the operations in order. Operations within one list can occur in any order."""
        yield [self.writer] if self.writer else []
        yield [reader for reader in self.readers if reader.changed_nothing]
        yield [reader for reader in self.readers if not reader.changed_nothing]  # at most one


class Chain:
    """Periods without a gap; `first_end` is the earliest end of their operations, and `last_call` the latest call."""

    __slots__ = ("first_end", "last_call", "periods")

    def __init__(self, first: Period) -> None:
        self.periods = [first]
        while period := self.periods[-1].next:
            self.periods.append(period)
        first_end, last_call = math.inf, -math.inf
        for operations in chain.from_iterable(period.steps() for period in self.periods):
            call_before = last_call
            for operation in operations:
                end = operation.end
                if end < call_before:  # it finished before an operation that it must follow started
                    raise ContradictionError
                first_end = min(first_end, end)
                last_call = max(last_call, operation.call)
        self.first_end = first_end if first.writer else -math.inf
        self.last_call = last_call

    def proved_at(self) -> float:
        """The response time of the operation that started last."""
        operations = chain.from_iterable(chain.from_iterable(period.steps() for period in self.periods))
        return min(operation.end for operation in operations if operation.call == self.last_call)


class Write(NamedTuple):
    """A value in a valid order, and the earliest time at which the key can have it."""

    value: State
    writer: Operation | None
    time: float


class Periods:
    """A key's periods, built from the `required` operations, which have responses, and the `optional` ones.

    Raises ContradictionError. `is_complete` says whether the periods prove that the key is linearizable.
    """

    def __init__(self, required: Sequence[Operation], optional: Sequence[Operation]) -> None:
        is_register = all(operation.op in REGISTER and operation.value != "" for operation in chain(required, optional))
        found = find_readers(required, optional)
        readers: Readers = {value: [required[number] for number in numbers] for value, numbers in found.items()}
        index = _WriterIndex(chain(required, optional))
        writers = index.of(readers)
        if is_register:
            _add_changes(readers, writers, index)
        periods = _periods(readers, writers)
        self.chains = _chains(periods)
        begins = {id(period.writer) for period in periods.values()}
        self.others = [  # each proves a different value, and forms its own chain
            operation
            for operation in required
            if _proves_value(operation) and operation.found not in periods and id(operation) not in begins
        ]
        self._compare()
        is_decided = is_register and len(periods) == len(readers) and not any(map(_has_length, self.others))
        self.is_complete = is_decided and self._fits_failed_swaps(required)

    def _compare(self) -> None:
        """Raise ContradictionError if two chains each contain an operation that must precede one in the other.

        One of the two then covers the interval from its first response to its last call. Such intervals must not
        overlap.
        """
        covered = sorted(
            (value_chain for value_chain in self.chains if value_chain.first_end < value_chain.last_call),
            key=lambda value_chain: (value_chain.first_end, value_chain.last_call),
        )
        for value_chain, after in pairwise(covered):
            if after.first_end < value_chain.last_call:
                raise ContradictionError(max(value_chain.proved_at(), after.proved_at()))
        begins = [value_chain.first_end for value_chain in covered]
        uncovered = (
            (value_chain.first_end, value_chain.last_call)
            for value_chain in self.chains
            if value_chain.first_end >= value_chain.last_call
        )
        for end, call in chain(uncovered, ((operation.end, operation.call) for operation in self.others)):
            before = bisect_left(begins, call) - 1
            if before >= 0 and end < covered[before].last_call:
                raise ContradictionError(max(end, covered[before].proved_at()))

    def last_value(self, writes_max: int) -> tuple[State, list[Operation]]:
        """Return the value at the end of a valid order, and the latest writes. Here, a single write is enough."""
        last = self.writes()[-1]
        return last.value, [last.writer][:writes_max] if last.writer else []

    def writes(self) -> list[Write]:
        """Return a valid order of the writes. Requires `is_complete`."""
        places = [
            (value_chain.first_end + value_chain.last_call, number) for number, value_chain in enumerate(self.chains)
        ]
        places += [
            (operation.end + operation.call, number) for number, operation in enumerate(self.others, start=len(places))
        ]
        writes = [Write(None, None, -math.inf)]
        now = -math.inf
        for _, number in sorted(places):
            if number >= len(self.chains):
                steps: Iterable[Sequence[Operation]] = [[self.others[number - len(self.chains)]]]
            else:
                steps = chain.from_iterable(period.steps() for period in self.chains[number].periods)
            for operations in steps:
                now = max([now, *(operation.call for operation in operations)])
                if operations and operations[0].is_write and operations[0] is not writes[-1].writer:
                    writes.append(Write(_written(writes[-1].value, operations[0]), operations[0], now))
        return writes

    def _fits_failed_swaps(self, required: Sequence[Operation]) -> bool:
        """Whether, for each failed swap, the write order leaves a moment when the key lacked the expected value."""
        failed = [operation for operation in required if operation.op == "cas" and operation.output is False]
        if not failed:
            return True
        times: dict[State, tuple[float, float]] = {}
        for write, following in pairwise([*self.writes(), Write(None, None, math.inf)]):
            if write.value in times:
                return False  # the values are not unique
            times[write.value] = write.time, following.time
        never = math.inf, -math.inf
        return all(
            operation.call <= times.get(_expected(operation), never)[0]
            or operation.end >= times.get(_expected(operation), never)[1]
            for operation in failed
        )


class _WriterIndex:
    """Finds the writers of values without a scan, since a chain of appends needs one lookup per link."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        self._replacing: Writers = {}
        self._appending: Writers = {}
        for operation in operations:
            if not operation.changed_nothing and operation.op != "incr":
                writers = self._appending if operation.op == "append" else self._replacing
                value = None if operation.op == "delete" else str(operation.value)
                writers[value] = None if value in writers else operation
        self._lengths = {len(str(ending)) for ending in self._appending}

    def of(self, values: Iterable[State]) -> Writers:
        writers: Writers = {}
        for value in values:
            if value in self._replacing:
                writers[value] = self._replacing[value]
            for length in self._lengths:
                if (
                    value is not None
                    and length <= len(value)
                    and (end := value[len(value) - length :]) in self._appending
                ):
                    writers[value] = None if value in writers else self._appending[end]
        return writers


def _add_changes(readers: Readers, writers: Writers, index: _WriterIndex) -> None:
    """Add the changes whose result was observed, since each of them must have observed the preceding value.

    `readers` already contains the successful swaps, because their responses reveal the value.
    """
    values, appends = [*readers], set[int]()
    while values:
        new: list[State] = []
        for value in values:
            writer = writers.get(value)
            if writer is None or writer.op == "put" or (writer.op == "cas" and writer.result == "ok"):
                continue
            if id(writer) in appends or (_has_length(writer) and writer.output != len(str(value).encode())):
                raise ContradictionError
            appends.add(id(writer))
            before = _before(writer, value)
            if before not in readers:
                readers[before] = []
                new.append(before)
            readers[before].append(writer)
        values = new
        writers |= index.of(new)


def _periods(readers: Readers, writers: Writers) -> dict[State, Period]:
    """Return the period of each value that only one operation can have written, linked by swaps."""
    periods: dict[State, Period] = {}
    for value, found_by in readers.items():
        writer = writers.get(value)
        if value in writers and (writer is None or value is None):
            continue  # the key may have this value several times, or is missing again after a delete
        if value is not None and writer is None:
            raise ContradictionError(min(reader.end for reader in found_by))  # no operation wrote this value
        if sum(not reader.changed_nothing for reader in found_by) > 1:
            raise ContradictionError  # several swaps replaced this value
        periods[value] = Period(value, writer, found_by)
    for period in periods.values():
        writer = period.writer
        if writer and writer.op in ("cas", "append") and (before := periods.get(_before(writer, period.value))):
            before.next = period
    return periods


def _chains(periods: dict[State, Period]) -> list[Chain]:
    followers = {period.next.value for period in periods.values() if period.next}
    chains = [Chain(period) for value, period in periods.items() if value not in followers]
    if sum(len(value_chain.periods) for value_chain in chains) < len(periods):
        raise ContradictionError  # the swaps form a cycle
    return chains


def _before(change: Operation, value: State) -> State:
    """The value that a swap or append must have observed in order to write this one."""
    if change.op == "cas":
        return _expected(change)
    return str(value).removesuffix(str(change.value)) or None


def _written(before: State, write: Operation) -> str:
    return f"{before or ''}{write.value}" if write.op == "append" else str(write.value)


def _has_length(operation: Operation) -> bool:
    """Whether the response shows the length of the new value."""
    return operation.op == "append" and operation.result == "ok" and operation.output is not UNSET


def _expected(swap: Operation) -> State:
    return None if swap.expected is UNSET else swap.expected


def _proves_value(operation: Operation) -> bool:
    """Whether the key definitely held a value outside every period, just before or after the operation."""
    if operation.op == "append":
        return operation.value != ""
    return operation.op in ("get", "delete") or not operation.changed_nothing
