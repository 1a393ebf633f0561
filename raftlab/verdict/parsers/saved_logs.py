"""Sort the lines of log files by node and process run, however they were saved.

A file may hold several nodes, and a node's runs may be in several files, in any order and more than once. Only the
order of the lines within a run is taken as given.
"""

import math
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

import msgspec

from raft_zmq.events import NodeStarted, StorageRepaired, name_of
from raftlab.verdict.parsers.lines import TextLine, read_lines
from raftlab.verdict.parsers.node_events import decode_line
from raftlab.verdict.parsers.timestamps import in_utc

_EVENT_BEGIN = '{"ts":'
_FIELDS = {name: re.compile(rf'"{name}": ?"([^"]+)"') for name in ("ts", "node", "event")}
_TERM = re.compile(r'"term": ?(\d{1,19})')
_STARTED = name_of(NodeStarted)
_REPAIRED = name_of(StorageRepaired)  # a process logs this before node_started


class ProcessRun(msgspec.Struct, eq=False):
    """The lines of one process. Without `has_start`, its first lines are missing."""

    has_start: bool
    lines: list[TextLine] = []
    times: list[str] = []  # of its events
    last_event: str = ""


class _Sorter:
    """Distributes the lines of one node among its runs."""

    def __init__(self) -> None:
        self.runs: list[ProcessRun] = []
        self._run_of: dict[str, ProcessRun] = {}  # by the text of an event
        self._current: ProcessRun | None = None
        self._is_repeating = False
        self._leading: list[TextLine] = []  # the output of a process before its first event

    def interrupt(self) -> None:
        """Forget the current run, because the next line need not come from the process that wrote the previous one."""
        self._current = None
        self._is_repeating = False

    def add_other(self, line: TextLine) -> None:
        if not self._is_repeating:
            (self._current.lines if self._current else self._leading).append(line)

    def add_event(self, line: TextLine) -> None:
        _, text = line
        ts = in_utc(_field("ts", text))
        if text in self._run_of and not self._is_same_instant(ts):
            self._return_to(self._run_of[text], ts)
            return

        event = _field("event", text)
        is_start = event in (_STARTED, _REPAIRED)
        if self._current is None or (is_start and self._current.last_event != _REPAIRED):
            self._current = ProcessRun(is_start)
            self.runs.append(self._current)

        self._current.lines += [*self._leading, line]
        self._current.times.append(ts)
        self._current.last_event = event
        self._run_of[text] = self._current
        self._leading = []
        self._is_repeating = False

    def finish(self) -> list[ProcessRun]:
        """Return the runs, after adding any unassigned lines to the last one.

        Such lines come from a process that could not start, and so has left only text.
        """
        self.runs[-1].lines += self._leading
        return self.runs

    def _is_same_instant(self, ts: str) -> bool:
        """Whether a line with this time continues the current run at the instant of its last line.

        A simulated node can log two equal lines at the same instant.
        """
        return self._current is not None and not self._is_repeating and self._current.times[-1] == ts

    def _return_to(self, run: ProcessRun, ts: str) -> None:
        """Skip a line that was saved twice. The current copy may have just supplied the start that `run` lacks."""
        head = self._current
        if head and head is not run and not run.has_start and run.times[0] == ts:
            run.lines[:0] = head.lines
            run.times[:0] = head.times
            run.has_start = head.has_start
            self._run_of.update((text, run) for _, text in head.lines if text in self._run_of)
            self.runs.remove(head)

        self._current = run
        self._is_repeating = True
        self._leading = []


def split_into_runs(paths: Iterable[Path], container_starts: Collection[str] = ()) -> dict[str, list[ProcessRun]]:
    """Each node's runs, in the order in which they were saved. A line without a node stays with the one before it."""
    sorters: dict[str, _Sorter] = defaultdict(_Sorter)
    for path in paths:
        node = first_node(path)
        for sorter in sorters.values():
            sorter.interrupt()

        for place, text in _separated(path) if node else ():
            named = _node_of(text)
            node = named or node
            if place in container_starts:
                sorters[node].interrupt()
            if named:
                sorters[node].add_event((place, text))
            else:
                sorters[node].add_other((place, text))
    return {node: sorter.finish() for node, sorter in sorters.items()}


def first_node(path: Path) -> str:
    """The node that logged the file's first event; "" if there is none."""
    return next(filter(None, (_node_of(text) for _, text in _separated(path))), "")


def _separated(path: Path) -> Iterator[TextLine]:
    """Remove what precedes an event in its line: a tool's prefix, or the unfinished last line of another log."""
    for place, text in read_lines(path):
        yield place, text[max(0, text.rfind(_EVENT_BEGIN)) :]


def _node_of(text: str) -> str:
    is_event = text.startswith("{") and text.endswith("}") and '"event"' in text
    return _field("node", text) if is_event else ""


def _field(name: str, text: str) -> str:
    """Read a field without decoding the line, which happens once its run is known."""
    found = _FIELDS[name].search(text)
    return found[1] if found else ""


def oldest_first(runs: list[ProcessRun], new_disks: Collection[str] = ()) -> list[ProcessRun]:
    """Put the process runs of a node into the order in which they happened.

    Keep the saved order if the clock confirms it. Otherwise either may be wrong, so the state on disk decides.

    The runs are sorted by the state with which they began. A loss stays visible, because a run that began with too
    little then follows another one that had reached more. Only the clock orders different data directories,
    unless they are among the `new_disks`: the incarnations that are known to have replaced another.
    """
    if all(max(before.times) <= min(after.times) for before, after in pairwise(runs)):
        return runs

    starts = {run: _start_of(run) for run in runs}
    first_used: dict[str, str] = {}  # by incarnation
    for run, start in starts.items():
        if start:
            first_used[start.incarnation] = min(run.times[0], first_used.get(start.incarnation, run.times[0]))

    def progress(run: ProcessRun) -> tuple[bool, str, int, float, float, str]:
        begin = run.times[0]
        if start := starts[run]:
            disk = start.incarnation in new_disks, first_used[start.incarnation]
            return *disk, _first_term(run), start.last_log_term, start.last_log_index, begin

        disk_since = max((ts for ts in first_used.values() if ts <= begin), default="")
        return False, disk_since, _first_term(run), math.inf, math.inf, begin

    return sorted(runs, key=progress)


def _start_of(run: ProcessRun) -> NodeStarted | None:
    for _, text in run.lines if run.has_start else ():
        with suppress(msgspec.ValidationError):  # reported when the log is read
            line = decode_line(text)
            if line and isinstance(line.event, NodeStarted):
                return line.event
    return None


def _first_term(run: ProcessRun) -> int:
    """Return the term with which the process began, or 0 if it is unknown.

    Lines that are logged before the disk is read have no term.
    """
    texts = (text for _, text in run.lines if _node_of(text) and _field("event", text) != _REPAIRED)
    found = _TERM.search(next(texts, ""))
    return int(found[1]) if found else 0
