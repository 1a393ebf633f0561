"""Find situations in the nodes' logs.

Like those in experiments/situations.py, each proof is a sentence, or "" if the situation has not occurred.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise

from raft_zmq.events import (
    BecameCandidate,
    BecameLeader,
    BecamePreCandidate,
    Event,
    LeaderElected,
    LogTruncated,
    NodeStarted,
    PeerConnected,
    PeerEvent,
    VoteGranted,
)
from raftlab.checker.node_events import Line, has
from raftlab.checker.times import unix_s
from raftlab.checker.words import entry, listed

Lines = Sequence[Line[Event]]
Logs = Mapping[str, Lines]  # by node
Candidacy = Line[BecamePreCandidate] | Line[BecameCandidate]

DELIVERY_S = 0.1  # for a message on a working link
HEAD_START = 2  # in terms
_TIMER_EVENTS = (NodeStarted, BecamePreCandidate, BecameCandidate, VoteGranted, LeaderElected)  # they restart the timer


def is_ahead(lines: Lines, term: int, since_s: float) -> bool:
    """Whether the node's next request will be for a term in which nodes that are now in `term` have not voted."""
    return any(has(line, BecamePreCandidate) or line.term >= term + HEAD_START for line in _candidacies(lines, since_s))


def stale_candidacy(logs: Logs, candidate: str, voters: Sequence[str], since_s: float) -> str:
    """The candidate requested votes that the voters had only one reason to refuse: its log (§5.4.1)."""
    own = logs[candidate]
    for request in _candidacies(own, since_s):
        if _has_ended(request, own) and all(_must_compare_logs(request, own, logs[voter]) for voter in voters):
            of_voter = _candidacies(logs[voters[0]])[-1]
            return f"{candidate} requested votes with {_last_entry(request)}; {voters[0]} had {_last_entry(of_voter)}"
    return ""


def _candidacies(lines: Lines, since_s: float = 0.0) -> list[Candidacy]:
    recent = (line for line in lines if unix_s(line) > since_s)
    return [line for line in recent if has(line, BecamePreCandidate) or has(line, BecameCandidate)]


def _has_ended(request: Candidacy, lines: Lines) -> bool:
    """Whether the candidate has won or timed out. Winning only the pre-vote does not end its candidacy."""
    return any(isinstance(line.event, type(request.event) | BecameLeader) for line in lines if line.ts > request.ts)


def _must_compare_logs(request: Candidacy, of_candidate: Lines, of_voter: Lines) -> bool:
    """Whether the request reached a voter with a newer log, which followed no leader and was free to vote."""
    before = [line for line in of_voter if line.ts < request.ts]
    timeouts = _candidacies(before)
    if not timeouts or _log_end(timeouts[-1]) <= _log_end(request):
        return False

    timeout = timeouts[-1]
    has_leader = any(line.raw.get("leader_id") for line in before if line.ts > timeout.ts)
    return (
        not has_leader
        and _may_vote_in_its_term(request, of_candidate, before[-1].term, since_ts=timeout.ts)
        and _is_connected(of_candidate, timeout.node, request.ts)
        and _is_connected(of_voter, request.node, request.ts)
    )


def _may_vote_in_its_term(request: Candidacy, of_candidate: Lines, voter_term: int, since_ts: str) -> bool:
    """A voter that objects to the term of a pre-vote replies with its own, so it cannot object to the next one."""
    if isinstance(request.event, BecameCandidate):
        return request.term > voter_term

    is_repeated = any(since_ts < earlier.ts < request.ts for earlier in _candidacies(of_candidate))
    return request.term + 1 > voter_term or is_repeated


def _is_connected(lines: Lines, peer: str, ts: str) -> bool:
    """A log whose beginning was rotated away may not mention a connection that has never changed."""
    is_connected = True
    for line in (line for line in lines if line.ts < ts):
        if isinstance(line.event, NodeStarted):
            is_connected = False
        elif isinstance(line.event, PeerEvent) and line.event.peer == peer:
            is_connected = isinstance(line.event, PeerConnected)
    return is_connected


def _log_end(candidacy: Candidacy) -> tuple[int, int]:
    return candidacy.event.last_log_term, candidacy.event.last_log_index


def _last_entry(candidacy: Candidacy) -> str:
    return entry(candidacy.event.last_log_index, candidacy.event.last_log_term)


def rival_candidates(logs: Logs, voter: str, since_s: float, now_s: float, latency_s: float) -> str:
    """After the voter had voted, a second candidate's request arrived in the same term."""
    votes = {line.term: line for line in reversed(logs[voter]) if has(line, VoteGranted)}
    requests = (line for lines in logs.values() for line in lines if has(line, BecameCandidate))
    for request in requests:
        vote = votes.get(request.term)
        if vote is None or request.node == vote.event.candidate_id or unix_s(request) < since_s:
            continue

        arrived_s = unix_s(request) + latency_s
        term_then = max(line.term for line in logs[voter] if unix_s(line) < arrived_s)
        if term_then <= request.term and arrived_s + DELIVERY_S < now_s:
            rivals = listed(sorted([vote.event.candidate_id, request.node]))
            return f"{rivals} both asked {voter} for its vote in term {request.term}"
    return ""


def election_timeouts_s(logs: Logs) -> list[float]:
    """The time between each two timeouts of a node that has neither voted nor known a leader in between."""
    timeouts_s = []
    for lines in logs.values():
        steps = [line for line in lines if isinstance(line.event, _TIMER_EVENTS)]
        for first, second in pairwise(steps):
            if _candidacies([first]) and type(second.event) is type(first.event):
                timeouts_s.append(unix_s(second) - unix_s(first))
    return timeouts_s


def truncation(lines: Lines, since_s: float) -> str:
    """The node removed entries that conflict with the leader's log."""
    for line in lines:
        if has(line, LogTruncated) and unix_s(line) > since_s:
            return f"{line.node} deleted its entries {line.event.first_index} to {line.event.last_index}"
    return ""


def restarts(logs: Logs, nodes: Sequence[str], since_s: float) -> list[Line[NodeStarted]]:
    """The latest start of each node; empty until all of them have restarted."""
    starts = {node: line for node in nodes for line in logs[node] if has(line, NodeStarted) and unix_s(line) > since_s}
    return list(starts.values()) if len(starts) == len(nodes) else []
