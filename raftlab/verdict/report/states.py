"""A node's state over time, derived from its log: role, term, vote, leader and applied index."""

import math
from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise, zip_longest
from typing import NamedTuple

import msgspec

from raft_zmq.events import (
    Applied,
    BecameCandidate,
    BecameFollower,
    BecameLeader,
    BecamePreCandidate,
    Event,
    LeaderElected,
    LogLinesDropped,
    NodeStarted,
    NodeStopped,
    SnapshotInstalled,
    SteppedDown,
    VoteGranted,
    WriteApplied,
)
from raftlab.verdict.facts import NodeLog
from raftlab.verdict.parsers.node_events import Line, has
from raftlab.verdict.times import to_unix_s, unix_s
from raftlab.verdict.verdict import Gap, Verdict

TOLERANCE_S = 0.1  # a process may log its last line shortly after the recorded start of the fault that kills it


class NodeState(msgspec.Struct, array_like=True, frozen=True, kw_only=True):
    """A node's state from `at`, in seconds since the start of the run.

    `role` is follower, pre_candidate, candidate, leader, stale_leader, stopped, down, or unknown in a gap of the log.
    `applied` is a lower bound, because nodes log only some indexes.
    """

    at: float = 0.0
    role: str = "follower"
    term: int = 0
    leader: str = ""
    vote: str = ""
    applied: int = 0


def gaps_of(verdict: Verdict, log: NodeLog) -> list[Gap]:
    """Return the gaps in a node's log: those that the checker found, and those that the node reported itself."""
    found = [gap for covered in verdict.coverage.nodes if covered.node == log.node for gap in covered.gaps]
    dropped = [(before, line) for before, line in pairwise(log.events) if has(line, LogLinesDropped)]
    return found + [Gap(before.ts, line.ts, "the node dropped lines") for before, line in dropped]


def states_of(log: NodeLog, kills: Sequence[tuple[str, str]], begin_s: float, gaps: Sequence[Gap]) -> list[NodeState]:
    ends = [to_unix_s(ts) - begin_s for node, ts in kills if node == log.node]
    lines = [*log.earlier_events, *log.events]  # a role may date from before the period that is judged
    known_until = min((gap.begin for gap in gaps if not gap.end), default="later")  # a word sorts after every timestamp
    lines = [line for line in lines if line.ts <= known_until]

    states = []
    if any(not gap.begin for gap in gaps) or (gaps and not lines):
        states.append(NodeState(at=min(0.0, unix_s(lines[0]) - begin_s) if lines else 0.0, role="unknown"))
    started = -math.inf
    for line, following in zip_longest(lines, lines[1:]):
        states.append(_next(states[-1] if states else NodeState(), log.node, line, unix_s(line) - begin_s))
        if any(line.ts <= gap.begin < (following.ts if following else "later") for gap in gaps):
            states.append(NodeState(at=states[-1].at, role="unknown"))
            started = unix_s(following) - begin_s if following else math.inf
            continue
        if following and following.process == line.process:
            continue

        last, until = states[-1], unix_s(following) - begin_s if following else math.inf
        earliest = started if following else last.at - TOLERANCE_S  # a restart proves that the process had ended
        killed = [at for at in ends if earliest <= at <= until]
        started = until
        if killed and last.role != "stopped":
            states.append(msgspec.structs.replace(last, at=max(killed[0], last.at), role="down", leader=""))
            ends.remove(killed[0])  # the next simulated process can start at the same instant
        elif following and last.role != "stopped":  # nothing shows when the process ended
            states.append(NodeState(at=last.at, role="unknown"))
    return states


class _Leadership(NamedTuple):
    term: int
    begin: float
    end: float


def with_stale_leaders(nodes: Sequence[Sequence[NodeState]]) -> list[list[NodeState]]:
    """Mark each leader as stale from the moment at which a later term has a leader."""
    leaderships = [found for states in nodes for found in _leaderships(states)]
    return [list(_marked(states, leaderships)) for states in nodes]


def _periods(states: Sequence[NodeState]) -> Iterator[tuple[list[NodeState], float]]:
    """Group consecutive states with the same role and term. Each group comes with its end."""
    groups = [list(same) for _, same in groupby(states, lambda state: (state.role, state.term))]
    return zip(groups, [*(same[0].at for same in groups[1:]), math.inf], strict=False)


def _leaderships(states: Sequence[NodeState]) -> list[_Leadership]:
    return [_Leadership(first.term, first.at, end) for (first, *_), end in _periods(states) if first.role == "leader"]


def _marked(states: Sequence[NodeState], leaderships: Sequence[_Leadership]) -> Iterator[NodeState]:
    for same, end in _periods(states):
        first = same[0]
        # A leadership that had already ended does not count, because a new cluster starts again with term 1.
        later = (other.begin for other in leaderships if other.term > first.term and other.end > first.at)
        since = min(later, default=math.inf) if first.role == "leader" else math.inf

        current = [state for state in same if state.at < since]
        change = [msgspec.structs.replace(current[-1], at=since)] if current and since < end else []
        yield from current
        yield from (msgspec.structs.replace(state, role="stale_leader") for state in (*change, *same[len(current) :]))


def _next(state: NodeState, node: str, line: Line[Event], at: float) -> NodeState:
    changes: dict[str, object] = {}
    match line.event:
        case NodeStarted(snapshot_index=applied):
            changes = {"role": "follower", "leader": "", "applied": applied}
        case BecameFollower(leader_id=leader):
            changes = {"role": "follower", "leader": leader}
        case LeaderElected(leader_id=leader):
            changes = {"leader": leader}
            if state.role == "unknown":
                changes["role"] = "leader" if leader == node else "follower"
        case BecamePreCandidate():
            changes = {"role": "pre_candidate", "leader": ""}
        case BecameCandidate():
            changes = {"role": "candidate", "leader": "", "vote": node}
        case BecameLeader():
            changes = {"role": "leader", "leader": node}
        case SteppedDown():
            changes = {"role": "follower", "leader": ""}
        case VoteGranted(candidate_id=candidate):
            changes = {"vote": candidate}
        case Applied(index=applied) | WriteApplied(index=applied) | SnapshotInstalled(index=applied):
            changes = {"applied": max(applied, state.applied)}
        case NodeStopped():
            changes = {"role": "stopped", "leader": ""}
        case _:
            pass
    if line.term != state.term:
        changes = {"vote": "", **changes}
    return msgspec.structs.replace(state, at=at, term=line.term, **changes)
