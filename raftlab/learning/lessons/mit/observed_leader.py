"""Find out which kinds of request a solution sends, by making it lead a follower that lags behind."""

import contextlib
from collections.abc import Callable

from raftlab.learning import AppendEntries
from raftlab.learning.lessons.mit.dialect import Dialect
from raftlab.learning.lessons.mit.peers import PendingRpc
from raftlab.learning.lessons.mit.request_kinds import RequestKind, kinds_of
from raftlab.learning.lessons.mit.simulation import CrashError, GoSimulation
from raftlab.learning.lessons.mit.solo import MitSolo
from raftlab.learning.lessons.solo import COPY_S, HEARTBEAT_S
from raftlab.learning.runtime.failure import NotApplicableError, RuleBrokenError

LAGGING = "n2"
CURRENT = "n3"
LOGS = ((1100, 0), (6, 3))  # last index and snapshot index; the first log exceeds a batch of 1,024 entries
COMMANDS = 3
CALLS_MAX = 150  # to the lagging follower, because a leader may backtrack by one entry per call


def sent_kinds(new_simulation: Callable[[], GoSimulation], dialect: Dialect) -> set[RequestKind]:
    """The kinds of request that the solution is seen to send as a leader."""
    kinds: set[RequestKind] = set()
    for last_index, snapshot_index in LOGS:
        leader = _ObservedLeader(new_simulation, dialect)
        with contextlib.suppress(RuleBrokenError, NotApplicableError, CrashError):  # the scenarios report these
            leader.start(*[1] * last_index, snapshot=snapshot_index)
            leader.commit_without_follower()
            leader.repair_follower()
        kinds |= leader.kinds
    return kinds


class _ObservedLeader(MitSolo):
    """A server that classifies its requests to LAGGING, whose log is empty at first."""

    def __init__(self, new_simulation: Callable[[], GoSimulation], dialect: Dialect) -> None:
        super().__init__(new_simulation, dialect, checks_disk=False)
        self.kinds: set[RequestKind] = set()
        self._calls = 0

    def commit_without_follower(self) -> None:
        self.follow(CURRENT)
        self.elect()
        self.wait(HEARTBEAT_S)

        for _ in range(COMMANDS):
            self.command()
        self.wait(COPY_S, lambda: self.raft.commit_index == self.raft.log[-1].index)
        self.wait(HEARTBEAT_S)

    def repair_follower(self) -> None:
        self._calls = 0
        self.follow(LAGGING, terms=())
        self.wait(CALLS_MAX * HEARTBEAT_S, self._has_seen_enough)

    def _has_seen_enough(self) -> bool:
        return self.kinds == set(RequestKind) or self._calls >= CALLS_MAX or self._copied() == self.raft.terms()

    def _copied(self) -> list[int]:
        return self.followers[LAGGING].terms[1:] if LAGGING in self.followers else []

    def _see_call(self, call: PendingRpc) -> None:
        super()._see_call(call)
        if call.to != LAGGING:
            return

        self._calls += 1
        if isinstance(call.request, AppendEntries):
            self.kinds |= kinds_of(call.request, self._copied())
            self.kinds |= kinds_of(call.request, self.raft.terms())  # it may arrive after the follower has caught up
