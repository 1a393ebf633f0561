"""The time that each node's log covers, and the parts of it that are missing.

A node that is down logs nothing, so silence alone is not a gap. Each gap needs a sign that lines were lost.
"""

from collections.abc import Iterator
from itertools import groupby, pairwise

from raft_zmq.events import (
    BecameCandidate,
    BecameLeader,
    ClusterRecovered,
    Event,
    LeaderElected,
    NodeStarted,
    NodeStopped,
    PeerConnected,
)
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.inferences.short_logs import why_short
from raftlab.verdict.parsers.evidence_file import ContainerRun, LogFile
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.times import SLACK_S, unix_s
from raftlab.verdict.verdict import Gap, NodeCoverage
from raftlab.verdict.words import clock

ROTATED = "the log was rotated"
REPLACED = "the log of an earlier pod, container or installation is missing"
POD_GONE = "its pod is gone"
_LAST_LINES = "its last lines, with an election that it won, are lost"
_LOG_LEVEL = "the checks need log_level=info or debug"


def cover_node(run: Run, log: NodeLog, clients_end: str) -> NodeCoverage:
    events = [*log.earlier_events, *log.events]
    begin = events[0].ts if events else ""
    end = events[-1].ts if events else ""
    gaps = [_with_log_level(gap, events) for gap in _before_first_event(run, events)]

    file = run.manifest.file_of(log.node) if run.manifest else None
    if file is None:
        gaps += _between_runs(run, events)
        if events and events[0].process and (reason := why_short(run, log)):  # otherwise it already has a gap
            gaps.append(Gap(end, "", reason))
        return NodeCoverage(node=log.node, begin=begin, end=end, gaps=tuple(gaps))

    readable = [part for part in file.runs if part.lines]
    if readable and readable[0].restart and not gaps and not _begins_a_cluster(events):
        gaps.append(Gap("", readable[0].begin, REPLACED))
    for before, after in pairwise(readable):
        if reason := _lost_between(before, after, events, clients_end):
            gaps.append(_with_log_level(Gap(before.end, after.begin, reason), events))

    gaps += [gap for gap in _hidden_elections(run, log) if all(gap.end != known.end for known in gaps)]

    end = readable[-1].end if readable else ""
    gaps += _after_last_line(file, events, end)
    if not gaps and (reason := why_short(run, log)):
        gaps.append(Gap(events[-1].ts, "", reason))
    return NodeCoverage(node=log.node, begin=begin, end=end, state=file.state, gaps=tuple(gaps))


def describe_gap(gap: Gap) -> str:
    if gap.reason == _LOG_LEVEL:
        since = f" after {clock(gap.begin)}" if gap.begin else ""
        return f"only warnings and errors in its log{since} ({gap.reason})"
    if gap.begin and gap.end:
        return f"no log from {clock(gap.begin)} to {clock(gap.end)} ({gap.reason})"
    if gap.end:
        return f"no log before {clock(gap.end)} ({gap.reason})"
    if gap.begin:
        return f"no log after {clock(gap.begin)} ({gap.reason})"
    return f"no log ({gap.reason})"


def _with_log_level(gap: Gap, events: list[Line[Event]]) -> Gap:
    """Attribute an apparent log rotation to the log level if only warnings and errors follow the gap.

    A higher log level also omits node_started. Unlike a rotation, it keeps omitting lines.
    """
    later = (line for line in events if line.ts >= gap.end)
    if gap.reason == ROTATED and all(line.raw.get("level") in ("warning", "error") for line in later):
        return Gap(gap.begin, "", _LOG_LEVEL)
    return gap


def _before_first_event(run: Run, events: list[Line[Event]]) -> Iterator[Gap]:
    if not events:
        return
    first = events[0]
    if not first.process:
        yield Gap("", first.ts, ROTATED)
    elif _begins_a_cluster(events):
        return
    elif _starts_with_data(events) or (run.manifest and _was_seen_before(run, first)):
        yield Gap("", first.ts, REPLACED)


def _between_runs(run: Run, events: list[Line[Event]]) -> Iterator[Gap]:
    """Find the runs that lack their start, and those that begin in a term which the one before never reached."""
    is_saved_by_hand = not run.repeat and not run.simulated  # otherwise only a kill can have cost a line
    runs = [list(lines) for _, lines in groupby(events, lambda line: line.process or line.incarnation)]
    for before, after in pairwise(runs):
        if not after[0].process:
            yield Gap(before[-1].ts, after[0].ts, ROTATED)
        elif is_saved_by_hand and after[0].term > max(line.term for line in before) and not _begins_a_cluster(after):
            yield Gap(before[-1].ts, after[0].ts, REPLACED)


def _begins_a_cluster(events: list[Line[Event]]) -> bool:
    """Whether the first process starts from recovered or restored data, for which no earlier line accounts."""
    return any(isinstance(line.event, ClusterRecovered) and line.process == events[0].process for line in events)


def _starts_with_data(events: list[Line[Event]]) -> bool:
    starts = (line.event for line in events if isinstance(line.event, NodeStarted))
    first = next(starts, None)
    return first is not None and first.last_log_index > 0


def _was_seen_before(run: Run, first: Line[Event]) -> bool:
    """Whether the node had run before its log begins. This reveals a pod that also lost its volume."""
    writes = run.histories.acknowledged_writes
    if writes and not run.period and all(writes[0].end / 1e9 < unix_s(line) - SLACK_S for line in run.of(Event)):
        return True

    recovered = max((line.ts for line in run.of(ClusterRecovered)), default="")
    connections = (line for line in run.of(PeerConnected) if line.event.peer == first.node and line.ts > recovered)
    return any(unix_s(line) < unix_s(first) - SLACK_S for line in connections)


def _lost_between(before: ContainerRun, after: ContainerRun, events: list[Line[Event]], clients_end: str) -> str:
    """Why lines are missing between two consecutive parts of a file; "" if nothing suggests that."""
    first = next(_events_in(after, events), None)
    if first and not first.process:
        return ROTATED
    if after.continues or before.restart is not None:
        return ""

    earlier = list(_events_in(before, events))
    if not earlier or not isinstance(earlier[-1].event, NodeStopped):
        return REPLACED
    if first and _is_crash_loop(earlier[-1], first):
        return ""

    # Kubernetes does not count pods, so another one may have served the clients in between.
    misses_clients = before.end < clients_end < after.begin
    last_term = max(line.term for line in earlier)
    misses_terms = first is not None and first.term > last_term
    misses_entries = first is not None and has_run_between(earlier[-1], first)
    return REPLACED if after.restart or misses_clients or misses_terms or misses_entries else ""


def has_run_between(stop: Line[Event], start: Line[Event]) -> bool:
    """Whether a node starts with more entries than it had at its clean shutdown."""
    if not isinstance(stop.event, NodeStopped) or not isinstance(start.event, NodeStarted):
        return False
    return stop.event.reason.startswith("SIG") and 0 <= stop.event.last_log_index < start.event.last_log_index


def unlogged_terms(run: Run, node: str) -> set[int]:
    """The terms that the node has led according to its followers, but not according to its own lines."""
    led = {line.term for line in run.of(LeaderElected) if line.event.leader_id == node}
    return led - {line.term for line in run.of(BecameLeader) if line.node == node}


def _hidden_elections(run: Run, log: NodeLog) -> Iterator[Gap]:
    """Find the processes that lost their last lines in a crash. Only the logs of their followers can show that."""
    unlogged = unlogged_terms(run, log.node)
    candidacies = {(line.process, line.term) for line in log.events if isinstance(line.event, BecameCandidate)}
    cut_short = {process for process, term in candidacies if term in unlogged}

    for last, following in pairwise(log.events):
        if last.process != following.process and last.process in cut_short:
            yield Gap(last.ts, following.ts, _LAST_LINES)


def _is_crash_loop(stop: Line[Event], start: Line[Event]) -> bool:
    """Whether a node that had failed starts with the same term and log, so no attempt in between got any further."""
    if not isinstance(stop.event, NodeStopped) or not isinstance(start.event, NodeStarted):
        return False

    left = stop.incarnation, stop.term, stop.event.last_log_index
    found = start.incarnation, start.term, start.event.last_log_index
    return left == found and not stop.event.reason.startswith("SIG")


def _events_in(part: ContainerRun, events: list[Line[Event]]) -> Iterator[Line[Event]]:
    numbers = range(part.first_line, part.first_line + part.lines)
    return (line for line in events if int(line.place.rpartition(":")[2]) in numbers)


def _after_last_line(file: LogFile, events: list[Line[Event]], end: str) -> Iterator[Gap]:
    if not file.runs:
        return
    last = file.runs[-1]
    if file.state == "deleted":
        if last.error or not (events and isinstance(events[-1].event, NodeStopped)):
            yield Gap(end, "", POD_GONE)
    elif last.error:
        yield Gap(end, "", f"kubectl: {last.error}")
    elif not last.lines:
        yield Gap(end, "", "the container's log is empty")
