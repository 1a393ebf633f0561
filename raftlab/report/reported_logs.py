"""The Raft logs of real nodes at a violation, as far as their log events reveal them.

A node reports the index and term of only a few entries: the last one when it starts or runs for election, and those at
which it logs a digest. Nothing is inferred about the rest, because that would rely on rules that the run may violate.
"""

from collections.abc import Iterable, Sequence
from itertools import takewhile

from raft_zmq import events
from raftlab import rules
from raftlab.checker.explaining.fault_words import faults_of
from raftlab.checker.facts import NodeLog, RaftLog, Run
from raftlab.checker.formats.node_events import Line
from raftlab.checker.times import to_unix_s
from raftlab.checker.verdict import Violation
from raftlab.report.logs import COLUMNS, UNKNOWN, Cell, Table
from raftlab.report.states import states_of

_UNRELATED_TO_LOGS = {rule.id for rule in (rules.NODE_LOGS, rules.CLIENT_SCENARIO, rules.EXPECTATION)}


class _Reported:
    """The entries that one node had reported by the time `ts`, except those that it may have lost since."""

    def __init__(self, lines: Iterable[Line[events.Event]], ts: str) -> None:
        self.entries: dict[int, tuple[int, str]] = {}  # term and digest ("" if unknown), by index
        self.commit_index = 0
        self.last_index: int | None = None  # known only if reported at `ts`, because nodes log few appends
        incarnation = ""
        for line in takewhile(lambda line: line.ts <= ts, lines):
            if line.incarnation != incarnation:
                incarnation = line.incarnation
                self._forget_after(0)
            self._read(line.event, is_current=line.ts == ts)

    def cell(self, index: int) -> Cell | None:
        if index in self.entries:
            return Cell(*self.entries[index], index <= self.commit_index)
        return None if self.last_index is not None and index > self.last_index else UNKNOWN

    def _read(self, event: events.Event, *, is_current: bool) -> None:
        match event:
            case events.NodeStarted() | events.LogLinesDropped():  # a log_truncated event may be missing
                self._forget_after(self.commit_index)
            case events.SnapshotInstalled():
                self._forget_after(0)
            case events.LogTruncated():
                self._forget_after(event.first_index - 1)
            case _:
                pass
        match event:
            case events.NodeStarted() | events.BecamePreCandidate() | events.BecameCandidate() | events.BecameLeader():
                self._forget_after(event.last_log_index)
                self.last_index = event.last_log_index if is_current else None
                if self.entries.get(event.last_log_index, (0, ""))[0] != event.last_log_term:
                    self.entries[event.last_log_index] = event.last_log_term, ""
            case events.Checkpoint() if event.index:
                self.entries[event.index] = event.entry_term, event.digest
                self.commit_index = max(self.commit_index, event.index)
        if isinstance(event, events.BecameLeader | events.LogTruncated):
            self.commit_index = max(self.commit_index, event.commit_index)

    def _forget_after(self, last_index: int) -> None:
        self.entries = {index: entry for index, entry in self.entries.items() if index <= last_index}
        self.commit_index = min(self.commit_index, last_index)


def at_first_violation(run: Run, violations: Sequence[Violation]) -> Table | None:
    """Return the reported entries around the violation's index, or else the newest ones. None if there are none."""
    violation = next((each for each in violations if each.ts and each.rule_id not in _UNRELATED_TO_LOGS), None)
    if violation is None:
        return None
    started = [log for log in run.logs if log.events and log.events[0].ts <= violation.ts]
    shown_at = {log.node: _time_to_show(log, violation) for log in started}
    reports = [_Reported(log.events, shown_at[log.node]) for log in started]
    known = {index for reported in reports for index in reported.entries}
    if not known:
        return None
    columns = sorted((known | {violation.index}) - {0})
    middle = columns.index(violation.index or columns[-1])
    first = max(0, min(middle - COLUMNS // 2, len(columns) - COLUMNS))
    indexes = columns[first : first + COLUMNS]
    rows = [
        (_row_heading(run, log, shown_at[log.node]), [reported.cell(index) for index in indexes])
        for log, reported in zip(started, reports, strict=True)
    ]
    later_s = {node: to_unix_s(ts) - to_unix_s(violation.ts) for node, ts in shown_at.items() if ts != violation.ts}
    return Table(indexes, rows, violation.rule, later_s)


def _time_to_show(log: NodeLog, violation: Violation) -> str:
    """The time of the violation, unless this node logged evidence for it later: the checks compare terms, not times."""
    return max([violation.ts, *(line.ts for line in log.events if line.place in violation.evidence)])


def _row_heading(run: Run, log: NodeLog, ts: str) -> RaftLog:
    """The node's role and term at this time."""
    state = [state for state in states_of(log, faults_of(run), to_unix_s(ts)) if state.at <= 0][-1]
    return RaftLog(log.node, state.role, state.term, commit_index=0, first_index=1, entries=())
