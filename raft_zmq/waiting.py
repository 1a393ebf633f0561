"""Poll for a condition."""

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def wait(condition: Callable[[], T], timeout_s: float, pause_s: float = 0.05) -> T:
    """Wait until the condition returns a true value, or until the timeout. Returns the last value."""
    until_s = time.monotonic() + timeout_s
    while not (value := condition()) and time.monotonic() < until_s:
        time.sleep(pause_s)
    return value
