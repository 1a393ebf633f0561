"""Checks of elections: leaders, votes and terms."""

from collections.abc import Iterator
from itertools import groupby, pairwise

from raft_zmq.events import (
    BecameCandidate,
    BecameFollower,
    BecameLeader,
    CoreEvent,
    Event,
    LeaderElected,
    NodeStarted,
    SteppedDown,
    VoteGranted,
)
from raftlab.verdict.checks.requested import BUILT_IN
from raftlab.verdict.checks.restarts import is_repaired
from raftlab.verdict.facts import Run
from raftlab.verdict.parsers.node_events import Line
from raftlab.verdict.verdict import Checked, Violation
from raftlab.verdict.words import clock, counted, listed, violation

Votes = dict[str, Line[CoreEvent]]  # candidate -> the line with the vote


def election_safety(run: Run) -> Checked:
    """Check that all events in a term report the same leader."""
    leaders: dict[int, dict[str, Line[CoreEvent]]] = {}  # term -> leader -> the first line that names it
    for won in run.of(BecameLeader):
        leaders.setdefault(won.term, {}).setdefault(won.node, won)
    for line in run.of(CoreEvent):
        if isinstance(line.event, LeaderElected | BecameFollower) and line.event.leader_id:
            leaders.setdefault(line.term, {}).setdefault(line.event.leader_id, line)

    violations = [_several_leaders(term, named) for term, named in sorted(leaders.items()) if len(named) > 1]
    return Checked(len(leaders), f"{counted(len(leaders), 'term')} had a leader", violations)


def _several_leaders(term: int, named: dict[str, Line[CoreEvent]]) -> Violation:
    return violation(
        max(named.values(), key=lambda line: line.ts),
        f"{listed(named)} are {'both' if len(named) == 2 else 'all'} leaders of term {term}.",
        *(_elected(leader, line) for leader, line in named.items()),
        evidence=[line.place for line in named.values()],
    )


def _elected(leader: str, line: Line[CoreEvent]) -> str:
    if isinstance(line.event, BecameLeader):
        voters = listed(line.event.votes) if line.event.votes else "no node"
        return f"{leader} was elected at {clock(line.ts)} with votes from {voters}."
    return f"{line.node} reported {leader} as the leader at {clock(line.ts)}."


def one_vote(run: Run) -> Checked:
    """Find nodes that voted twice in a term, and leaders that counted a vote for another candidate."""
    votes: dict[tuple[str, str, int], Votes] = {}  # by node, incarnation and term
    for line in run.of(CoreEvent):
        if isinstance(line.event, VoteGranted | BecameCandidate):
            candidate = line.event.candidate_id if isinstance(line.event, VoteGranted) else line.node
            votes.setdefault((line.node, line.incarnation, line.term), {}).setdefault(candidate, line)

    repeated = (given for given in votes.values() if len(given) > 1)
    violations = [_two_votes(run, given) for given in repeated if not _has_yielded(run, given)]
    return Checked(len(votes), counted(len(votes), "vote"), [*violations, *_counted_votes(run, votes)])


def _has_yielded(run: Run, given: Votes) -> bool:
    """Whether a candidate gave up, voted for one rival and never won the term, so that nobody counted its first vote.

    That does not excuse the built-in Raft, which promises to follow Figure 2.
    """
    first, second, *more = given.values()
    if more or not isinstance(first.event, BecameCandidate):
        return False

    own = [line for line in run.of(Event) if (line.node, line.incarnation) == (first.node, first.incarnation)]
    if any(isinstance(line.event, NodeStarted) and line.event.implementation == BUILT_IN for line in own):
        return False

    in_term = [line for line in own if line.term == first.term]
    between = in_term[in_term.index(first) : in_term.index(second)]
    has_given_up = any(isinstance(line.event, BecameFollower | NodeStarted) for line in between)
    return has_given_up and not any(isinstance(line.event, BecameLeader) for line in in_term)


def _two_votes(run: Run, given: Votes) -> Violation:
    first, *_, last = given.values()
    starts = (start for start in run.of(NodeStarted) if start.node == last.node)
    restarts = [start for start in starts if first.process < start.process <= last.process]
    between = (
        f"{last.node} restarted between the votes, at {clock(restarts[0].ts)}, and forgot its first vote."
        if restarts
        else f"{last.node} did not restart between the votes."
    )

    elected = [line for line in run.of(BecameLeader) if line.term == last.term and last.node in line.event.votes]
    return violation(
        last,
        f"{last.node} voted for {listed(given)} in term {last.term}.",
        " ".join(f"{last.node} voted for {candidate} at {clock(line.ts)}." for candidate, line in given.items()),
        between,
        *(f"{line.node} counted this vote and became leader at {clock(line.ts)}." for line in elected),
        evidence=[line.place for line in (*given.values(), *elected)],
    )


def _counted_votes(run: Run, votes: dict[tuple[str, str, int], Votes]) -> Iterator[Violation]:
    """Find leaders that counted the vote of a node whose log shows only a vote for another candidate."""
    given_by: dict[tuple[str, int], Votes] = {}
    for (node, _, term), given in votes.items():
        given_by.setdefault((node, term), {}).update(given)

    for line in run.of(BecameLeader):
        for voter in line.event.votes:
            given = given_by.get((voter, line.term), {})
            if given and line.node not in given:
                yield violation(
                    line,
                    f"{line.node} became leader of term {line.term} with a vote from {voter}, which voted for "
                    f"{listed(given)}.",
                    *(f"{voter} voted for {chosen} at {clock(vote.ts)}." for chosen, vote in given.items()),
                    evidence=[vote.place for vote in given.values()],
                )


def terms_never_decrease(run: Run) -> Checked:
    """Check that each node's term never decreases, even across restarts.

    A node with a new data directory counts as a new server, and so does one that discards a stale copy.
    """
    checked = compared = 0
    violations: list[Violation] = []
    for log in run.logs:
        for _, lines in groupby(log.events, lambda line: line.incarnation):
            shown = list(filter(_shows_term, lines))
            checked += len(shown)
            compared += sum(before.term > 0 for before in shown[:-1])
            for before, line in pairwise(shown):
                if line.term < before.term and not (line.process != before.process and is_repaired(run, line)):
                    violations.append(_decrease(before, line))

    detail = f"{counted(checked, 'line shows', 'lines show')} a term"
    return Checked(checked if compared else 0, detail, violations)


def _decrease(before: Line[Event], line: Line[Event]) -> Violation:
    return violation(
        line,
        f"{line.node} went back from term {before.term} to term {line.term}.",
        f"{line.node} was in term {before.term} at {clock(before.ts)}.",
        f"{line.node} restarted in between with the same data directory, which did not contain the newer term."
        if line.process != before.process
        else f"{line.node} did not restart in between.",
        evidence=[before.place],
    )


def _shows_term(line: Line[Event]) -> bool:
    """Whether the line contains the node's current term.

    `stepped_down` contains the term in which the node was leader. Lines logged before the disk is read have no term.
    """
    if isinstance(line.event, SteppedDown):
        return False
    return line.term > 0 or isinstance(line.event, CoreEvent | NodeStarted)
