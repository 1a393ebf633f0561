"""Explain why a running, connected majority commits nothing: what keeps repeating, and on which servers.

The simulator and the lab's real nodes share this explanation, so it uses only what both can observe.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftlab.base.texts import Text

REPEATS_MIN = 3  # one or two elections are normal after a fault
REJECTIONS_MIN = 10  # a few are normal while a leader searches for the match


class Position(NamedTuple):
    """A server's state at the end of the stall."""

    node: str
    is_leader: bool
    term: int
    last_log_term: int
    last_log_index: int
    commit_index: int
    members: tuple[str, ...] = ()  # of its latest configuration, if known


class Elections(NamedTuple):
    """What happened during the stall. `votes` counts by (voter, candidate), and the others by server."""

    pre_votes: Counter[str]  # rounds of requests
    started: Counter[str]
    won: Counter[str]
    votes: Counter[tuple[str, str]]


class Stall(NamedTuple):
    """One sentence on what repeats, the facts behind it, and the mistakes that usually cause it."""

    summary: Text
    evidence: tuple[Text, ...]
    usual_causes: tuple[Text, ...]


def explain_stall(majority: Sequence[Position], elections: Elections, rejections: int | None = None) -> Stall:
    """Explain why this majority commits nothing, based on its servers' states and its elections.

    `rejections` is how often the most rejected request was rejected. Real nodes log no messages, so they have no count.
    """
    leader = max((each for each in majority if each.is_leader), key=lambda each: each.term, default=None)
    positions = tuple(map(_describe, majority))

    if elections.won.total() >= REPEATS_MIN:
        return _deposed_leaders(majority, elections, positions)
    if leader and any(_log(each) != _log(leader) for each in majority):
        return _failed_replication(leader, majority, positions, rejections)
    if leader and min(each.commit_index for each in majority) < leader.commit_index == leader.last_log_index:
        return _followers_do_not_commit(leader, majority, positions)
    if leader:
        return _no_commit(leader, positions)
    if elections.started.total() >= REPEATS_MIN:
        return _failed_elections(majority, elections, positions)
    if elections.pre_votes.total() >= REPEATS_MIN:
        return _failed_pre_votes(elections, positions)
    return _no_elections(positions)


def _log(server: Position) -> tuple[int, int]:
    """A key that is greater for a more up-to-date log (§5.4.1)."""
    return server.last_log_term, server.last_log_index


def _describe(server: Position) -> Text:
    return Text(
        t"{server.node} is in term {server.term}, "
        t"with a log up to entry {server.last_log_index} (term {server.last_log_term}) and commit index "
        t"{server.commit_index}."
    )


def _deposed_leaders(majority: Sequence[Position], elections: Elections, positions: tuple[Text, ...]) -> Stall:
    summary = Text(t"Leaders keep losing their term: {elections.won.total()} elections were won.")
    causes = (
        Text("The leader sends no heartbeats, or a follower does not restart its election timer when it gets one."),
        Text("The leader sends no entries, or no snapshot, to a follower that is far behind."),
    )
    stall = Stall(summary, (*_candidacies(elections), *positions), causes)

    followed = [(server, leader) for server in majority for leader in elections.won if leader != server.node]
    return _with_outsiders(stall, followed)


def _with_outsiders(stall: Stall, requests: Sequence[tuple[Position, str]]) -> Stall:
    """Add a cause if a receiver's configuration lacks the sender. `requests` has the receiver and sender of each."""
    outsiders = [
        Text(t"{sender} is not in {receiver.node}'s latest configuration.")
        for receiver, sender in requests
        if receiver.members and sender not in receiver.members
    ]
    if not outsiders:
        return stall

    cause = Text("A server refuses requests from outside its configuration, which may be outdated (thesis 4.1).")
    return Stall(stall.summary, (*outsiders, *stall.evidence), (cause, *stall.usual_causes))


def _failed_replication(
    leader: Position, majority: Sequence[Position], positions: tuple[Text, ...], rejections: int | None
) -> Stall:
    followers = ", ".join(each.node for each in majority if _log(each) != _log(leader))
    summary = Text(t"{leader.node} leads term {leader.term}, but its entries do not reach {followers}.")
    after_rejections = (
        Text("After a rejection, or a late or duplicated reply, nextIndex does not move to an entry that matches."),
        Text("The leader sends the wrong prevLogTerm, or the follower rejects a request that matches."),
        Text("A new leader keeps matchIndex from an earlier term, so nextIndex cannot move below it."),
    )
    in_silence = (
        Text("The leader does not send a lost request again, or keeps its progress from an earlier term."),
        Text("The leader sends no entries, or no snapshot, to a follower that is far behind."),
    )
    if rejections is None:
        return Stall(summary, positions, (*after_rejections, *in_silence))
    return Stall(summary, positions, after_rejections if rejections >= REJECTIONS_MIN else in_silence)


def _followers_do_not_commit(leader: Position, majority: Sequence[Position], positions: tuple[Text, ...]) -> Stall:
    followers = ", ".join(each.node for each in majority if each.commit_index < leader.commit_index)
    summary = Text(t"{leader.node} has committed its whole log, but the commit index of {followers} stays behind.")
    causes = (
        Text("The follower does not advance commitIndex to leaderCommit (AppendEntries, step 5)."),
        Text("The leader does not send its commitIndex with every heartbeat."),
    )
    return Stall(summary, positions, causes)


def _no_commit(leader: Position, positions: tuple[Text, ...]) -> Stall:
    summary = Text(t"{leader.node} leads term {leader.term} and a majority has its log, but it commits nothing.")
    causes = (
        Text("The leader does not advance matchIndex, or no longer accepts commands."),
        Text("The commit rule needs more than a majority, or stops at an entry from an earlier term."),
        Text("The leader does not count its own copy after saving it."),
    )
    return Stall(summary, positions, causes)


def _failed_elections(majority: Sequence[Position], elections: Elections, positions: tuple[Text, ...]) -> Stall:
    summary = Text(t"Elections keep failing: {elections.started.total()} were started.")
    causes = (
        Text("The voter refuses a log that is at least as up to date as its own, or keeps its vote in a new term."),
        Text("The candidate misstates its last entry, for example when a snapshot covers its whole log."),
        Text("The only server that can win does not start an election, or its timeout is not random."),
        Text("The candidate needs more than a majority, or loses count of its votes."),
    )

    refusals = list(_refusals(majority, elections))
    evidence = [
        Text(t"{voter.node} never voted for {candidate}, whose log is at least as up to date.")
        for voter, candidate in refusals
    ]
    return _with_outsiders(Stall(summary, (*evidence, *_candidacies(elections), *positions), causes), refusals)


def _refusals(majority: Sequence[Position], elections: Elections) -> Iterator[tuple[Position, str]]:
    """The voter and the candidate of each refusal that the election restriction does not justify."""
    for candidate in majority:
        asks_often = elections.started[candidate.node] >= REPEATS_MIN
        for voter in majority:
            may_grant = voter != candidate and _log(candidate) >= _log(voter)
            if asks_often and may_grant and not elections.votes[voter.node, candidate.node]:
                yield voter, candidate.node


def _candidacies(elections: Elections) -> Iterator[Text]:
    for node, count in sorted(elections.started.items()):
        yield Text(t"Elections that {node} started: {count}.")


def _failed_pre_votes(elections: Elections, positions: tuple[Text, ...]) -> Stall:
    """Describe a stall in which pre-votes keep failing. A voter logs no pre-votes, so either side may be at fault."""
    summary = Text(t"Pre-votes keep failing: {elections.pre_votes.total()} rounds were started.")
    causes = (
        Text("The candidate does not count a reply to its pre-vote, such as one from a server with a lower term."),
        Text("The voter refuses a pre-vote for a log that is at least as up to date, or waits for a lost leader."),
    )
    return Stall(summary, positions, causes)


def _no_elections(positions: tuple[Text, ...]) -> Stall:
    cause = Text("The election timer is not restarted after a failed election, or after a leader steps down.")
    return Stall(Text("There is no leader, and no server starts another election."), positions, (cause,))
