"""What the modules of this package return."""

from collections.abc import Iterable
from typing import NamedTuple

from raft_zmq.events import Event
from raft_zmq.sentences import sentence
from raftlab.verdict.facts import Note
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.words import clock


class Statement(NamedTuple):
    """A sentence about the moment `ts`, and the log lines and notes that prove it."""

    ts: str
    text: str
    lines: tuple[Line[Event], ...]
    notes: tuple[Note, ...] = ()
    logs_until: str = ""  # if set, a report draws the Raft logs at `ts` and at this time


class Episode(NamedTuple):
    """Something that the logs show from `begin` to `end`. `duty` is what Raft must do in it.

    If it `is_requested`, as a handover is, it is not a reaction to an earlier episode.
    """

    title: str
    duty: str
    begin: str
    end: str
    claims: tuple[Statement, ...]
    is_requested: bool = False


def claim(text: str, line: Line[Event], *others: Line[Event] | None) -> Statement:
    """A claim about the moment of `line`."""
    return Statement(line.ts, text, (line, *filter(None, others)))


def as_logged(line: Line[Event]) -> Statement:
    return claim(f"At {clock(line.ts)}, {line.node} {sentence(line.raw).removesuffix('.')}.", line)


def episode(title: str, duty: str, claims: Iterable[Statement]) -> Episode:
    """An episode that lasts from the first line of its claims to the last."""
    told = tuple(sorted(claims, key=lambda each: each.ts))
    times = [line.ts for each in told for line in each.lines]
    return Episode(title, duty, min(times), max(times), told)


def joined(whole: Episode, part: Episode) -> Episode:
    return whole._replace(
        begin=min(whole.begin, part.begin),
        end=max(whole.end, part.end),
        claims=tuple(sorted((*whole.claims, *part.claims), key=lambda claim: claim.ts)),
    )
