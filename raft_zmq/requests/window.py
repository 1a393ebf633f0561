"""Limit the writes that are in the log but not applied yet, because every later request has to wait for them.

The window holds about QUEUED_S of work, both for the state machine and for the majority's links and disks. It judges by
the latest writes, but the next ones may cost far more. AHEAD_MAX bounds the damage. It also costs throughput,
so writes that are known to be cheap have a higher limit.
"""

import math
from collections import deque
from collections.abc import Callable
from typing import Final

import msgspec

QUEUED_S: Final = 0.1
AHEAD_MAX: Final = 100  # writes, besides one for each waiting connection
AHEAD_MIN: Final = 32  # the same while the cluster is nearly idle
GROWTH: Final = 4  # between the two, per round trip
CHEAP_AHEAD_MAX: Final = 2048  # puts, which take tens of microseconds each
BYTES_MIN: Final = 256 << 10  # one message to a follower


class _Proposal(msgspec.Struct, gc=False):
    """The unapplied rest of a proposal."""

    first_index: int
    sizes: list[int]
    at_s: float
    passed_bytes: int  # what was ahead of it in the log, and its own applied writes
    had_smallest_window: bool


class Window:
    """A leader's window, which never exceeds `bytes_max`. Followers outside the majority have no influence on it."""

    def __init__(self, bytes_max: int, clock: Callable[[], float]) -> None:
        self._largest_bytes = bytes_max
        self._clock = clock
        self._proposals: deque[_Proposal] = deque()
        self.writes = 0
        self.used_bytes = 0

        self._ahead = AHEAD_MIN
        self._affordable = math.inf  # writes that take QUEUED_S to apply
        self._size_bytes = BYTES_MIN
        self._base_s = math.inf  # latency with the smallest window

    @property
    def room_bytes(self) -> int:
        return self._size_bytes - self.used_bytes

    def room(self, connections: int, are_cheap: bool) -> int:
        """How many more writes may enter the log while this many connections are waiting."""
        ahead = CHEAP_AHEAD_MAX if are_cheap else self._ahead + connections
        return int(min(self._affordable, ahead)) - self.writes

    def add(self, first_index: int, sizes: list[int], proposed_s: float) -> None:
        is_smallest = self._size_bytes == BYTES_MIN
        self._proposals.append(_Proposal(first_index, sizes, proposed_s, self.used_bytes, is_smallest))
        self.writes += len(sizes)
        self.used_bytes += sum(sizes)

    def applied(self, last_applied: int, entry_s: float) -> None:
        """`entry_s` is the time that an entry has recently taken to apply."""
        writes_before = self.writes
        if newest := self._release(last_applied):
            self._ahead = max(AHEAD_MIN, min(GROWTH * writes_before, AHEAD_MAX))
            self._affordable = max(1.0, QUEUED_S / entry_s) if entry_s else math.inf
            self._resize(newest)

    def clear(self) -> None:
        self._proposals.clear()
        self.writes = self.used_bytes = 0
        self._size_bytes = BYTES_MIN

    def _release(self, last_applied: int) -> _Proposal | None:
        """Forget the applied writes, and return the proposal of the last one."""
        proposal = None
        while self._proposals and self._proposals[0].first_index <= last_applied:
            proposal = self._proposals[0]
            sizes = proposal.sizes[: last_applied + 1 - proposal.first_index]
            released_bytes = sum(sizes)

            del proposal.sizes[: len(sizes)]
            proposal.first_index += len(sizes)
            proposal.passed_bytes += released_bytes
            if not proposal.sizes:
                self._proposals.popleft()

            self.writes -= len(sizes)
            self.used_bytes -= released_bytes
        return proposal

    def _resize(self, newest: _Proposal) -> None:
        """The queue may add QUEUED_S to the latency, or double it."""
        latency_s = self._clock() - newest.at_s
        if latency_s <= 0:
            return

        self._base_s = latency_s if newest.had_smallest_window else min(self._base_s, latency_s)
        target_s = self._base_s + max(self._base_s, QUEUED_S)
        size_bytes = round(newest.passed_bytes * target_s / latency_s)
        if latency_s <= target_s:  # a few small writes do not show what the majority can take
            size_bytes = max(size_bytes, self._size_bytes)
        self._size_bytes = max(BYTES_MIN, min(size_bytes, self._largest_bytes))
