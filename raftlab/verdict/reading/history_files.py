"""Find the histories in a directory, and read each in its own format."""

import shlex
from collections.abc import Sequence
from itertools import chain
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.verdict.facts import Histories
from raftlab.verdict.linearizability import HistoryError, read_history
from raftlab.verdict.parsers.jepsen_file import is_jepsen
from raftlab.verdict.parsers.lines import matching, read_lines, read_objects
from raftlab.verdict.reading.jepsen_operations import read_jepsen

HISTORY = "history.jsonl"  # the operations that the clients observed
HISTORIES = ("history*.jsonl", "history*.edn", "history*.json")  # the last two come from Jepsen or Maelstrom
TEXT_HISTORY = "history.txt"  # Jepsen writes this next to history.edn, without timestamps
DEPTH_MAX = 2  # of a history in Jepsen's store: store/NAME/TIME/history.edn


def find_histories(folder: Path) -> list[Path]:
    """The history files of a run."""
    return [path for pattern in HISTORIES for path in matching(folder, pattern)] or matching(folder, TEXT_HISTORY)


def reject_misplaced(folder: Path) -> None:
    """Raise SettingsError if the folder's history is compressed, or if only its subfolders have histories."""
    for packed in matching(folder, "history*.gz"):
        raise SettingsError(f"{packed} is compressed. Unpack it first: gunzip {shlex.quote(str(packed))}")

    below = (path for depth in range(1, DEPTH_MAX + 1) for path in folder.glob("*/" * depth + "history.*"))
    if runs := sorted({path.parent for path in below}):
        latest = next((run for run in runs if run.name == "latest"), runs[-1])
        raise SettingsError(
            f"{folder} contains no history, but its subdirectories do. Specify one run, such as {latest}"
        )


def read_histories(paths: Sequence[Path], initial_value: str | None = None) -> Histories:
    """Read all history files into one history; their clients use the same clock."""
    if not paths:
        return Histories(error=f"{HISTORY} is missing. Run the client with --history.")
    if empty := next((path for path in paths if not any(read_lines(path))), None):
        return Histories(error=f"{empty.name} is empty: no client operations were recorded.")
    if other := next(filter(is_jepsen, paths), None):
        if len(paths) > 1:
            raise SettingsError(f"{other.name} is not the only history. Check each one separately: raftlab verify FILE")
        return read_jepsen(other, initial_value)

    try:
        operations = read_history(chain.from_iterable(map(read_objects, paths)))
    except HistoryError as error:
        return Histories(error=str(error))

    gap = ""
    first = operations[0].id
    if isinstance(first, int) and first > 1:
        gap = f"A client's first recorded operation is number {first}: older lines are missing."
    return Histories(operations, gap, initial_value=initial_value)
