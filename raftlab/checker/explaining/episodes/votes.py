"""The votes that were refused in a period, and the candidates that did not win."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from raft_zmq.events import BecameCandidate, BecameLeader, BecamePreCandidate, Event, VoteRefused
from raftlab.checker.explaining.episodes.episode import Claim, as_logged, claim
from raftlab.checker.formats.node_events import Line, has
from raftlab.checker.words import clock, in_order, listed

Lines = Sequence[Line[Event]]


def refusals(lines: Lines, won_term: int) -> Iterator[Claim]:
    """The first one for each reason. A request decides nothing if it is for a term that is already won."""
    first: dict[str, Line[Event]] = {}
    for line in lines:
        if has(line, BecameLeader):
            won_term = max(won_term, line.term)
        elif has(line, VoteRefused) and line.event.reason != "term" and not 0 < line.event.candidate_term <= won_term:
            first.setdefault(line.event.reason, line)
    return map(as_logged, first.values())


def rivals(lines: Lines) -> Iterator[Claim]:
    """The first term with several candidates."""
    by_term: dict[int, dict[str, Line[Event]]] = defaultdict(dict)
    for line in lines:
        if has(line, BecameCandidate):
            by_term[line.term].setdefault(line.node, line)

    for term, candidates in by_term.items():
        if len(candidates) > 1:
            yield claim(f"{listed(in_order(candidates))} were candidates in term {term}.", *candidates.values())
            return


def futile_pre_votes(lines: Lines, node: str) -> Iterator[Claim]:
    """A node that keeps timing out, but does not raise its term (thesis 9.6)."""
    requests = [line for line in lines if line.node == node and has(line, BecamePreCandidate)]
    if len(requests) > 1 and requests[0].term == requests[-1].term:
        first, last = requests[0], requests[-1]
        when = f"at {clock(first.ts)}, and again at {clock(last.ts)}"
        yield claim(f"{node} requested pre-votes {when}, still in term {last.term}.", first, last)
