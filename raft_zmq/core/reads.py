"""Linearizable reads without a log entry: ReadIndex (§8, thesis 6.4) and, optionally, leases (thesis 6.4.1).

The leader sends a token with its messages, and the followers echo it. When a majority has echoed a token, the leader
has confirmed its leadership for all reads that arrived before it sent this token. Such a group of reads is a round. The
leader sends a new token immediately to the followers that completed the previous round. The others get it with the next
heartbeat or entries. Asking all followers at once would cost up to 30% of the read throughput. In exchange, reads wait
once for a heartbeat if a chosen follower fails.
"""

from raft_zmq.core import quorum, rules
from raft_zmq.core.interface import Role
from raft_zmq.core.progress import Progress
from raft_zmq.core.ready import ReadGranted
from raft_zmq.core.state import ReadRound, State

ROUNDS_MAX = 2  # further reads wait and share the next round


def request(state: State, ticket: int) -> None:
    """Queue a read on the leader, or reject it. A new leader must first commit an entry from its term (rule 16)."""
    if state.role is not Role.LEADER:
        state.reject(ticket, "not_leader")
    elif lease_holds(state):
        state.outbox.reads.append(ReadGranted(ticket, state.commit_index))
    else:
        state.new_reads.append(ticket)


def can_begin_round(state: State) -> bool:
    """Whether reads are waiting, and a new round may start."""
    return bool(state.new_reads) and len(state.read_rounds) < ROUNDS_MAX and rules.committed_in_own_term(state)


def begin_round(state: State) -> None:
    """Store the read index, then confirm the leadership (rule 18). Late replies have an older token (rule 17)."""
    state.read_token += 1
    tickets, state.new_reads = state.new_reads, []
    state.read_rounds.append(ReadRound(state.read_token, state.commit_index, tickets, state.now_s))
    if len(state.membership.voters) < 2:  # otherwise, the round needs a reply
        _grant_confirmed(state)


def confirm(state: State, progress: Progress, token: int) -> None:
    """Record that a follower confirmed the round `token`, and with it all earlier rounds."""
    if token > progress.read_token:
        progress.read_token = token
        if state.read_rounds:
            _grant_confirmed(state)


def _grant_confirmed(state: State) -> None:
    """Grant the reads of all rounds that a majority has confirmed (§8)."""
    tokens = {node_id: progress.read_token for node_id, progress in rules.progress_of_voters(state).items()}
    tokens[state.config.node_id] = state.read_token
    confirmed = quorum.reached_by_majority(state.membership, tokens)
    if confirmed < state.read_rounds[0].token:
        return
    for progress in state.progress.values():
        progress.confirms_reads = progress.read_token >= confirmed
    while state.read_rounds and state.read_rounds[0].token <= confirmed:
        round_ = state.read_rounds.pop(0)
        for ticket in round_.tickets:
            state.outbox.reads.append(ReadGranted(ticket, round_.read_index))
        _extend_lease(state, round_.sent_s)


def _extend_lease(state: State, sent_s: float) -> None:
    """Extend the lease after a confirmed round that was sent at sent_s (rule 19).

    The majority will not elect another leader within the minimum election timeout after that. The lease is shorter to
    allow for clock drift.
    """
    if state.config.lease_reads and not state.lease_voided:
        length_s = state.config.election_timeout_s_min * (1 - state.config.clock_drift_max)
        state.lease_until_s = max(state.lease_until_s, sent_s + length_s)


def lease_holds(state: State) -> bool:
    """Whether the lease guarantees that there is no other leader (thesis 6.4.1)."""
    return state.now_s < state.lease_until_s and rules.committed_in_own_term(state)


def void_lease_for_term(state: State) -> None:
    """End the lease when a transfer starts, as the followers may elect the target at any time (rule 19)."""
    state.lease_voided = True
    state.lease_until_s = float("-inf")


def suspect_pause(state: State, since_s: float) -> None:
    """End the lease if the process was paused, as its clock may have stopped too (rule 19)."""
    if state.now_s - since_s > state.config.election_timeout_s_min / 2:
        state.lease_until_s = float("-inf")
