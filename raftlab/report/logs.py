"""The Raft logs of the nodes at a violation, side by side and aligned by index."""

from collections.abc import Sequence
from typing import NamedTuple

from raftlab.checker.facts import RaftLog

COLUMNS = 16
BEFORE = 3  # columns before the first index at which the logs differ


class Cell(NamedTuple):
    """An entry of one node."""

    term: int
    command: str
    is_committed: bool


class Table(NamedTuple):
    """A row for each node. A cell is None where the node has no entry."""

    indexes: range
    rows: list[tuple[RaftLog, list[Cell | None]]]


def side_by_side(logs: Sequence[RaftLog]) -> Table | None:
    """Return the part in which the logs begin to differ, or None if all are empty."""
    entries = [{index: (term, command) for index, term, command in log.entries} for log in logs]
    known = sorted(set().union(*entries))
    if not known:
        return None
    differing = (index for index in known if _differ(logs, entries, index))
    first = max(known[0], min(next(differing, known[-1]) - BEFORE, known[-1] - COLUMNS + 1))
    indexes = range(first, min(first + COLUMNS, known[-1] + 1))
    rows = [
        (log, [Cell(*own[index], index <= log.commit_index) if index in own else None for index in indexes])
        for log, own in zip(logs, entries, strict=True)
    ]
    return Table(indexes, rows)


def _differ(logs: Sequence[RaftLog], entries: Sequence[dict[int, tuple[int, str]]], index: int) -> bool:
    """Whether the nodes disagree about this index. Entries before those that a node recorded are unknown."""
    return len({own.get(index) for log, own in zip(logs, entries, strict=True) if index >= log.first_index}) > 1
