"""Leader election (§5.2, §5.4.1), pre-vote (thesis 9.6) and leader stickiness (thesis 4.2.3)."""

from raft_zmq.core import configuration, rules, witness
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import EntryKind, VoteReply, VoteRequest
from raft_zmq.core.ready import Accepted
from raft_zmq.core.refusals import reason_to_refuse
from raft_zmq.core.state import BootstrapAttempt, State
from raft_zmq.events import BecameCandidate, BecameLeader, BecamePreCandidate, VoteGranted


def election_timed_out(state: State) -> None:
    """Start an election if this server is a voter with all its data, and is not installing a snapshot (§5.2)."""
    rules.reset_election_timer(state)
    is_voter = state.may_vote() or _must_commit_own_removal(state)
    if state.is_installing or not is_voter or witness.is_stale(state):
        state.leader_id = ""
        return
    if state.config.pre_vote:
        _become_pre_candidate(state)
    else:
        become_candidate(state, transfer=False)


def _must_commit_own_removal(state: State) -> bool:
    """Whether this server is being removed, and the removal is not committed yet (thesis 4.2.2).

    The other servers may be unable to elect a leader, if their logs are shorter. This server must then become leader to
    commit its own removal.
    """
    if state.membership_index <= state.commit_index or len(state.memberships) < 2:
        return False
    return state.memberships[-2][1].is_voter(state.config.node_id, state.config.incarnation)


def _become_pre_candidate(state: State) -> None:
    """Request pre-votes without changing the term or the vote (rule 9)."""
    state.role = Role.PRE_CANDIDATE
    state.leader_id = ""
    state.report(
        BecamePreCandidate(
            term=state.current_term, last_log_index=state.log.last_index, last_log_term=state.log.last_term
        )
    )
    state.pre_votes = {state.config.node_id}
    _ask_for_votes(state, pre_vote=True, transfer=False)
    _count_pre_votes(state)


def become_candidate(state: State, transfer: bool) -> None:
    """Start a new term, vote for this server and request votes (§5.2). `transfer`: the old leader asked for it."""
    rules.enter_term(state, state.current_term + 1)
    state.failed_elections += 1  # until a leader is known
    rules.reset_election_timer(state)
    state.role = Role.CANDIDATE
    state.voted_for = state.config.node_id
    state.report(
        BecameCandidate(
            term=state.current_term,
            last_log_index=state.log.last_index,
            last_log_term=state.log.last_term,
            transfer=transfer,
        )
    )
    state.votes, state.evidence.voters_logs = {state.config.node_id}, {}
    _ask_for_votes(state, pre_vote=False, transfer=transfer)
    _count_votes(state)


def _ask_for_votes(state: State, pre_vote: bool, transfer: bool) -> None:
    request = VoteRequest(
        term=state.current_term + 1 if pre_vote else state.current_term,
        last_log_index=state.log.last_index,
        last_log_term=state.log.last_term,
        pre_vote=pre_vote,
        transfer=transfer,
        acknowledged=state.evidence.acknowledged,
    )
    # The candidate must sync its own vote before it asks for votes. A pre-vote needs no sync.
    send = state.send if pre_vote else state.send_after_sync
    membership = state.membership
    for node_id in sorted({member.node_id for member in (*membership.voters, *membership.outgoing)}):
        if node_id != state.config.node_id:
            send(node_id, request)


def protects_leader(state: State, request: VoteRequest) -> bool:
    """Whether to ignore a request, because the leader sent a message within the minimum election timeout (rule 11)."""
    if not state.config.check_quorum or request.transfer:
        return False
    heard_until_s = state.heard_leader_s + state.config.election_timeout_s_min + state.disk_delay_s
    return state.role is Role.LEADER or state.now_s < heard_until_s


def handle_vote_request(state: State, sender: str, request: VoteRequest) -> None:
    """Grant or reject a vote or pre-vote (Figure 2, RequestVote RPC). The caller has already entered a newer term.

    A server votes even if it is not a voter in its own configuration, which may be out of date (thesis 4.2.2). The
    candidate counts only votes from voters with the recorded incarnation (rule 15).
    """
    up_to_date = state.log.up_to_date(request.last_log_index, request.last_log_term)
    reason = reason_to_refuse(sender, request, state.current_term, state.voted_for, up_to_date)
    offered = (request.last_log_term, request.last_log_index)
    if reason is None and any(offered < mark.position for mark in state.evidence.acknowledged):
        reason = "committed"  # rule 34
    granted = reason is None
    if reason is not None:
        report_refusal(state, sender, request, reason)

    if request.pre_vote:
        term = request.term if granted else state.current_term
        reply_to_candidate(state, sender, term, granted=granted, pre_vote=True)
        return
    if granted and state.voted_for != sender:
        state.voted_for = sender
        state.report(VoteGranted(term=state.current_term, candidate_id=sender))
    if granted:
        rules.reset_election_timer(state)
    reply_to_candidate(state, sender, state.current_term, granted=granted, pre_vote=False)


def reply_to_candidate(state: State, to: str, term: int, *, granted: bool, pre_vote: bool) -> None:
    reply = VoteReply(
        term=term,
        granted=granted,
        pre_vote=pre_vote,
        acknowledged=state.evidence.acknowledged,
        last_entry=(state.log.last_term, state.log.last_index),
    )
    state.send_after_sync(to, reply)


def report_refusal(state: State, sender: str, request: VoteRequest, reason: str) -> None:
    if request.term == 0:
        return  # a custom Raft's pre-vote, for which any reply counts as consent
    state.outbox.events += state.refusals.events(
        sender, request, reason, state.current_term, state.voted_for, state.log
    )


def handle_vote_reply(state: State, sender: str, incarnation: str, reply: VoteReply) -> None:
    """Count a vote, if the sender is a voter with the recorded incarnation (rules 5 and 15).

    `votes` is not empty as long as this server can still win the current term, so a late vote counts too (rule 31).
    """
    requested_term = state.current_term + 1 if reply.pre_vote else state.current_term
    if not reply.granted or reply.term != requested_term or not state.membership.is_voter(sender, incarnation):
        return
    if reply.last_entry is not None:
        state.evidence.voters_logs[sender] = (incarnation, reply.last_entry)
    if reply.pre_vote:
        if state.role is Role.PRE_CANDIDATE:
            state.pre_votes.add(sender)
            _count_pre_votes(state)
    elif state.votes:
        state.votes.add(sender)
        _count_votes(state)


def _count_pre_votes(state: State) -> None:
    if witness.elects(state, state.pre_votes):
        become_candidate(state, transfer=False)


def _count_votes(state: State) -> None:
    if witness.elects(state, state.votes):
        witness.record_election(state)
        _become_leader(state)


def _become_leader(state: State) -> None:
    """Initialize the leader's state, and append an empty entry to find out which entries are committed (§5.3, §8)."""
    state.report(
        BecameLeader(
            term=state.current_term,
            last_log_index=state.log.last_index,
            last_log_term=state.log.last_term,
            commit_index=state.commit_index,
            votes=tuple(sorted(state.votes)),
        )
    )
    state.role = Role.LEADER
    state.failed_elections = 0
    state.votes.clear()
    rules.follow(state, state.config.node_id)
    state.progress = {}
    configuration.track_members(state)
    state.uncommitted_bytes = 0
    state.lease_voided = False
    state.read_token = 0
    state.quorum_due_s = state.now_s + state.config.election_timeout_s_max
    if state.bootstrap is not None:
        _write_first_configuration(state, state.bootstrap)
    state.term_start_index = rules.append_first_command(state) or rules.append(state, EntryKind.NOOP, [b""])
    state.caught_up_index = state.commit_index_at_heartbeat = state.term_start_index
    state.heartbeat_due_s = state.now_s + state.config.heartbeat_interval_s


def _write_first_configuration(state: State, attempt: BootstrapAttempt) -> None:
    """Append the initial configuration as entry 1. It is replicated and committed like any other entry."""
    first = state.membership
    state.memberships = [(0, Membership())]
    index = configuration.append(state, first)
    state.outbox.accepted.append(Accepted(attempt.ticket, index, state.current_term))
    state.bootstrap = None
