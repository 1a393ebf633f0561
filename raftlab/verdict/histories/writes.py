"""Compare a read with the writes of its key. The writes are indexed, because every read of the key may be compared."""

import math
from collections import Counter
from collections.abc import Container, Iterable, Iterator
from functools import cached_property

from raftlab.base.history import Operation
from raftlab.verdict import findings
from raftlab.verdict.histories.aggregates import Sum


class KeyWrites:
    """The writes among the operations on one key, in call order."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        self.all = sorted((write for write in operations if write.is_write), key=lambda write: write.call)
        self.kinds = {write.op for write in self.all}
        self.by_value: dict[str, list[Operation]] = {}
        for write in self.all:
            if isinstance(write.value, str):
                self.by_value.setdefault(write.value, []).append(write)
        self._lengths = sorted({len(value) for value in self.by_value if value})
        self._not_failed = {write.value for write in self.all if write.result != "fail"}

    def outside_all_sums(self, read: Operation) -> findings.CounterOutOfRange | None:
        """Report a read that no subset of the increments explains. A merely stale or lossy counter is not reported."""
        is_wrong = any(self._sum.wrong(read, may_be_stale=True))
        return next(self._sum.wrong(read, may_be_stale=False)) if is_wrong else None

    def can_produce(self, read: Operation) -> bool:
        """Whether one write and later appends, all sent before the read ended, can produce its value."""
        text = str(read.output)
        if not text or "append" not in self.kinds:
            return text in self.by_value and self.by_value[text][0].call <= read.end

        earliest = {0: -math.inf}  # when the key can first have held the prefix of each length
        for start, end, part in self._parts(text, self.by_value):
            since = earliest.get(start, math.inf)
            if since <= self._appended_until.get(part, -math.inf):
                written = max(since, self.by_value[part][0].call)
                earliest[end] = min(earliest.get(end, math.inf), written)
        return earliest.get(len(text), math.inf) <= read.end

    def appended_twice(self, read: Operation) -> findings.DuplicateWrite | None:
        for part, count in Counter(self._only_split(str(read.output))).items():
            if part in self._appended_until and count > len(self.by_value[part]):
                return findings.DuplicateWrite(read, self.by_value[part][0])
        return None

    def failed_append(self, read: Operation) -> findings.AbortedRead | None:
        """Detect a value that can be built only with a part whose write failed."""
        text = str(read.output)
        if any(end == len(text) for _, end, _ in self._parts(text, self._not_failed)):
            return None

        parts = self._only_split(text) or (part for _, _, part in self._parts(text, self.by_value))
        for part in parts:
            if part not in self._not_failed:
                return findings.AbortedRead(read, self.by_value[part][0])
        return None

    def _parts(self, text: str, values: Container[object]) -> Iterator[tuple[int, int, str]]:
        """Yield the start, end and text of each value that begins the text or follows another, from left to right."""
        starts = {0}
        for start in filter(starts.__contains__, range(len(text))):
            for end in (start + length for length in self._lengths):
                if end <= len(text) and (part := text[start:end]) in values:
                    starts.add(end)
                    yield start, end, part

    def _only_split(self, text: str) -> list[str]:
        """The written values that make up the text. Empty if it has no such split, or several, which prove nothing."""
        last_parts: dict[int, str | None] = {}  # by end; None if ambiguous
        for _, end, part in self._parts(text, self.by_value):
            last_parts[end] = None if end in last_parts else part

        parts = []
        end = len(text)
        while last := last_parts.get(end):
            parts.append(last)
            end -= len(last)
        return [] if end else parts[::-1]

    @cached_property
    def _sum(self) -> Sum:
        return Sum(self.all, None)

    @cached_property
    def _appended_until(self) -> dict[object, float]:
        """The latest time at which each value can have been appended."""
        until: dict[object, float] = {}
        for write in self.all:
            if write.op == "append":
                until[write.value] = max(write.end, until.get(write.value, -math.inf))
        return until
