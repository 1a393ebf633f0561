"""Latency and results of the client operations, by kind of operation."""

import math
from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from raftlab.base.history import Operation


class Latency(NamedTuple):
    """One table row: the number of operations with each result, and the latency of the successful ones."""

    op: str
    ok: int
    failed: int
    unknown: int
    p50_s: float
    p99_s: float
    max_s: float


def latencies(operations: Sequence[Operation]) -> list[Latency]:
    rows: list[Latency] = []
    for op in sorted({operation.op for operation in operations}):
        same = [operation for operation in operations if operation.op == op]
        results = Counter(operation.result for operation in same)
        times_s = sorted(
            (operation.return_ - operation.call) / 1e9
            for operation in same
            if operation.result == "ok" and operation.return_
        )
        p50_s, p99_s, max_s = (percentile(times_s, share) for share in (0.5, 0.99, 1.0))
        rows.append(Latency(op, results["ok"], results["fail"], results["unknown"], p50_s, p99_s, max_s))
    return rows


def duration(seconds: float) -> str:
    """Format a latency: "0.8 ms", "4.3 s"."""
    return f"{seconds:.1f} s" if seconds >= 1 else f"{seconds * 1000:.1f} ms"


def percentile(ordered: Sequence[float], share: float) -> float:
    """Return the nearest-rank percentile, or 0 for an empty sequence."""
    return ordered[max(0, math.ceil(share * len(ordered)) - 1)] if ordered else 0.0
