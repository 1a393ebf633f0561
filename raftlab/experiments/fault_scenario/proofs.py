"""Find situations in the nodes' logs.

A proof has the lines that the report quotes. It is None if the situation has not occurred.

The nodes' clocks may step, and the lab's does not. A line is therefore related to a fault by its position or its term.
Times only relate the recent lines of different nodes.
"""

from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise, takewhile
from typing import NamedTuple, TypeGuard

from raft_zmq.events import (
    BecameCandidate,
    BecameLeader,
    BecamePreCandidate,
    Event,
    FaultEnded,
    FaultInjected,
    LeaderElected,
    LogTruncated,
    NodeStarted,
    PeerConnected,
    PeerEvent,
    SteppedDown,
    VoteGranted,
    VoteRefused,
    WriteAppended,
    WriteCommitted,
)
from raftlab.verdict.facts import Note
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import unix_s
from raftlab.verdict.words import entry, listed

Lines = Sequence[Line[Event]]
Logs = Mapping[str, Lines]  # by node
Positions = Mapping[str, int]  # the number of events in each node's log at some moment
Candidacy = Line[BecamePreCandidate] | Line[BecameCandidate]

DELIVERY_S = 0.1  # for a message on a working link
HEAD_START = 2  # in terms
_TIMER_EVENTS = (NodeStarted, BecamePreCandidate, BecameCandidate, VoteGranted, LeaderElected)  # they restart the timer


class Proof(NamedTuple):
    """A sentence, with the log lines and the lab's own observations that show it."""

    text: str
    lines: Lines = ()
    notes: Sequence[Note] = ()


def is_ahead(lines: Lines, term: int) -> bool:
    """Whether the node's next request will be for a term in which nodes that are now in `term` have not voted."""
    candidacies = _candidacies(_after_last(lines, _knows_leader))
    return any(has(line, BecamePreCandidate) or line.term >= term + HEAD_START for line in candidacies)


def stale_candidacy(logs: Logs, candidate: str, voters: Sequence[str], position: int) -> Proof | None:
    """Find proof that the candidate requested votes that the voters could refuse only because of its log (§5.4.1).

    Somewhere after `position`, its log says that its requests are no longer dropped. Only later ones count.
    """
    own = logs[candidate]
    freed = next((number for number in range(position, len(own)) if _frees_requests(own[number])), len(own))
    for number in range(freed, len(own)):
        request = own[number]
        if not _is_candidacy(request) or not _has_ended(request, own[number + 1 :]):
            continue

        if all(_must_compare_logs(request, own[:number], logs[voter]) for voter in voters):
            of_voter = _candidacies(logs[voters[0]])[-1]
            text = f"{candidate} requested votes with {_last_entry(request)}; {voters[0]} had {_last_entry(of_voter)}"
            return Proof(text, [request, of_voter])
    return None


def _frees_requests(line: Line[Event]) -> bool:
    return has(line, FaultEnded) and line.event.kind == "drop_vote_requests"


def _knows_leader(line: Line[Event]) -> bool:
    return has(line, BecameLeader) or bool(line.raw.get("leader_id"))


def _is_candidacy(line: Line[Event]) -> TypeGuard[Candidacy]:
    return isinstance(line.event, BecamePreCandidate | BecameCandidate)


def _candidacies(lines: Lines) -> list[Candidacy]:
    return [line for line in lines if _is_candidacy(line)]


def _after_last(lines: Lines, matches: Callable[[Line[Event]], bool]) -> Lines:
    """Return the lines after the last one that matches, or all lines if none does."""
    return list(takewhile(lambda line: not matches(line), reversed(lines)))[::-1]


def _split_at(lines: Lines, at_s: float) -> tuple[Lines, Lines]:
    """The lines before and since a recent time. Older lines may have any time, so the search starts at the end."""
    since = _after_last(lines, lambda line: unix_s(line) < at_s)
    return lines[: len(lines) - len(since)], since


def _has_ended(request: Candidacy, later: Lines) -> bool:
    """Whether the candidate has won or timed out. Winning only the pre-vote does not end its candidacy."""
    return any(isinstance(line.event, type(request.event) | BecameLeader) for line in later)


def _must_compare_logs(request: Candidacy, before_request: Lines, of_voter: Lines) -> bool:
    """Whether the request reached a voter with a newer log, which followed no leader and was free to vote."""
    before, _ = _split_at(of_voter, unix_s(request))
    timeouts = _candidacies(_after_last(before, _knows_leader))
    if not timeouts or _log_end(timeouts[-1]) <= _log_end(request):
        return False

    timeout = timeouts[-1]
    _, since_timeout = _split_at(before_request, unix_s(timeout))
    return (
        _may_vote_in_its_term(request, before[-1].term, is_repeated=bool(_candidacies(since_timeout)))
        and _is_connected(before_request, timeout.node)
        and _is_connected(before, request.node)
    )


def _may_vote_in_its_term(request: Candidacy, voter_term: int, is_repeated: bool) -> bool:
    """Whether the voter's term allows it to grant this request for a vote or pre-vote.

    A voter that objects to the term of a pre-vote replies with its own, so it cannot object to the next one.
    """
    if isinstance(request.event, BecameCandidate):
        return request.term > voter_term
    return request.term + 1 > voter_term or is_repeated


def _is_connected(lines: Lines, peer: str) -> bool:
    """Whether the node is connected to the peer at the end of these lines.

    The default is True: a log whose beginning was rotated away may not mention a connection that has never changed.
    """
    is_connected = True
    for line in lines:
        if isinstance(line.event, NodeStarted):
            is_connected = False
        elif isinstance(line.event, PeerEvent) and line.event.peer == peer:
            is_connected = isinstance(line.event, PeerConnected)
    return is_connected


def _log_end(candidacy: Candidacy) -> tuple[int, int]:
    return candidacy.event.last_log_term, candidacy.event.last_log_index


def _last_entry(candidacy: Candidacy) -> str:
    return entry(candidacy.event.last_log_index, candidacy.event.last_log_term)


def rival_candidates(logs: Logs, voter: str, term: int, silent_s: float, latency_s: float) -> Proof | None:
    """Find proof that a second candidate asked the voter in a term after `term` in which it had already voted.

    The voter's latest fault began `silent_s` ago, which gives the current time on the nodes' clock.
    """
    faults = [line for line in logs[voter] if has(line, FaultInjected)]
    if not faults:
        return None

    now_s = unix_s(faults[-1]) + silent_s
    votes = {line.term: line for line in reversed(logs[voter]) if has(line, VoteGranted)}
    requests = [line for lines in logs.values() for line in lines if has(line, BecameCandidate)]
    for request in requests:
        vote = votes.get(request.term)
        if vote is None or request.node == vote.event.candidate_id or request.term <= term:
            continue

        arrived_s = unix_s(request) + latency_s
        before, _ = _split_at(logs[voter], arrived_s)
        term_then = max((line.term for line in before), default=0)
        if term_then <= request.term and arrived_s + DELIVERY_S < now_s:
            rivals = sorted([vote.event.candidate_id, request.node])
            asked = [line for line in requests if line.term == vote.term and line.node in rivals]
            refused = [line for line in logs[voter] if has(line, VoteRefused) and line.event.reason == "voted"]
            lines = [*asked, vote, *(line for line in refused if line.term == vote.term)]
            text = f"{listed(rivals)} both asked {voter} for its vote in term {vote.term}"
            return Proof(f"{text}, and it voted for {vote.event.candidate_id}", lines)
    return None


def election_timeouts_s(logs: Logs) -> list[float]:
    """The time between each two timeouts of a node that has neither voted nor known a leader in between."""
    timeouts_s = []
    for lines in logs.values():
        steps = [line for line in lines if isinstance(line.event, _TIMER_EVENTS)]
        for first, second in pairwise(steps):
            if _is_candidacy(first) and type(second.event) is type(first.event):
                timeouts_s.append(unix_s(second) - unix_s(first))
    return [timeout_s for timeout_s in timeouts_s if timeout_s > 0]  # the clock may have been set back


def truncation(lines: Lines, term: int) -> Proof | None:
    """Find proof that the node removed entries that conflict with the log of a leader after `term`."""
    for line in lines:
        if has(line, LogTruncated) and line.term > term:
            return Proof(f"{line.node} deleted its entries {line.event.first_index} to {line.event.last_index}", [line])
    return None


def restarts(logs: Logs, nodes: Sequence[str], positions: Positions) -> list[Line[NodeStarted]]:
    """The latest start of each node; empty until all of them have restarted."""
    starts = {node: line for node in nodes for line in logs[node][positions[node] :] if has(line, NodeStarted)}
    return list(starts.values()) if len(starts) == len(nodes) else []


def last_fault(lines: Lines, kind: str) -> Lines:
    return [line for line in lines if has(line, FaultInjected) and line.event.kind == kind][-1:]


def first_write_after(lines: Lines, index: int, term: int) -> Lines:
    """Return the lines about the first write of `term` after `index`: its sync, and its commit if there was one.

    Like all lines about writes, they exist only at the level debug.
    """
    steps = (line for line in lines if isinstance(line.event, WriteAppended | WriteCommitted))
    later = [line for line in steps if line.raw["index"] > index and line.raw["entry_term"] == term]
    return [line for line in later if line.raw["index"] == later[0].raw["index"]]


def had_stepped_down(lines: Lines, term: int, line: Line[Event]) -> bool:
    """Whether the leader of this term was a follower by the time of its line."""
    earlier = takewhile(lambda other: other is not line, lines)
    return any(has(other, SteppedDown) and other.term == term for other in earlier)


def last_commits(lines: Lines, count: int) -> list[Line[WriteCommitted]]:
    return [line for line in lines if has(line, WriteCommitted)][-count:]


def last_write(logs: Logs, leader: str) -> Lines:
    """Return the lines about the leader's last committed write: its sync on each node, and its commit."""
    commits = last_commits(logs[leader], 1)
    entries = [(line.event.index, line.event.entry_term) for line in commits]
    synced = (line for lines in logs.values() for line in lines if has(line, WriteAppended))
    return [*(line for line in synced if (line.event.index, line.event.entry_term) in entries), *commits]
