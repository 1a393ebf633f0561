"""Unix time that does not jump when the system clock is set, which is common on WSL.

A jump would reorder a run's operations and faults. So the system clock is read once, and the monotonic clock from then
on. The lab's helper processes inherit the difference, and therefore agree on the time.
"""

import os
import time

_VARIABLE = "RAFTLAB_CLOCK_OFFSET_NS"
_OFFSET_NS = int(os.environ.get(_VARIABLE) or time.time_ns() - time.monotonic_ns())


def now_ns() -> int:
    """The Unix time in nanoseconds."""
    return time.monotonic_ns() + _OFFSET_NS


def now_s() -> float:
    """The Unix time in seconds."""
    return now_ns() / 1e9


def jump_s() -> float:
    """How far the system clock has jumped in total; negative if it was set back."""
    return time.time() - now_s()


def environment() -> dict[str, str]:
    """The environment for a child process that shares this clock."""
    return os.environ | {_VARIABLE: str(_OFFSET_NS)}
