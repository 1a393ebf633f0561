"""The evidence of a story's claims, in words."""

from collections.abc import Iterable
from typing import NamedTuple

from raft_zmq.events import Applied, BecameCandidate, BecamePreCandidate, Event, FaultInjected, NodeStopped
from raft_zmq.sentences import sentence
from raftlab.verdict.explaining.episodes.episode import Statement
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.times import to_unix_s


class Quote(NamedTuple):
    """A log line or a note, at its time on the timeline's axis."""

    at: float
    node: str
    text: str
    clock: str = ""  # the time of day, if it is shown instead


def quotes_of(claims: Iterable[Statement], axis_begin_s: float) -> list[Quote]:
    """Quote each log line and note that the claims cite, once and in chronological order.

    Lines with the same time keep the order in which they are first cited.
    """
    cited = []
    for claim in claims:
        cited += [(line.ts, line.node, _in_words(line)) for line in claim.lines]
        cited += [(note.ts, note.source, note.text) for note in claim.notes]

    quotes = [Quote(to_unix_s(ts) - axis_begin_s, source, text) for ts, source, text in dict.fromkeys(cited)]
    return sorted(quotes, key=lambda quote: quote.at)


def _in_words(line: Line[Event]) -> str:
    """Describe a log line, adding the fields that claims rely on where the usual sentence omits them."""
    text = sentence(line.raw)
    match line.event:
        case Applied(entry_term=term):
            return f"{text}, an entry of term {term}"
        case BecamePreCandidate():
            return f"timed out in term {line.term}, and {text}"
        case BecameCandidate(transfer=True):
            return f"{text}, at the leader's request"
        case FaultInjected(kind="slow_disk" | "delay", seconds=seconds):
            return f"{text}, {seconds:g} s"
        case NodeStopped(last_log_index=index) if index > 0:
            return f"{text} (with a log up to entry {index})"
        case _:
            return text
