"""A node's counters and timings. observability/metrics.py converts them for Prometheus on each scrape.

The loop updates them tens of thousands of times per second, and a prometheus_client counter would be 20 times slower.
"""

from bisect import bisect_left
from itertools import accumulate
from typing import Final

import msgspec

BOUNDS_S: Final = (50e-6, 100e-6, 200e-6, 500e-6, 1e-3, 2e-3, 5e-3, 10e-3, 20e-3, 50e-3, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0)


class Counters(msgspec.Struct):
    """Monotonic counters. Each is exported as a metric with the prefix `raft_`."""

    proposals: int = 0  # commands that this node appended to the log as leader
    reads: int = 0  # linearizable reads
    busy: int = 0  # requests that were rejected as busy
    elections: int = 0  # terms started as a candidate
    snapshots: int = 0  # snapshots that this node wrote
    log_lines_dropped: int = 0  # because standard output was not read


class Histogram:
    """Counts durations by upper bound."""

    __slots__ = ("counts", "sum_s")

    def __init__(self) -> None:
        self.counts = [0] * (len(BOUNDS_S) + 1)  # the last one is for durations above all bounds
        self.sum_s = 0.0

    def observe(self, seconds: float) -> None:
        self.counts[bisect_left(BOUNDS_S, seconds)] += 1
        self.sum_s += seconds

    def buckets(self) -> list[tuple[str, float]]:
        """Return the cumulative count for each upper bound, as Prometheus expects."""
        bounds = (*map(repr, BOUNDS_S), "+Inf")
        return list(zip(bounds, accumulate(self.counts.copy()), strict=True))


class Measures:
    """All counters and durations of one node."""

    def __init__(self) -> None:
        self.counters = Counters()
        self.sync_s = Histogram()  # one for each sync of the log
        self.commit_s = Histogram()  # per write batch, from its oldest write's arrival to the commit
        self.turn_s = Histogram()  # per loop turn, excluding idle time
        self.backup_at_s = 0.0  # Unix time when a client last finished a backup from this node, or 0
