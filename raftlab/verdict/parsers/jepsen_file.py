"""Read a Jepsen or Maelstrom history (https://github.com/jepsen-io/history) in EDN, JSON or text format.

Each operation has two entries: its invocation and its completion.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, Literal

import msgspec

from raft_zmq.text_file import read_text
from raftlab.base.history import Int64
from raftlab.verdict.parsers.edn import read_edn
from raftlab.verdict.parsers.lines import json_object, read_lines, read_objects

ENTRY_NS = 1_000_000  # spacing between entries that have no timestamps
# A line of history.txt. The value may be followed by an error, which is not EDN and may span several lines.
TEXT_ENTRY = re.compile(r"\s*(?P<process>\d+|:\S+)\s+:(?P<type>invoke|ok|fail|info)\s+:?(?P<f>\S+)\s+(?P<value>.+)")


class HistoryEntry(msgspec.Struct):
    """A history entry. `process` is a number for a client, and a name for the nemesis."""

    type: Literal["invoke", "ok", "fail", "info"]
    process: Any
    f: Any = None
    value: Any = None
    key: Any = None
    time: Int64 = -1


class JepsenCall(msgspec.Struct):
    """An operation's invocation, its position, and its completion if the history contains one."""

    number: int
    begin: HistoryEntry
    end: HistoryEntry | None = None


def is_jepsen(path: Path) -> bool:
    """Whether the file is a Jepsen history rather than one in this project's format."""
    if path.suffix.lower() == ".edn" or _is_text(path):
        return True
    _, text = next(read_objects(path), ("", ""))
    return "process" in (json_object(text) or {})


def read_calls(path: Path) -> list[JepsenCall]:
    """The client operations. Raises ValueError, RecursionError or msgspec.DecodeError."""
    entries = msgspec.convert(_values(path), list[HistoryEntry], strict=False)  # accepts times such as 5.0
    _separate_times(entries)

    calls: list[JepsenCall] = []
    latest: dict[int, JepsenCall] = {}  # a client has only one operation at a time
    for number, entry in enumerate(entries):
        if not isinstance(entry.process, int):
            continue
        if entry.type == "invoke":
            latest[entry.process] = JepsenCall(number, entry)
            calls.append(latest[entry.process])
        elif call := latest.pop(entry.process, None):
            call.end = entry
        elif entry.type != "info":
            raise ValueError(
                f"entry {number} completes an operation that was not invoked, so older entries are missing"
            )

    if not calls:
        raise ValueError("it contains no client operations (entries whose `process` is a number)")
    return calls


def _separate_times(entries: Sequence[HistoryEntry]) -> None:
    """Give each entry a distinct time. Entries with equal or missing times are taken to be in file order."""
    if any(entry.time < 0 for entry in entries):
        for number, entry in enumerate(entries):
            entry.time = number * ENTRY_NS

    last_ns = -1
    for entry in sorted(entries, key=lambda entry: entry.time):
        entry.time = last_ns = max(entry.time, last_ns + 1)


def _is_text(path: Path) -> bool:
    _, first = next(read_lines(path), ("", ""))
    return bool(TEXT_ENTRY.match(first))


def _values(path: Path) -> Any:
    text = read_text(path)
    if _is_text(path):
        return list(_text_entries(text))
    if path.suffix.lower() == ".edn":
        values = list(read_edn(text))
        return values[0] if len(values) == 1 and isinstance(values[0], list) else values
    if text.lstrip().startswith("["):
        return msgspec.json.decode(text)
    return msgspec.json.Decoder().decode_lines(text)


def _text_entries(text: str) -> Iterator[dict[str, Any]]:
    for number, line in enumerate(text.split("\n"), start=1):
        if not (found := TEXT_ENTRY.match(line)):
            continue
        entry = found.groupdict()
        try:
            if entry["process"].isdigit():
                entry |= {"process": int(entry["process"]), "value": next(read_edn(entry["value"]), None)}
        except ValueError:
            raise ValueError(f"line {number}: the value is not valid EDN") from None
        yield entry
