"""Lay out events for a terminal: time, then a column for each node."""

import contextlib
import math
import os
import re
import shutil
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import zip_longest
from typing import Any

import click

from raft_zmq.events import event_name
from raft_zmq.sentences import sentence as describe_event
from raft_zmq.wrapping import wrap
from raftlab.verdict.times import seconds, to_unix_s, with_run_times
from raftlab.verdict.words import clock

Event = Mapping[str, Any]  # a log line; its `node` is "" if it is about the whole cluster

PLAIN_WIDTH = 160  # used if there is no terminal and COLUMNS is unset
TIME_WIDTH = 12
SECONDS_WIDTH = 9
GAP = 2
HEADER_ROWS_MIN = 10  # faults come in bursts, and a header this close is still in sight
COLUMN_WIDTH_MIN = 20  # below this width, each row is prefixed with its node's name instead
_COLOR_CODE = re.compile(r"(\x1b\[[\d;]*m)")

STYLES: dict[str, dict[str, Any]] = {
    "became_leader": {"fg": "green", "bold": True},
    "stepped_down": {"fg": "yellow"},
    "became_candidate": {"fg": "yellow"},
    "became_pre_candidate": {"fg": "yellow"},
    "vote_granted": {"fg": "cyan"},
    "vote_refused": {"fg": "cyan"},
    "log_truncated": {"fg": "magenta"},
    "node_started": {"fg": "blue", "bold": True},
    "node_stopped": {"fg": "red"},
    "killed": {"fg": "red", "bold": True},
    "fault": {"fg": "red", "bold": True},
    "fault_injected": {"fg": "red"},
    "applied": {"dim": True},
    "peer_connected": {"dim": True},
}


class Columns:
    """Formats events as one column per node. If the columns do not fit, each row starts with its node's name.

    With `zero_s`, times are seconds since this Unix time, as in the report.
    """

    def __init__(self, nodes: Sequence[str], width: int, zero_s: float | None = None) -> None:
        self.nodes = list(nodes)
        self.zero_s = zero_s
        self.time = TIME_WIDTH if zero_s is None else SECONDS_WIDTH
        space = width - self.time
        self.name = max(map(len, self.nodes), default=0)
        self.column = space // max(1, len(self.nodes)) - GAP
        self.has_columns = self.column >= COLUMN_WIDTH_MIN
        if not self.has_columns:
            self.column = max(COLUMN_WIDTH_MIN, space - 2 * GAP - self.name)
        self.whole = max(COLUMN_WIDTH_MIN, space - GAP)

    def header(self) -> str:
        names = self.nodes if self.has_columns else ["node"]
        time = "time (UTC)" if self.zero_s is None else "time"
        return self._line(time, [click.style(name.ljust(self.column), bold=True) for name in names])

    def heading(self, situation: Event) -> Iterator[str]:
        width = self.time + GAP + self.whole
        for line in _wrap(f"== {situation['text']}", width):
            yield click.style(f"{line} ".ljust(width, "=")[:width], bold=True)
        yield from _wrap(
            with_run_times(situation["about"].strip(), situation["ts"], self._run_time_s(situation)), width
        )

    def rows(self, events: Iterable[Event]) -> Iterator[str]:
        for event in events:
            node, text = str(event["node"]), sentence(event)
            if not node:
                cells = [(with_run_times(text, event["ts"], self._run_time_s(event)), self.whole)]
            elif self.has_columns:
                cells = [(text if name == node else "", self.column) for name in self.nodes]
            else:
                cells = [(node, self.name), (text, self.column)]
            yield from self._block(event, cells)

    def _block(self, event: Event, cells: Sequence[tuple[str, int]]) -> Iterator[str]:
        """Wrap each text in its column."""
        style = STYLES.get(event_name(event), {})
        wrapped = [_wrap(text, width) for text, width in cells]
        at_s = self._run_time_s(event)
        time = clock(str(event["ts"])) if at_s is None else seconds(at_s)
        for number, texts in enumerate(zip_longest(*wrapped, fillvalue="")):
            parts = [click.style(text.ljust(width), **style) for text, (_, width) in zip(texts, cells, strict=True)]
            yield self._line("" if number else time, parts)

    def _run_time_s(self, event: Event) -> float | None:
        return None if self.zero_s is None else to_unix_s(event["ts"]) - self.zero_s

    def _line(self, time: str, parts: Sequence[str]) -> str:
        line = (" " * GAP).join([click.style(time.ljust(self.time), dim=True), *parts])
        return _strip_end(line)


def _strip_end(line: str) -> str:
    """Remove the trailing spaces, including those between color codes."""
    parts = _COLOR_CODE.split(line)  # text and codes alternate
    for position in reversed(range(0, len(parts), 2)):
        parts[position] = parts[position].rstrip(" ")
        if parts[position]:
            break
    return "".join(parts)


def _wrap(text: str, width: int) -> list[str]:
    return wrap(text, width, break_long_words=True)  # a long word would shift the next column


def show(nodes: Sequence[str], events: Iterable[Event]) -> None:
    for line in lines(nodes, events):
        click.echo(line)


def lines(nodes: Sequence[str], events: Iterable[Event], zero_s: float | None = None) -> Iterator[str]:
    """Repeat the header at each situation and fault, and on a terminal at least once per screen."""
    size = _terminal_size()
    columns = Columns(nodes, size.columns, zero_s)
    page = max(5, size.lines - 2) if sys.stdout.isatty() else math.inf

    rows = math.inf  # since the last header
    for number, event in enumerate(events):
        if event["event"] == "situation":
            if number:
                yield ""
            yield from columns.heading(event)
            rows = math.inf
            continue

        block = list(columns.rows([event]))
        is_due = rows + len(block) > page or (event["event"] == "fault" and rows >= HEADER_ROWS_MIN)
        if is_due or rows == math.inf:
            yield columns.header()
            rows = 0
        yield from block
        rows += len(block)


def _terminal_size() -> os.terminal_size:
    """The size of the terminal, even if output is piped to a pager."""
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(OSError):
            if (size := os.get_terminal_size(stream.fileno())).columns:  # some terminals report 0
                return size
    return os.terminal_size((shutil.get_terminal_size((PLAIN_WIDTH, 0)).columns, 0))


def sentence(event: Event) -> str:
    """Describe the event. Nodes cannot log an experiment's faults or their own kill, so these are added here."""
    if event["event"] == "killed":
        return "was killed or crashed"
    return str(event["text"]) if event["event"] == "fault" else describe_event(event)
