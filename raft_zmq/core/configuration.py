"""Membership changes by joint consensus (§6, thesis 4.3), with learners (thesis 4.2.1) and their promotion.

Every change of voters is joint. Changing one server at a time has known pitfalls, and takes several changes to replace
a member.
"""

from collections.abc import Iterable

import msgspec

from raft_zmq.core import broadcast, lag, quorum, rules, sending, transfer
from raft_zmq.core import membership as memberships
from raft_zmq.core.inputs import ChangeMembership
from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import EntryKind, TimeoutNow, VoteRequest
from raft_zmq.core.progress import Progress, ProgressState
from raft_zmq.core.ready import Accepted
from raft_zmq.core.state import RequestedChange, State


def track_members(state: State) -> None:
    """Track nextIndex and matchIndex for the other members, and for removed ones until they learn of it (rule 27)."""
    for node_id in state.membership.node_ids():
        if node_id not in state.progress and node_id != state.config.node_id:
            state.progress[node_id] = Progress(state.log.last_index + 1, state.now_s)


def inform_removed(state: State, sender: str, request: VoteRequest) -> None:
    """Tell a server that was down during its removal, and now requests votes, that it was removed (rule 27).

    If its term is higher, its reply would depose this leader.
    """
    harmless = request.pre_vote and request.term <= state.current_term + 1
    if state.role is Role.LEADER and harmless and sender not in state.progress:
        state.progress[sender] = Progress(state.log.last_index + 1, state.now_s)


def change_in_progress(state: State) -> bool:
    """Whether a membership change is in progress. Only one is allowed at a time (rule 12)."""
    requested = state.requested_change is not None
    return requested or state.membership.joint or state.membership_index > state.commit_index


def _must_wait(state: State) -> bool:
    """Whether the leader must postpone automatic membership changes (rule 12)."""
    return change_in_progress(state) or state.transfer is not None or not rules.committed_in_own_term(state)


def request(state: State, change: ChangeMembership) -> None:
    """Reject a membership change, or start it once a majority of the new voters is confirmed to be up (§6).

    A new voter may have failed since its last message. Without a majority, the change could neither be committed nor
    undone (rule 33).
    """
    state.read_token += 1  # replies to messages from now on contain it
    sending.send_heartbeats(state, state.progress)
    _start_or_wait(state, RequestedChange(change, state.read_token))


def continue_requested_change(state: State) -> None:
    """After a reply or at a heartbeat, check whether the requested change can start."""
    requested, state.requested_change = state.requested_change, None
    if requested is not None:
        _start_or_wait(state, requested)


def _start_or_wait(state: State, requested: RequestedChange) -> None:
    change = requested.change
    reason, detail = _reason_to_reject(state, change)
    if reason:
        state.reject(change.ticket, reason, detail)
    elif _lacks_majority(change.voters, _not_responding(state, change.voters, requested.read_token)):
        state.requested_change = requested
    else:
        index = _append_change(state, change.voters, change.learners)
        state.outbox.accepted.append(Accepted(change.ticket, index, state.current_term))


def _reason_to_reject(state: State, change: ChangeMembership) -> tuple[str, str]:
    """(reason, detail) of the rejection, or ("", "") if the change is allowed."""
    if state.role is not Role.LEADER:
        return "not_leader", ""
    if state.transfer is not None:
        return "transferring", "a leadership transfer is in progress; try again later"
    if not rules.committed_in_own_term(state):
        return "not_ready", "the new leader has not committed an entry yet; try again"
    if change_in_progress(state):
        return "change_in_progress", "another membership change is in progress; try again later"
    ids = [member.node_id for member in (*change.voters, *change.learners)]
    if not change.voters or len(set(ids)) != len(ids):
        return "invalid", "expected at least one voter and no duplicate servers; check the names"
    for member in change.voters:
        known = any(member.node_id == voter.node_id for voter in state.membership.voters)
        if not known and not caught_up(state, member.node_id):
            return "not_ready", f"{member.node_id} is not a caught-up learner; add it first, or wait for it to catch up"
    silent = _not_responding(state, change.voters)
    if _lacks_majority(change.voters, silent):
        names = ", ".join(silent)
        return "not_ready", (
            f"too few of the new voters are running, so the cluster would lose quorum. No reply from {names}; start "
            "or remove it first"
        )
    return "", ""


def _lacks_majority(voters: tuple[Member, ...], silent: list[str]) -> bool:
    return len(voters) - len(silent) < quorum.majority(len(voters))


def _not_responding(state: State, voters: tuple[Member, ...], read_token: int = 0) -> list[str]:
    """The voters that have lost their disk, or have not replied recently or with this `read_token` (rule 33)."""
    active = rules.active(state)
    responding = {
        node_id
        for node_id, progress in state.progress.items()
        if progress.incarnation and node_id in active and progress.read_token >= read_token
    }
    responding.add(state.config.node_id)
    return [member.node_id for member in voters if member.node_id not in responding or _has_new_disk(state, member)]


def caught_up(state: State, node_id: str) -> bool:
    """Whether a learner has nearly all committed entries, so that commits would not wait for its catch-up.

    Under load, a learner is always one message behind the commit index. It is therefore compared with the commit index
    of one or two heartbeats ago (thesis 4.2.1). One with a slow disk or link never gets that close while clients write,
    so it only needs to keep up.
    """
    progress = state.progress.get(node_id)
    return (
        progress is not None
        and progress.state is ProgressState.REPLICATE
        and (progress.match_index >= state.caught_up_index or lag.keeps_up(state, progress))
        and progress.incarnation != ""
    )


def _bind(state: State, members: Iterable[Member]) -> tuple[Member, ...]:
    """Fill in the incarnations that the request omits, and sort the members.

    A learner gets its current incarnation, even if the configuration has an older one. `caught_up` checked the data
    directory with this incarnation.
    """
    bound = []
    for member in members:
        progress = state.progress.get(member.node_id)
        found = progress.incarnation if progress is not None else ""
        recorded = state.membership.member(member.node_id) or member
        known = member.incarnation or recorded.incarnation
        is_learner = recorded in state.membership.learners
        incarnation = (found or known) if is_learner else (known or found)
        bound.append(msgspec.structs.replace(member, incarnation=incarnation))
    return tuple(sorted(bound, key=lambda member: member.node_id))


def _append_change(state: State, voters: Iterable[Member], learners: Iterable[Member]) -> int:
    """Append the new configuration, or a joint one if the voters change. Returns the entry's index."""
    voters, learners = _bind(state, voters), _bind(state, learners)
    outgoing = state.membership.voters if voters != state.membership.voters else ()
    return append(state, msgspec.structs.replace(state.membership, voters=voters, outgoing=outgoing, learners=learners))


def append(state: State, membership: Membership) -> int:
    """Append an entry with this configuration, and use it immediately. Returns the index of the entry."""
    index = rules.append(state, EntryKind.CONFIGURATION, [memberships.encode(membership)])
    broadcast.hurry(state)
    rules.use_membership(state, index, membership)
    track_members(state)
    return index


def committed(state: State) -> None:
    """After a commit, leave a committed joint configuration (rule 14) or finish the change (rule 27)."""
    index, membership = state.memberships[-1]
    if index > state.commit_index:
        return
    if membership.outgoing:
        append(state, msgspec.structs.replace(membership, outgoing=()))
        return
    if state.config.node_id not in [member.node_id for member in membership.voters]:
        sending.send_heartbeats(state, state.progress)  # with the new commit index, before this leader steps down
        if successor := transfer.most_up_to_date(state):  # the others then need not wait for a timeout (thesis 4.2.2)
            state.send(successor, TimeoutNow(term=state.current_term))
        rules.become_follower(state, state.current_term, "", reason="removed")


def _stop_tracking_removed(state: State) -> None:
    """Stop sending to removed servers that have the committed configuration, or that do not reply (rule 27)."""
    if state.membership_index > state.commit_index:
        return
    active = rules.active(state)
    for node_id in sorted(state.progress.keys() - set(state.membership.node_ids())):
        if state.progress[node_id].match_index >= state.membership_index:
            sending.send_heartbeats(state, [node_id])  # with the commit index
        elif node_id in active:
            continue
        del state.progress[node_id]


def tick(state: State) -> None:
    """At each heartbeat, check removed servers, and make the changes that had to wait."""
    continue_requested_change(state)
    _stop_tracking_removed(state)
    _apply_automatic_changes(state)


def _apply_automatic_changes(state: State) -> None:
    """Make the changes that need no request, if no other change is in progress.

    - A voter that lost its disk becomes a learner (rule 15).
    - A learner that has caught up becomes a voter.
    - An initial member that was not running when the cluster was created has its incarnation recorded.
    """
    if _must_wait(state):
        return
    membership, active = state.membership, rules.active(state)
    demoted = [member for member in membership.voters if _has_new_disk(state, member)]
    promoted = [
        member
        for member in membership.learners
        if member.auto_promote and member.node_id in active and caught_up(state, member.node_id)
    ]
    voters = _bind(state, {*membership.voters, *promoted} - {*demoted})
    if voters and voters != membership.voters:
        new_disks = [
            msgspec.structs.replace(member, incarnation=state.progress[member.node_id].incarnation, auto_promote=True)
            for member in demoted
        ]
        _append_change(state, voters, {*membership.learners, *new_disks} - {*promoted})


def raise_protocol_version(state: State, protocol_version: int) -> None:
    """Use a newer protocol version, unless another change is in progress. The caller retries the input."""
    if state.role is Role.LEADER and not _must_wait(state):
        append(state, msgspec.structs.replace(state.membership, protocol_version=protocol_version))
        rules.append_first_command(state)


def add_joining_server(state: State, member: Member) -> None:
    """Add a server that asked to join, as a learner. It is promoted when it has caught up."""
    if not _must_wait(state) and state.membership.member(member.node_id) is None:
        _append_change(state, state.membership.voters, (*state.membership.learners, member))


def _has_new_disk(state: State, member: Member) -> bool:
    progress = state.progress.get(member.node_id)
    return progress is not None and member.incarnation != "" and progress.incarnation not in ("", member.incarnation)
