"""Every server is a witness of what the others have acknowledged, to detect a disk that has forgotten it (rule 34).

An old copy of a data directory has the same incarnation as the original, so its vote could elect a leader that lacks a
committed entry. The leader therefore tells all servers the last committed entry that each of them has acknowledged.
They store that with their next write, and repeat it in every election.

A committed entry is never removed. A server whose log ends before such an entry has therefore lost data, however old
the evidence is. Only entries of the leader's own term are recorded, so that logs compare as in §5.4.1.

Such a stale server may also have forgotten later entries, terms and votes, so it is no part of a majority. However, if
all voters elect a candidate, none of them has a better log or leads a later term. Only in such a unanimous election
does a stale vote count, and only its winner may send entries to a stale server (rule 41).
"""

from collections.abc import Iterable

from raft_zmq.core import quorum, rules
from raft_zmq.core.messages import Acknowledged
from raft_zmq.core.state import State
from raft_zmq.events import StaleDataFound

IDLE_S = 0.5  # under load, the evidence needs no sync of its own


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
    """Add what another server has witnessed. A stale server stores it at once, because it says how far to catch up."""
    was_stale = is_stale(state)
    _merge(state, marks)
    state.evidence.must_be_written |= is_stale(state) and not state.disk_full
    if not was_stale:
        check_own_log(state)


def is_stale(state: State) -> bool:
    """Whether this server lacks a committed entry that it has acknowledged."""
    return (state.log.last_term, state.log.last_index) < last_acknowledged(state, state.config.incarnation)


def check_own_log(state: State) -> None:
    """Stop campaigning and leading if this server is stale. It keeps its data, which may be the best that is left."""
    if not is_stale(state):
        return
    _, index = last_acknowledged(state, state.config.incarnation)
    state.votes.clear()
    rules.become_follower(state, state.current_term, "", reason="stale_data")
    state.report(StaleDataFound(term=state.current_term, last_log_index=state.log.last_index, acknowledged_index=index))


def may_take_entries(state: State) -> bool:
    """Whether this server is intact, or has lost its entries before all voters elected its leader."""
    lost_in_term, _ = last_acknowledged(state, state.config.incarnation)
    return not is_stale(state) or lost_in_term < state.evidence.unanimous_term == state.current_term


def store_when_idle(state: State) -> None:
    """Have the evidence and the commit index written, if no entries have taken them to the disk for a while."""
    if state.evidence.acknowledged is state.written_hard_state.acknowledged or state.disk_full:
        return
    if state.now_s - state.evidence.written_s >= IDLE_S + state.disk_delay_s:
        state.evidence.must_be_written = True


def elects(state: State, votes: set[str]) -> bool:
    """Whether these votes or pre-votes come from a majority of intact disks, or from all voters."""
    membership = state.membership
    is_unanimous = votes >= {member.node_id for member in (*membership.voters, *membership.outgoing)}
    return quorum.agreed(membership, votes if is_unanimous else votes - _stale_voters(state).keys())


def record_election(state: State) -> None:
    """On a new leader that needed stale votes, let those voters catch up.

    They may have acknowledged any of its entries, so they stay stale until they have them all.
    """
    stale = _stale_voters(state)
    if not quorum.agreed(state.membership, state.votes - stale.keys()):
        state.evidence.unanimous_term = state.current_term
        _merge(state, [Acknowledged(disk, state.log.last_term, state.log.last_index) for disk in stale.values()])


def _stale_voters(state: State) -> dict[str, str]:
    """The servers that have voted although they lost entries, with their incarnations."""
    return {
        node_id: incarnation
        for node_id, (incarnation, last_entry) in state.evidence.voters_logs.items()
        if last_entry < last_acknowledged(state, incarnation)
    }


def last_acknowledged(state: State, incarnation: str) -> tuple[int, int]:
    """The (term, index) of the last entry that this disk is known to have acknowledged."""
    return next((mark.position for mark in state.evidence.acknowledged if mark.incarnation == incarnation), (0, 0))


def _merge(state: State, marks: Iterable[Acknowledged]) -> None:
    """Keep the newest entry for each of these disks, for this server's, and for those of the members."""
    newest = {mark.incarnation: mark for mark in marks}
    kept = _incarnations(state).union(newest, [state.config.incarnation])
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
