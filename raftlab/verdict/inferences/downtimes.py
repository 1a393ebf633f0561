"""The times between a node's processes, and after its last one."""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import groupby, zip_longest
from typing import NamedTuple

from raft_zmq.events import Event, FaultInjected, NodeStarted, NodeStopped, PeerEvent, PeerLost
from raftlab.base.actions import action_named
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.inferences.configurations import removal
from raftlab.verdict.inferences.coverage import cover
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.verdict import Gap


class Downtime(NamedTuple):
    """The time after one of a node's processes has ended, until the next one starts.

    `before` are the lines of the process that ended, and `after` those of the next one. Either may be empty.

    `lost` is the line of the first peer that noticed. With `has_gap`, lines may be missing between the two processes.
    """

    node: str
    before: Sequence[Line[Event]]
    after: Sequence[Line[Event]]
    lost: Line[Event] | None
    has_gap: bool

    @property
    def exit(self) -> Line[Event] | None:
        """The line in which the process announced its end."""
        return next((line for line in reversed(self.before) if _announces_exit(line.event)), None)

    @property
    def start(self) -> Line[NodeStarted] | None:
        return next((line for line in self.after if has(line, NodeStarted)), None)


def downtimes(run: Run) -> Iterator[Downtime]:
    for log, covered in zip(run.logs, cover(run).nodes, strict=True):
        yield from _of_node(run, log, covered.gaps)


def _of_node(run: Run, log: NodeLog, gaps: Sequence[Gap]) -> Iterator[Downtime]:
    of_peers = sorted((line for line in run.of(PeerEvent) if line.event.peer == log.node), key=lambda line: line.ts)
    processes = [list(lines) for _, lines in groupby(log.events, lambda line: line.process)]
    if log.earlier_events or any(not gap.begin for gap in gaps):
        processes.insert(0, [])

    for before, following in zip_longest(processes, processes[1:]):
        after = following or []
        begin_ts = before[-1].ts if before else ""
        end_ts = after[0].ts if after else ""
        has_gap = any(_is_between(gap, begin_ts, end_ts) for gap in gaps)

        downtime = Downtime(log.node, before, after, _connection_lost(of_peers, begin_ts, end_ts), has_gap)
        has_vanished = downtime.lost and not after and not removal(run, log.node)  # peers disconnect from a removed one
        if downtime.exit or downtime.start or has_vanished:
            yield downtime


def _is_between(gap: Gap, begin_ts: str, end_ts: str) -> bool:
    return (not gap.end or begin_ts < gap.end) and (not end_ts or gap.begin < end_ts)


def _announces_exit(event: Event) -> bool:
    if isinstance(event, FaultInjected):
        return action_named(event.kind).ends_process
    return isinstance(event, NodeStopped)


def _connection_lost(of_peers: Sequence[Line[PeerEvent]], begin_ts: str, end_ts: str) -> Line[Event] | None:
    """The first peer that lost its connection to the node, and did not reconnect within this period."""
    first = bisect_left(of_peers, begin_ts, key=lambda line: line.ts)
    last = bisect_left(of_peers, end_ts, key=lambda line: line.ts) if end_ts else None

    latest = {line.node: line for line in of_peers[first:last]}
    losses = (line for line in latest.values() if isinstance(line.event, PeerLost))
    return min(losses, key=lambda line: line.ts, default=None)
