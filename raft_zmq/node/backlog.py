"""Committed entries that the node has taken from the core, but not applied yet.

An entry can take any time to apply, so each turn applies only as many as fit into APPLY_S. The leader's window keeps
the rest short (`requests/window.py`). A follower that is slower, or catches up, tells the leader when it `is_full`.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

from raft_zmq.core.inputs import BacklogChanged
from raft_zmq.core.interface import RaftCore, Role
from raft_zmq.core.messages import Entry
from raft_zmq.core.raft import Raft
from raft_zmq.state_machine.replica import Replica

APPLY_S: Final = 0.01  # per turn, plus the entry that exceeds it
FULL_S: Final = 0.5  # of work; a follower that becomes leader responds to nothing before it has done this


class AppliedBatch(NamedTuple):
    """Entries with their results, and the time at which they were committed."""

    entries: Sequence[Entry]
    results: Sequence[bytes | None]
    committed_s: float


class Backlog:
    """A queue in front of the replica. `entry_s` is the time that one entry has recently taken to apply.

    It `is_full` if the node would need FULL_S to get as far as its leader.
    """

    def __init__(self, replica: Replica, clock: Callable[[], float], raft: RaftCore) -> None:
        self.entry_s = 0.0
        self.is_full = False
        self._raft = raft
        self._is_reported = False  # to the core
        self.batches: deque[tuple[Sequence[Entry], float]] = deque()  # each with the time of its commit
        self._replica = replica
        self._clock = clock
        self._left_s = APPLY_S

    def __iter__(self) -> Iterator[Entry]:
        return (entry for entries, _ in self.batches for entry in entries)

    def add(self, committed: Sequence[Entry]) -> None:
        self.batches.append((committed, self._clock()))

    def end_turn(self) -> None:
        self._left_s = APPLY_S
        if self.batches or self._is_reported:
            self._is_reported = bool(self.batches)
            self._report()

    def _report(self) -> None:
        applied_index = self._replica.last_applied if self.batches else 0
        core = self._raft.status()
        is_follower = core.role is not Role.LEADER
        goal_index = min(core.last_applied, core.leader_applied or core.last_applied)
        self.is_full = is_follower and self.entry_s * (goal_index - self._replica.last_applied) > FULL_S

        if isinstance(self._raft, Raft):  # a custom Raft does not know this input
            self._raft.step(self._clock(), BacklogChanged(applied_index, self.is_full))

    def apply_next(self) -> AppliedBatch | None:
        """Apply the oldest batch, or as much of it as this turn has time for. None if nothing was applied."""
        while self.batches and self._left_s > 0:
            entries, committed_s = self.batches[0]
            # A snapshot may have been installed since, and a custom Raft may ignore `Stored.applied_index`.
            if (known := self._replica.last_applied + 1 - entries[0].index) > 0:
                entries = entries[known:]

            results = self._apply(entries) if entries else []
            if len(results) < len(entries):
                self.batches[0] = entries[len(results) :], committed_s
                return AppliedBatch(entries[: len(results)], results, committed_s)

            self.batches.popleft()
            if results:
                return AppliedBatch(entries, results, committed_s)
        return None

    def _apply(self, entries: Sequence[Entry]) -> list[bytes | None]:
        begun_s = self._clock()
        results = self._replica.apply(entries, self._clock, begun_s + self._left_s)
        spent_s = self._clock() - begun_s

        self._left_s -= spent_s
        self.entry_s = (self.entry_s + spent_s / len(results)) / 2
        return results
