"""Lay out events for a terminal: time, then a column for each node."""

import contextlib
import os
import shutil
import sys
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import zip_longest
from typing import Any

import click

from raft_zmq.sentences import sentence as describe_event
from raftlab.checker.words import clock

Event = Mapping[str, Any]  # a log line; its `node` is "" if it is about the whole cluster

PLAIN_WIDTH = 160  # used if there is no terminal and COLUMNS is unset
TIME_WIDTH = 12
GAP = 2
COLUMN_WIDTH_MIN = 20  # below this width, each row is prefixed with its node's name instead

STYLES: dict[str, dict[str, Any]] = {
    "became_leader": {"fg": "green", "bold": True},
    "stepped_down": {"fg": "yellow"},
    "became_candidate": {"fg": "yellow"},
    "became_pre_candidate": {"fg": "yellow"},
    "vote_granted": {"fg": "cyan"},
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
    """Formats events as one column per node. If the columns do not fit, each row starts with its node's name."""

    def __init__(self, nodes: Sequence[str], width: int) -> None:
        self.nodes = list(nodes)
        space = width - TIME_WIDTH
        self.name = max(map(len, self.nodes), default=0)
        self.column = space // max(1, len(self.nodes)) - GAP
        self.has_columns = self.column >= COLUMN_WIDTH_MIN
        if not self.has_columns:
            self.column = max(COLUMN_WIDTH_MIN, space - 2 * GAP - self.name)
        self.whole = max(COLUMN_WIDTH_MIN, space - GAP)

    def header(self) -> str:
        names = self.nodes if self.has_columns else ["node"]
        return click.style(self._line("time (UTC)", [name.ljust(self.column) for name in names]), bold=True)

    def rows(self, events: Iterable[Event]) -> Iterator[str]:
        for event in events:
            node, text = str(event["node"]), sentence(event)
            if not node:
                cells = [(text, self.whole)]
            elif self.has_columns:
                cells = [(text if name == node else "", self.column) for name in self.nodes]
            else:
                cells = [(node, self.name), (text, self.column)]
            yield from self._block(event, cells)

    def _block(self, event: Event, cells: Sequence[tuple[str, int]]) -> Iterator[str]:
        """Wrap each text in its column."""
        style = STYLES.get(str(event["event"]), {})
        wrapped = [textwrap.wrap(text, width) for text, width in cells]
        for number, texts in enumerate(zip_longest(*wrapped, fillvalue="")):
            parts = [click.style(text.ljust(width), **style) for text, (_, width) in zip(texts, cells, strict=True)]
            yield self._line("" if number else clock(str(event["ts"])), parts)

    def _line(self, time: str, parts: Sequence[str]) -> str:
        return (" " * GAP).join([click.style(time.ljust(TIME_WIDTH), dim=True), *parts])


def show(nodes: Sequence[str], events: Iterable[Event]) -> None:
    """Print the events. On a terminal, repeat the header once per screen."""
    size = _terminal_size()
    columns = Columns(nodes, size.columns)
    page = max(5, size.lines - 1) if sys.stdout.isatty() else 0
    for number, row in enumerate(columns.rows(events)):
        if number == 0 or (page and number % page == 0):
            click.echo(columns.header())
        click.echo(row.rstrip())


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
