"""The Raft logs of real nodes, as far as their log events reveal them.

A node reports the index and term of only a few entries: the last one when it starts or runs for election, a sample of
writes, those that it deletes, and those at which it logs a digest. Inferences about the rest rely on some of Raft's
rules, so a run gets them only if it passed those checks.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby, pairwise, takewhile
from typing import NamedTuple

from msgspec.structs import replace

from raft_zmq import events
from raftlab.base import rules
from raftlab.base.actions import action_named
from raftlab.verdict.facts import NodeLog, Run
from raftlab.verdict.inferences.logged_faults import kills_of
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.report.latency import duration
from raftlab.verdict.report.logs import COLUMNS, UNKNOWN, LogCell, LogRow, Table, describe_state
from raftlab.verdict.report.states import gaps_of, states_of
from raftlab.verdict.report.timeline import Lane
from raftlab.verdict.times import to_unix_s
from raftlab.verdict.verdict import Verdict, Violation

_BASIS_OF_INFERENCES = {
    rule.id
    for rule in (rules.ELECTION_SAFETY, rules.LEADER_APPEND_ONLY, rules.LOG_MATCHING, rules.STATE_SURVIVES_RESTARTS)
}
_NEAR_LINES = 1000
_WITHOUT_PROCESS = ("down", "stopped", "unknown")
_MAY_LOSE_ENTRIES = (events.LogTruncated, events.NodeStarted, events.LogLinesDropped, events.SnapshotInstalled)
_UNRELATED_TO_LOGS = {rule.id for rule in (rules.NODE_LOGS, rules.CLIENT_SCENARIO, rules.EXPECTATION)}


class _Reported:
    """The entries that one node has reported in its `lines` up to `ts`, except those that it may have lost since."""

    def __init__(self, lines: Iterable[Line[events.Event]], ts: str) -> None:
        self.entries: dict[int, tuple[int, str]] = {}  # term and digest ("" if unknown), by index
        self.commit_index = 0
        self.deleted = range(0)  # the indexes that it is about to delete
        self._deleted_terms: dict[int, int] = {}  # by the first index that has each term
        self.last_index: int | None = None  # the log has no entry beyond it; known only from lines at or after `ts`
        self._elections: Mapping[int, events.BecameLeader] | None = None  # by term; None allows no inferences
        self._own_terms: dict[int, int] = {}  # where its log ended when it won each term, until it may lose entries
        self._incarnation = ""
        for line in lines:
            if line.incarnation != self._incarnation:
                self._incarnation = line.incarnation
                self._forget_after(0)
            self._read(line.event, is_current=line.ts == ts)

    def allow_inferences(self, elections: Mapping[int, events.BecameLeader]) -> None:
        self._elections = elections

    def prepare_deletion(self, deletion: events.LogTruncated) -> None:
        """Add the entries that the node is about to delete, and mark them as deleted.

        A deletion shows how the log ended just before it, but not since when. Older versions omit the terms.
        """
        self.deleted = range(deletion.first_index, deletion.last_index + 1)
        self.last_index = deletion.last_index
        self._deleted_terms = dict(deletion.terms)
        self.entries |= {index: (term, "") for index, term in deletion.terms}

    def find_end(self, later: Iterable[Line[events.Event]], term: int) -> None:
        """Set `last_index` to the highest index at which the log can have ended, judging by the `later` lines.

        A log only grows until the node reports a deletion or restarts, and has no entry newer than its `term`.
        """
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

    def cell(self, index: int) -> LogCell | None:
        if index in self.entries:
            return LogCell(*self.entries[index], index <= self.commit_index)
        if term := self._inferred_term(index):
            return LogCell(term, "", index <= self.commit_index)
        return None if self.last_index is not None and index > self.last_index else UNKNOWN

    def edges(self) -> Iterator[int]:
        """The indexes whose cell may differ from the one before."""
        yield from (edge for index in self.entries for edge in (index, index + 1))
        yield from (self.commit_index + 1, (self.last_index or 0) + 1, self.deleted.start, self.deleted.stop)
        yield from (index + 1 for index in self._own_terms.values())
        for elected in (self._elections or {}).values():
            yield from (elected.last_log_index, elected.last_log_index + 1)

    def _inferred_term(self, index: int) -> int:
        """Infer the term of the entry at this index from other entries and from the elections.

        Up to an entry, a log equals that of the leader that created the entry (§5.3). Returns 0 if unknown.
        """
        if index in self.deleted and (starts := [start for start in self._deleted_terms if start <= index]):
            return self._deleted_terms[max(starts)]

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
            case events.SteppedDown(last_log_index=index):  # before it accepts entries from its successor
                if index > self._own_terms.get(event.term, index):
                    self.entries.setdefault(index, (event.term, ""))
            case events.LogTruncated() if event.leader_term:
                self.entries[event.first_index] = event.leader_term, ""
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


class _View(NamedTuple):
    """A node at the time `ts`: its state in words, and its entries."""

    node: str
    ts: str
    state: str
    reported: _Reported

    def row(self, cells: list[LogCell | None], table_ts: str) -> LogRow:
        later = f", {duration(to_unix_s(self.ts) - to_unix_s(table_ts))} later" if self.ts != table_ts else ""
        return LogRow(self.node, self.state + later, cells, self.ts)


class _Viewer:
    """Shows any node of a run at any time."""

    def __init__(self, run: Run, verdict: Verdict) -> None:
        self._verdict = verdict
        self._kills = kills_of(run)
        self._wipes = [fault for fault in run.faults if action_named(fault.action).wipes]
        self._may_infer = all(each.status == "pass" for each in verdict.checks if each.rule_id in _BASIS_OF_INFERENCES)
        self._elections = {
            line.term: line.event for line in run.of(events.BecameLeader) if line.event.last_log_term < line.term
        }

    def view(self, log: NodeLog, ts: str, deletion: Line[events.LogTruncated] | None = None) -> _View:
        """The node at `ts`, but before its `deletion` at that time. Lines beyond a gap do not count."""
        log = _without_distant_digests(log, ts)
        gaps = gaps_of(self._verdict, log)
        state = Lane(log.node, states_of(log, self._kills, to_unix_s(ts), gaps)).state_at(0)
        since = max((gap.begin for gap in gaps if gap.begin < ts), default="")
        until = min((gap.begin for gap in gaps if gap.begin >= ts), default="later")  # sorts after every timestamp

        lines = [line for line in log.events if since < line.ts <= until]
        earlier = list(takewhile(lambda line: line.ts <= ts and line is not deletion, lines))
        later = lines[len(earlier) :]
        if earlier and state.role in _WITHOUT_PROCESS and self._may_have_lost_disk(earlier[-1], later, ts):
            earlier = []

        reported = _Reported(earlier, ts)
        if deletion:
            reported.prepare_deletion(deletion.event)
        if state.role == "unknown":
            return _View(log.node, ts, state.role, reported)

        if self._may_infer:
            reported.allow_inferences(self._elections)
        reported.find_end(later, state.term)
        return _View(log.node, ts, describe_state(state.role, state.term), reported)

    def _may_have_lost_disk(self, last: Line[events.Event], later: Sequence[Line[events.Event]], ts: str) -> bool:
        if later:
            return later[0].incarnation != last.incarnation
        return any(last.node in wipe.nodes and wipe.ts <= ts for wipe in self._wipes)


def _without_distant_digests(log: NodeLog, ts: str) -> NodeLog:
    """Return the log without the `applied` events that are many lines away from `ts`.

    A simulated node logs a digest for each entry, and replaying them for each table of a long run takes a minute.
    """
    now = bisect_right(log.events, ts, key=lambda line: line.ts)
    near = range(now - _NEAR_LINES, now + _NEAR_LINES)
    kept = [line for number, line in enumerate(log.events) if number in near or not has(line, events.Applied)]
    return replace(log, events=kept)


def before_and_after(run: Run, verdict: Verdict, begin: str, end: str) -> tuple[Table, ...]:
    """The logs at both times, from the last entry that all nodes had committed. Similar neighbors share a column.

    If nodes deleted entries, the first table shows the moment before, because the entries may not exist at `begin`.
    """
    viewer = _Viewer(run, verdict)
    deletions = [_first_deletion(log, begin, end) for log in run.logs]
    before_ts = min((line.ts for line in deletions if line), default=begin)
    before = [
        viewer.view(log, deletion.ts if deletion else before_ts, deletion)
        for log, deletion in zip(run.logs, deletions, strict=True)
    ]
    after = [viewer.view(log, _end_to_show(run, log, end)) for log in run.logs]

    reports = [view.reported for view in (*before, *after)]
    known = {index for reported in reports for index in reported.entries}
    if not known:
        return ()

    deleted = [reported.deleted for reported in reports if reported.deleted]
    committed = _committed_by_all(view.reported for view in before)
    first = max(1, min((indexes.start - 1 for indexes in deleted), default=committed))
    columns = _columns(reports, first, max(*known, *(indexes[-1] for indexes in deleted), first))

    def table(title: str, views: list[_View], ts: str) -> Table:
        rows = [view.row([_plain_cell(view.reported, column.start) for column in columns], ts) for view in views]
        return Table(title, columns, rows)

    title = "Logs before the deletion" if deleted else "Logs before"
    return table(title, before, before_ts), table("Logs after", after, end)


def _end_to_show(run: Run, log: NodeLog, end: str) -> str:
    """Return the time at which to show the node's log: `end`, or its later step-down if it was already deposed.

    A leader that has been replaced in its isolation reports the length of its log only when it steps down.
    """
    line = next((line for line in log.events if line.ts > end and has(line, events.SteppedDown)), None)
    if line is None:
        return end

    is_replaced = any(won.term > line.term and won.ts <= end for won in run.of(events.BecameLeader))
    return line.ts if is_replaced else end


def _first_deletion(log: NodeLog, begin: str, end: str) -> Line[events.LogTruncated] | None:
    return next((line for line in log.events if has(line, events.LogTruncated) and begin <= line.ts <= end), None)


def _committed_by_all(reports: Iterable[_Reported]) -> int:
    """Return the lowest commit index, ignoring the nodes for which it is unknown, as after a gap."""
    return min((reported.commit_index for reported in reports if reported.commit_index), default=0)


def _columns(reports: Sequence[_Reported], first: int, last: int) -> list[range]:
    """Split the indexes wherever a cell changes. If there are too many parts, keep those at the first conflict."""
    edges = {first, last + 1, *(edge for reported in reports for edge in reported.edges())}
    parts = [range(*pair) for pair in pairwise(sorted(edge for edge in edges if first <= edge <= last + 1))]

    columns: list[range] = []
    conflicts = []
    for cells, alike in groupby(parts, lambda part: [_plain_cell(reported, part.start) for reported in reports]):
        if _is_conflict([cell for cell in cells if cell]):
            conflicts.append(len(columns))
        same = list(alike)
        columns.append(range(same[0].start, same[-1].stop))

    skipped = max(0, min(min(conflicts, default=0) - 1, len(columns) - COLUMNS))
    return columns[skipped : skipped + COLUMNS]


def _is_conflict(cells: Sequence[LogCell]) -> bool:
    return any(cell.is_deleted for cell in cells) or len({cell.term for cell in cells if cell.term}) > 1


def _plain_cell(reported: _Reported, index: int) -> LogCell | None:
    cell = reported.cell(index)
    return cell._replace(command="", is_deleted=index in reported.deleted) if cell else None


def at_violation(run: Run, verdict: Verdict, violation: Violation) -> Table | None:
    """The entries around the violation's index, or else since the last common commit. None if there are none."""
    if not violation.ts or violation.rule_id in _UNRELATED_TO_LOGS:
        return None

    viewer = _Viewer(run, verdict)
    views = [viewer.view(log, _time_to_show(log, violation)) for log in run.logs]
    reports = [view.reported for view in views]
    known = {index for reported in reports for index in reported.entries} - {0}
    if not known:
        return None

    if violation.index:
        indexes = sorted(known | {violation.index})
        first = max(0, min(indexes.index(violation.index) - COLUMNS // 2, len(indexes) - COLUMNS))
        columns = [range(index, index + 1) for index in indexes[first : first + COLUMNS]]
    else:
        columns = _columns(reports, max(1, _committed_by_all(reports)), max(known))
    cell_of = _Reported.cell if violation.index else _plain_cell

    rows = [view.row([cell_of(view.reported, column.start) for column in columns], violation.ts) for view in views]
    return Table("Logs at the violation", columns, rows)


def _time_to_show(log: NodeLog, violation: Violation) -> str:
    """The time of the violation, unless this node logged evidence for it later: the checks compare terms, not times."""
    return max([violation.ts, *(line.ts for line in log.events if line.place in violation.evidence)])
