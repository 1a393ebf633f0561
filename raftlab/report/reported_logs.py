"""The Raft logs of real nodes, as far as their log events reveal them.

A node reports the index and term of only a few entries: the last one when it starts or runs for election, a sample of
writes, and those at which it logs a digest. Inferences about the rest rely on Raft's rules, so only a run that passed
gets any.
"""

from collections.abc import Iterable, Sequence
from itertools import groupby, pairwise, takewhile

from raft_zmq import events
from raftlab import rules
from raftlab.checker.explaining.fault_words import faults_of
from raftlab.checker.facts import Fault, NodeLog, Run
from raftlab.checker.formats.node_events import Line, has
from raftlab.checker.times import to_unix_s
from raftlab.checker.verdict import Verdict, Violation
from raftlab.report.latency import duration
from raftlab.report.logs import COLUMNS, UNKNOWN, Cell, Row, Table, describe_state
from raftlab.report.states import gaps_of, states_of
from raftlab.report.timeline import Lane

NEWEST = 4  # entries shown for a violation that names no index
_UNRELATED_TO_LOGS = {rule.id for rule in (rules.NODE_LOGS, rules.CLIENT_SCENARIO, rules.EXPECTATION)}


class _Reported:
    """The entries that one node had reported by the time `ts`, except those that it may have lost since."""

    def __init__(self, lines: Iterable[Line[events.Event]], ts: str) -> None:
        self.entries: dict[int, tuple[int, str]] = {}  # term and digest ("" if unknown), by index
        self.commit_index = 0
        self.last_index: int | None = None  # known only if reported at `ts`, because nodes log few appends
        self._infers = False
        incarnation = ""
        for line in takewhile(lambda line: line.ts <= ts, lines):
            if line.incarnation != incarnation:
                incarnation = line.incarnation
                self._forget_after(0)
            self._read(line.event, is_current=line.ts == ts)

    def infer(self, later: Iterable[Line[events.Event]]) -> None:
        """Terms never decrease along a log, and a log only grows until the node reports a deletion or restarts."""
        self._infers = True
        for line in later:
            match line.event:
                case events.NodeStarted() | events.LogLinesDropped() | events.SnapshotInstalled():
                    return
                case events.WriteAppended(index=index):
                    self.last_index = index - 1
                case events.LogTruncated(last_index=index):
                    self.last_index = index
                case events.BecamePreCandidate() | events.BecameCandidate() | events.SteppedDown():
                    self.last_index = line.event.last_log_index
                case _:
                    continue
            return

    def cell(self, index: int) -> Cell | None:
        if index in self.entries:
            return Cell(*self.entries[index], index <= self.commit_index)
        if self.last_index is not None and index > self.last_index:
            return None
        if self._infers and (term := self._term_around(index)):
            return Cell(term, "", index <= self.commit_index)
        return UNKNOWN

    def _term_around(self, index: int) -> int:
        """The term of the reported entries on both sides; 0 if they have none in common."""
        before = max((term for known, (term, _) in self.entries.items() if known < index), default=0)
        after = min((term for known, (term, _) in self.entries.items() if known > index), default=0)
        return before if before == after else 0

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
            case events.WriteAppended():
                self.entries[event.index] = event.entry_term, ""
            case events.WriteCommitted():
                self.commit_index = max(self.commit_index, event.index)
            case _:
                pass
        if isinstance(event, events.BecameLeader | events.LogTruncated):
            self.commit_index = max(self.commit_index, event.commit_index)

    def _forget_after(self, last_index: int) -> None:
        self.entries = {index: entry for index, entry in self.entries.items() if index <= last_index}
        self.commit_index = min(self.commit_index, last_index)


def before_and_after(run: Run, verdict: Verdict, begin: str, end: str) -> tuple[Table, ...]:
    """The logs at both times, from the last entry that all nodes had committed. Similar neighbors share a column."""
    faults = faults_of(run)
    before, after = ([_snapshot(log, ts, faults, verdict) for log in run.logs] for ts in (begin, end))
    reports = [reported for _, reported in (*before, *after)]
    known = {index for reported in reports for index in reported.entries}
    if not known:
        return ()

    deletions = [line for log in run.logs for line in log.events if has(line, events.LogTruncated)]
    deleted = {
        line.node: range(line.event.first_index, line.event.last_index + 1)
        for line in reversed(deletions)
        if begin <= line.ts <= end
    }
    committed = min((reported.commit_index for _, reported in before if reported.entries), default=0)
    first = max(1, min((indexes.start - 1 for indexes in deleted.values()), default=committed))
    last = max(*known, *(reported.last_index or 0 for reported in reports))
    edges = {edge for indexes in deleted.values() for edge in (indexes.start, indexes.stop)}
    columns = _columns(reports, first, last, edges)

    def table(title: str, snapshots: list[tuple[str, _Reported]], lost: dict[str, range]) -> Table:
        rows = [
            Row(log.node, state, [_plain_cell(reported, each.start, lost.get(log.node, ())) for each in columns])
            for log, (state, reported) in zip(run.logs, snapshots, strict=True)
        ]
        return Table(title, columns, rows)

    return (table("Logs before", before, deleted), table("Logs after", after, {})) if columns else ()


def _columns(reports: Sequence[_Reported], first: int, last: int, cuts: set[int]) -> list[range]:
    """Split the indexes wherever a cell changes, and at `cuts`."""
    edges = {first, last + 1, *cuts}
    for reported in reports:
        edges |= {*reported.entries, *(index + 1 for index in reported.entries)}
        edges |= {reported.commit_index + 1, (reported.last_index or 0) + 1}
    parts = [range(*pair) for pair in pairwise(sorted(edge for edge in edges if first <= edge <= last + 1))]

    def look(part: range) -> object:
        return [_plain_cell(reported, part.start) for reported in reports], sum(cut <= part.start for cut in cuts)

    columns = []
    for _, alike in groupby(parts, look):
        same = list(alike)
        columns.append(range(same[0].start, same[-1].stop))
        if len(columns) == COLUMNS:
            break
    return columns


def _plain_cell(reported: _Reported, index: int, deleted: Sequence[int] = ()) -> Cell | None:
    cell = reported.cell(index)
    return cell._replace(command="", is_deleted=index in deleted) if cell else None


def at_violation(run: Run, verdict: Verdict, violation: Violation) -> Table | None:
    """Return the reported entries around the violation's index, or else the newest ones. None if there are none."""
    if not violation.ts or violation.rule_id in _UNRELATED_TO_LOGS:
        return None
    faults = faults_of(run)
    shown_at = [_time_to_show(log, violation) for log in run.logs]
    snapshots = [_snapshot(log, ts, faults, verdict) for log, ts in zip(run.logs, shown_at, strict=True)]
    known = {index for _, reported in snapshots for index in reported.entries} - {0}
    if not known:
        return None

    columns = sorted((known | {violation.index}) - {0})
    middle = columns.index(violation.index or columns[-1])
    first = max(0, min(middle - COLUMNS // 2, len(columns) - COLUMNS))
    indexes = columns[first : first + COLUMNS] if violation.index else columns[-NEWEST:]

    rows = []
    for log, ts, (state, reported) in zip(run.logs, shown_at, snapshots, strict=True):
        later = f", {duration(to_unix_s(ts) - to_unix_s(violation.ts))} later" if ts != violation.ts else ""
        rows.append(Row(log.node, state + later, [reported.cell(index) for index in indexes]))
    return Table("Logs at the violation", [range(index, index + 1) for index in indexes], rows)


def _time_to_show(log: NodeLog, violation: Violation) -> str:
    """The time of the violation, unless this node logged evidence for it later: the checks compare terms, not times."""
    return max([violation.ts, *(line.ts for line in log.events if line.place in violation.evidence)])


def _snapshot(log: NodeLog, ts: str, faults: Sequence[Fault], verdict: Verdict) -> tuple[str, _Reported]:
    """The node's state in words, and its entries. What it reported before a gap in its log no longer counts."""
    gaps = gaps_of(verdict, log.node)
    state = Lane(log.node, states_of(log, faults, to_unix_s(ts), gaps)).state_at(0)
    since = max((gap.begin for gap in gaps if gap.begin < ts), default="")
    until = min((gap.begin for gap in gaps if gap.begin >= ts), default="later")  # a word sorts after every timestamp

    reported = _Reported((line for line in log.events if line.ts > since), ts)
    if verdict.ok and state.role != "unknown":
        reported.infer(line for line in log.events if ts < line.ts <= until)
    return describe_state(state.role, state.term), reported
