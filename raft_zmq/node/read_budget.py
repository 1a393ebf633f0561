"""Limit the time that the leader spends reading for followers that catch up, because its log needs the disk too."""

import contextlib
import math
from collections.abc import Callable, Iterator

READ_SHARE = 1 / 3  # of the time; clients must keep more than half
SAVED_S_MAX = 0.1  # the unused share of this much time may be spent at once
PAUSE_S_MAX = 1.0  # one stalled read says nothing about the next


class ReadBudget:
    """A token bucket of time, which all followers share. It is empty until `due_s`."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self.due_s = -math.inf

    @property
    def is_spent(self) -> bool:
        return self._clock() < self.due_s

    @contextlib.contextmanager
    def reading(self) -> Iterator[None]:
        begun_s = self._clock()
        yield
        now_s = self._clock()
        due_s = max(self.due_s, begun_s - SAVED_S_MAX) + (now_s - begun_s) / READ_SHARE
        self.due_s = min(due_s, now_s + PAUSE_S_MAX)
