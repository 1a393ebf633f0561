"""Connections take turns at the log, so that an import delays only its own writes.

This is fair queuing (Demers, Keshav and Shenker, 1989). Time is counted in rounds, in which each waiting connection
could send one write. A write ends one to three rounds after the previous one of its connection, and the writes are
taken in the order of their ends. So a small write overtakes large ones, and a large one waits only a few rounds.
"""

import itertools
import math
from heapq import heappop, heappush
from typing import Final

import msgspec

from raft_zmq.requests.costs import Cost
from raft_zmq.requests.responses import Pending

ROUNDS_MAX: Final = 3


def rounds(size_bytes: int) -> float:
    """One for an empty write, two for 256 KiB and three for 16 MiB, so that each size overtakes much larger ones."""
    return min(1 + math.log2(1 + size_bytes / 4096) / 6, ROUNDS_MAX)


class _Connection(msgspec.Struct, gc=False):
    """A connection with waiting writes."""

    end: float  # of its last write
    waiting_bytes: int = 0


class Turns:
    """The writes that wait outside the log, up to `bytes_max`. The writes of one connection keep their order."""

    def __init__(self, bytes_max: int) -> None:
        self.waiting_bytes = 0
        self._bytes_max = bytes_max
        self._round = 0.0
        self._heap: list[tuple[float, int, float, int, Pending, Cost]] = []  # end, number, start, size
        self._connections: dict[bytes, _Connection] = {}
        self._by_id: dict[tuple[bytes, int], Pending] = {}
        self._numbers = itertools.count()

    def __len__(self) -> int:
        return len(self._heap)

    @property
    def connections(self) -> int:
        return len(self._connections)

    def is_waiting(self, write: Pending) -> bool:
        """Whether the same request has already come over this connection."""
        first = self._by_id.get((write.connection, write.request.request_id))
        return first is not None and first.request == write.request

    def add(self, write: Pending, size_bytes: int, cost: Cost) -> bool:
        """False if there is no space."""
        connection = self._connections.get(write.connection) or _Connection(self._round)
        if self._heap and not self._has_space(connection.waiting_bytes, size_bytes):
            return False

        self._connections[write.connection] = connection
        start = connection.end
        connection.end += rounds(size_bytes)
        connection.waiting_bytes += size_bytes
        self.waiting_bytes += size_bytes

        self._by_id[write.connection, write.request.request_id] = write
        heappush(self._heap, (connection.end, next(self._numbers), start, size_bytes, write, cost))
        return True

    def _has_space(self, own_bytes: int, size_bytes: int) -> bool:
        """A write leaves space for smaller ones. The more its connection has waiting, the more it leaves for others.

        With the default limit, two fifths fit the largest command.
        """
        left_bytes = self._bytes_max - self.waiting_bytes - size_bytes
        return left_bytes >= size_bytes // 4 + min(16 * own_bytes, self._bytes_max * 2 // 5)

    def pop(self) -> tuple[Pending, int, Cost]:
        """Remove the next write, and return the arguments with which it was added."""
        heap, connections = self._heap, self._connections
        end, _, start, size_bytes, write, cost = heappop(heap)

        self._round = max(start, self._round + 1 / len(connections))
        if heap:  # a write cannot have ended while it waits
            self._round = min(self._round, heap[0][0])

        connection = connections[write.connection]
        connection.waiting_bytes -= size_bytes
        if connection.end == end:
            del connections[write.connection]

        self._by_id.pop((write.connection, write.request.request_id), None)
        self.waiting_bytes -= size_bytes
        return write, size_bytes, cost
