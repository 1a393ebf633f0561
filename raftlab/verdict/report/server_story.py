"""What the system under test did in a period. It logs no events, so the evidence is its responses and its output."""

import math
from collections.abc import Iterator
from itertools import pairwise, zip_longest
from typing import NamedTuple

from raftlab.base.actions import action_named
from raftlab.base.history import SERVICE
from raftlab.verdict.explaining.fault_words import SHAPES, faults_of
from raftlab.verdict.facts import Run
from raftlab.verdict.report.foreign import election_topic
from raftlab.verdict.report.latency import duration
from raftlab.verdict.report.quotes import Quote
from raftlab.verdict.report.timeline import Timeline, TimelineEvent, begin_s
from raftlab.verdict.times import seconds, to_unix_s, utc_offset_s
from raftlab.verdict.verdict import Verdict
from raftlab.verdict.words import counted

QUOTES_MAX = 6
OUTAGE_S_MIN = 0.5  # a shorter pause is told only if it is the longest


class Account(NamedTuple):
    """The outcome of a period, and the lines that go with it."""

    sentences: list[str]
    quotes: list[Quote]


class _Write(NamedTuple):
    """A client's write to a node.

    Times are on the timeline's axis. `acknowledged` is infinite unless the write succeeded.
    """

    sent: float
    acknowledged: float
    node: str


def tell(run: Run, verdict: Verdict, timeline: Timeline, period: tuple[float, float]) -> Account:
    """Describe how the server responded to writes during a period, and quote its output.

    `period` is on the timeline's axis.
    """
    responses = _Responses(run, begin_s(verdict), timeline.zero)
    sentences = [*responses.outage(*period), *responses.while_partitioned(*period), *responses.acknowledgments(*period)]
    return Account(sentences, _printed(timeline, *period))


class _Responses:
    """Sentences about the responses to the clients' writes."""

    def __init__(self, run: Run, axis_begin_s: float, zero: float) -> None:
        self._faults = faults_of(run)
        self._begin_s = axis_begin_s
        self._zero = zero

        shift_s = utc_offset_s(run)[0] - axis_begin_s
        self._writes = sorted(
            _Write(each.call / 1e9 + shift_s, each.end / 1e9 + shift_s if each.result == "ok" else math.inf, each.node)
            for each in run.histories.operations
            if each.is_write
        )

    def outage(self, begin: float, end: float) -> Iterator[str]:
        """The longest time between acknowledgments. After the last one, it counts for as long as the clients tried."""
        moments = sorted(write.acknowledged for write in self._writes if write.acknowledged < math.inf)
        if not (self._faults and moments):
            return

        pauses = pairwise([*moments, self._writes[-1].sent])
        overlapping = [(since, until) for since, until in pauses if max(since, begin) < min(until, end)]
        if not overlapping:
            return

        since, until = max(overlapping, key=lambda pause: pause[1] - pause[0])
        length = f"{'at least ' if until > moments[-1] else ''}{duration(until - since)}"
        when = f"from {self._time(since)} to {self._time(until)}"
        sent = counted(sum(since <= write.sent <= until for write in self._writes), "write")
        yield f"The longest time without an acknowledged write was {length}, {when}, in which clients sent {sent}."

        # A node that rejoins can cause a longer outage than the fault did.
        earlier = (pause for pause in overlapping if pause[0] < since and pause[1] - pause[0] >= OUTAGE_S_MIN)
        if first := next(earlier, None):
            yield f"Before that, no write was acknowledged from {self._time(first[0])} to {self._time(first[1])}."

    def while_partitioned(self, begin: float, end: float) -> Iterator[str]:
        """What each partitioned node did with the writes that it was sent while the partition certainly held."""
        for fault in self._faults:
            is_partition = action_named(fault.action).cuts_links and fault.target not in SHAPES
            if not (is_partition and begin <= self._at(fault.ts) <= end):
                continue

            since, until = map(self._at, fault.acted or (fault.ts, fault.end_ts))
            when = f"while it was partitioned (from {self._time(since)})"
            for node in fault.nodes:
                writes = [write for write in self._writes if write.node == node and since <= write.sent < until]
                count = sum(write.acknowledged < until for write in writes)
                yield f"{node} was sent {counted(len(writes), 'write')} {when}, and acknowledged {count or 'none'}."

    def acknowledgments(self, begin: float, end: float) -> Iterator[str]:
        times: dict[str, list[float]] = {}
        for write in self._writes:
            if begin <= write.sent and write.acknowledged <= end:
                times.setdefault(write.node or "The server", []).append(write.acknowledged)

        for node, own in times.items():
            who = f"Through {node}, the nodes" if node.startswith(SERVICE) else node
            what = f"{who} acknowledged {counted(len(own), 'write')}"
            when = f"from {self._time(min(own))} to {self._time(max(own))}" if own[1:] else f"at {self._time(own[0])}"
            yield f"{what} {when}." if self._faults else f"{what}."  # times matter only next to a fault
        if not times:
            yield "No write was acknowledged."

    def _at(self, ts: str) -> float:
        return to_unix_s(ts) - self._begin_s if ts else math.inf

    def _time(self, at: float) -> str:
        return seconds(at - self._zero)


def _printed(timeline: Timeline, begin: float, end: float) -> list[Quote]:
    """Quote some of the lines that the nodes printed in this period, preferably about elections.

    The lines are chosen by their words alone, so no sentence relies on them.
    """
    printed = [event for event in timeline.events if begin <= event.at <= end and event.text.startswith("printed: ")]
    chosen = _about_elections(printed) or _in_turns(printed)
    shown = [event for event in printed if any(event is each for each in chosen[:QUOTES_MAX])]
    return [Quote(event.at, timeline.nodes[event.node].name, event.text) for event in shown]


def _about_elections(printed: list[TimelineEvent]) -> list[TimelineEvent]:
    """Each node's first line on each topic, because an isolated candidate repeats itself. Ordered by topic."""
    first: dict[tuple[int, int], TimelineEvent] = {}
    for event in printed:
        if (topic := election_topic(event.text)) is not None:
            first.setdefault((topic, event.node), event)
    return [first[key] for key in sorted(first, key=lambda key: key[0])]


def _in_turns(printed: list[TimelineEvent]) -> list[TimelineEvent]:
    by_node: dict[int, list[TimelineEvent]] = {}
    for event in printed:
        by_node.setdefault(event.node, []).append(event)
    return [event for turn in zip_longest(*by_node.values()) for event in turn if event]
