"""The trace of a run: all events in order, formatted as text only when needed."""

from collections.abc import Iterable, Iterator
from functools import cache
from typing import Any

import msgspec

from raft_zmq.core.messages import Entry, Message
from raftlab.verdict import words

Line = tuple[float, str, str, tuple[Any, ...]]  # (world time, place, what, details)

BEGIN_S = 946_684_800  # Unix time at which simulated time begins: midnight of 2000-01-01
_EVIDENCE = ("acknowledged", "last_entry")  # it would bury the paper's fields in most messages


def utc(at_s: float) -> str:
    """Format simulated time like the `ts` of a log line."""
    return words.utc(BEGIN_S + at_s)


def as_text(lines: Iterable[Line]) -> Iterator[str]:
    for now_s, place, what, details in lines:
        yield f"{now_s:10.6f} {place:<10} {what} {' '.join(map(show, details))}".rstrip()


def own_fields(value: msgspec.Struct) -> dict[str, Any]:
    """The fields that do not have their default value, except the evidence against old copies."""
    defaults = _defaults(type(value))
    fields = msgspec.structs.asdict(value).items()
    return {name: field for name, field in fields if field != defaults.get(name) and name not in _EVIDENCE}


@cache
def _defaults(kind: type[msgspec.Struct]) -> dict[str, Any]:
    return dict(zip(kind.__struct_fields__[::-1], kind.__struct_defaults__[::-1], strict=False))


def show(value: Any) -> str:
    """Format one detail. A message appears with its fields, except those with their default value."""
    match value:
        case Message():
            return f"{type(value).__name__} {show(own_fields(value))}"
        case dict():
            return " ".join(f"{name}={show(field)}" for name, field in value.items())
        case bytes():
            return f"{len(value)} bytes"
        case (Entry() as first, *_, Entry() as last):
            return f"{first.index}..{last.index}/t{last.term}"
        case (Entry() as only,):
            return f"{only.index}/t{only.term}"
        case _:
            return str(value)
