"""The model for stale reads: writes are linearizable, and a read may take effect at any time before its response.

Moving the call of each read into the past turns this model into linearizability, so the same search decides both.
"""

import math
from bisect import bisect_left
from collections.abc import Sequence

from msgspec.structs import replace

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.check import is_initial_write
from raftlab.verdict.linearizability.model import State, integer
from raftlab.verdict.linearizability.observed_values import written_values


def backdated(operations: Sequence[Operation], current: Operation | None = None) -> list[Operation]:
    """Return operations that are linearizable exactly if those of this key fit the model.

    The read `current` must not be stale. The others move back only to the first write that can produce their value.
    An earlier call would allow no other order, and would make the search quadratic.
    """
    writes = [write for write in operations if write.is_write and write.result != "fail"]
    reads = _first_reads(operations)
    if not any(map(is_initial_write, writes)):
        reads.pop(None, None)  # they fit before the first write

    instant = {(write.client, write.call) for write in writes if write.call == write.end}
    moved = []
    for value, written_ns in _first_written_ns([*reads], writes).items():
        for read in reads[value]:
            # One nanosecond earlier, because equal times order the operations of one client.
            call_ns = int(min(read.call, written_ns)) - 1
            # Without numbers, the earlier call would put the read before a write that its client made at that instant.
            is_unordered = (
                not isinstance(read.id, int) and read.call == read.end and (read.client, read.call) in instant
            )
            client = f"{read.client} (reading)" if is_unordered else read.client
            moved.append(replace(read, call=call_ns, client=client))

    if current:
        moved.append(current)
    return [*writes, *moved]


def _first_reads(operations: Sequence[Operation]) -> dict[State, list[Operation]]:
    """The reads that returned each value first. Later reads of the value can take effect together with them."""
    reads = [read for read in operations if read.op == "get" and read.result == "ok"]
    first: dict[State, list[Operation]] = {}
    for read in sorted(reads, key=lambda read: read.end):
        value = read.output if isinstance(read.output, str) else None
        tied = first.setdefault(value, [])
        if not tied or tied[0].end == read.end:
            tied.append(read)
    return first


def _first_written_ns(values: Sequence[State], writes: Sequence[Operation]) -> dict[State, float]:
    """For each value, a time before which no write can have produced it."""
    sums = _Sums(writes)
    first_ns = {value: sums.first_ns(value) for value in values}

    written_by = written_values(values, writes)
    for write in writes:
        for value in written_by(write):
            first_ns[value] = min(first_ns[value], write.call)
    return first_ns


class _Sums:
    """When increments can first have produced each number."""

    def __init__(self, writes: Sequence[Operation]) -> None:
        self._returned_ns: dict[int, int] = {}
        self._unreported_ns = math.inf  # the first increment whose sum is unknown
        self._calls_ns: list[int] = []
        self._ceilings: list[float] = []  # the highest number that the writes up to each call can produce

        ceiling: float = 0
        for write in sorted(writes, key=lambda write: write.call):
            ceiling += _growth_max(write)
            self._calls_ns.append(write.call)
            self._ceilings.append(ceiling)

            if write.op != "incr" or write.changed_nothing:
                continue
            if write.result == "ok" and isinstance(write.output, int):
                self._returned_ns.setdefault(write.output, write.call)
            else:
                self._unreported_ns = min(self._unreported_ns, write.call)

    def first_ns(self, value: State) -> float:
        number = integer(value)
        if value is None or number is None:
            return math.inf

        reached = bisect_left(self._ceilings, number)
        if reached == len(self._ceilings):
            return math.inf

        unreported_ns = max(self._unreported_ns, self._calls_ns[reached])
        return min(unreported_ns, self._returned_ns.get(number, math.inf))


def _growth_max(write: Operation) -> float:
    """The most that a write can add to the highest number that the key has held."""
    if write.op == "append":
        return math.inf
    if write.op == "incr":
        return max(0, int(write.value or 0))
    return max(0, integer(str(write.value)) or 0)
