"""Summaries for primary-replica databases, which count lost writes and do not mention votes or terms."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import pairwise

from raftlab.base.history import SERVICE, Operation
from raftlab.verdict.facts import Run

STALE_MIN_S = 0.05  # less staleness is within the network latency


def summary(run: Run, lost: int, checked: int) -> str:
    """Summarize what clients observed: "315 of 2,751 acknowledged writes lost, reads up to 2.1 s stale".

    The experiment reports the overall outage, because it knows when its faults started.
    """
    operations = run.histories.weighed.operations
    age_s = oldest_read_s(operations)
    parts = [f"reads up to {age_s:.1f} s stale" if age_s > STALE_MIN_S else "no stale reads"]

    writes = [write for write in operations if write.is_write and write.result == "ok"]
    for service in sorted({operation.node for operation in operations if operation.node.startswith(SERVICE)}):
        gap_s = _gap_s([write for write in writes if write.node == service], writes)
        parts.append(f"no write through {service} for {gap_s:.1f} s")
    return f"{lost:,} of {checked:,} acknowledged writes lost, {', '.join(parts)}"


def _gap_s(writes: Sequence[Operation], run: Sequence[Operation]) -> float:
    """The longest gap between these acknowledgments, within the span of the run's acknowledgments."""
    ends = sorted(operation.end for operation in (*writes, *run[:1], *run[-1:]))
    return max((after - before for before, after in pairwise(ends)), default=0.0) / 1e9


def oldest_read_s(operations: Iterable[Operation]) -> float:
    """The maximum staleness: how long before a read a newer value had been acknowledged. Lost values do not count."""
    keys: dict[str, list[Operation]] = defaultdict(list)
    for operation in operations:
        if operation.result == "ok":
            keys[operation.key].append(operation)
    return max(map(_oldest_s, keys.values()), default=0.0)


def _oldest_s(operations: Sequence[Operation]) -> float:
    reads = [operation for operation in operations if operation.op == "get"]
    last_seen = {str(read.output): read.call for read in reads}
    writes = {str(operation.value): operation for operation in operations if operation.is_write}

    oldest = 0.0
    for read in reads:
        found = writes.get(str(read.output))
        newer = (
            write.end
            for value, write in writes.items()
            if write.end < read.call < last_seen.get(value, 0) and (found is None or write.call > found.end)
        )
        if read.output is None or found:
            oldest = max(oldest, read.call - min(newer, default=read.call))
    return oldest / 1e9
