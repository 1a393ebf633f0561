"""Limit the writes that are in the log but not applied yet, because every later request has to wait for them.

The window holds about QUEUED_S of work for the state machine, and as much for the majority's links and disks.

Two fixed limits would be simpler, but each would be wrong somewhere. A number of writes that keeps a slow `apply` from
delaying a failover would leave the built-in store idle during syncs. A number of bytes that a link of 2 MiB/s carries
in time would take most of the throughput of large values on slow disks.
"""

import math
from collections import deque
from collections.abc import Callable
from typing import Final

import msgspec

from raft_zmq.requests.costs import UNKNOWN_US

QUEUED_S: Final = 0.1
BYTES_MIN: Final = 256 << 10  # one message to a follower


class _Proposal(msgspec.Struct, gc=False):
    """The unapplied rest of a proposal."""

    first_index: int
    sizes: list[int]
    costs_us: list[int]
    at_s: float
    passed_bytes: int  # what was ahead of it in the log, and its own applied writes
    had_smallest_window: bool


class Window:
    """A leader's window, which never exceeds `bytes_max`. Followers outside the majority have no influence on it."""

    def __init__(self, bytes_max: int, clock: Callable[[], float]) -> None:
        self._largest_bytes = bytes_max
        self._clock = clock
        self._proposals: deque[_Proposal] = deque()
        self._writes = 0
        self._used_us = 0
        self.used_bytes = 0

        self._affordable = math.inf  # writes that take QUEUED_S to apply, judging by the latest ones
        self._size_bytes = BYTES_MIN
        self._base_s = math.inf  # latency with the smallest window

    @property
    def room_writes(self) -> float:
        """How many more writes fit in the window. This need not be a whole number."""
        return self._affordable - self._writes

    @property
    def room_bytes(self) -> int:
        return self._size_bytes - self.used_bytes

    def room_us(self, connections: int) -> int:
        """Return how many more microseconds of estimated apply time fit in the window.

        Each waiting connection adds one write, so that many light clients can share a sync.
        """
        return round(QUEUED_S * 1e6) + connections * UNKNOWN_US - self._used_us

    def add(self, first_index: int, sizes: list[int], costs_us: list[int], proposed_s: float) -> None:
        is_smallest = self._size_bytes == BYTES_MIN
        self._proposals.append(_Proposal(first_index, sizes, costs_us, proposed_s, self.used_bytes, is_smallest))
        self._writes += len(sizes)
        self._used_us += sum(costs_us)
        self.used_bytes += sum(sizes)

    def applied(self, last_applied: int, entry_s: float) -> None:
        """Remove the applied writes from the window, and adapt its limits.

        `entry_s` is the time that an entry has recently taken to apply.
        """
        if newest := self._release(last_applied):
            self._affordable = max(1.0, QUEUED_S / entry_s) if entry_s else math.inf
            self._resize(newest)

    def clear(self) -> None:
        self._proposals.clear()
        self._writes = self._used_us = self.used_bytes = 0
        self._size_bytes = BYTES_MIN

    def _release(self, last_applied: int) -> _Proposal | None:
        """Forget the applied writes, and return the proposal of the last one."""
        proposal = None
        while self._proposals and self._proposals[0].first_index <= last_applied:
            proposal = self._proposals[0]
            count = min(len(proposal.sizes), last_applied + 1 - proposal.first_index)
            released_bytes = sum(proposal.sizes[:count])

            self._writes -= count
            self._used_us -= sum(proposal.costs_us[:count])
            self.used_bytes -= released_bytes

            del proposal.sizes[:count], proposal.costs_us[:count]
            proposal.first_index += count
            proposal.passed_bytes += released_bytes
            if not proposal.sizes:
                self._proposals.popleft()
        return proposal

    def _resize(self, newest: _Proposal) -> None:
        """Adapt the window's size in bytes to the latency of the newest applied proposal.

        The queue may add QUEUED_S to the latency, or double it.
        """
        latency_s = self._clock() - newest.at_s
        if latency_s <= 0:
            return

        self._base_s = latency_s if newest.had_smallest_window else min(self._base_s, latency_s)
        target_s = self._base_s + max(self._base_s, QUEUED_S)
        size_bytes = round(newest.passed_bytes * target_s / latency_s)
        if latency_s <= target_s:  # a few small writes do not show what the majority can take
            size_bytes = max(size_bytes, self._size_bytes)
        self._size_bytes = max(BYTES_MIN, min(size_bytes, self._largest_bytes))
