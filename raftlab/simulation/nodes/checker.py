"""Check each promise of a real node at the moment it is made, long before a client could notice a broken one.

The invariants of the core's simulator run after every round, on the bytes that the disks have synced (durable.py).
Leases and reads are checked against what the other nodes have received, and states against a model (model.py). Tests
that recover or restore a cluster break these rules on purpose, so only seeds use this.
"""

import math
from collections.abc import Callable
from functools import partial
from typing import cast

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.config import Config
from raft_zmq.core.interface import Role, Status, Uniform
from raft_zmq.core.messages import AppendEntries, Entry, InstallSnapshot, VoteReply, VoteRequest
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import LogRead, Ready
from raft_zmq.core.stored import Stored
from raft_zmq.errors import InvariantError
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.log_cursor import LogCursor
from raft_zmq.storage.snapshot_file import SnapshotMeta, SnapshotReader
from raft_zmq.wire.client_messages import Write
from raftlab.base import rules
from raftlab.simulation.core.checker import CheckedServer, InvariantChecker
from raftlab.simulation.core.disk import CoreDisk
from raftlab.simulation.core.invariants import won_by_a_majority
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.simulation.nodes.disk import offline
from raftlab.simulation.nodes.durable import Durable
from raftlab.simulation.nodes.model import Model
from raftlab.simulation.nodes.node import SimulatedNode


class _NoValues:
    """A state machine that ignores its part of a snapshot."""

    apply = restore = staticmethod(lambda _: None)


class Checker:
    """Checks a cluster whose nodes have not started yet. `before_receive` sees each message that a core receives."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self.cluster = cluster
        self.rules = InvariantChecker()
        self.rules.ignored = cluster.ignored
        self.model = Model()
        self.before_receive: list[Callable[[SimulatedNode, inputs.Received], None]] = []
        self.disks: dict[tuple[str, str], Durable] = {}  # by node and incarnation
        self.heard_s: dict[tuple[str, int], float] = {}  # when a node last heard the leader of a term
        self.proposed_s: dict[tuple[int, int], float] = {}  # by index and term
        for node in cluster:
            node.new_core = partial(CheckedRaft, self, node)
            node.observers.append(self._observe)
            node.after_old_copy.append(self._forget_promises)

    def disk_of(self, node: SimulatedNode, incarnation: str) -> Durable:
        if (node.name, incarnation) not in self.disks:
            durable = Durable(node, incarnation, partial(self._check_snapshot, node.name))
            self.disks[node.name, incarnation] = node.disk.auditor = durable
            durable.read_on()
        return self.disks[node.name, incarnation]

    def check_end(self) -> None:
        """Check that every node matches the model and holds no request or byte count, once the clients have stopped."""
        for node in self.cluster:
            self.model.compare(node.name, node.replica, with_values=True)

        def is_idle(node: SimulatedNode) -> bool:
            if node.node is None or node.node.parts.admission.pending:
                return False
            return not cast(Raft, node.core).state.uncommitted_bytes

        def are_idle() -> bool:
            return all(map(is_idle, self.cluster))

        self.cluster.run_until(are_idle, "all requests to be answered, and no uncommitted bytes")

        for node in self.cluster:
            assert node.node is not None
            writes = node.node.parts.requests._writes  # noqa: SLF001
            if leaked_bytes := writes.turns.waiting_bytes or writes.window.used_bytes:
                raise InvariantError(f"{node.name} is idle, but counts {leaked_bytes} bytes of writes")

    def _forget_promises(self, node: SimulatedNode, incarnation: str) -> None:
        self.rules.disk_restored(node.name, cast(CoreDisk, self.disks[node.name, incarnation]))

    def _check_snapshot(self, name: str, snapshot: SnapshotReader) -> None:
        """Check sessions, locks and metadata. Comparing values is slow, so it waits until a node loads them."""
        meta = snapshot.meta
        replica = Replica(cast(StateMachine, _NoValues()))
        replica.restore(snapshot.chunks(), meta.membership)
        self.model.compare(f"{name}'s snapshot", replica, with_values=False)

        term = self.rules.seen.committed[meta.index - 1].entry_term
        membership = self.model.states[meta.index].membership
        expected = SnapshotMeta(meta.index, term or meta.term, membership)
        if meta != expected:
            raise violated(
                rules.STATE_SURVIVES_RESTARTS, f"{name} has a snapshot with {meta}, but the log says {expected}"
            )

    def _observe(self, node: SimulatedNode, event: events.Event) -> None:
        if isinstance(event, events.NodeStarted | events.SnapshotInstalled):
            self.model.compare(node.name, node.replica, with_values=True)
        if isinstance(event, events.SnapshotTaken | events.SnapshotInstalled):
            if cast(CheckedRaft, node.core).disk.snapshot.index < event.index:
                raise violated(
                    rules.STATE_SURVIVES_RESTARTS,
                    f"{node.name} relies on snapshot {event.index} before its directory was synced",
                )
        elif isinstance(event, events.FileDamaged) and not node.disk.damage:
            raise InvariantError(f"{node.name} reports damage to the intact file {event.file}: {event.reason}")
        elif isinstance(event, events.SyncedEntriesLost):
            cast(CheckedRaft, node.core).disk.is_given_up = True
        elif isinstance(event, events.BecameLeader):
            for other in self.cluster:
                if isinstance(core := other.core, CheckedRaft) and core.state.current_term < event.term:
                    core.check_lease_has_ended(node.name)


class CheckedRaft(Raft):
    """The core of one process. It is also the `CheckedServer` that the invariants read."""

    def __init__(
        self, checker: Checker, node: SimulatedNode, config: Config, stored: Stored, uniform: Uniform, now_s: float
    ) -> None:
        super().__init__(config, stored, uniform, now_s)
        self.node_id = node.name
        self.core = self
        self.disk = checker.disk_of(node, config.incarnation)
        self._checker = checker
        self._rules = checker.rules
        self._node = node
        self._server = cast(CheckedServer, self)

        self._round: Ready | None = None  # the current Ready, if it changes anything
        self._status: Status | None = None  # while the invariants run, which ask for it repeatedly
        self._checked: tuple[object, ...] = ()  # role, term and commit index in the last checked round
        self._lease_until_s = -math.inf  # on this node's clock, as is the next
        self._heard_s = now_s if config.lease_reads else -math.inf  # it may have extended a lease before it restarted
        self._reads_s: dict[int, float] = {}  # when each read without a lease arrived, by ticket
        self._replaced: set[int] = set()  # indexes in the current Ready at which a client waits for another command

        found = (stored.hard_state, (self.log.last_index, self.log.last_term))
        synced = (self.disk.hard_state, self.disk.last)
        if found != synced:
            raise violated(rules.STATE_SURVIVES_RESTARTS, f"{node.name} started with {found}, but has synced {synced}")
        self._rules.started(self._server, stored)

    def step(self, now_s: float, item: inputs.CoreInput) -> None:
        state = self.state
        last_index = self.state.log.last_index
        if type(item) is inputs.LogKept:
            self._check_log_is_kept(item.first_index or state.log.first_index)

        if isinstance(item, inputs.Received):
            self._step_message(now_s, item)
        else:
            super().step(now_s, item)

        if type(item) is inputs.Propose:
            for index in range(last_index + 1, state.log.last_index + 1):
                self._checker.proposed_s[index, state.current_term] = self._checker.cluster.now_s
        elif type(item) is inputs.Read:
            self._rules.read_asked(self.node_id, item.ticket)
            if now_s >= state.lease_until_s:
                self._reads_s[item.ticket] = self._checker.cluster.now_s

        if state.lease_until_s > self._lease_until_s:
            self._lease_until_s = state.lease_until_s
            # Until the lease ends, a majority must ignore candidates (thesis 6.4.1).
            since_s = self._true_s(state.lease_until_s)
            self._check_heard(since_s, state.config.election_timeout_s_min, "has a lease that is too long")
        if state.transfer is not None:
            self.check_lease_has_ended(state.transfer.target)

    def ready(self) -> Ready:
        ready = super().ready()
        state = self.state
        view = state.role, state.current_term, state.commit_index
        has_writes = ready.hard_state or ready.entries or ready.reset_log_to
        if has_writes or ready.committed or ready.events or ready.reads or view != self._checked:
            self._round = ready
            self._checked = view
            self._status = super().status()
            self._rules.round(self._server, ready)
            self._status = None
            self._rules.written(self._server, ready)

        for event in ready.events:
            if isinstance(event, events.BecamePreCandidate | events.BecameCandidate):
                self._check_voters_are_asked(ready)
        for read in ready.reads:
            self._check_heard(self._reads_s.pop(read.ticket, -math.inf), 0.0, "served a read without confirmation")

        model = self._checker.model
        for entry in ready.committed:
            if entry.index == model.index + 1:
                model.apply(entry, self._checker.proposed_s.get((entry.index, entry.term), 0.0))
            if self._awaited_command(entry.index) not in (None, entry.data):
                self._replaced.add(entry.index)
        return ready

    def advance(self, sync_s: float = 0.0) -> None:
        ready = self._round
        self._round = None
        if ready is not None:
            self._rules.synced(self._server, ready)
            if ready.entries and any(isinstance(event, events.LogTruncated) for event in ready.events):
                self._check_read_back(ready.entries[0])
            if ready.committed and self.state.role is Role.LEADER:
                self._checker.model.compare(self.node_id, self._node.replica, with_values=False)

        while self._replaced:
            index = self._replaced.pop()
            if self._awaited_command(index) is None:
                raise violated(
                    rules.ACKNOWLEDGED_WRITES,
                    f"{self.node_id} responded to a write with the result of another, entry {index}",
                )
        super().advance(sync_s)

    def status(self) -> Status:
        return self._status or super().status()

    def check_lease_has_ended(self, successor: str) -> None:
        if self._true_s(self.state.lease_until_s) > self._checker.cluster.now_s:
            raise violated(rules.READ_IS_FRESH, f"{successor} can become leader while {self.node_id} has a lease")

    def _awaited_command(self, index: int) -> bytes | None:
        pending = self._node.node.parts.requests._in_log.get(index) if self._node.node else None  # noqa: SLF001
        return pending.request.command if pending and isinstance(pending.request, Write) else None

    def _check_read_back(self, entry: Entry) -> None:
        """Read a new entry back from the segments, which also still hold the entry that it replaced.

        The check reads it directly, because few seeds have a follower that requests it.
        """
        assert self._node.node is not None
        segments = self._node.node.parts.storage.wal.segments
        cursor = LogCursor(offline(self._node.disk.files))
        wanted = LogRead("", entry.index, entry.index, entry.term, 1)

        found: tuple[Entry, ...] = ()
        while not found:
            found = cursor.read(segments, wanted, wanted.bytes_max)
        if found != (entry,):
            raise violated(
                rules.LOG_MATCHING, f"{self.node_id} would send the replaced entry {entry.index} from its disk"
            )

    def _check_log_is_kept(self, first_index: int) -> None:
        """Check that keeping the log only from `first_index` on drops no small backlog that a follower needs.

        With enough disk space, no limit in docs/reference/storage.md drops a backlog that fits into one window.
        """
        node = self._node.node
        disk = self._node.disk
        if node is None or disk.damage or disk.is_filled or disk.capacity_bytes < math.inf:
            return
        if rules.NEEDED_ENTRIES_ARE_KEPT.id in self._checker.cluster.ignored:
            return

        for follower in self.status().followers:
            is_dropped = 0 < follower.needs_from < first_index
            if (
                is_dropped
                and node.parts.storage.wal.bytes_from(follower.needs_from) <= self.state.config.inflight_bytes_max
            ):
                raise violated(
                    rules.NEEDED_ENTRIES_ARE_KEPT,
                    f"{self.node_id} drops entry {follower.needs_from}, which {follower.node_id} needs",
                )

    def _step_message(self, now_s: float, item: inputs.Received) -> None:
        checker = self._checker
        message = item.message
        for observe in checker.before_receive:
            observe(self._node, item)
        if (item.sender, item.incarnation) not in self._rules.before_old_copy:  # it may have lost what it promised
            disk = cast(CoreDisk, checker.disks[item.sender, item.incarnation])
            self._rules.sent(item.sender, self.node_id, message, disk)

        if isinstance(message, VoteRequest | VoteReply):
            self._step_vote(now_s, item)
            return
        if isinstance(message, AppendEntries | InstallSnapshot) and message.term >= self.state.current_term:
            checker.heard_s[self.node_id, message.term] = checker.cluster.now_s
            self._heard_s = now_s
        super().step(now_s, item)

    def _step_vote(self, now_s: float, item: inputs.Received) -> None:
        """Compare each reply to a candidate with Figure 2, and with rules 11 and 34."""
        before = self.status()
        replies = self.state.outbox.messages_after_sync
        request = item.message
        count = len(replies)
        super().step(now_s, item)
        self._rules.stepped(self._server, item, before)
        if not isinstance(request, VoteRequest) or len(replies) == count:
            return

        offered = (request.last_log_term, request.last_log_index)
        own = (self.log.last_term, self.log.last_index)
        is_newer = request.term > before.term
        is_free = request.term == before.term and not request.pre_vote and before.voted_for in ("", item.sender)
        granted = cast(VoteReply, replies[-1][1]).granted
        committed = max((mark.position for mark in self.state.evidence.acknowledged), default=(0, 0))
        if granted != ((is_newer or is_free) and offered >= max(own, committed)):
            raise InvariantError(
                f"{self.node_id} {'granted' if granted else 'rejected'} {item.sender}'s {request} in term "
                f"{before.term}, with the vote {before.voted_for!r} and the last (term, index) {own}"
            )

        has_leader = before.role is Role.LEADER or now_s < self._heard_s + self.state.config.election_timeout_s_min
        if granted and is_newer and has_leader and not request.transfer:
            raise InvariantError(f"{self.node_id} granted {item.sender}'s {request}, although it has a leader")

    def _check_voters_are_asked(self, ready: Ready) -> None:
        """Check that a candidate requests a vote from every voter.

        A joint configuration needs a majority of the old voters too (§6).
        """
        state = self.state
        messages = (*ready.messages, *ready.messages_after_sync)
        asked = {self.node_id, *(to for to, message in messages if isinstance(message, VoteRequest))}
        omitted = {member.node_id for member in (*state.membership.voters, *state.membership.outgoing)} - asked
        if omitted and state.role in (Role.PRE_CANDIDATE, Role.CANDIDATE):
            raise InvariantError(f"{self.node_id} started an election without asking {', '.join(sorted(omitted))}")

    def _check_heard(self, moment_s: float, before_s: float, problem: str) -> None:
        """Check that a majority heard from this leader at most `before_s`, on their clocks, before `moment_s`."""
        state = self.state
        cluster = self._checker.cluster
        if state.role is not Role.LEADER:
            return

        heard = []
        for node in cluster:
            heard_s = self._checker.heard_s.get((node.name, state.current_term), -math.inf)
            if node is self._node or heard_s + before_s / node.clock_rate >= moment_s:
                heard.append(node.name)

        recent = [membership for _, membership in state.memberships[-3:]]  # a change may have overtaken the replies
        lacks_majority = [any(won_by_a_majority(self.node_id, 0, membership, heard)) for membership in recent]
        if all(lacks_majority):  # the invariant yields its violations
            raise violated(
                rules.READ_IS_FRESH, f"{self.node_id} {problem}: only {', '.join(heard)} heard from it recently enough"
            )

    def _true_s(self, own_s: float) -> float:
        """Convert a time on this node's clock."""
        assert self._node.host is not None
        return self._checker.cluster.now_s + (own_s - self._node.host.now_s()) / self._node.clock_rate
