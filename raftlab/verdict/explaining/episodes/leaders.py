"""The first election, and each change of leader."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import takewhile

from raft_zmq.events import (
    BecameCandidate,
    BecameLeader,
    BecamePreCandidate,
    CoreEvent,
    Event,
    LeaderElected,
    SteppedDown,
    TransferStarted,
    VoteRefused,
)
from raftlab.verdict.explaining.episodes.episode import Episode, Statement, claim, episode, joined
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.words import clock, listed

Lines = Sequence[Line[Event]]

FIRST_ELECTION = "The first election"
FIRST_DUTY = "A candidate needs the votes of a majority, so a term has at most one leader (§5.2)."
DUTY = "A new leader needs the votes of a majority, and has every committed entry (§5.2, §5.4)."


def leader_changes(run: Run) -> Iterator[Episode]:
    by_term: dict[int, list[Line[Event]]] = defaultdict(list)
    for line in sorted(run.of(CoreEvent), key=lambda line: line.ts):
        by_term[line.term].append(line)

    earlier_terms = {line.term for log in run.logs for line in log.earlier_events}
    leaderless: Episode | None = None
    for term, lines in sorted(by_term.items()):
        before = by_term.get(term - 1, [])
        elections = [_election(won, lines, before) for won in _of(lines, BecameLeader)]
        if not elections and term not in earlier_terms:
            elections = [_known_from_a_follower(line, before) for line in _of(lines, LeaderElected)[:1]]

        for election in elections:
            yield joined(election, leaderless) if leaderless else election
            leaderless = None

        for resigned in _of(lines, SteppedDown):
            if resigned.event.reason == "no_quorum":
                leaderless = _lost_quorum(resigned)

    if leaderless:
        yield leaderless


def _election(won: Line[BecameLeader], in_term: Lines, before: Lines) -> Episode:
    """Describe an election or a handover as an episode.

    `in_term` are the lines of the term that was won, and `before` those of the previous term.
    """
    candidacy = _last(in_term, BecameCandidate, won.node)
    if candidacy and candidacy.event.transfer:
        return episode(f"Handover to {won.node}", DUTY, [_handover(candidacy, won, before)])._replace(is_requested=True)

    timeout = _first_timeout(before, won.node) or candidacy
    cause = "heard from no leader, and " if timeout else ""
    votes = f" with the votes of {listed(won.event.votes)}" if won.event.votes[1:] else ""
    told = claim(f"{won.node} {cause}won term {won.term} at {clock(won.ts)}{votes}.", won, timeout)
    if not won.event.last_log_index and not _of(before, LeaderElected):
        return episode(FIRST_ELECTION, FIRST_DUTY, [told])
    return episode(f"{won.node} becomes the leader", DUTY, [told])


def _first_timeout(lines: Lines, node: str) -> Line[Event] | None:
    """The beginning of the node's last series of pre-votes."""
    latest_first = (line for line in reversed(lines) if line.node == node and not has(line, VoteRefused))
    series = list(takewhile(lambda line: isinstance(line.event, BecamePreCandidate), latest_first))
    return series[-1] if series else None


def _handover(candidacy: Line[BecameCandidate], won: Line[BecameLeader], before: Lines) -> Statement:
    transfers = [line for line in _of(before, TransferStarted) if line.event.target == won.node]
    result = f"handed over to {won.node}, which won term {won.term} at {clock(won.ts)}."
    if not transfers:
        return claim(f"The leader {result}", won, candidacy)
    return claim(f"{transfers[-1].node} {result}", transfers[-1], won)


def _known_from_a_follower(line: Line[LeaderElected], before: Lines) -> Episode:
    leader = line.event.leader_id
    text = (
        f"{line.node} recognized {leader} as the leader of term {line.term} at {clock(line.ts)}. "
        f"{leader}'s own lines about that election are missing."
    )
    transfers = [request for request in _of(before, TransferStarted) if request.event.target == leader]
    handover = [claim(f"{request.node} began a handover to {leader}.", request) for request in transfers[-1:]]
    return episode(f"{leader} leads term {line.term}", DUTY, [*handover, claim(text, line)])


def _lost_quorum(line: Line[SteppedDown]) -> Episode:
    text = f"{line.node} could not reach a majority, and stepped down at {clock(line.ts)}."
    duty = "A leader commits nothing without a majority (§5.3)."
    return episode(f"{line.node} loses its majority", duty, [claim(text, line)])


def _of[E: Event](lines: Lines, kind: type[E]) -> list[Line[E]]:
    return [line for line in lines if has(line, kind)]


def _last[E: Event](lines: Lines, kind: type[E], node: str) -> Line[E] | None:
    return next((line for line in reversed(_of(lines, kind)) if line.node == node), None)
