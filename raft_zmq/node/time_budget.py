"""Limit work that can wait to a share of the leader's time: reads for lagging followers, and responses to watchers."""

import contextlib
import math
from collections.abc import Callable, Iterator

TIME_SHARE = 1 / 3  # so that writes keep two thirds
SAVED_S_MAX = 0.1  # the unused share of this much time may be spent at once
PAUSE_S_MAX = 1.0  # one stall says nothing about the work that follows


class TimeBudget:
    """A token bucket of time. It is empty until `due_s`."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self.due_s = -math.inf

    @property
    def is_spent(self) -> bool:
        return self._clock() < self.due_s

    def spend(self, work_s: float, now_s: float) -> None:
        """Count work that has just ended."""
        due_s = max(self.due_s, now_s - work_s - SAVED_S_MAX) + work_s / TIME_SHARE
        self.due_s = min(due_s, now_s + PAUSE_S_MAX)

    @contextlib.contextmanager
    def spending(self) -> Iterator[None]:
        begun_s = self._clock()
        yield
        now_s = self._clock()
        self.spend(now_s - begun_s, now_s)
