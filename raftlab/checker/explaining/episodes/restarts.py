"""Nodes that stopped, and what they had when they returned."""

from collections.abc import Iterator, Sequence

from raft_zmq.events import Event, FaultInjected, NodeStarted, NodeStopped
from raftlab.actions import action_named
from raftlab.checker.explaining.episodes.episode import Claim, Episode, claim, episode
from raftlab.checker.facts import Run
from raftlab.checker.formats.node_events import Line, has
from raftlab.checker.node_logs.downtimes import Downtime, downtimes
from raftlab.checker.times import to_unix_s
from raftlab.checker.words import clock, in_order, listed

TOGETHER_S = 1.0  # a leader that stops with the others first tries to hand over
DUTY = "A majority keeps working without the others, and each node restarts with its term and its log (Figure 2)."
ALL_NODES_STOP = "All nodes stop"


def restarts(run: Run) -> Iterator[Episode]:
    """One episode for the nodes that were down at the same time."""
    group: list[Downtime] = []
    for downtime in sorted(downtimes(run), key=lambda downtime: _claims(downtime)[0].ts):
        if group and not any(_are_together(earlier, downtime) for earlier in group):
            yield _of_group(run, group)
            group = []
        group.append(downtime)

    if group:
        yield _of_group(run, group)


def _are_together(earlier: Downtime, later: Downtime) -> bool:
    until_s = to_unix_s(_claims(earlier)[-1].ts) + (0.0 if earlier.start else TOGETHER_S)
    return to_unix_s(_claims(later)[0].ts) <= until_s


def _of_group(run: Run, group: Sequence[Downtime]) -> Episode:
    returned = {downtime.node for downtime in group if downtime.start}
    nodes = in_order(returned or {downtime.node for downtime in group})
    verb = "restart" if returned else "stop" if any(downtime.exit for downtime in group) else "disappear"

    subject = "All nodes" if len(nodes) == len(run.logs) else listed(nodes)
    title = f"{nodes[0]} {verb}s" if len(nodes) == 1 else f"{subject} {verb}"
    return episode(title, DUTY, (told for downtime in group for told in _claims(downtime)))


def _claims(downtime: Downtime) -> list[Claim]:
    ended = _end(downtime)
    returned = _return(downtime, downtime.start, ended) if downtime.start else None
    return [told for told in (ended, returned) if told]


def _end(downtime: Downtime) -> Claim | None:
    node = downtime.node
    if downtime.exit:
        return claim(f"{node} {_how_it_ended(downtime.exit)}.", downtime.exit)
    if not downtime.lost:
        return None

    lost = f"{downtime.lost.node} lost the connection to {node} at {clock(downtime.lost.ts)}"
    if downtime.has_gap:
        return claim(f"{lost}.", downtime.lost)
    if not downtime.start:
        return claim(f"{lost}, and {node} has logged nothing since.", downtime.lost)
    return claim(f"{lost}. {node} logged no shutdown, so it crashed or was killed.", downtime.lost)


def _how_it_ended(line: Line[Event]) -> str:
    match line.event:
        case FaultInjected(kind=kind):
            return f"was {action_named(kind).done} at {clock(line.ts)} (an injected fault)"
        case NodeStopped(reason=reason) if not reason.startswith("SIG"):
            problem, _, _ = reason.removesuffix(".").partition(". ")
            return f"stopped at {clock(line.ts)}: {problem}"
        case _:
            return f"stopped at {clock(line.ts)}"


def _return(downtime: Downtime, start: Line[NodeStarted], ended: Claim | None) -> Claim:
    """In a gap, the node may have run and stopped any number of times."""
    if downtime.has_gap or not downtime.before:
        return claim(f"{start.node} started at {clock(start.ts)} with {_entries(start)}.", start)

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

    had = downtime.exit.raw.get("last_log_index") if downtime.exit else None
    has_all = start.event.last_log_index > 1 and had == start.event.last_log_index
    return f"all its {_entries(start)}" if has_all else _entries(start)


def _entries(start: Line[NodeStarted]) -> str:
    count = start.event.last_log_index
    return {0: "an empty log", 1: "1 entry"}.get(count, f"{count:,} entries")


def _new_version(downtime: Downtime, start: Line[NodeStarted]) -> str:
    earlier = {line.event.version for line in downtime.before if has(line, NodeStarted)}
    return f", and now runs version {start.event.version}" if earlier - {start.event.version} else ""
