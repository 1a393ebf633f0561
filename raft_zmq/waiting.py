"""Poll for a condition."""

import time
from collections.abc import Callable
from typing import Protocol


class Clock(Protocol):
    """The time of a client's host, which may be simulated."""

    def now_s(self) -> float: ...

    def sleep(self, seconds: float) -> None: ...


def wait[T](
    ask: Callable[[], T],
    timeout_s: float,
    pause_s: float = 0.05,
    *,
    until: Callable[[T], object] = bool,
    clock: Clock | None = None,
) -> T:
    """Call `ask` until its value is true, or satisfies `until`, or until the timeout. Returns the last value."""
    now_s, sleep = (clock.now_s, clock.sleep) if clock else (time.monotonic, time.sleep)
    until_s = now_s() + timeout_s
    while not until(value := ask()) and now_s() < until_s:
        sleep(pause_s)
    return value
