"""Compare a read with the writes of its key. The writes are indexed, because every read of the key may be compared."""

import math
from bisect import bisect_right
from collections.abc import Iterable
from functools import cached_property
from itertools import accumulate

from raftlab.checker import findings
from raftlab.checker.aggregates import out_of_range
from raftlab.checker.linearizability.model import integer
from raftlab.history import Operation


class KeyWrites:
    """The writes among the operations on one key, in call order."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        self.all = sorted((write for write in operations if write.is_write), key=lambda write: write.call)
        self.kinds = {write.op for write in self.all}
        self.by_value: dict[str, list[Operation]] = {}
        for write in self.all:
            if isinstance(write.value, str):
                self.by_value.setdefault(write.value, []).append(write)
        self._lengths = set(map(len, self.by_value))
        self._occurrences: dict[str, int] = {}

    def above_all_increments(self, read: Operation) -> findings.CounterOutOfRange | None:
        """A counter that is too low is a stale read or a lost write instead."""
        highest = self._highest_sums[bisect_right(self.all, read.end, key=lambda write: write.call)]
        value = integer(str(read.output))
        if value is None or value <= highest:
            return None
        acknowledged = sum(_amount(write) for write in self.all if write.end < read.call)
        return out_of_range(read, acknowledged, int(highest), self.all)

    def appended_twice(self, read: Operation) -> findings.DuplicateWrite | None:
        text = str(read.output)
        for write in self._parts_of(text):
            part = str(write.value)
            count = text.count(part) if write.op == "append" and part else 0
            if count > 1 and count > self._times_written(part):
                return findings.DuplicateWrite(read, write)
        return None

    def failed_append(self, read: Operation) -> findings.AbortedRead | None:
        """Detect a value that can be built only with a part whose write failed."""
        text = str(read.output)
        writes = self._parts_of(text)
        parts = {str(write.value) for write in writes if write.result != "fail"}
        failed = [write for write in writes if write.value and write.value not in parts]
        ends = {0}
        for start in range(len(text)) if failed else ():
            if start in ends:
                ends.update(start + len(part) for part in parts if text.startswith(part, start))
        rest = text[max(ends) :]
        return next((findings.AbortedRead(read, write) for write in failed if rest.startswith(str(write.value))), None)

    @cached_property
    def _highest_sums(self) -> list[float]:
        """The counter's upper bound after each number of calls. After a decrement, the sum is not a bound."""
        return [0, *accumulate(amount if amount >= 0 else math.inf for amount in map(_amount, self.all))]

    def _parts_of(self, text: str) -> list[Operation]:
        """The writes whose values occur in the text. Tries its substrings or the values, whichever are fewer."""
        values: Iterable[str] = self.by_value
        if len(text) * len(self._lengths) < len(self.by_value):
            values = dict.fromkeys(text[at : at + length] for length in self._lengths for at in range(len(text)))
        writes = (
            write for value in values if value in self.by_value and value in text for write in self.by_value[value]
        )
        return sorted(writes, key=lambda write: write.call)

    def _times_written(self, part: str) -> int:
        if part not in self._occurrences:
            self._occurrences[part] = sum(str(write.value).count(part) for write in self.all)
        return self._occurrences[part]


def _amount(increment: Operation) -> int:
    return 0 if increment.result == "fail" else int(increment.value or 0)
