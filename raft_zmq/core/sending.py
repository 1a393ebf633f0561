"""Send entries, heartbeats and snapshots from the leader to its followers (Figure 2, Leaders; §5.3, §7).

`Progress.state` limits the in-flight messages to each follower (thesis 10.2.1):

- PROBE: one message with entries, until the follower's reply shows where the logs match.
- REPLICATE: up to `inflight_messages_max` messages and `inflight_bytes_max` bytes, or the follower's window if smaller.
  The window is also smaller while the follower is catching up.
- SNAPSHOT: one chunk.

Heartbeats do not count. They show when a follower is responsive again, and only then does the leader retransmit a lost
message.
"""

from collections.abc import Iterable, Iterator

from raft_zmq.core import backpressure, reads, rules
from raft_zmq.core import membership as memberships
from raft_zmq.core.config import KEPT_LOGS
from raft_zmq.core.interface import Follower
from raft_zmq.core.messages import AppendEntries, Entry, InstallSnapshot, MemoryLevel, data_bytes
from raft_zmq.core.progress import Progress, ProgressState
from raft_zmq.core.state import State
from raft_zmq.events import SnapshotSendStarted


def send_appends(state: State) -> None:
    """Send new entries to every follower, within its limits.

    Followers that need the same entries get the same message object, so that the caller can encode it once.
    """
    made: dict[int, AppendEntries] = {}  # by the index of the first entry
    last_index = state.log.last_index
    for node_id, progress in state.progress.items():
        while progress.next_index <= last_index and _can_send_to(state, node_id, progress):
            _send_next(state, node_id, progress, made)


def can_send(state: State) -> bool:
    """Whether `send_appends` would send anything."""
    last_index = state.log.last_index
    for node_id, progress in state.progress.items():  # `any` is slower, and this runs several times in each turn
        if progress.next_index <= last_index and _can_send_to(state, node_id, progress):
            return True
    return False


def _can_send_to(state: State, node_id: str, progress: Progress) -> bool:
    bytes_max = state.config.inflight_bytes_max
    if progress.catching_up:
        bytes_max = min(bytes_max, backpressure.WINDOW_BYTES)
    has_window = progress.can_send(state.config.inflight_messages_max, bytes_max)
    return has_window and backpressure.may_send_to(state, node_id, progress)


def confirm_reads(state: State) -> None:
    """Send the newest read token to the followers that completed the last round (§8, rule 18).

    If one of them fails, the reads wait for the next heartbeat, which sends the token to all followers.
    """
    receivers = [
        node_id
        for node_id, progress in state.progress.items()
        if progress.confirms_reads and progress.sent_read_token < state.read_token
    ]
    send_heartbeats(state, receivers)


def send_due_heartbeats(state: State) -> None:
    """Send heartbeats to all followers (Figure 2), and retransmit lost messages."""
    interval_s = state.config.heartbeat_interval_s
    if state.config.lease_reads and rules.committed_in_own_term(state):
        reads.begin_round(state)  # to extend the lease
    state.heartbeat_due_s = state.now_s + interval_s
    state.caught_up_index, state.commit_index_at_heartbeat = state.commit_index_at_heartbeat, state.commit_index
    for progress in state.progress.values():
        retry_s = state.config.election_timeout_s_max if progress.state is ProgressState.SNAPSHOT else interval_s
        is_overdue = state.now_s - progress.waiting_since_s >= retry_s and not progress.installing
        if is_overdue and progress.last_heard_s > progress.waiting_since_s:
            progress.waiting = False  # the follower replies to heartbeats, so the message or its reply was lost
    send_heartbeats(state, state.progress)


def send_heartbeats(state: State, node_ids: Iterable[str]) -> None:
    """Send an AppendEntries without entries to these followers now.

    If the leader has compacted the entries that a follower needs, prev_log_index is 0, which every log matches.
    """
    for node_id in node_ids:
        progress = state.progress[node_id]
        prev_log_index = 0 if progress.state is ProgressState.SNAPSHOT else progress.next_index - 1
        prev_log_term = state.log.term_at(prev_log_index)
        if prev_log_term is None:
            prev_log_index = prev_log_term = 0
            if progress.state is ProgressState.REPLICATE:
                # The follower did not reply, and the leader has compacted the entries that it needs: send a snapshot.
                progress.become_probe(progress.match_index + 1)
        _send_append(state, node_id, progress, _make_append(state, prev_log_index, prev_log_term, ()))


def _make_append(state: State, prev_log_index: int, prev_log_term: int, entries: tuple[Entry, ...]) -> AppendEntries:
    return AppendEntries(
        term=state.current_term,
        prev_log_index=prev_log_index,
        prev_log_term=prev_log_term,
        entries=entries,
        leader_commit=state.commit_index,
        read_token=state.read_token,
        sync_ms=round(state.sync_s * 1000),
    )


def _send_append(state: State, node_id: str, progress: Progress, message: AppendEntries) -> None:
    progress.sent_read_token = message.read_token
    state.send(node_id, message)


def _send_next(state: State, node_id: str, progress: Progress, made: dict[int, AppendEntries]) -> None:
    """Send the next entries, or a chunk of a snapshot if the entries were compacted (§7)."""
    if progress.state is ProgressState.SNAPSHOT:
        _send_chunk(state, node_id, progress)
        return
    prev_log_index = progress.next_index - 1
    prev_log_term = state.log.term_at(prev_log_index)
    if prev_log_term is None:
        begin_snapshot(state, node_id, progress)
        _send_chunk(state, node_id, progress)
        return
    message = made.get(progress.next_index)
    if message is None:
        entries = tuple(state.log.batch(progress.next_index, state.config.append_bytes_max))
        message = made[progress.next_index] = _make_append(state, prev_log_index, prev_log_term, entries)
    _send_append(state, node_id, progress, message)
    progress.sent_entries(message.entries[-1].index, data_bytes(message.entries), state.now_s)


def begin_snapshot(state: State, node_id: str, progress: Progress) -> None:
    """Start sending the newest snapshot to a follower (Figure 13)."""
    membership = rules.membership_at(state, state.log.snapshot_index)
    progress.become_snapshot(state.log.snapshot_index, state.log.snapshot_term, memberships.encode(membership))
    backpressure.begin_catch_up(state, progress)
    state.report(SnapshotSendStarted(term=state.current_term, to=node_id, index=progress.snapshot_index))


def offer_newer_snapshot(state: State) -> None:
    """Restart a snapshot transfer with the newest snapshot, if that is better for the follower.

    This is the case if the follower has no chunk of the old one yet, or if the leader has compacted the entries after
    the old one.
    """
    for node_id, progress in state.progress.items():
        if progress.state is ProgressState.SNAPSHOT and (
            not progress.first_index_needed() or state.log.term_at(progress.snapshot_index) is None
        ):
            begin_snapshot(state, node_id, progress)


def _send_chunk(state: State, node_id: str, progress: Progress) -> None:
    progress.waiting, progress.waiting_since_s = True, state.now_s
    chunk = InstallSnapshot(
        term=state.current_term,
        last_index=progress.snapshot_index,
        last_term=progress.snapshot_term,
        membership=progress.snapshot_membership,
        offset=progress.snapshot_offset,
        read_token=state.read_token,
    )
    state.outbox.snapshot_sends.append((node_id, chunk))


def first_index_for_snapshot_receivers(state: State, log_bytes: int, snapshot_bytes: int = 0) -> int:
    """The first entry to keep for followers receiving a snapshot or catching up after one; last_index + 1 if none.

    A follower that sets the pace throttles the clients, so the log grows only by a fraction of the snapshot's size and
    by the writes during the installation. Any other follower may still return, so it gets a smaller allowance. If
    memory is full, only a follower that is making progress gets one. A leader with a full disk keeps no entries for
    followers, because it cannot accept writes until it has compacted its log.
    """
    usual_bytes = KEPT_LOGS * state.config.snapshot_log_bytes
    paced_bytes = max(usual_bytes, KEPT_LOGS * snapshot_bytes, state.config.paced_log_bytes)

    def is_awaited(progress: Progress) -> bool:
        has_memory = state.memory is MemoryLevel.GOOD
        if backpressure.sets_the_pace(state, progress):
            return log_bytes <= paced_bytes and (has_memory or not backpressure.is_silent(state, progress))
        return log_bytes <= usual_bytes and has_memory

    wanted = [each.first_index_needed() for each in state.progress.values() if is_awaited(each) and not state.disk_full]
    return min((index for index in wanted if index >= state.log.first_index), default=state.log.last_index + 1)


def followers(state: State) -> Iterator[Follower]:
    """The leader's information about each follower, for `status`."""
    active_ids = rules.active(state)
    voters = {(member.node_id, member.incarnation) for member in state.membership.voters}
    for node_id, progress in state.progress.items():
        yield Follower(
            node_id=node_id,
            state=progress.state.value,
            match_index=progress.match_index,
            next_index=progress.next_index,
            active=node_id in active_ids,
            can_lead=node_id in active_ids and (node_id, progress.incarnation) in voters,
            disk_full=progress.disk_full,
            sync_s=progress.sync_s,
        )
