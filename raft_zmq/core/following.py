"""A follower's side of replication: AppendEntries RPC (Figure 2, §5.3) and InstallSnapshot RPC (Figure 13, §7)."""

from raft_zmq.core import bootstrap, rules, witness
from raft_zmq.core import membership as memberships
from raft_zmq.core.interface import Role
from raft_zmq.core.messages import AppendEntries, AppendReply, Entry, InstallSnapshot, MatchCheck, SnapshotReply
from raft_zmq.core.state import SnapshotIn, State
from raft_zmq.events import CommittedEntryConflict, SyncedEntriesLost


def follow_leader(state: State, sender: str) -> None:
    """After a message from the leader of this term, follow it and restart the election timer (§5.2)."""
    if state.bootstrap is not None:
        bootstrap.give_up(state, f"{sender} already leads a cluster")
    if state.leader_id != sender or state.role is not Role.FOLLOWER:
        rules.become_follower(state, state.current_term, sender)
    state.heard_leader_s = state.waiting_since_s = state.now_s


def handle_append_entries(state: State, sender: str, request: AppendEntries) -> None:
    """Store the entries if the log matches the leader's before them (Figure 2, AppendEntries RPC, steps 2 to 5)."""
    follow_leader(state, sender)
    state.evidence.unanimous_term = request.unanimous_term
    if not witness.may_take_entries(state):
        if any(mark.term == request.term for mark in request.acknowledged):  # the leader commits without this disk
            _give_up_disk(state, witness.last_acknowledged(state, state.config.incarnation)[1])
        return
    if not request.entries:
        witness.store_when_idle(state)
    state.leader_sync_s = request.sync_ms / 1000
    state.leader_commit_index, state.leader_applied = request.leader_commit, request.leader_applied
    if state.is_installing:  # the log must not change, but the leader needs to know that this server is alive
        if not request.entries:
            _reply(state, sender, request, ok=True)
        return
    # Skip the entries that are already committed here, and compare the one before the rest.
    committed = state.commit_index - request.prev_log_index
    skipped = min(committed, len(request.entries)) if committed > 0 else 0
    index = request.prev_log_index + skipped
    term = request.entries[skipped - 1].term if skipped else request.prev_log_term
    if index > state.commit_index and state.log.term_at(index) != term:
        # Reply with a hint about where the logs may match, so that the leader can skip many entries (§5.3).
        hint = state.log.last_index_not_above(request.prev_log_index, request.prev_log_term)
        _reply(state, sender, request, ok=False, hint=hint)
    elif conflict := _conflict(state, index, term):
        state.report(conflict)
    else:
        _store(state, request.entries[skipped:])
        _reply_up_to(state, sender, request, request.prev_log_index + len(request.entries))


def _conflict(state: State, index: int, term: int) -> CommittedEntryConflict | None:
    """The proof that the leader's entry (index, term) is not the one that this server has committed, if there is any.

    A compacted entry has at most the term that the log starts with, because terms never decrease. Only entries of the
    leader's own term count toward a commit, so that bound exposes every entry whose acknowledgment could do harm.
    """
    if index > state.commit_index:
        return None
    own_term = state.log.term_at(index)
    if own_term is None:
        own_term = min(term, state.log.start_term)
    if own_term == term:
        return None
    return CommittedEntryConflict(term=state.current_term, index=index, own_term=own_term, leader_term=term)


def _store(state: State, entries: tuple[Entry, ...]) -> None:
    """Append new entries. Remove existing ones only if their terms differ (rule 3)."""
    log = state.log
    for position, entry in enumerate(entries):
        present_term = log.term_at(entry.index)
        if present_term == entry.term:
            continue
        if present_term is not None:
            rules.truncate(state, entry.index, entry.term)
        new = entries[position:]
        log.append(new)
        rules.adopt_configurations(state, new)
        return


def _reply_up_to(state: State, sender: str, request: AppendEntries, match_index: int) -> None:
    """Commit only entries that this request has verified (rule 4), and acknowledge them after the sync."""
    state.commit_index = max(state.commit_index, min(request.leader_commit, match_index))
    _reply(state, sender, request, ok=True, match_index=match_index)


def _reply(
    state: State,
    sender: str,
    request: AppendEntries | InstallSnapshot,
    ok: bool,
    match_index: int = 0,
    hint: tuple[int, int] = (0, 0),
) -> None:
    reply = AppendReply(
        term=state.current_term,
        ok=ok,
        match_index=match_index,
        prev_log_index=request.prev_log_index if type(request) is AppendEntries else 0,
        hint_index=hint[0],
        hint_term=hint[1],
        read_token=request.read_token,
        disk_full=state.disk_full,
        sync_ms=round(state.sync_s * 1000),
        memory=state.memory,
        installing=state.is_installing,
        window_bytes=state.window_bytes,
        backlog_full=state.backlog_full,
    )
    state.send_after_sync(sender, reply)


def handle_install_snapshot(state: State, sender: str, chunk: InstallSnapshot) -> None:
    """Receive one chunk of a snapshot, unless the log already has its last entry (Figure 13; rule 20)."""
    follow_leader(state, sender)
    if state.is_installing or not witness.may_take_entries(state):
        return
    last = (chunk.last_index, chunk.last_term)
    if conflict := _conflict(state, *last):
        state.report(conflict)
        return
    if chunk.last_index <= state.commit_index or state.log.term_at(chunk.last_index) == chunk.last_term:
        # The log already has all entries of the snapshot: keep it, and only advance the commit index.
        state.commit_index = max(state.commit_index, chunk.last_index)
        _snapshot_reply(state, sender, last, installed=True, read_token=chunk.read_token)
        return
    incoming = state.snapshot_in
    if incoming is None or (incoming.leader_id, incoming.last_index, incoming.last_term) != (sender, *last):
        incoming = state.snapshot_in = SnapshotIn(sender, *last, chunk.membership)
    if chunk.offset == incoming.next_offset:
        incoming.next_offset += len(chunk.data)
        incoming.complete = chunk.done
        state.outbox.snapshot_chunks.append(chunk)
    if incoming.complete:  # tell the leader now, because the installation may keep this server from replying
        _reply(state, sender, chunk, ok=True)
    else:
        _snapshot_reply(state, sender, last, next_offset=incoming.next_offset, read_token=chunk.read_token)


def _snapshot_reply(
    state: State, to: str, last: tuple[int, int], installed: bool = False, next_offset: int = 0, read_token: int = 0
) -> None:
    reply = SnapshotReply(
        term=state.current_term,
        last_index=last[0],
        last_term=last[1],
        next_offset=next_offset,
        installed=installed,
        read_token=read_token,
    )
    state.send_after_sync(to, reply)


def snapshot_installed(state: State, last_index: int) -> None:
    """Replace the log after the caller has restored the state machine from a snapshot (rule 20)."""
    incoming, state.snapshot_in = state.snapshot_in, None
    assert incoming is not None
    assert incoming.complete
    assert incoming.last_index == last_index > state.commit_index
    state.log.reset(incoming.last_index, incoming.last_term)
    state.commit_index = state.last_applied = incoming.last_index
    state.memberships = [(incoming.last_index, memberships.decode(incoming.membership))]
    rules.report_membership(state)
    state.outbox.reset_log_to = (incoming.last_index, incoming.last_term)
    if state.leader_id:
        _snapshot_reply(state, state.leader_id, state.outbox.reset_log_to, installed=True)


def check_match(state: State, message: MatchCheck) -> None:
    """Check whether the disk has lost entries that this server acknowledged (rule 34)."""
    if state.log.last_index < message.match_index:
        _give_up_disk(state, message.match_index)


def _give_up_disk(state: State, acknowledged_index: int) -> None:
    """Have the caller rejoin with an empty disk. The leader has all committed entries."""
    term, last_index = state.current_term, state.log.last_index
    state.report(SyncedEntriesLost(term=term, last_log_index=last_index, acknowledged_index=acknowledged_index))
