"""A round-robin queue for expensive requests, with a time budget for each turn of the loop.

A scan can read ten thousand keys, and a client can send thousands of scans at once. Heartbeats and other clients wait
for one scan and WORK_S at most.
"""

import time
from collections import OrderedDict, deque
from collections.abc import Callable

WORK_S = 0.01  # time budget per turn
RESPONSE_BYTES_MAX = 32 << 20  # per turn, because responses are buffered until the turn ends
ITEMS_IN_TURN = 64  # items per client before moving on to the next


class FairQueue[T]:
    """Queues items per connection. `process` returns the approximate size of an item's response in bytes."""

    def __init__(self, process: Callable[[T], int], clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._process = process
        self.waiting: OrderedDict[bytes, deque[T]] = OrderedDict()  # the first connection is next
        self._worked_s = 0.0
        self._response_bytes = 0

    def __bool__(self) -> bool:
        return bool(self.waiting)

    def add(self, connection: bytes, item: T) -> None:
        """Add an item after the others of its connection."""
        waiting = self.waiting.get(connection)
        if waiting is None:
            waiting = self.waiting[connection] = deque()
        waiting.append(item)

    def run(self) -> None:
        """Process items until the time or the size limit of this turn is reached."""
        begun_s = now_s = self._clock()
        until_s = begun_s + WORK_S - self._worked_s
        has_room = now_s <= until_s and self._response_bytes <= RESPONSE_BYTES_MAX
        while self.waiting and has_room:
            connection, items = self.waiting.popitem(last=False)
            left = ITEMS_IN_TURN
            while items and left and has_room:
                self._response_bytes += self._process(items.popleft())
                left, now_s = left - 1, self._clock()
                has_room = now_s <= until_s and self._response_bytes <= RESPONSE_BYTES_MAX
            if items:
                self.waiting[connection] = items
        self._worked_s += now_s - begun_s

    def take(self) -> list[T]:
        """Remove all items without processing them."""
        taken, self.waiting = self.waiting, OrderedDict()
        return [item for waiting in taken.values() for item in waiting]

    def begin_turn(self) -> None:
        """Reset the limits: a new turn has begun."""
        self._worked_s = 0.0
        self._response_bytes = 0
