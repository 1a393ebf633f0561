"""Generate docs/reference/log-events.md from the event classes: `python -m tools.log_events`."""

import inspect
import re
import sys
from collections.abc import Iterator
from typing import Final, get_args, get_origin, get_type_hints

import msgspec

from raft_zmq.events import EVENTS, CoreEvent, Event, NodeEvent

_PREFACE: Final = """\
# Log events

A node writes its log to standard output, one JSON object per line. To look up an event, search this page for the value
of its `event` field.

Each line starts with these fields:

| field | type | meaning |
|---|---|---|
| `ts` | string | time in UTC, with microseconds: `2031-05-04T03:02:01.000000Z` |
| `level` | string | `debug`, `info`, `warning` or `error`; the `log_level` setting sets the minimum |
| `event` | string | event name |
| `node` | string | node ID |
| `term` | integer | the node's current term; in `stepped_down`, the term in which it was leader |

The term of a log entry is in `entry_term` or `last_log_term`. New versions may add fields, so programs should ignore
unknown ones. "§" refers to a section of the Raft paper, and "thesis" to Ongaro's dissertation.

`make golden` generates this page from `raft_zmq/events.py`.
"""
_FIELD: Final = re.compile(r"^    (?P<name>\w+): [^#\n]+  # (?P<meaning>.+)$", re.MULTILINE)
_TYPES: Final[dict[object, str]] = {
    str: "string",
    str | None: "string",
    int: "integer",
    float: "number",
    bool: "boolean",
}


def reference() -> str:
    """Return the page in Markdown."""
    parts = [
        _PREFACE,
        "## Raft\n",
        *_sections(CoreEvent),
        "## Node\n",
        *_sections(NodeEvent),
    ]
    return "\n".join(parts)


def _sections(base: type[Event]) -> Iterator[str]:
    for name, event in EVENTS.items():
        if issubclass(event, base):
            yield f"### {name}\n\n{inspect.getdoc(event)} Level: {event.level}.\n"
            if rows := list(_rows(event)):
                yield "\n".join(["| field | type | meaning |", "|---|---|---|", *rows, ""])


def _rows(event: type[Event]) -> Iterator[str]:
    sources = (inspect.getsource(base) for base in event.__mro__ if issubclass(base, Event))
    meanings = {found["name"]: found["meaning"] for source in sources for found in _FIELD.finditer(source)}
    hints = get_type_hints(event)
    for field in msgspec.structs.fields(event):
        if field.name != "term":  # every line has it
            yield f"| `{field.name}` | {_type_name(hints[field.name])} | {meanings[field.name]} |"


def _type_name(hint: object) -> str:
    if get_origin(hint) is tuple:
        return f"list of {_type_name(get_args(hint)[0])}"
    return _TYPES[hint]


if __name__ == "__main__":
    sys.stdout.write(reference())
