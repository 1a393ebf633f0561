"""Large writes, which wait outside the log so that the small ones of other connections can overtake them.

An entry is committed only after all earlier ones. The log therefore gets only as many large writes as keep the majority
busy: the window is the majority's throughput times a target latency. Followers outside the majority have no influence
on it.
"""

import math
from collections import deque
from collections.abc import Callable
from typing import NamedTuple

from raft_zmq.requests.responses import Pending

BULK_BYTES = 1024 + 256  # larger commands are bulk writes; a value of 1 KiB fits with its key and the encoding
WINDOW_BYTES_MIN = 256 << 10  # one message to a follower
QUEUED_S = 0.1  # a larger window may add this much to the commit latency, or double it


class _Proposed(NamedTuple):
    log_index: int
    size_bytes: int
    queue_bytes: int  # including the bulk writes that were ahead of it in the log
    at_s: float


class BulkWrites:
    """A queue of writes with their sizes, and a window for those that are proposed but not applied yet."""

    def __init__(self, window_bytes_max: int, clock: Callable[[], float]) -> None:
        self.waiting: deque[tuple[Pending, int, int]] = deque()  # the arguments of `add`
        self.connections: dict[bytes, int] = {}  # those with waiting writes, and how many
        self.waiting_bytes = 0
        self._window_bytes_max = window_bytes_max
        self._clock = clock
        self._window_bytes = WINDOW_BYTES_MIN
        self._base_s = math.inf  # commit latency with the smallest window
        self._taken: list[int] = []  # sizes in the latest proposal
        self._taken_s = 0.0
        self._in_log: deque[_Proposed] = deque()
        self._in_log_bytes = 0

    @property
    def may_propose(self) -> bool:
        return bool(self.waiting) and self._in_log_bytes < self._window_bytes

    def add(self, write: Pending, size_bytes: int, small_before: int = 0) -> None:
        """`small_before` counts all small writes that were queued before this one, which must not overtake them."""
        self.waiting.append((write, size_bytes, small_before))
        self.connections[write.connection] = self.connections.get(write.connection, 0) + 1
        self.waiting_bytes += size_bytes

    def take(self, count: int, small_taken: float = math.inf) -> list[Pending]:
        """Remove at most `count` writes for the end of a proposal. Only the last one may exceed the window.

        `small_taken` counts all small writes that will be ahead of them in the log.
        """
        writes: list[Pending] = []
        self._taken, free_bytes = [], self._window_bytes - self._in_log_bytes
        while self.waiting and free_bytes > 0 and len(writes) < count:
            write, size_bytes, small_before = self.waiting[0]
            if small_before > small_taken:
                break

            self.waiting.popleft()
            if others := self.connections.pop(write.connection) - 1:
                self.connections[write.connection] = others
            writes.append(write)
            self._taken.append(size_bytes)
            self._taken_s = self._clock()
            free_bytes -= size_bytes
            self.waiting_bytes -= size_bytes
        return writes

    def take_all(self) -> list[Pending]:
        writes = [write for write, _, _ in self.waiting]
        self.connections.clear()
        self.waiting.clear()
        self.waiting_bytes = 0
        return writes

    def accepted(self, last_index: int) -> None:
        """The latest proposal is in the log, and ends at this index."""
        while self._taken:
            index, size_bytes = last_index + 1 - len(self._taken), self._taken.pop(0)
            self._in_log_bytes += size_bytes
            self._in_log.append(_Proposed(index, size_bytes, self._in_log_bytes, self._taken_s))

    def applied(self, last_applied: int) -> None:
        newest = None
        while self._in_log and self._in_log[0].log_index <= last_applied:
            newest = self._in_log.popleft()
            self._in_log_bytes -= newest.size_bytes
        if newest is not None and (latency_s := self._clock() - newest.at_s) > 0:
            self._resize(newest.queue_bytes / latency_s, latency_s)

    def leadership_lost(self) -> None:
        self._in_log.clear()
        self._in_log_bytes, self._window_bytes = 0, WINDOW_BYTES_MIN

    def _resize(self, bytes_per_s: float, latency_s: float) -> None:
        self._base_s = latency_s if self._window_bytes == WINDOW_BYTES_MIN else min(self._base_s, latency_s)
        target_s = self._base_s + max(self._base_s, QUEUED_S)
        self._window_bytes = max(WINDOW_BYTES_MIN, min(round(bytes_per_s * target_s), self._window_bytes_max))
