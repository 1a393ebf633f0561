"""Return freed memory to the kernel while a replica is loaded, before any loop watches the memory.

Read buffers and deleted values leave gaps in the heap that are slightly too small for the next value. The C library
keeps them resident, which can add a large part of the data's size.
"""

from collections.abc import Iterable, Iterator, Sequence

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, data_bytes
from raft_zmq.node.memory_gauge import MemoryGauge
from raft_zmq.node.memory_watch import CHECK_SHARE, GROWTH_SHARE, TIGHT_SHARE
from raft_zmq.storage.loading import Loadable


class TrimmingLoad:
    """Stands in for the replica while storage loads it. Without a memory limit, it adds nothing."""

    def __init__(self, replica: Loadable, gauge: MemoryGauge) -> None:
        self._replica = replica
        self._gauge = gauge
        self._limit_bytes = gauge.limit_bytes()
        self._trim_at_bytes = TIGHT_SHARE * self._limit_bytes
        self._unchecked_bytes = 0

    @property
    def last_applied(self) -> int:
        return self._replica.last_applied

    @property
    def last_applied_term(self) -> int:
        return self._replica.last_applied_term

    def restore(self, chunks: Iterable[bytes], membership: Membership) -> None:
        self._replica.restore(self._counted(chunks), membership)

    def apply(self, entries: Sequence[Entry]) -> None:
        self._replica.apply(entries)
        self._loaded(data_bytes(entries))

    def _counted(self, chunks: Iterable[bytes]) -> Iterator[bytes]:
        for chunk in chunks:
            yield chunk
            self._loaded(len(chunk))

    def _loaded(self, size_bytes: int) -> None:
        self._unchecked_bytes += size_bytes
        if not self._limit_bytes or self._unchecked_bytes < CHECK_SHARE * self._limit_bytes:
            return

        self._unchecked_bytes = 0
        if self._gauge.used_bytes() >= self._trim_at_bytes:
            self._gauge.return_freed()
            grown_bytes = self._gauge.used_bytes() + GROWTH_SHARE * self._limit_bytes  # each trim walks the heap
            self._trim_at_bytes = max(self._trim_at_bytes, grown_bytes)
