"""The Raft logs of real nodes, as far as their log events reveal them.

A node reports the index and term of only a few entries: the last one when it starts or runs for election, a sample of
writes, and those at which it logs a digest. Inferences about the rest rely on some of Raft's rules, so a run gets
them only if it passed those checks.
"""

import re
from bisect import insort
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby, pairwise, takewhile

from msgspec.structs import replace

from raft_zmq import events
from raftlab import rules
from raftlab.checker.explaining.fault_words import faults_of
from raftlab.checker.facts import NodeLog, Run
from raftlab.checker.formats.node_events import Line, has
from raftlab.checker.times import to_unix_s
from raftlab.checker.verdict import Verdict, Violation
from raftlab.report.latency import duration
from raftlab.report.logs import COLUMNS, UNKNOWN, Cell, Row, Table, describe_state
from raftlab.report.states import gaps_of, states_of
from raftlab.report.timeline import Lane

_BASIS_OF_INFERENCES = {
    rule.id
    for rule in (rules.ELECTION_SAFETY, rules.LEADER_APPEND_ONLY, rules.LOG_MATCHING, rules.STATE_SURVIVES_RESTARTS)
}
_APPENDED_ALONE = re.compile(r"(\S+) appended entries \d+ to (\d+) without")  # in the proof of a situation
_MAY_LOSE_ENTRIES = (events.LogTruncated, events.NodeStarted, events.LogLinesDropped, events.SnapshotInstalled)
_UNRELATED_TO_LOGS = {rule.id for rule in (rules.NODE_LOGS, rules.CLIENT_SCENARIO, rules.EXPECTATION)}


class _Reported:
    """The entries that one node had reported by the time `ts`, except those that it may have lost since."""

    def __init__(self, lines: Iterable[Line[events.Event]], ts: str) -> None:
        self.entries: dict[int, tuple[int, str]] = {}  # term and digest ("" if unknown), by index
        self.commit_index = 0
        self.last_index: int | None = None  # the log has no entry beyond it; known only from lines at or after `ts`
        self._elections: Mapping[int, events.BecameLeader] | None = None  # by term; None allows no inferences
        self._own_terms: dict[int, int] = {}  # where its log ended when it won each term, until it may lose entries
        self._incarnation = ""
        for line in takewhile(lambda line: line.ts <= ts, lines):
            if line.incarnation != self._incarnation:
                self._incarnation = line.incarnation
                self._forget_after(0)
            self._read(line.event, is_current=line.ts == ts)

    def allow_inferences(self, elections: Mapping[int, events.BecameLeader]) -> None:
        self._elections = elections

    def find_end(self, later: Iterable[Line[events.Event]], term: int) -> None:
        """A log only grows until the node reports a deletion or restarts, and has no entry newer than its `term`."""
        ends = [] if self.last_index is None else [self.last_index]
        for line in later:
            match line.event:
                case events.WriteAppended(index=index):
                    ends.append(index - 1)
                case events.Applied(index=index, entry_term=entry_term) if entry_term > term:
                    ends.append(index - 1)
                case events.BecamePreCandidate() | events.BecameCandidate() | events.SteppedDown():
                    ends.append(line.event.last_log_index)
                case events.LogTruncated(last_index=index):
                    ends.append(index)
                case events.NodeStarted() if self._elections is not None and line.incarnation == self._incarnation:
                    ends.append(line.event.last_log_index)  # all that it had synced
                case _:
                    pass
            if isinstance(line.event, _MAY_LOSE_ENTRIES):
                break
        self.last_index = min(ends, default=None)

    def cell(self, index: int) -> Cell | None:
        if index in self.entries:
            return Cell(*self.entries[index], index <= self.commit_index)
        if term := self._inferred_term(index):
            return Cell(term, "", index <= self.commit_index)
        return None if self.last_index is not None and index > self.last_index else UNKNOWN

    def edges(self) -> Iterator[int]:
        """The indexes whose cell may differ from the one before."""
        yield from (edge for index in self.entries for edge in (index, index + 1))
        yield from (self.commit_index + 1, (self.last_index or 0) + 1)
        yield from (index + 1 for index in self._own_terms.values())
        for elected in (self._elections or {}).values():
            yield from (elected.last_log_index, elected.last_log_index + 1)

    def _inferred_term(self, index: int) -> int:
        """Up to an entry, a log equals that of the leader that created the entry (§5.3). Returns 0 if unknown."""
        following = min((known for known in self.entries if known > index), default=0)
        if not following:
            return 0

        term, _ = self.entries[following]
        if index > self._own_terms.get(term, index):  # it created the entry itself
            return term
        if self._elections is None:
            return 0

        while elected := self._elections.get(term):
            if index >= elected.last_log_index:
                return term if index > elected.last_log_index else elected.last_log_term
            term = elected.last_log_term

        before = max((own for known, (own, _) in self.entries.items() if known < index), default=0)
        return term if term == before else 0  # terms never decrease along a log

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
        if isinstance(event, events.BecameLeader):
            self._own_terms[event.term] = event.last_log_index
        if isinstance(event, _MAY_LOSE_ENTRIES):
            self._own_terms.clear()
        if isinstance(event, events.BecameLeader | events.LogTruncated):
            self.commit_index = max(self.commit_index, event.commit_index)

    def _forget_after(self, last_index: int) -> None:
        self.entries = {index: entry for index, entry in self.entries.items() if index <= last_index}
        self.commit_index = min(self.commit_index, last_index)


def before_and_after(run: Run, verdict: Verdict, begin: str, end: str) -> tuple[Table, ...]:
    """The logs at both times, from the last entry that all nodes had committed. Similar neighbors share a column."""
    before, after = ([_snapshot(run, verdict, log, ts) for log in run.logs] for ts in (begin, end))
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
    committed = _committed_by_all(reported for _, reported in before)
    first = max(1, min((indexes.start - 1 for indexes in deleted.values()), default=committed))
    last = max(*known, *(indexes[-1] for indexes in deleted.values() if indexes), first)
    edges = {edge for indexes in deleted.values() for edge in (indexes.start, indexes.stop)}
    columns = _columns(reports, first, last, edges)

    def table(title: str, snapshots: list[tuple[str, _Reported]], lost: dict[str, range]) -> Table:
        rows = [
            Row(log.node, state, [_plain_cell(reported, each.start, lost.get(log.node, ())) for each in columns])
            for log, (state, reported) in zip(run.logs, snapshots, strict=True)
        ]
        return Table(title, columns, rows)

    return (table("Logs before", before, deleted), table("Logs after", after, {})) if columns else ()


def _committed_by_all(reports: Iterable[_Reported]) -> int:
    return min((reported.commit_index for reported in reports if reported.entries), default=0)


def _columns(reports: Sequence[_Reported], first: int, last: int, cuts: set[int]) -> list[range]:
    """Split the indexes wherever a cell changes, and at `cuts`."""
    edges = {first, last + 1, *cuts, *(edge for reported in reports for edge in reported.edges())}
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
    """The entries around the violation's index, or else since the last common commit. None if there are none."""
    if not violation.ts or violation.rule_id in _UNRELATED_TO_LOGS:
        return None
    shown_at = [_time_to_show(log, violation) for log in run.logs]
    snapshots = [_snapshot(run, verdict, log, ts) for log, ts in zip(run.logs, shown_at, strict=True)]
    known = {index for _, reported in snapshots for index in reported.entries} - {0}
    if not known:
        return None

    reports = [reported for _, reported in snapshots]
    if violation.index:
        indexes = sorted(known | {violation.index})
        first = max(0, min(indexes.index(violation.index) - COLUMNS // 2, len(indexes) - COLUMNS))
        columns = [range(index, index + 1) for index in indexes[first : first + COLUMNS]]
    else:
        columns = _columns(reports, max(1, _committed_by_all(reports)), max(known), set())
    cell_of = _Reported.cell if violation.index else _plain_cell

    rows = []
    for log, ts, (state, reported) in zip(run.logs, shown_at, snapshots, strict=True):
        later = f", {duration(to_unix_s(ts) - to_unix_s(violation.ts))} later" if ts != violation.ts else ""
        rows.append(Row(log.node, state + later, [cell_of(reported, column.start) for column in columns]))
    return Table("Logs at the violation", columns, rows)


def _time_to_show(log: NodeLog, violation: Violation) -> str:
    """The time of the violation, unless this node logged evidence for it later: the checks compare terms, not times."""
    return max([violation.ts, *(line.ts for line in log.events if line.place in violation.evidence)])


def _snapshot(run: Run, verdict: Verdict, log: NodeLog, ts: str) -> tuple[str, _Reported]:
    """The node's state in words, and its entries. What it reported before a gap in its log no longer counts."""
    gaps = gaps_of(verdict, log.node)
    state = Lane(log.node, states_of(log, faults_of(run), to_unix_s(ts), gaps)).state_at(0)
    since = max((gap.begin for gap in gaps if gap.begin < ts), default="")
    until = min((gap.begin for gap in gaps if gap.begin >= ts), default="later")  # a word sorts after every timestamp

    reported = _Reported((line for line in _with_unlogged_appends(run, log) if line.ts > since), ts)
    if state.role == "unknown":
        return state.role, reported

    if all(check.status == "pass" for check in verdict.checks if check.rule_id in _BASIS_OF_INFERENCES):
        elections = (line for line in run.of(events.BecameLeader) if line.event.last_log_term < line.term)
        reported.allow_inferences({line.term: line.event for line in elections})
    reported.find_end((line for line in log.events if ts < line.ts <= until), state.term)
    return describe_state(state.role, state.term), reported


def _with_unlogged_appends(run: Run, log: NodeLog) -> list[Line[events.Event]]:
    """An isolated leader logs only its first appends, but the lab has asked it for its last index."""
    lines = list(log.events)
    for situation in run.fault_scenario.reached if run.fault_scenario else ():
        named = _APPENDED_ALONE.match(situation.proof)
        earlier = [line for line in log.events if line.ts <= situation.begin]
        if named and named[1] == log.node and earlier:
            appended = events.WriteAppended(index=int(named[2]), entry_term=earlier[-1].term, command="")
            insort(lines, replace(earlier[-1], ts=situation.end, event=appended), key=lambda line: line.ts)
    return lines
