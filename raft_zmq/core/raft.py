"""The Raft state machine of one server. See the package docstring for usage."""

from collections.abc import Callable
from typing import Final, assert_never

import msgspec

from raft_zmq.core import (
    backpressure,
    bootstrap,
    broadcast,
    configuration,
    elections,
    following,
    inputs,
    lag,
    leading,
    reads,
    rules,
    sending,
    transfer,
    witness,
)
from raft_zmq.core.config import FULL_TRAILING_RATIO, Config
from raft_zmq.core.interface import Role, Status
from raft_zmq.core.log import RaftLog
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import (
    AppendEntries,
    AppendReply,
    Hello,
    InstallSnapshot,
    JoinRequest,
    MatchCheck,
    PeerMessage,
    SnapshotReply,
    TimeoutNow,
    VoteReply,
    VoteRequest,
)
from raft_zmq.core.ready import COMMITTED_ENTRIES_MAX, Ready
from raft_zmq.core.state import State
from raft_zmq.core.stored import Stored

SYNC_DECAY = 0.9  # decay of the maximum sync time, applied at each sync, so that one slow sync fades
SYNC_S_MAX = 3.0  # a longer sync is a disk outage, which says nothing about the next sync
_WITNESSING: Final = (AppendEntries, VoteRequest, VoteReply)


class Raft:
    """A `RaftCore`. It gets random numbers only from `uniform(low, high)`, and the time only from `step`."""

    def __init__(self, config: Config, stored: Stored, uniform: Callable[[float, float], float], now_s: float) -> None:
        self.state = State(config, stored, uniform, now_s)
        self._applying_up_to: int | None = None  # the last committed entry of the current Ready; None after `advance`
        rules.reset_election_timer(self.state)
        if self.state.membership.node_ids():
            rules.report_membership(self.state)
        witness.check_own_log(self.state)

    def step(self, now_s: float, item: inputs.CoreInput) -> None:
        """Process one input. Time never moves backward."""
        state = self.state
        before_s = state.now_s
        if now_s > before_s:
            state.now_s = now_s
        if state.config.lease_reads:
            reads.suspect_pause(state, before_s)
        match item:  # the first three are frequent, and patterns with arguments are slow
            case inputs.Received():
                if bootstrap.admit(state, item.sender, item.bootstrap_id, item.message):
                    self._learn_from(item)
                    self._receive(item.sender, item.incarnation, item.message)
            case inputs.Propose():
                leading.propose(state, item.ticket, item.commands, item.uses_reserve)
            case inputs.Read():
                reads.request(state, item.ticket)
            case inputs.Tick():
                self._tick()
            case inputs.Bootstrap():
                bootstrap.request(state, item)
            case inputs.ChangeMembership():
                configuration.request(state, item)
            case inputs.RaiseProtocolVersion(protocol_version):
                configuration.raise_protocol_version(state, protocol_version)
            case inputs.SetFirstCommand():
                state.first_command = item
            case inputs.TransferLeadership():
                transfer.request(state, item)
            case inputs.SnapshotWritten():
                self._snapshot_written(item)
            case inputs.LogKept(first_index):
                state.log.keep_from(first_index)
            case inputs.EntriesRead(node_id, entries):
                sending.send_read_entries(state, node_id, entries)
            case inputs.DiskReadsPaused(until_s, unsent):
                sending.pause_disk_reads(state, until_s, unsent)
            case inputs.SnapshotStored():
                state.log.compact_up_to(state.last_applied)  # they may not fit in memory alongside the new state
            case inputs.SnapshotInstalled(last_index):
                following.snapshot_installed(state, last_index)
            case inputs.SnapshotFailed():
                state.snapshot_in = None  # the next transfer starts from the beginning
            case inputs.SnapshotGone(node_id):
                leading.snapshot_gone(state, node_id)
            case inputs.DiskChanged() | inputs.MemoryChanged() | inputs.BacklogChanged():
                self._capacity_changed(item)
            case inputs.ReportUnreachable(node_id):
                leading.lost_connection(state, node_id)
            case _:
                assert_never(item)

    def has_ready(self) -> bool:
        if self._applying_up_to is not None:
            return False
        state = self.state
        return bool(
            any(msgspec.structs.astuple(state.outbox))
            or state.log.has_to_write()
            or (state.commit_index > state.last_applied and not state.is_installing)
            or self._vote_changed()
            or state.evidence.must_be_written
            or (state.role is Role.LEADER and (reads.can_begin_round(state) or sending.can_send(state)))
        )

    def ready(self) -> Ready:
        """Return the work to do now. Call `advance` when it is done; `step` may be called in between."""
        assert self._applying_up_to is None, "advance() must follow each ready()"
        state = self.state
        if state.role is Role.LEADER:
            if state.new_reads and reads.can_begin_round(state):
                reads.begin_round(state)
            sending.send_appends(state)
            if state.read_rounds:
                sending.confirm_reads(state)
            if backpressure.may_apply(state):
                state.outbox.full_memory = backpressure.needed_full_memory(state)
        ready, state.outbox = state.outbox, Ready()
        ready.entries = state.log.begin_write()
        vote_changed = self._vote_changed()
        if vote_changed:  # every message contains the term, which is not synced yet
            ready.messages_after_sync = ready.messages + ready.messages_after_sync
            ready.messages = []
        if vote_changed or ready.entries or state.evidence.must_be_written:  # a new commit index alone can wait
            ready.hard_state = state.written_hard_state = state.hard_state()
            state.evidence.written_s, state.evidence.must_be_written = state.now_s, False
        self._applying_up_to = state.last_applied
        if state.commit_index > state.last_applied and not state.is_installing:
            self._applying_up_to = min(state.commit_index, state.last_applied + COMMITTED_ENTRIES_MAX)
            ready.committed = state.log.entries(state.last_applied + 1, self._applying_up_to)
        return ready

    def advance(self, sync_s: float = 0.0) -> None:
        """Confirm that the work of the last Ready is done. The leader then counts its own copy (rule 2).

        `sync_s` is the duration of the sync; 0 if there was nothing to sync.
        """
        assert self._applying_up_to is not None, "ready() must come before advance()"
        state = self.state
        if sync_s:
            state.sync_s = min(max(sync_s, SYNC_DECAY * state.sync_s), SYNC_S_MAX)
        state.log.end_write()
        state.last_applied = max(state.last_applied, self._applying_up_to)
        self._applying_up_to = None
        if state.log.stable_index > state.commit_index and state.role is Role.LEADER:
            leading.commit(state)

    @property
    def log(self) -> RaftLog:
        return self.state.log

    def status(self) -> Status:
        state = self.state
        return Status(
            role=state.role,
            term=state.current_term,
            voted_for=state.voted_for,
            leader_id=state.leader_id,
            membership=state.membership,
            bootstrap_id=state.bootstrap_id,
            without_data=tuple(state.without_data),
            commit_index=state.commit_index,
            leader_commit_index=state.leader_commit_index,
            leader_applied=state.backlog_applied if state.role is Role.LEADER else state.leader_applied,
            last_applied=state.last_applied,
            transferring=state.transfer is not None,
            stale_data=witness.is_stale(state) and not state.leader_id,
            followers=tuple(sending.followers(state)),
        )

    def membership_at(self, index: int) -> Membership:
        return rules.membership_at(self.state, index)

    def wake_at_s(self) -> float:
        state = self.state
        if state.role is Role.LEADER:
            due_s = min(state.heartbeat_due_s, broadcast.wake_at_s(state))  # other deadlines can wait for a heartbeat
            if state.now_s < state.disk_reads_due_s < due_s:
                due_s = state.disk_reads_due_s
            return min(due_s, state.transfer.deadline_s) if state.transfer is not None else due_s
        if state.is_new:
            return min(state.hello_due_s, state.election_deadline_s)
        return state.election_deadline_s

    def _tick(self) -> None:
        state = self.state
        if state.role is Role.LEADER:
            if state.now_s >= state.heartbeat_due_s:
                lag.measure(state)
                configuration.tick(state)
                witness.record(state)
                witness.store_when_idle(state)
                sending.send_due_heartbeats(state)
            transfer.tick(state)
            if state.now_s >= state.quorum_due_s:
                leading.check_quorum(state)
            return
        if state.is_new and state.now_s >= state.hello_due_s:
            bootstrap.tick(state)
        if state.now_s >= state.election_deadline_s:
            if state.bootstrap and state.membership.voters:
                bootstrap.use_first_membership(state)  # members may have started or lost their disks since
            elections.election_timed_out(state)

    def _learn_from(self, received: inputs.Received) -> None:
        """Take the sender's evidence of what disks have acknowledged. It holds in any term of its cluster."""
        state, message = self.state, received.message
        if not isinstance(message, _WITNESSING) or message.acknowledged == state.evidence.acknowledged:
            return
        if received.bootstrap_id == state.bootstrap_id:
            witness.learn(state, message.acknowledged)

    def _receive(self, sender: str, incarnation: str, message: PeerMessage) -> None:
        """Apply the rules for terms (§5.1; rules 8 to 11), then handle the message."""
        state = self.state
        if isinstance(message, Hello):
            bootstrap.handle_hello(state, sender, incarnation, message)
            return
        if isinstance(message, JoinRequest):
            bootstrap.handle_join_request(state, sender, message)
            return
        if isinstance(message, VoteRequest) and self._ignores(message):
            elections.report_refusal(state, sender, message, "leader")
            configuration.inform_removed(state, sender, message)
            return
        if message.term > state.current_term:
            self._enter_newer_term(sender, message)
        elif message.term < state.current_term:
            self._reply_to_older_term(sender, message)
            return
        self._handle(sender, incarnation, message)

    def _ignores(self, request: VoteRequest) -> bool:
        """Whether to ignore a candidate, because there is a healthy leader (rule 11).

        With leases, this includes candidates of the current term. This server may have entered the term after the last
        message of the old leader, whose lease is valid only if this server does not vote (thesis 6.4.1).
        """
        lowest_term = self.state.current_term + (0 if self.state.config.lease_reads else 1)
        return request.term >= lowest_term and elections.protects_leader(self.state, request)

    def _enter_newer_term(self, sender: str, message: PeerMessage) -> None:
        """Enter a newer term, except for pre-votes, whose term has not started yet (rule 9)."""
        if isinstance(message, VoteRequest) and message.pre_vote:
            return
        if isinstance(message, VoteReply) and message.pre_vote and message.granted:
            return
        from_leader = isinstance(message, AppendEntries | InstallSnapshot)
        rules.become_follower(self.state, message.term, sender if from_leader else "")

    def _reply_to_older_term(self, sender: str, message: PeerMessage) -> None:
        """Reply with the current term. Otherwise, a server in a newer term could never rejoin the cluster (rule 10)."""
        term = self.state.current_term
        if isinstance(message, AppendEntries | InstallSnapshot):
            self.state.send_after_sync(sender, AppendReply(term=term, ok=False))
        elif isinstance(message, VoteRequest):
            elections.report_refusal(self.state, sender, message, "term")
            elections.reply_to_candidate(self.state, sender, term, granted=False, pre_vote=message.pre_vote)

    def _handle(self, sender: str, incarnation: str, message: PeerMessage) -> None:
        state = self.state
        match message:
            case AppendReply() if state.role is Role.LEADER:
                leading.handle_append_reply(state, sender, incarnation, message)
            case AppendEntries() if state.role is not Role.LEADER:
                following.handle_append_entries(state, sender, message)
            case VoteRequest():
                elections.handle_vote_request(state, sender, message)
            case VoteReply():
                elections.handle_vote_reply(state, sender, incarnation, message)
            case InstallSnapshot() if state.role is not Role.LEADER:
                following.handle_install_snapshot(state, sender, message)
            case SnapshotReply() if state.role is Role.LEADER:
                leading.handle_snapshot_reply(state, sender, incarnation, message)
            case MatchCheck():
                following.check_match(state, message)
            case TimeoutNow() if transfer.may_take_over(state):
                elections.become_candidate(state, transfer=True)
            case AppendReply() | AppendEntries() | InstallSnapshot() | SnapshotReply() | TimeoutNow():
                pass  # not meant for this role
            case Hello() | JoinRequest():
                pass  # `_receive` handles them, whatever their term
            case _:
                assert_never(message)

    def _snapshot_written(self, written: inputs.SnapshotWritten) -> None:
        """Compact the log, but keep some entries before the snapshot for followers that still need them (§7)."""
        state = self.state
        if written.index <= state.log.snapshot_index:
            return
        config = state.config
        keep_from = state.log.trailing_from(written.index, config.trailing_entries, config.trailing_bytes)
        state.log.compact(written.index, written.term, keep_from)
        rules.forget_before(state, written.index)
        self._drop_trailing_if_full()

    def _capacity_changed(self, item: inputs.DiskChanged | inputs.MemoryChanged | inputs.BacklogChanged) -> None:
        """Record the new state of the disk, memory or backlog. This server's next messages tell the others."""
        state = self.state
        match item:
            case inputs.DiskChanged(full):
                state.disk_full = full
            case inputs.MemoryChanged(level, window_bytes):
                state.memory, state.window_bytes = level, window_bytes
                self._drop_trailing_if_full()
            case inputs.BacklogChanged(applied_index, full):
                state.backlog_applied, state.backlog_full = applied_index, full

    def _drop_trailing_if_full(self) -> None:
        """If memory is full, drop the entries that the snapshot covers, except enough for a follower's restart.

        These entries are not worth rejecting writes for.
        """
        state, log = self.state, self.state.log
        if state.memory:
            bytes_max = state.window_bytes // FULL_TRAILING_RATIO
            log.compact_up_to(log.trailing_from(log.snapshot_index, state.config.trailing_entries, bytes_max) - 1)

    def _vote_changed(self) -> bool:
        state, written = self.state, self.state.written_hard_state
        return state.current_term != written.current_term or state.voted_for != written.voted_for
