"""A few seconds of the timeline as a still picture. Positions are percentages of its width, so it fits any screen."""

import math
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from raftlab.verdict.explaining.answers.clients import HISTORY
from raftlab.verdict.report.quotes import Quote
from raftlab.verdict.report.requests import TimelineRequest, alike, describe
from raftlab.verdict.report.states import NodeState
from raftlab.verdict.report.timeline import Timeline
from raftlab.verdict.words import clock, utc

MARGIN = 0.04  # of the period, on both sides
SPAN_MIN_S = 0.01
TICKS_MAX = 6
TICK_LEFT_MAX = 96  # in percent; leaves room for the label
FAULTS_MAX = 6
MARKS_APART = 6  # in percent; closer log lines of a node share a mark
SAME_TIME_S = 1e-5  # a quote's time is rounded to microseconds


class Bar(NamedTuple):
    """A time span in the picture. `kind` is a role, or the action of a fault."""

    left: float
    width: float
    kind: str = ""
    term: int = 0
    text: str = ""


class Mark(NamedTuple):
    """A label at a point in time."""

    left: float
    text: str


class PictureRow(NamedTuple):
    """A node's roles, and the numbers of its quoted log lines."""

    node: str
    bars: list[Bar]
    marks: list[Mark]


class RequestRow(NamedTuple):
    """Requests with the same node and result: where they are in the picture, and the numbers of the quoted ones."""

    node: str
    result: str
    text: str
    lefts: list[float]
    quotes: list[int]


class Picture(NamedTuple):
    """A still picture of a period: the nodes' roles, the faults, and what became of the clients' requests.

    `served` has a bar for each percent of the time in which a request succeeded; None if no client ran then.
    """

    ticks: list[Mark]
    rows: list[PictureRow]
    faults: list[Bar]
    more_faults: int
    served: list[Bar] | None
    requests: list[RequestRow]
    client_marks: list[Mark]  # the other quotes from the history
    violation: float | None


class _Scale(NamedTuple):
    begin: float
    end: float

    def left(self, at: float) -> float:
        return round(100 * min(max((at - self.begin) / (self.end - self.begin), 0), 1), 2)

    def place(self, begin: float, end: float) -> tuple[float, float]:
        return self.left(begin), round(self.left(end) - self.left(begin), 2)


def draw(
    timeline: Timeline,
    period: tuple[float, float],
    quotes: Sequence[Quote],
    violated: float | None,
    requests: Sequence[TimelineRequest] = (),
    *,
    has_time_of_day: bool = False,
) -> Picture:
    """Draw the period. All times are on the timeline's axis."""
    begin, end = period
    margin_s = max(MARGIN * (end - begin), SPAN_MIN_S)
    scale = _Scale(begin - margin_s, end + margin_s)

    numbered = dict(enumerate(quotes, 1))
    request_rows = [_request_row(group, numbered, scale) for group in alike(requests, begin, end)]
    placed = {number for row in request_rows for number in row.quotes}
    unplaced = {number: quote for number, quote in numbered.items() if number not in placed}

    rows = [
        PictureRow(lane.name, list(_roles(lane.states, scale, timeline.end)), _marks(lane.name, unplaced, scale))
        for lane in timeline.nodes
    ]
    faults = [
        Bar(*scale.place(fault.begin, fault.end), fault.action, text=fault.label)
        for fault in timeline.faults
        if fault.begin < end and begin <= fault.end
    ]
    zero, label = (-(timeline.unix_begin or 0), _time_of_day) if has_time_of_day else (timeline.zero, _seconds)
    return Picture(
        ticks=_ticks(scale, zero, label),
        rows=rows,
        faults=faults[:FAULTS_MAX] if violated is None else faults[-FAULTS_MAX:],
        more_faults=len(faults[FAULTS_MAX:]),
        served=_served(timeline, scale) if _has_clients(timeline, scale) else None,
        requests=request_rows,
        client_marks=_marks(HISTORY, unplaced, scale),
        violation=None if violated is None else scale.left(violated),
    )


def _roles(states: Sequence[NodeState], scale: _Scale, run_end: float) -> Iterator[Bar]:
    changes = [next(same) for _, same in groupby(states, lambda state: (state.role, state.term))]
    ends = [*(state.at for state in changes[1:]), max(run_end, scale.end)]
    for state, until in zip(changes, ends, strict=False):
        if state.at < scale.end and scale.begin < until:
            yield Bar(*scale.place(state.at, until), state.role, state.term)


def _request_row(group: Sequence[TimelineRequest], quotes: Mapping[int, Quote], scale: _Scale) -> RequestRow:
    numbers = [
        number
        for number, quote in quotes.items()
        if quote.node == HISTORY and any(abs(request.at - quote.at) < SAME_TIME_S for request in group)
    ]
    lefts = {int(scale.left(request.at)): scale.left(request.at) for request in group}  # one for each percent
    return RequestRow(group[0].node, group[0].result, describe(group), sorted(lefts.values()), numbers)


def _marks(node: str, quotes: Mapping[int, Quote], scale: _Scale) -> list[Mark]:
    marks: list[Mark] = []
    for number, quote in quotes.items():
        if quote.node != node or not scale.begin <= quote.at <= scale.end:
            continue

        left = scale.left(quote.at)
        if marks and left - marks[-1].left < MARKS_APART:
            marks[-1] = Mark(marks[-1].left, f"{marks[-1].text},{number}")
        else:
            marks.append(Mark(left, str(number)))
    return marks


def _has_clients(timeline: Timeline, scale: _Scale) -> bool:
    """Whether clients were running during the period that is shown.

    An empty lane means an outage only between the first request and the last.
    """
    calls = [called for called, *_ in timeline.operations]
    return bool(calls) and min(calls) < scale.end and scale.begin <= max(calls)


def _served(timeline: Timeline, scale: _Scale) -> list[Bar]:
    times = (returned for _, returned, _, _, _, result, *_ in timeline.operations if result == "ok" and returned)
    percents = {int(scale.left(at)) for at in times if scale.begin <= at < scale.end}
    return [Bar(percent, 1) for percent in sorted(percents - {100})]


def _ticks(scale: _Scale, zero: float, label: Callable[[float], str]) -> list[Mark]:
    """Round times, counted from `zero`."""
    least_s = (scale.end - scale.begin) / TICKS_MAX
    power = 10 ** math.floor(math.log10(least_s))
    step_s = next(factor * power for factor in (1, 2, 5, 10) if factor * power >= least_s)

    numbers = range(math.ceil((scale.begin - zero) / step_s), math.floor((scale.end - zero) / step_s) + 1)
    ticks = [Mark(scale.left(zero + number * step_s), label(number * step_s)) for number in numbers]
    return [tick for tick in ticks if tick.left < TICK_LEFT_MAX]


def _seconds(at: float) -> str:
    return f"{round(at, 3):g} s"


def _time_of_day(unix_s: float) -> str:
    return clock(utc(unix_s)).rstrip("0").removesuffix(".")
