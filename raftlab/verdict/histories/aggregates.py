"""Check counters and sets. Additions commute, so each read only needs to be within bounds, and no search is needed.

A read must include every addition that was acknowledged before it started, and may include any that was invoked before
it finished. The last read of a key determines whether a missing addition is lost.
"""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import accumulate

import msgspec

from raftlab.base.history import Operation
from raftlab.verdict import findings
from raftlab.verdict.facts import ANY_VALUE, Histories
from raftlab.verdict.findings import Finding

FAILED_SHOWN = 3


def check_aggregates(histories: Histories, allows_stale_reads: bool) -> list[Finding]:
    """For each key, find the lost additions and the first incorrect read."""
    found: list[Finding] = []
    initial = None if histories.initial_value == ANY_VALUE else histories.initial_value
    for operations in histories.by_key.values():
        reads = [read for read in operations if read.op == "get" and read.result == "ok"]
        additions = [addition for addition in operations if addition.is_write]
        model = Set if histories.model == "set" else Sum
        key = model(additions, initial)
        last = final_read(operations) if allows_stale_reads else next(reversed(reads), None)

        for read in reads:
            may_be_stale = allows_stale_reads and read is not last
            if wrong := next(key.wrong(read, may_be_stale), None):
                found.append(wrong)
                break
        if last:
            found += key.lost(last)
    return found


def final_read(operations: Sequence[Operation]) -> Operation | None:
    """The last read of a key, unless clients were still writing. An earlier read may merely be stale."""
    last = next((read for read in reversed(operations) if read.op == "get" and read.result == "ok"), None)
    writes = (write for write in operations if write.is_write and write.result == "ok")
    return last if last and all(write.end < last.call for write in writes) else None


def out_of_range(read: Operation, low: int, high: int, increments: Sequence[Operation]) -> findings.CounterOutOfRange:
    """The finding, with the slowest failed increments: a timeout is more likely to have taken effect than a refusal."""
    excess = int(str(read.output)) - high
    failed = (write for write in increments if write.result == "fail" and write.call <= read.end)
    suspects = [write for write in failed if int(write.value or 0) * excess > 0]
    suspects.sort(key=lambda write: write.call - (write.return_ or write.call))
    return findings.CounterOutOfRange(read, low, high, tuple(suspects[:FAILED_SHOWN]))


class Sum:
    """The increments of a counter."""

    def __init__(self, increments: Sequence[Operation], initial: str | None) -> None:
        self._initial = int(initial or 0)
        self._increments = increments
        self._sent = [increment for increment in increments if increment.result != "fail"]
        self._acknowledged = sorted(
            (write for write in increments if write.result == "ok"), key=lambda write: write.end
        )
        self._sent_up, self._sent_down = _running_sums(self._sent)
        self._acknowledged_up, self._acknowledged_down = _running_sums(self._acknowledged)

    def wrong(self, read: Operation, may_be_stale: bool) -> Iterator[findings.CounterOutOfRange]:
        """Yield a finding if the read is outside its bounds."""
        low, high = self._bounds(read, 0 if may_be_stale else self._required(read))
        if not low <= int(str(read.output)) <= high:
            yield out_of_range(read, low, high, self._increments)

    def lost(self, last: Operation) -> Iterator[Finding]:
        """Yield a finding if the counter only grows and the last read is too low. The lost increment is unknown."""
        required = self._required(last)
        only_grows = not self._sent_down[-1]
        low, _ = self._bounds(last, required)
        if required and only_grows and int(str(last.output)) < low:
            yield findings.LostWrite(last, ())

    def _required(self, read: Operation) -> int:
        """The number of increments that were acknowledged before the read began."""
        return bisect_left(self._acknowledged, read.call, key=lambda increment: increment.return_ or 0)

    def _bounds(self, read: Operation, required: int) -> tuple[int, int]:
        possible = bisect_right(self._sent, read.end, key=lambda increment: increment.call)
        low = self._acknowledged_up[required] + self._sent_down[possible]
        high = self._acknowledged_down[required] + self._sent_up[possible]
        return self._initial + low, self._initial + high


def _running_sums(increments: Sequence[Operation]) -> tuple[list[int], list[int]]:
    """Prefix sums of the positive amounts and of the negative amounts."""
    amounts = [int(increment.value or 0) for increment in increments]
    up = (max(amount, 0) for amount in amounts)
    down = (min(amount, 0) for amount in amounts)
    return [0, *accumulate(up)], [0, *accumulate(down)]


class Set:
    """The additions to a set. Elements are JSON values, and a read's output is an array of them."""

    def __init__(self, additions: Sequence[Operation], initial: str | None) -> None:
        self._initial = _elements(initial or "[]")
        self._additions: dict[str, list[Operation]] = {}
        for addition in additions:
            self._additions.setdefault(str(addition.value), []).append(addition)
        self._acknowledged = sorted((write for write in additions if write.result == "ok"), key=lambda write: write.end)

    def wrong(self, read: Operation, may_be_stale: bool) -> Iterator[Finding]:
        """Yield findings for unexpected elements in the read, and then for missing ones."""
        for element, count in (_elements(str(read.output)) - self._initial).items():
            sent = [addition for addition in self._additions.get(element, ()) if addition.call <= read.end]
            possible = [addition for addition in sent if addition.result != "fail"]
            if not possible:
                shown = msgspec.structs.replace(read, output=element)
                yield findings.AbortedRead(shown, sent[0]) if sent else findings.UnwrittenValue(shown)
            elif count > len(possible):
                yield findings.DuplicateWrite(read, possible[0])

        if not may_be_stale and (missing := next(self._missing(read), None)):
            yield findings.StaleRead(read, (missing,))

    def lost(self, last: Operation) -> Iterator[Finding]:
        """Yield a finding for each acknowledged element that the last read lacks."""
        return (findings.LostWrite(last, (addition,)) for addition in self._missing(last))

    def _missing(self, read: Operation) -> Iterator[Operation]:
        elements = _elements(str(read.output))
        required = bisect_left(self._acknowledged, read.call, key=lambda addition: addition.return_ or 0)
        return (addition for addition in self._acknowledged[:required] if str(addition.value) not in elements)


def _elements(array: str) -> Counter[str]:
    return Counter(bytes(element).decode() for element in msgspec.json.decode(array, type=list[msgspec.Raw]))
