"""Parts of sentences that several explanations share."""

import datetime
from collections.abc import Iterable

from raft_zmq.events import Event
from raftlab.base.texts import Text
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.verdict import Violation

LENGTH_MAX = 120


def violation(line: Line[Event], what: str, *why: str, index: int = 0, evidence: Iterable[str] = ()) -> Violation:
    """Build a violation from this log line. `evidence` lists other supporting lines."""
    return Violation(
        ts=line.ts,
        node=line.node,
        term=line.term,
        index=index,
        what=what,
        why=tuple(filter(None, why)),
        evidence=tuple(sorted({line.place, *evidence}, key=_file_and_line)),
    )


def _file_and_line(place: str) -> tuple[str, int, str]:
    file, _, number = place.rpartition(":")
    return file, len(number), number


def listed(things: Iterable[object]) -> str:
    """Join items in prose: "n1", "n1 and n2", "n1, n2 and n3"."""
    *most, last = map(str, things)
    return Text(t"{', '.join(most)} and {last}") if most else last


def in_order(names: Iterable[str]) -> list[str]:
    """Sort names that end with a number: "raft-10" comes after "raft-2"."""
    return sorted(names, key=lambda name: (len(name), name))


def counted(number: int, one: str, many: str = "") -> str:
    """A number with its noun: "1 term", "2 terms"."""
    plural = many or f"{one}s"
    return f"{number} {one if number == 1 else plural}"


def problem_in(error: str) -> str:
    """The first sentence of a node's error. The others tell an operator the likely cause and the fix."""
    problem, period, _ = error.partition(". ")
    return problem + period.strip()


def shortened(text: str, length_max: int = LENGTH_MAX) -> str:
    """The beginning of a long string, such as a log line or a response."""
    return text if len(text) <= length_max else f"{text[:length_max]}…"


def printable(text: str, length_max: int) -> str:
    """Shorten a program's output, and escape its control characters and the bytes that are not UTF-8."""
    return "".join(letter if letter.isprintable() else ascii(letter)[1:-1] for letter in shortened(text, length_max))


def capitalized(text: str) -> str:
    if isinstance(text, Text):
        return Text(capitalized(str(text.template)), **text.parts)
    return text[:1].upper() + text[1:]


def clock(ts: str) -> str:
    """Format a log timestamp as a time of day, rounded to milliseconds: "12:03:41.207"."""
    try:
        rounded = datetime.datetime.fromisoformat(ts) + datetime.timedelta(microseconds=500)
    except ValueError:  # "", or a line that another program wrote
        return ts[11:23]
    return rounded.isoformat(timespec="milliseconds")[11:23]


def utc(unix_s: float) -> str:
    """Format a Unix time as a log timestamp."""
    return datetime.datetime.fromtimestamp(unix_s, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def entry(index: int, term: int) -> str:
    """Describe an entry and its term. A term of 0 means unknown."""
    return f"entry {index} (term {term})" if term else f"entry {index}"
