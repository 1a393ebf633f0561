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
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import chain, pairwise
from typing import NamedTuple

from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.model import State
from raftlab.verdict.linearizability.observed_values import find_readers

REGISTER = {"get", "put", "cas", "append"}

Readers = dict[State, list[Operation]]  # the operations that observed each value
Writers = dict[State, Operation | None]  # None: several operations may have written the value


class ContradictionError(Exception):
    """No order of the operations fits all responses. The responses up to time `until` may be enough to prove it."""

    def __init__(self, until: float = math.inf) -> None:
        super().__init__("no order")
        self.until = until


class ValuePeriod:
    """The interval during which a key holds a value. With no writer, it is the interval before the first write.

    `readers` observed the value. If one of them replaced it, `next` is the period that followed. `unobserved`
    are the appends just before the writer whose results nobody observed. Their values would take quadratic memory.
    """

    __slots__ = ("next", "readers", "unobserved", "value", "writer")

    def __init__(self, value: State, writer: Operation | None, readers: Sequence[Operation]) -> None:
        self.value = value
        self.writer = writer
        self.readers = readers
        self.next: ValuePeriod | None = None
        self.unobserved: Sequence[Operation] = ()

    def steps(self) -> Iterator[Sequence[Operation]]:
        """Yield the operations in order. Operations within one list can occur in any order."""
        for append in self.unobserved:
            yield [append]
        yield [self.writer] if self.writer else []

        observers = [reader for reader in self.readers if reader.op == "get" or reader.changed_nothing]
        yield observers
        if len(observers) < len(self.readers):
            yield [reader for reader in self.readers if not reader.changed_nothing]  # at most one


class Chain:
    """Periods without a gap; `first_end` is the earliest end of their operations, and `last_call` the latest call."""

    __slots__ = ("first_end", "last_call", "periods")

    def __init__(self, first: ValuePeriod) -> None:
        self.periods = [first]
        while period := self.periods[-1].next:
            self.periods.append(period)

        first_end = math.inf
        last_call = -math.inf
        for period in self.periods:
            for operations in period.steps():
                call_before = last_call
                for operation in operations:
                    end = operation.end
                    if end < call_before:  # it finished before an operation that it must follow started
                        raise ContradictionError
                    # This runs for every operation, and comparisons are several times faster than min and max.
                    if end < first_end:
                        first_end = end
                    if operation.call > last_call:
                        last_call = operation.call

        self.first_end = first_end if first.writer else -math.inf
        self.last_call = last_call

    def proved_at(self) -> float:
        """The response time of the operation that started last."""
        operations = chain.from_iterable(chain.from_iterable(period.steps() for period in self.periods))
        return min(operation.end for operation in operations if operation.call == self.last_call)


class OrderedWrite(NamedTuple):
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
        unobserved = _add_changes(readers, writers, index) if is_register else {}

        periods = _periods(readers, writers)
        _link(periods, unobserved, may_be_empty=bool(index.of([""])))
        self.chains = _chains(periods)

        begins = {id(period.writer) for period in periods.values()}
        begins.update(map(id, chain.from_iterable(unobserved.values())))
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
        last = deque(self._each_write(), maxlen=1).pop()
        return last.value, [last.writer][:writes_max] if last.writer else []

    def _each_write(self) -> Iterator[OrderedWrite]:
        """Yield the initial state, and then the writes in a valid order.

        They come one at a time, because the values of many appends do not fit into memory together.
        """
        places = [
            (value_chain.first_end + value_chain.last_call, number) for number, value_chain in enumerate(self.chains)
        ]
        places += [
            (operation.end + operation.call, number) for number, operation in enumerate(self.others, start=len(places))
        ]

        last = OrderedWrite(None, None, -math.inf)
        yield last
        now = -math.inf
        for _, number in sorted(places):
            if number >= len(self.chains):
                steps: Iterable[Sequence[Operation]] = [[self.others[number - len(self.chains)]]]
            else:
                steps = chain.from_iterable(period.steps() for period in self.chains[number].periods)
            for operations in steps:
                now = max([now, *(operation.call for operation in operations)])
                if operations and operations[0].is_write and operations[0] is not last.writer:
                    last = OrderedWrite(_written(last.value, operations[0]), operations[0], now)
                    yield last

    def _fits_failed_swaps(self, required: Sequence[Operation]) -> bool:
        """Whether, for each failed swap, the write order leaves a moment when the key lacked the expected value."""
        failed = [operation for operation in required if operation.op == "cas" and operation.output is False]
        if not failed:
            return True

        times: dict[State, tuple[float, float]] = {}
        expected = set(map(_expected, failed))
        for write, following in pairwise(chain(self._each_write(), [OrderedWrite(None, None, math.inf)])):
            if write.value not in expected:
                continue
            if write.value in times:
                return False  # the values are not unique
            times[write.value] = write.time, following.time

        never = math.inf, -math.inf
        for swap in failed:
            since, until = times.get(_expected(swap), never)
            if since < swap.call and swap.end < until:
                return False
        return True


class _WriterIndex:
    """Finds the writers of values without a scan, since a chain of appends needs one lookup per link."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        self._replacing: Writers = {}
        self._appending: Writers = {}
        for operation in operations:
            if operation.op not in ("get", "incr") and not operation.changed_nothing:
                writers = self._appending if operation.op == "append" else self._replacing
                value = None if operation.op == "delete" else str(operation.value)
                writers[value] = None if value in writers else operation
        self._lengths = {len(str(ending)) for ending in self._appending}

    def whole_values(self) -> Iterable[State]:
        """The values that were written without an append."""
        return self._replacing.keys()

    def only_append(self, value: str, end: int) -> Operation | None:
        """The append that `value[:end]` ends with, if there is exactly one."""
        endings = (value[end - length : end] for length in self._lengths if length <= end)
        appends = [self._appending[ending] for ending in endings if ending in self._appending]
        return appends[0] if len(appends) == 1 else None

    def of(self, values: Iterable[State]) -> Writers:
        writers: Writers = {}
        for value in values:
            if value in self._replacing:
                writers[value] = self._replacing[value]
            for length in self._lengths:
                if value is None or length > len(value):
                    continue
                ending = value[len(value) - length :]
                if ending in self._appending:
                    writers[value] = None if value in writers else self._appending[ending]
        return writers


def _add_changes(readers: Readers, writers: Writers, index: _WriterIndex) -> dict[State, list[Operation]]:
    """Add the changes whose result was observed, since each of them must have observed the preceding value.

    `readers` already contains the successful swaps, because their responses reveal the value. Returns the unobserved
    appends before each value's writer.
    """
    unobserved: dict[State, list[Operation]] = {}
    placed: set[int] = set()
    known = _KnownValues(readers, index)

    values = [*readers]
    while values:
        value = values.pop()
        writer = writers.get(value)
        if writer is None or writer.op == "put" or (writer.op == "cas" and writer.result == "ok"):
            continue

        changes = known.appends_up_to(str(value), writer) if writer.op == "append" else [writer]
        for change in changes:
            if id(change) in placed:
                raise ContradictionError
            placed.add(id(change))
        unobserved[value] = changes[:-1]

        before = _before(changes, value)
        if before not in readers:
            readers[before] = []
            values.append(before)
            writers |= index.of([before])
        readers[before].append(changes[0])
    return unobserved


class _KnownValues:
    """The values that the history spells out. They are compared by length first, to avoid copying every prefix."""

    def __init__(self, readers: Readers, index: _WriterIndex) -> None:
        self._readers = readers
        self._index = index

    @cached_property
    def _by_length(self) -> dict[int, set[State]]:
        by_length: dict[int, set[State]] = {}
        for value in chain(self._readers, self._index.whole_values()):
            by_length.setdefault(len(value or ""), set()).add(value)
        return by_length

    def appends_up_to(self, value: str, last: Operation) -> list[Operation]:
        """The appends that built the value, in order, since a prefix that is known or has no single writer."""
        appends = []
        end = len(value)
        size_bytes = len(value.encode())

        append: Operation | None = last
        while append:
            if _has_length(append) and append.output != size_bytes:
                raise ContradictionError
            appends.append(append)
            end -= len(str(append.value))
            size_bytes -= len(str(append.value).encode())

            if end in self._by_length and value[:end] in self._by_length[end]:
                break
            append = self._index.only_append(value, end)
        return appends[::-1]


def _periods(readers: Readers, writers: Writers) -> dict[State, ValuePeriod]:
    """Return the period of each value that only one operation can have written."""
    periods: dict[State, ValuePeriod] = {}
    for value, found_by in readers.items():
        writer = writers.get(value)
        if value in writers and (writer is None or value is None):
            continue  # the key may have this value several times, or is missing again after a delete
        if value is not None and writer is None:
            raise ContradictionError(min(reader.end for reader in found_by))  # no operation wrote this value
        changes = [reader for reader in found_by if reader.op != "get" and not reader.changed_nothing]
        if len(changes) > 1:
            raise ContradictionError  # several swaps replaced this value
        periods[value] = ValuePeriod(value, writer, found_by)
    return periods


def _link(periods: dict[State, ValuePeriod], unobserved: dict[State, list[Operation]], may_be_empty: bool) -> None:
    """Link each period to the one that a swap or append started from it."""
    for period in periods.values():
        writer = period.writer
        if not writer or writer.op not in ("cas", "append"):
            continue

        period.unobserved = unobserved.get(period.value, ())
        before = _before([*period.unobserved, writer], period.value)
        if before is None and writer.op == "append" and may_be_empty:
            continue  # a missing key and an empty value give the same result
        if before in periods:
            periods[before].next = period


def _chains(periods: dict[State, ValuePeriod]) -> list[Chain]:
    followers = {period.next.value for period in periods.values() if period.next}
    chains = [Chain(period) for value, period in periods.items() if value not in followers]
    if sum(len(value_chain.periods) for value_chain in chains) < len(periods):
        raise ContradictionError  # the swaps form a cycle
    return chains


def _before(changes: Sequence[Operation], value: State) -> State:
    """The value that a swap or successive appends must have observed in order to write this one."""
    if changes[0].op == "cas":
        return _expected(changes[0])
    appended = "".join(str(append.value) for append in changes)
    return str(value).removesuffix(appended) or None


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
