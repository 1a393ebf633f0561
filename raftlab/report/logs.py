"""The nodes' Raft logs at a violation, side by side and aligned by index."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from raftlab.checker.facts import RaftLog

COLUMNS = 16


class Cell(NamedTuple):
    """One node's entry. For a real node, `command` is the digest up to this entry, if it logged one."""

    term: int | None
    command: str
    is_committed: bool


UNKNOWN = Cell(None, "", is_committed=False)


class Table(NamedTuple):
    """One row per node. A cell is None where the node is known to have no entry."""

    indexes: Sequence[int]
    rows: list[tuple[RaftLog, list[Cell | None]]]
    # Set only if the table is built from log events, in which case indexes are skipped and cells can be UNKNOWN.
    rule: str = ""  # the violated one
    later_s: Mapping[str, float] = {}  # by node: how long after the violation its row applies


def side_by_side(logs: Sequence[RaftLog]) -> Table | None:
    """Return the entries around the first conflict, or else around the commit index. None if all logs are empty."""
    entries = [{index: (term, command) for index, term, command in log.entries} for log in logs]
    known = sorted(set().union(*entries))
    if not known:
        return None
    conflicts = (index for index in known if len({own[index] for own in entries if index in own}) > 1)
    middle = next(conflicts, max(log.commit_index for log in logs))
    first = max(known[0], min(middle - COLUMNS // 2, known[-1] - COLUMNS + 1))
    indexes = range(first, min(first + COLUMNS, known[-1] + 1))
    rows = [
        (log, [Cell(*own[index], index <= log.commit_index) if index in own else None for index in indexes])
        for log, own in zip(logs, entries, strict=True)
    ]
    return Table(indexes, rows)
