"""The nodes' Raft logs, aligned by index as in Figure 7."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from raftlab.verdict.facts import RecentLog
from raftlab.verdict.report.states import NodeState

COLUMNS = 12


class LogCell(NamedTuple):
    """One node's entry. For a real node, `command` is the digest up to this entry, if it logged one."""

    term: int | None
    command: str
    is_committed: bool
    is_deleted: bool = False  # by the time of the next table


UNKNOWN = LogCell(None, "", is_committed=False)


class LogRow(NamedTuple):
    """A node's log. A cell is None where the node is known to have no entry."""

    node: str
    state: str
    cells: list[LogCell | None]
    ts: str = ""  # the moment that it shows, if it is derived from events


class Table(NamedTuple):
    """Each column is a range of indexes whose cells are alike. Indexes between two columns are left out."""

    title: str
    columns: Sequence[range]
    rows: list[LogRow]


def describe_state(role: str, term: int) -> str:
    return f"{role.replace('_', '-')}, term {term}" if term else role


def side_by_side(logs: Sequence[RecentLog], states: Mapping[str, NodeState]) -> Table | None:
    """Return the entries around the first conflict, or else around the commit index. None if all logs are empty.

    `states` are those of the timeline, by node.
    """
    entries = [{index: (term, command) for index, term, command in log.entries} for log in logs]
    known = sorted(set().union(*entries))
    if not known:
        return None
    conflicts = (index for index in known if len({own[index] for own in entries if index in own}) > 1)
    middle = next(conflicts, max(log.commit_index for log in logs))
    first = max(known[0], min(middle - COLUMNS // 2, known[-1] - COLUMNS + 1))
    indexes = range(first, min(first + COLUMNS, known[-1] + 1))

    rows = []
    for log, own in zip(logs, entries, strict=True):
        cells = [LogCell(*own[index], index <= log.commit_index) if index in own else None for index in indexes]
        ends = f", log ends at {max(own)}" if own and max(own) < first else ""
        rows.append(LogRow(log.node, _describe_node(log, states.get(log.node)) + ends, cells))
    return Table("Logs at the violation", [range(index, index + 1) for index in indexes], rows)


def _describe_node(log: RecentLog, logged: NodeState | None) -> str:
    """The state that the node has logged. A node logs a term only after the sync, but acts on it before."""
    if logged is None:
        return describe_state(log.role, log.term)
    syncing = f", syncing term {log.term}" if log.role != "down" and log.term > logged.term else ""
    return describe_state(logged.role, logged.term) + syncing
