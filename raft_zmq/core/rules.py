"""Rules for Servers (Figure 2): the steps that several handlers share."""

from collections.abc import Sequence

from raft_zmq.core import membership as memberships
from raft_zmq.core import quorum
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind, data_bytes, term_starts
from raft_zmq.core.progress import Progress
from raft_zmq.core.ready import TransferDone
from raft_zmq.core.state import SYNCS_IN_A_ROW, State
from raft_zmq.events import BecameFollower, LeaderElected, LogTruncated, MembershipChanged, SteppedDown

DOUBLINGS_MAX = 3  # limits the election timeout to 4 s with the default settings


def become_follower(state: State, term: int, leader_id: str, reason: str = "higher_term") -> None:
    """Become a follower in `term` (§5.1). A leader also ends its pending requests."""
    if state.role is Role.LEADER:
        _leave_leadership(state, reason)
    was_active = state.role is not Role.FOLLOWER
    changed = was_active or term > state.current_term
    if term > state.current_term:
        enter_term(state, term)
    state.role = Role.FOLLOWER
    if leader_id:
        state.failed_elections = 0
        state.votes.clear()
    if changed:
        state.report(BecameFollower(term=state.current_term, leader_id=leader_id))
    if was_active or (changed and leader_id):  # otherwise a stale candidate could block all other elections
        reset_election_timer(state)
    if leader_id:
        follow(state, leader_id)


def enter_term(state: State, term: int) -> None:
    """Enter a newer term, without a vote or a known leader (§5.1)."""
    assert term > state.current_term
    state.current_term, state.voted_for = term, ""
    state.leader_id = ""
    state.votes.clear()


def follow(state: State, leader_id: str) -> None:
    """Record the leader of this term, and report it to pending requests for a leadership transfer."""
    if state.leader_id == leader_id:
        return
    state.leader_id = leader_id
    state.report(LeaderElected(term=state.current_term, leader_id=leader_id))
    state.outbox.transfers.extend(TransferDone(ticket, leader_id) for ticket in state.awaiting_new_leader)
    state.awaiting_new_leader.clear()


def reset_election_timer(state: State) -> None:
    """Draw a new random election timeout (§5.2), which is longer after failed elections (rule 32)."""
    config = state.config
    # With broadcasts, only half of the followers have the newest entries and can win. Each draws for two instead.
    draws = 2 if config.broadcast_interval_s else 1
    timeout_s = min(state.uniform(config.election_timeout_s_min, config.election_timeout_s_max) for _ in range(draws))
    growth = 2 ** min(max(state.failed_elections - 1, 0), DOUBLINGS_MAX)  # do not wait longer after a single split vote
    state.election_timeout_s = growth * timeout_s
    state.waiting_since_s = state.now_s


def _leave_leadership(state: State, reason: str) -> None:
    """Clear the leader's state and reject pending reads. Pending writes may still be committed (rule 24)."""
    if reason == "higher_term" and state.transfer is not None and state.transfer.timeout_now_sent:
        reason = "transferred"
    state.report(SteppedDown(term=state.current_term, reason=reason, last_log_index=state.log.last_index))
    tickets = [*state.new_reads, *(ticket for round_ in state.read_rounds for ticket in round_.tickets)]
    if state.requested_change is not None:
        tickets.append(state.requested_change.change.ticket)
    for ticket in tickets:
        state.reject(ticket, "not_leader")
    if state.transfer is not None:
        state.awaiting_new_leader.append(state.transfer.ticket)
    state.progress = {}
    state.new_reads, state.read_rounds = [], []
    state.lease_until_s = float("-inf")
    state.transfer = state.requested_change = None
    state.uncommitted_bytes = 0
    state.leader_id = ""


def append_first_command(state: State) -> int:
    """Append the node's first command for a term and return its index, or 0 if the members could not apply it."""
    first = state.first_command
    if first is None or state.membership.protocol_version < first.protocol_version:
        return 0
    return append(state, EntryKind.COMMAND, [first.command])


def append(state: State, kind: EntryKind, datas: list[bytes]) -> int:
    """Append entries to the leader's log (§5.3). Returns the index of the first one."""
    first_index, term = state.log.last_index + 1, state.current_term
    state.log.append([Entry(index, term, kind, data) for index, data in enumerate(datas, first_index)])
    state.uncommitted_bytes += sum(map(len, datas))
    return first_index


def truncate(state: State, first_index: int, leader_term: int = 0) -> None:
    """Remove conflicting entries, and use the configuration before them again (§5.3; rule 13).

    `leader_term` is the term of the entry that will replace the first one.
    """
    assert first_index > state.commit_index, f"would remove committed entry {first_index}"
    state.report(
        LogTruncated(
            term=state.current_term,
            first_index=first_index,
            last_index=state.log.last_index,
            commit_index=state.commit_index,
            terms=term_starts(state.log.entries(first_index, state.log.last_index)),
            leader_term=leader_term,
        )
    )
    state.log.truncate(first_index)
    before = state.membership_index
    while state.membership_index >= first_index:
        state.memberships.pop()
    if state.membership_index < before:
        report_membership(state)


def use_membership(state: State, index: int, membership: Membership) -> None:
    """Use a configuration as soon as it is in the log (§6, rule 13)."""
    state.memberships.append((index, membership))
    report_membership(state)


def report_membership(state: State) -> None:
    membership = state.membership
    voters, outgoing, learners = (
        tuple(member.node_id for member in group)
        for group in (membership.voters, membership.outgoing, membership.learners)
    )
    state.report(
        MembershipChanged(
            term=state.current_term, index=state.membership_index, voters=voters, outgoing=outgoing, learners=learners
        )
    )


def membership_at(state: State, index: int) -> Membership:
    """The configuration at an applied index, for a snapshot."""
    for appended_at, membership in reversed(state.memberships):
        if appended_at <= index:
            return membership
    raise AssertionError(f"no configuration known at index {index}; the oldest one is at {state.memberships[0][0]}")


def forget_before(state: State, index: int) -> None:
    """Drop configurations that are not needed for snapshots from `index` on."""
    while len(state.memberships) > 1 and state.memberships[1][0] <= index:
        del state.memberships[0]


def adopt_configurations(state: State, entries: Sequence[Entry]) -> None:
    configuration = EntryKind.CONFIGURATION
    for entry in entries:
        if entry.kind is configuration:
            use_membership(state, entry.index, memberships.decode(entry.data))


def progress_of_voters(state: State) -> dict[str, Progress]:
    """The progress of the other voters, except those whose disk is not the one in the configuration (rule 15)."""
    membership = state.membership
    return {
        member.node_id: progress
        for member in membership.voters + membership.outgoing
        if (progress := state.progress.get(member.node_id)) and progress.incarnation == member.incarnation
    }


def match_indexes(state: State) -> dict[str, int]:
    """matchIndex of each voter. For the leader itself, it is the last synced entry (rule 2)."""
    held = {node_id: progress.match_index for node_id, progress in progress_of_voters(state).items()}
    held[state.config.node_id] = state.log.stable_index
    return held


def advance_commit_index(state: State) -> bool:
    """Commit the entries that a majority has, if the last one is from the current term (§5.4.2, Figure 8).

    Returns whether the commit index increased.
    """
    index = quorum.reached_by_majority(state.membership, match_indexes(state))
    if index <= state.commit_index or state.log.term_at(index) != state.current_term:
        return False
    counted = state.log.entries(state.commit_index + 1, index)
    if counted[0].term != state.current_term:  # `append` added only the entries of this term
        counted = [entry for entry in counted if entry.term == state.current_term]
    state.uncommitted_bytes -= data_bytes(counted)
    state.commit_index = index
    return True


def committed_in_own_term(state: State) -> bool:
    """Whether the leader has committed an entry from its term, and so knows which entries are committed (§8)."""
    return state.commit_index >= state.term_start_index


def active(state: State) -> set[str]:
    """This server and those that have replied recently."""
    heard = {
        node_id
        for node_id, progress in state.progress.items()
        if progress.last_heard_s >= state.now_s - reply_timeout_s(state, progress)
    }
    return heard | {state.config.node_id}


def reply_timeout_s(state: State, progress: Progress) -> float:
    """How long a follower may take to reply: an election timeout, which slow disks extend."""
    return state.config.election_timeout_s_max + SYNCS_IN_A_ROW * max(state.sync_s, progress.sync_s)
