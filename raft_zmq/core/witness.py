"""Every server is a witness of what the others have acknowledged, to detect a disk that has forgotten it (rule 34).

An old copy of a data directory has the same incarnation as the original, so its vote could elect a leader that lacks a
committed entry. The leader therefore tells all servers the last committed entry that each of them has acknowledged.
They store that with their next write, and repeat it in every election.

A committed entry is never removed. A server whose log ends before such an entry has therefore lost data, however old
the evidence is. Only entries of the leader's own term are recorded, so that logs compare as in §5.4.1.
"""

from collections.abc import Iterable

from raft_zmq.core import rules
from raft_zmq.core.messages import Acknowledged
from raft_zmq.core.state import State
from raft_zmq.events import StaleDataFound

IDLE_S = 0.5  # under load, the evidence needs no sync of its own

Position = tuple[int, int]  # (term, index) of an entry


def record(state: State) -> None:
    """On the leader, note how much of the committed log each member has acknowledged."""
    if not state.config.detect_old_copies or not state.progress:  # a single server has no witness
        return
    held = {progress.incarnation: progress.match_index for progress in state.progress.values()}
    held[state.config.incarnation] = state.log.stable_index
    members = _incarnations(state)
    marks = [
        Acknowledged(incarnation, state.current_term, min(index, state.commit_index))
        for incarnation, index in held.items()
        if incarnation in members
    ]
    _merge(state, [mark for mark in marks if mark.index >= state.term_start_index])


def learn(state: State, marks: Iterable[Acknowledged]) -> None:
    """Add what another server has witnessed."""
    _merge(state, marks)
    check_own_log(state)


def check_own_log(state: State) -> None:
    """Stop voting and leading if this server lacks a committed entry that it has acknowledged.

    It keeps its data until there is a leader, because that data may be the best that is left.
    """
    term, index = _position_of(state, state.config.incarnation)
    if state.evidence.forgotten_index or (state.log.last_term, state.log.last_index) >= (term, index):
        return
    state.evidence.forgotten_index = index
    state.evidence.must_be_written = not state.disk_full
    state.votes.clear()
    rules.become_follower(state, state.current_term, "", reason="stale_data")
    state.report(StaleDataFound(term=state.current_term, last_log_index=state.log.last_index, acknowledged_index=index))


def store_when_idle(state: State) -> None:
    """Have the evidence and the commit index written, if no entries have taken them to the disk for a while."""
    if state.evidence.acknowledged is state.written_hard_state.acknowledged or state.disk_full:
        return
    if state.now_s - state.evidence.written_s >= IDLE_S + state.disk_delay_s:
        state.evidence.must_be_written = True


def lacks_committed_entry(state: State, last_entry: Position) -> bool:
    """Whether a log that ends with this entry lacks one that any server has acknowledged."""
    return any(last_entry < mark.position for mark in state.evidence.acknowledged)


def trusted_votes(state: State) -> set[str]:
    """The votes of this election, except those of servers that turn out to have lost entries."""
    exposed = {
        node_id
        for node_id, (incarnation, last_entry) in state.evidence.voters_logs.items()
        if last_entry < _position_of(state, incarnation)
    }
    return state.votes - exposed


def _position_of(state: State, incarnation: str) -> Position:
    return next((mark.position for mark in state.evidence.acknowledged if mark.incarnation == incarnation), (0, 0))


def _merge(state: State, marks: Iterable[Acknowledged]) -> None:
    """Keep the newest entry for each of these disks, and for those of the members."""
    newest = {mark.incarnation: mark for mark in marks}
    kept = _incarnations(state).union(newest)
    for known in state.evidence.acknowledged:
        if known.incarnation in kept:
            newest[known.incarnation] = max(known, newest.get(known.incarnation, known))

    merged = tuple(sorted(newest.values()))
    if merged != state.evidence.acknowledged:
        state.evidence.acknowledged = merged


def _incarnations(state: State) -> set[str]:
    membership = state.membership
    members = (*membership.voters, *membership.outgoing, *membership.learners)
    return {member.incarnation for member in members if member.incarnation}
