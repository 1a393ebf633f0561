"""Connections take turns at the log, so that an import delays only its own writes.

This is fair queuing (Demers, Keshav and Shenker, 1989). Imagine that all waiting connections sent their bytes at once,
at equal speeds. The writes are taken in the order in which they would then end, so a small one overtakes large ones.

That alone would starve a large write if the scarce thing is a place in the window, and not its bytes. So a connection
that has waited for ROUNDS_MAX writes of each other one is overdue, and goes first. While bytes are scarce, it goes
first only in the next proposal, because its write would take the room of hundreds of small ones.
"""

import itertools
import math
from collections import OrderedDict, deque
from heapq import heappop, heappush
from typing import Final

import msgspec

from raft_zmq.requests.costs import Cost
from raft_zmq.requests.responses import Pending

TURN_BYTES: Final = 256  # added to the size of each write, because even an empty one has to be applied
ROUNDS_MAX: Final = 3


class _Connection(msgspec.Struct, gc=False):
    """A connection with waiting writes. The last three fields are about the first of them."""

    writes: deque[tuple[Pending, int, Cost]]
    waiting_bytes: int = 0
    end_bytes: float = 0.0
    number: int = 0
    overdue_at: int = 0  # a count of taken writes


class Turns:
    """The writes that wait outside the log, up to `bytes_max`. The writes of one connection keep their order."""

    def __init__(self, bytes_max: int) -> None:
        self.waiting_bytes = 0
        self._bytes_max = bytes_max
        self._added = self._taken = 0
        self._counted_max = math.inf  # writes taken beyond this count make no connection overdue yet
        self._sent_bytes = 0.0  # the imagined progress of each connection
        self._connections: OrderedDict[bytes, _Connection] = OrderedDict()  # the longest wait comes first
        self._heap: list[tuple[float, int, bytes]] = []  # end and number of each first write, and of some taken ones
        self._by_id: dict[tuple[bytes, int], Pending] = {}
        self._numbers = itertools.count()

    def __len__(self) -> int:
        return self._added - self._taken

    @property
    def connections(self) -> int:
        return len(self._connections)

    def is_waiting(self, write: Pending) -> bool:
        """Whether the same request has already come over this connection."""
        first = self._by_id.get((write.connection, write.request.request_id))
        return first is not None and first.request == write.request

    def add(self, write: Pending, size_bytes: int, cost: Cost) -> bool:
        """Queue a write behind the others of its connection. Returns False if there is no space."""
        connection = self._connections.get(write.connection) or _Connection(deque())
        if self._connections and not self._has_space(connection.waiting_bytes, size_bytes):
            return False

        connection.writes.append((write, size_bytes, cost))
        connection.waiting_bytes += size_bytes
        self.waiting_bytes += size_bytes
        self._added += 1
        self._by_id[write.connection, write.request.request_id] = write

        if len(connection.writes) == 1:
            self._line_up(write.connection, connection, self._sent_bytes)
        return True

    def _has_space(self, own_bytes: int, size_bytes: int) -> bool:
        """Whether a write of `size_bytes` fits in the queue, if its connection already has `own_bytes` waiting.

        A write leaves space for smaller ones. The more its connection has waiting, the more it leaves for others. With
        the default limit, two fifths fit the largest command.
        """
        left_bytes = self._bytes_max - self.waiting_bytes - size_bytes
        return left_bytes >= size_bytes // 4 + min(16 * own_bytes, self._bytes_max * 2 // 5)

    def _line_up(self, name: bytes, connection: _Connection, start_bytes: float) -> None:
        """Schedule the turn of the connection's first waiting write."""
        self._connections[name] = connection
        connection.end_bytes = start_bytes + connection.writes[0][1] + TURN_BYTES
        connection.number = next(self._numbers)
        connection.overdue_at = self._taken + ROUNDS_MAX * len(self._connections)
        heappush(self._heap, (connection.end_bytes, connection.number, name))

    def begin_proposal(self, room_bytes: int) -> None:
        are_bytes_scarce = self.waiting_bytes > room_bytes
        self._counted_max = self._taken if are_bytes_scarce else math.inf

    def pop(self) -> tuple[Pending, int, Cost]:
        """Remove the next write, and return the arguments with which it was added."""
        name, connection = next(iter(self._connections.items()))
        is_overdue = connection.overdue_at <= self._taken and connection.overdue_at <= self._counted_max
        if not is_overdue:
            name = heappop(self._heap)[2]

        share = 1 / len(self._connections)
        connection = self._connections.pop(name)
        write, size_bytes, _ = taken = connection.writes.popleft()
        connection.waiting_bytes -= size_bytes
        self.waiting_bytes -= size_bytes
        self._taken += 1
        self._by_id.pop((name, write.request.request_id), None)

        if connection.writes:  # an overdue write has paid by waiting, so its bytes do not delay the next one
            self._line_up(name, connection, self._sent_bytes if is_overdue else connection.end_bytes)
        self._advance((size_bytes + TURN_BYTES) * share)
        return taken

    def _advance(self, sent_bytes: float) -> None:
        """Advance the count of sent bytes, but not beyond the end of the next waiting write.

        First, drop the overdue writes that were taken out of turn from the top of the heap.
        """
        heap = self._heap
        while heap and not ((found := self._connections.get(heap[0][2])) and found.number == heap[0][1]):
            heappop(heap)

        self._sent_bytes += sent_bytes
        if heap:
            self._sent_bytes = min(self._sent_bytes, heap[0][0])
