"""Decide when the leader advances cluster time, by which all nodes expire sessions and locks (thesis 6.3)."""

from raft_zmq.wire.commands import AdvanceClock

STEPS_PER_TTL = 10
_FIRST_STEP_MS = 100


class ClusterClock:
    """Advances cluster time in steps of a tenth of the shortest time-to-live, while there are sessions or locks.

    Each step adds the real time since the previous one of this term, even if that is not applied yet. So nothing
    expires early, and slow commits lose no time. A long gap, such as a process pause, counts for at most a tenth of
    the sessions' time-to-live, because clients could not use their sessions during it.

    The time after a leader's last step is lost. While there are locks, a new leader therefore starts with short steps
    and doubles them, so that even short terms count.
    """

    def __init__(self, session_ttl_s: float) -> None:
        self._ttl_ms = max(STEPS_PER_TTL, round(session_ttl_s * 1000))
        self._step_ms = self._ttl_ms // STEPS_PER_TTL
        self.restart(0.0)

    def restart(self, now_s: float) -> None:
        """Schedule the next step; called when the node becomes leader."""
        self._stepped_s = self._elected_s = now_s  # by the caller's monotonic clock
        self._proposed_ms = 0  # cluster time of this term's last step; another leader may have replaced earlier ones

    def due(
        self, now_s: float, cluster_time_ms: int, sessions: int, lock_ttl_ms: int | None = None
    ) -> AdvanceClock | None:
        """The command that the leader must propose now, or None.

        `cluster_time_ms`, the number of `sessions` and the shortest `lock_ttl_ms` come from the applied state.
        """
        interval_ms = min(self._step_ms, (lock_ttl_ms or self._ttl_ms) // STEPS_PER_TTL)
        if lock_ttl_ms is not None:
            interval_ms = min(interval_ms, max(_FIRST_STEP_MS, int((self._stepped_s - self._elected_s) * 1000)))
        if now_s < self._stepped_s + interval_ms / 1000:
            return None
        elapsed_ms = max(interval_ms, int((now_s - self._stepped_s) * 1000))
        self._stepped_s = now_s
        if sessions == 0 and lock_ttl_ms is None:
            return None
        self._proposed_ms = max(self._proposed_ms, cluster_time_ms) + min(elapsed_ms, self._step_ms)
        # A session's idle time counts from the step before its last use, so up to one step of it has not passed.
        return AdvanceClock(self._proposed_ms, session_ttl_ms=self._ttl_ms + self._step_ms - 1)
