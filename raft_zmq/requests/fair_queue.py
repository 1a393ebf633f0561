"""A round-robin queue for expensive requests, with a time budget for each turn of the loop.

A scan can read ten thousand keys, and a client can send thousands of scans at once. Heartbeats and other clients wait
for one scan and WORK_S at most.
"""

import time
from collections import deque
from collections.abc import Callable
from typing import Generic, TypeVar

WORK_S = 0.01  # time budget per turn
RESPONSE_BYTES_MAX = 32 << 20  # per turn, because responses are buffered until the turn ends
ITEMS_IN_TURN = 64  # items per client before moving on to the next

T = TypeVar("T")


class FairQueue(Generic[T]):
    """Queues items per connection. `process` returns the approximate size of an item's response in bytes."""

    def __init__(self, process: Callable[[T], int], clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._process = process
        self._waiting: dict[bytes, deque[T]] = {}  # the first connection is next
        self._worked_s = 0.0
        self._response_bytes = 0

    def __bool__(self) -> bool:
        return bool(self._waiting)

    def add(self, connection: bytes, item: T) -> None:
        """Add an item after the others of its connection."""
        waiting = self._waiting.get(connection)
        if waiting is None:
            waiting = self._waiting[connection] = deque()
        waiting.append(item)

    def run(self) -> None:
        """Process items until the time or the size limit of this turn is reached."""
        if not self._waiting:
            return
        begun_s = self._clock()
        while self._waiting and not self._turn_is_full(self._clock() - begun_s):
            connection, waiting = next(iter(self._waiting.items()))
            del self._waiting[connection]
            for _ in range(min(ITEMS_IN_TURN, len(waiting))):
                self._response_bytes += self._process(waiting.popleft())
                if self._turn_is_full(self._clock() - begun_s):
                    break
            if waiting:
                self._waiting[connection] = waiting
        self._worked_s += self._clock() - begun_s

    def take(self) -> list[T]:
        """Remove all items without processing them."""
        taken, self._waiting = self._waiting, {}
        return [item for waiting in taken.values() for item in waiting]

    def begin_turn(self) -> None:
        """Reset the limits: a new turn has begun."""
        self._worked_s = 0.0
        self._response_bytes = 0

    def _turn_is_full(self, working_s: float) -> bool:
        return self._worked_s + working_s > WORK_S or self._response_bytes > RESPONSE_BYTES_MAX
