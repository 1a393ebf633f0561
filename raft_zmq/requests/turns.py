"""Connections take turns at the log, so that an import delays only its own writes.

This is fair queuing (Demers, Keshav and Shenker, 1989). Imagine that all waiting connections sent their bytes at once,
at equal speeds. The writes are taken in the order in which they would then end.
"""

import itertools
from heapq import heappop, heappush
from typing import Final

from raft_zmq.requests.responses import Pending

TURN_BYTES: Final = 1024  # added to the size of each write, because even an empty one has to be applied


class Turns:
    """The writes that wait outside the log, up to `bytes_max`. The writes of one connection keep their order."""

    def __init__(self, bytes_max: int) -> None:
        self.waiting_bytes = 0
        self._bytes_max = bytes_max
        self._sent_bytes = 0.0  # the imagined progress of each connection
        self._heap: list[tuple[float, int, int, Pending]] = []  # where each write ends, its number, and its size
        self._ends: dict[bytes, float] = {}  # where the last write of each waiting connection ends
        self._by_id: dict[tuple[bytes, int], Pending] = {}
        self._numbers = itertools.count()
        self._maybe_costly: set[int] = set()  # the numbers of the writes that are not known to be cheap

    def __len__(self) -> int:
        return len(self._heap)

    @property
    def connections(self) -> int:
        return len(self._ends)

    @property
    def are_cheap(self) -> bool:
        return not self._maybe_costly

    def is_waiting(self, write: Pending) -> bool:
        """Whether the same request has already come over this connection."""
        first = self._by_id.get((write.connection, write.request.request_id))
        return first is not None and first.request == write.request

    def add(self, write: Pending, size_bytes: int, is_cheap: bool = False) -> bool:
        """False if there is no space. No connection gets more than it leaves free, so a light one always finds some."""
        end = self._ends.get(write.connection, self._sent_bytes) + size_bytes + TURN_BYTES
        free_bytes = self._bytes_max - self.waiting_bytes - size_bytes
        if self._heap and max(size_bytes, end - self._sent_bytes) > free_bytes:
            return False

        self._ends[write.connection] = end
        self._by_id[write.connection, write.request.request_id] = write
        self.waiting_bytes += size_bytes

        number = next(self._numbers)
        heappush(self._heap, (end, number, size_bytes, write))
        if not is_cheap:
            self._maybe_costly.add(number)
        return True

    def take(self, count: int, room_bytes: float) -> tuple[list[Pending], list[int]]:
        """Remove at most `count` writes, and return them with their sizes. Only the last one may exceed the room."""
        heap, ends = self._heap, self._ends
        writes: list[Pending] = []
        sizes: list[int] = []

        for _ in range(min(count, len(heap))):
            if room_bytes <= 0:
                break

            end, number, size_bytes, write = heappop(heap)
            self._maybe_costly.discard(number)
            self._sent_bytes += (size_bytes + TURN_BYTES) / len(ends)
            if ends[write.connection] == end:
                del ends[write.connection]

            self._by_id.pop((write.connection, write.request.request_id), None)
            writes.append(write)
            sizes.append(size_bytes)
            room_bytes -= size_bytes

        if heap:  # a write cannot have ended while it waits
            self._sent_bytes = min(self._sent_bytes, heap[0][0])
        self.waiting_bytes -= sum(sizes)
        return writes, sizes
