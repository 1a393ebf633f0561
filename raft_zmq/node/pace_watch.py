"""Report a leader that is slow, but fast enough to keep its leadership.

It does not hand over: it cannot tell its own slow link from slow followers or a heavy load, which no election helps.
"""

from typing import Final, NamedTuple

from raft_zmq.measures import Histogram, Measures
from raft_zmq.wire.client_messages import SlowLeader

WINDOW_S: Final = 2.5
SLOW_WINDOWS: Final = 4  # in a row, so that a burst or a single stall is not reported
TIMEOUT_SHARE: Final = 0.2  # of the minimum election timeout, which operators raise for distant nodes
CAUSE_SHARE: Final = 0.5  # a cause accounts for at least this much of the time


class _Durations(NamedTuple):
    number: int
    sum_s: float

    @classmethod
    def of(cls, histogram: Histogram) -> _Durations:
        return cls(sum(histogram.counts), histogram.sum_s)

    def mean_since_s(self, earlier: _Durations) -> float:
        return (self.sum_s - earlier.sum_s) / max(1, self.number - earlier.number)


class PaceWatch:
    """Detects a slow leader from the durations that the node measures anyway.

    `slow` is None unless the node is a slow leader.
    """

    def __init__(self, measures: Measures, election_timeout_s_min: float, now_s: float) -> None:
        self.slow: SlowLeader | None = None
        self._measures = measures
        self._limit_s = TIMEOUT_SHARE * election_timeout_s_min
        self._slow_windows = 0
        self._begin_window(now_s)

    def ticked(self, late_s: float) -> None:
        """Count a stall if the loop's tick came too late.

        While the process is stalled, requests wait in their sockets, where no commit latency is measured.
        """
        if late_s > self._limit_s:
            self._stalls += 1
            self._stalled_s += late_s

    def check(self, now_s: float, *, is_leader: bool) -> None:
        """Update `slow` at the end of each measurement window. Call this several times per second."""
        if is_leader and now_s < self._begun_s + WINDOW_S:
            return

        found = self._evaluate(now_s - self._begun_s) if is_leader else None
        self._slow_windows = self._slow_windows + 1 if found else 0
        self.slow = found if self._slow_windows >= SLOW_WINDOWS else None
        self._begin_window(now_s)

    def _begin_window(self, now_s: float) -> None:
        self._begun_s = now_s
        self._commits = _Durations.of(self._measures.commit_s)
        self._syncs = _Durations.of(self._measures.sync_s)
        self._stalls = 0
        self._stalled_s = 0.0

    def _evaluate(self, window_s: float) -> SlowLeader | None:
        commit_s = _Durations.of(self._measures.commit_s).mean_since_s(self._commits)
        sync_s = _Durations.of(self._measures.sync_s).mean_since_s(self._syncs)

        if self._stalled_s > CAUSE_SHARE * window_s:
            stall_s = self._stalled_s / self._stalls
            # A sync blocks the loop too, but then it lasts at least as long as the stall.
            return SlowLeader(max(commit_s, stall_s), "disk" if sync_s >= stall_s else "cpu")
        if commit_s <= self._limit_s:
            return None
        is_disk = sync_s > min(self._limit_s, CAUSE_SHARE * commit_s)
        return SlowLeader(commit_s, "disk" if is_disk else "replication")
