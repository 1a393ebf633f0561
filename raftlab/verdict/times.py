"""A run's time axis, shared by the node logs and the client operations.

`python -m client` records Unix times. Other programs may use any monotonic clock.
"""

import datetime
import math
import re
from collections.abc import Callable

from raft_zmq.events import BecameLeader, Checkpoint, Event
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.words import utc

SLACK_S = 5.0  # clients may begin before the first log line and end after the last one
FIRST_ENTRIES = 2  # the entries that exist before the first client: the configuration and the leader's no-op
ROUNDING_MS = 0.0005  # more than the error of a Unix time as a float, less than the microsecond of the logs
DAY_S = 86_400
_CLOCK = re.compile(r"\b\d\d:\d\d:\d\d\.\d{3}\b")


def utc_offset_s(run: Run) -> tuple[float, bool]:
    """Return the offset from `call` and `return` (in seconds) to Unix time, and whether it is exact.

    If the clocks do not match, the operations are placed as early as the logs allow. The first operation is taken to
    start at the first entry that a node applied after the cluster was created. If a new leader's log is too short to
    contain some acknowledged writes, those writes must have finished after its election.
    """
    operations = run.histories.operations
    logged = [at for line in run.of(Event) if (at := unix_s(line))]
    if not operations or not logged or run.manifest:  # the clients of a release record Unix times
        return 0.0, True

    first = operations[0].call / 1e9
    last = operations[-1].call / 1e9
    if min(logged) - SLACK_S <= first and last <= max(logged) + SLACK_S:
        return 0.0, True

    applied = [unix_s(line) for line in run.of(Checkpoint) if line.event.index > FIRST_ENTRIES]
    written = sorted(
        operation.return_ or 0 for operation in operations if operation.is_write and operation.result == "ok"
    )
    later = [
        unix_s(line) - written[line.event.last_log_index] / 1e9
        for line in run.of(BecameLeader)
        if line.event.last_log_index < len(written)
    ]
    first_applied_s = min(applied, default=min(logged))
    return max([first_applied_s - first, *later]), False


def to_utc(run: Run) -> Callable[[int], str]:
    """Return a function that converts a history time to a log timestamp."""
    offset_s, _ = utc_offset_s(run)
    return lambda moment_ns: utc(moment_ns / 1e9 + offset_s)


def unix_s(line: Line[Event]) -> float:
    return to_unix_s(line.ts)


def to_unix_s(ts: str) -> float:
    """Convert a log timestamp to Unix time; 0 if it is invalid."""
    try:
        return datetime.datetime.fromisoformat(ts).timestamp()
    except ValueError:
        return 0.0


def with_run_times(text: str, ts: str, at: float | None) -> str:
    """Replace times of day with run-relative times. `ts` and `at` are the same moment on both scales."""
    if at is None:
        return text

    def run_time(found: re.Match[str]) -> str:
        apart = to_unix_s(f"1970-01-01T{found[0]}Z") - to_unix_s(ts)
        return seconds(at + (apart + DAY_S / 2) % DAY_S - DAY_S / 2)  # may span midnight

    return _CLOCK.sub(run_time, text)


def without_milliseconds(text: str) -> str:
    """Shorten the times of day in a sentence."""
    return _CLOCK.sub(lambda found: found[0].partition(".")[0], text)


def seconds(at: float) -> str:
    """Format a run-relative time, rounded to milliseconds like times of day. view.js uses the same format."""
    return f"{math.floor(at * 1000 + 0.5 + ROUNDING_MS) / 1000:.3f} s"
