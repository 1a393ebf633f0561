"""Deadlines on the host's clock, for an event loop whose own timers stop while the machine is suspended."""

import asyncio
import math
from collections.abc import Callable

_CHECK_S = 0.1
_DELAY_S_MIN = 1e-4  # so that time advances despite rounding


class Alarms:
    """Calls functions in an event loop at deadlines on the host's clock.

    Any number of deadlines share one timer, which runs in short steps while there are any.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop, now_s: Callable[[], float]) -> None:
        self._loop = loop
        self._now_s = now_s
        self._due_s: dict[Callable[[], None], float] = {}
        self._next_s = math.inf  # no deadline is earlier
        self._timer: asyncio.TimerHandle | None = None

    def add(self, ring: Callable[[], None], delay_s: float) -> None:
        due_s = self._due_s[ring] = self._now_s() + delay_s
        if due_s < self._next_s:
            self._next_s = due_s
            self._plan_check()

    def cancel(self, ring: Callable[[], None]) -> None:
        self._due_s.pop(ring, None)
        if not self._due_s:
            self._next_s = math.inf
            self._plan_check()

    def _plan_check(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        delay_s = min(_CHECK_S, max(_DELAY_S_MIN, self._next_s - self._now_s()))
        self._timer = self._loop.call_later(delay_s, self._check) if self._due_s else None

    def _check(self) -> None:
        if (now_s := self._now_s()) >= self._next_s:
            for ring in [ring for ring, due_s in self._due_s.items() if due_s <= now_s]:
                del self._due_s[ring]
                ring()
            self._next_s = min(self._due_s.values(), default=math.inf)
        self._plan_check()
