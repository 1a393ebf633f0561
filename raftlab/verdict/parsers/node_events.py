"""Parse node log lines into events (raft_zmq/events.py)."""

from typing import Any, TypeGuard

import msgspec

from raft_zmq.events import EVENTS, Event, event_name
from raftlab.verdict.parsers.lines import json_object
from raftlab.verdict.parsers.timestamps import in_utc


class _Head(msgspec.Struct):
    """The fields common to all lines that the checker uses."""

    ts: str
    node: str
    term: int
    event: str


class Line[E: Event](msgspec.Struct, frozen=True):
    """A log line. `place` is its file name and line number, `ts` is in UTC, and `raw` has all fields as logged.

    `process` numbers the node's processes from 1; it is 0 if the log starts after the process did. `incarnation` is the
    ID of the node's data directory, if the log contains it.
    """

    ts: str
    node: str
    term: int
    event: E
    raw: dict[str, Any]
    place: str = ""
    process: int = 0
    incarnation: str = ""


def has[E: Event](line: Line[Event], kind: type[E]) -> TypeGuard[Line[E]]:
    return isinstance(line.event, kind)


def decode_line(text: str) -> Line[Event] | None:
    """Decode the line; None if it is not an event. Raises msgspec.ValidationError if a field is invalid.

    An unknown event, perhaps from a newer version, is decoded as a plain `Event`.
    """
    fields = json_object(text)
    if fields is None or "event" not in fields:
        return None
    head = msgspec.convert(fields, _Head)
    fields["event"] = event_name(fields)
    event = msgspec.convert(fields, EVENTS.get(fields["event"], Event))
    return Line(in_utc(head.ts), head.node, head.term, event, fields)
