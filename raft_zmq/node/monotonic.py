"""The node's monotonic clock."""

import time

# time.monotonic() stops while the machine is suspended. A leader would then use its lease after the other nodes have
# elected a new one (rule 19).
_CLOCK = time.CLOCK_BOOTTIME if hasattr(time, "CLOCK_BOOTTIME") else time.CLOCK_MONOTONIC_RAW


def monotonic_s() -> float:
    """Return the seconds since an arbitrary point, including any time that the machine was suspended."""
    return time.clock_gettime(_CLOCK)
