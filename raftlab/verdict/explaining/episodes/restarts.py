"""Nodes that stopped, and what they had when they returned."""

import math
from collections.abc import Callable, Iterator, Sequence

from raft_zmq.events import Event, FaultInjected, NodeStarted, NodeStopped
from raftlab.base.actions import action_named
from raftlab.verdict.explaining.episodes.episode import Episode, Statement, claim, episode
from raftlab.verdict.facts import Run
from raftlab.verdict.inferences.configurations import configurations
from raftlab.verdict.inferences.downtimes import Downtime, downtimes
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, unix_s
from raftlab.verdict.words import clock, in_order, listed, problem_in

TOGETHER_S = 1.0  # a leader that stops with the others first tries to hand over
DUTY = "Writes continue only while a majority runs, and each node restarts with its term and its log (Figure 2)."
ALL_NODES_STOP = "All nodes stop"


def restarts(run: Run) -> Iterator[Episode]:
    """One episode for the nodes that were down at the same time."""
    changes = configurations(run)

    def voters_at(ts: str) -> set[str]:
        earlier = [line.event.voters for line in changes if line.ts <= ts]
        return set(earlier[-1]) if earlier else {log.node for log in run.logs}

    gone: set[str] = set()  # the nodes of earlier episodes that never returned
    for group in _groups(run):
        claims = [told for downtime in group for told in _claims(downtime)]
        claims += _without_majority(group, gone, voters_at)
        yield episode(_title(group, voters_at(claims[0].ts)), DUTY, claims)

        gone |= {downtime.node for downtime in group if not downtime.after and not downtime.has_gap}


def _groups(run: Run) -> list[list[Downtime]]:
    groups: list[list[Downtime]] = []
    until_s = -math.inf
    for downtime in sorted(downtimes(run), key=lambda downtime: _claims(downtime)[0].ts):
        first, *later = _claims(downtime)
        if to_unix_s(first.ts) > until_s:
            groups.append([])
        groups[-1].append(downtime)
        until_s = max(until_s, to_unix_s(later[0].ts) if later else to_unix_s(first.ts) + TOGETHER_S)
    return groups


def _title(group: Sequence[Downtime], voters: set[str]) -> str:
    returned = {downtime.node for downtime in group if downtime.start}
    nodes = in_order(returned or {downtime.node for downtime in group})
    verb = "restart" if returned else "stop" if any(downtime.exit for downtime in group) else "disappear"

    if verb == "stop" and voters.issubset(nodes):  # even a single one, because this title marks the end of a local run
        return ALL_NODES_STOP
    if len(nodes) == 1:
        return f"{nodes[0]} {verb}s"
    return f"{'All nodes' if voters.issubset(nodes) else listed(nodes)} {verb}"


def _without_majority(
    group: Sequence[Downtime], gone: set[str], voters_at: Callable[[str], set[str]]
) -> Iterator[Statement]:
    """The times in which the logs prove that at least half of the voters were down."""
    changes: list[tuple[Line[Event], str]] = []  # each with the node that stops or starts
    for downtime in group:
        ended = downtime.exit or downtime.lost
        if ended and not downtime.has_gap:
            changes += [(line, downtime.node) for line in (ended, downtime.start) if line]

    down = gone
    since = None
    for line, node in sorted(changes, key=lambda pair: pair[0].ts):
        down = down - {node} if isinstance(line.event, NodeStarted) else down | {node}
        voters = voters_at(line.ts)
        if 2 * len(down & voters) >= len(voters):
            since = since or line
        elif since:
            lasted = _duration(unix_s(line) - unix_s(since))
            yield claim(f"For {lasted}, no majority was running to elect a leader or commit a write.", since, line)
            since = None


def _claims(downtime: Downtime) -> list[Statement]:
    ended = _end(downtime)
    returned = _return(downtime, downtime.start, ended) if downtime.start else None
    return [told for told in (ended, returned) if told]


def _end(downtime: Downtime) -> Statement | None:
    node = downtime.node
    if downtime.exit:
        return claim(f"{node} {how_it_ended(downtime.exit)}.", downtime.exit)
    if not downtime.lost:
        return None

    lost = f"{downtime.lost.node} lost the connection to {node} at {clock(downtime.lost.ts)}"
    if downtime.has_gap:
        return claim(f"{lost}.", downtime.lost)
    if not downtime.start:
        return claim(f"{lost}, and {node} has logged nothing since.", downtime.lost)
    return claim(f"{lost}. {node} logged no shutdown, so it crashed or was killed.", downtime.lost)


def how_it_ended(line: Line[Event]) -> str:
    match line.event:
        case FaultInjected(kind=kind):
            return f"was {action_named(kind).done} at {clock(line.ts)} (an injected fault)"
        case NodeStopped(reason=reason) if not reason.startswith("SIG"):
            return f"stopped at {clock(line.ts)}: {problem_in(reason).removesuffix('.')}"
        case _:
            return f"stopped at {clock(line.ts)}"


def _return(downtime: Downtime, start: Line[NodeStarted], ended: Statement | None) -> Statement:
    """Describe when a node started again, and with which entries.

    If its log has a gap, the downtime is left out, because the node may have run and stopped any number of times.
    """
    if downtime.has_gap or not downtime.before:
        origin = " from before these logs" if start.event.last_log_index and not downtime.before else ""
        return claim(f"{start.node} started at {clock(start.ts)} with {_entries(start)}{origin}.", start)

    if ended:
        when = f"returned after {_duration(to_unix_s(start.ts) - to_unix_s(ended.ts))}"
    else:
        when = f"logged no shutdown, and restarted at {clock(start.ts)}"
    return claim(f"{start.node} {when} with {_what_it_kept(downtime, start)}{_new_version(downtime, start)}.", start)


def _duration(down_s: float) -> str:
    return f"{down_s:.1f} s" if down_s < 2 else f"{down_s:,.0f} s"


def _what_it_kept(downtime: Downtime, start: Line[NodeStarted]) -> str:
    last = downtime.before[-1]
    if last.process and last.incarnation != start.incarnation:
        return f"a new data directory and {_entries(start)}"

    had = downtime.exit.event.last_log_index if downtime.exit and has(downtime.exit, NodeStopped) else -1
    if start.event.last_log_index < had:
        return f"{_entries(start)}, although its log had reached entry {had:,}"

    has_all = start.event.last_log_index > 1 and had == start.event.last_log_index and not start.event.snapshot_index
    return f"all its {_entries(start)}" if has_all else _entries(start)


def _entries(start: Line[NodeStarted]) -> str:
    count = start.event.last_log_index
    if start.event.snapshot_index:  # a recovery skips indexes, so this one need not be the number of entries
        return f"a snapshot and a log up to entry {count}"
    return {0: "an empty log", 1: "1 entry"}.get(count, f"{count:,} entries")


def _new_version(downtime: Downtime, start: Line[NodeStarted]) -> str:
    earlier = {line.event.version for line in downtime.before if has(line, NodeStarted)}
    return f", and now runs version {start.event.version}" if earlier - {start.event.version} else ""
