"""The monotonic clock of nodes and clients."""

import time
from functools import partial

# time.monotonic() stops while the machine is suspended. A leader would then use its lease after the other nodes have
# elected a new one (rule 19), and a client would rely on a lock that has expired.
_CLOCK = time.CLOCK_BOOTTIME if hasattr(time, "CLOCK_BOOTTIME") else time.CLOCK_MONOTONIC_RAW

# Seconds since an arbitrary moment. The loop reads the clock ten times in each turn, and a partial needs no frame.
monotonic_s = partial(time.clock_gettime, _CLOCK)
