"""Rebuild the state machine while the log is read, so that a restart needs no more memory than normal operation.

A snapshot can hold data that later entries delete. Loading it together with the whole log would therefore need more
memory than the node ever used. Applying each entry as soon as a record shows that it is committed replays the node's
history.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from typing import Protocol

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry
from raft_zmq.storage.replay import Replay

ENTRY_MEMORY_BYTES = 150  # overhead per entry


class Loadable(Protocol):
    """The part of `state_machine.replica.Replica` that storage uses."""

    @property
    def last_applied(self) -> int: ...

    @property
    def last_applied_term(self) -> int: ...

    def restore(self, chunks: Iterable[bytes], membership: Membership) -> None: ...

    def apply(self, entries: Sequence[Entry]) -> object: ...


class Loader:
    """Applies log records, as they are read, to a replica that has just restored the snapshot.

    Slow followers may need entries before the snapshot. The newest of them stay in memory, up to `old_bytes_max`.
    """

    def __init__(self, replica: Loadable, snapshot_index: int, old_bytes_max: float) -> None:
        self._replica = replica
        self._snapshot_index = snapshot_index
        self._old_bytes_max = old_bytes_max
        self._old: deque[tuple[int, int]] = deque()  # last index and bytes of the old entries of each record
        self._old_bytes = 0

    def after_record(self, replay: Replay) -> None:
        self._limit_old_entries(replay)
        applied, committed = self._replica.last_applied, replay.hard_state.commit_index
        # The log does not match a snapshot whose installation was interrupted by a crash (rule 20).
        if committed > applied and replay.term_at(applied) == self._replica.last_applied_term:
            self._replica.apply(replay.entries[applied - replay.start_index : committed - replay.start_index])

    def _limit_old_entries(self, replay: Replay) -> None:
        counted = max(self._old[-1][0] if self._old else 0, replay.start_index)
        if old := replay.entries[counted - replay.start_index : max(0, self._snapshot_index - replay.start_index)]:
            self._old.append((old[-1].index, sum(len(entry.data) + ENTRY_MEMORY_BYTES for entry in old)))
            self._old_bytes += self._old[-1][1]
        while self._old_bytes > self._old_bytes_max:
            index, size_bytes = self._old.popleft()
            self._old_bytes -= size_bytes
            replay.forget_up_to(index)
