"""Adapt a student's class to the Raft core's interface, so that it can run in the simulator and on real nodes."""

import math
from collections import deque
from typing import Any, assert_never

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core import messages as core
from raft_zmq.core.config import Config
from raft_zmq.core.interface import Role, Status, Uniform
from raft_zmq.core.membership import Member, Membership, decode, encode
from raft_zmq.core.ready import COMMITTED_ENTRIES_MAX, Accepted, ReadGranted, Ready, Rejected
from raft_zmq.core.stored import Stored
from raft_zmq.events import LogTruncated, MembershipChanged
from raftlab import learning
from raftlab.learning import Configuration, Entry, LearnerRaft, Message
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.attributes import has_all_attributes, role_name
from raftlab.learning.runtime.failure import expect
from raftlab.learning.runtime.log import StudentLog, to_core, to_student
from raftlab.learning.runtime.observer import StateObserver
from raftlab.learning.runtime.snapshots import Incoming, Outgoing
from raftlab.learning.runtime.voting import Voting
from raftlab.simulation.core.invariants import is_pre_vote

IDLE_S = 1.0  # interval between ticks while the class has no timer set

NewRaft = type[LearnerRaft]  # the class

# Experiment actions that require the built-in Raft. For a class, a server that lost its disk is a new member.
LACKS = frozenset(("lose_disk", "transfer_leadership"))


class Adapter:
    """One server. Implements `RaftCore` for the caller and `Node` for the student's class.

    The class handles one event at a time. After `save`, the next event waits until the disk has synced.
    """

    def __init__(
        self,
        new_raft: NewRaft,
        save_always: bool,
        config: Config,
        stored: Stored,
        uniform: Uniform,
        now_s: float,
        last_applied: int = 0,  # entries applied before the class started
    ) -> None:
        self._config = config
        self._save_always = save_always
        self._uniform = uniform
        self._now_s = now_s
        self._timer_s = math.inf
        self._heard_leader_s = -math.inf
        self._events: deque[inputs.CoreInput] = deque()  # queued until the disk has synced
        self._in_round = self._writing = False
        self._ready = Ready()
        self._saved = self._written = stored.hard_state
        self._handling: core.PeerMessage | None = None
        self._requests: dict[str, core.PeerMessage] = {}  # each server's last message; a class may reply to it later
        self._transfer = False  # the leader has asked this server to start an election (thesis 3.10)
        self._reads: dict[int, int] = {}  # ticket -> the entry to wait for; 0 if the class responds to the read
        self._incarnations = {config.node_id: config.incarnation}
        self._outgoing, self._incoming = Outgoing(), Incoming()
        self._last_applied = self._restored_index = max(last_applied, stored.snapshot_index)
        self._snapshot = _start_of_log(stored.snapshot_index, stored.snapshot_term, stored.snapshot_membership)

        log = _stored_log(stored, self._snapshot, from_snapshot=hasattr(new_raft, "on_snapshot"))
        members = next(each.command.members for each in reversed(log) if isinstance(each.command, Configuration))
        self.raft = new_raft.__new__(new_raft)
        self.log = StudentLog(self.raft, log, stored.snapshot_index)
        self._commit_index_before = 0  # before the current call
        self._acknowledged_term = 0  # of the latest successful AppendReply
        self._deleted_in_term: int | None = None  # when the class deleted entries, if it has not saved since
        self._led_term = -1  # the latest term in which the class was leader
        self._settled_commit_index = 0  # it does not depend on a pending write
        self.calling: tuple[str, tuple[Any, ...]] | None = None  # the current call and its arguments
        self._has_started = False
        self.raft.__init__(  # type: ignore[misc]  # it may already call this node
            config.node_id,
            [name for name in members if name != config.node_id],
            self,
            current_term=stored.hard_state.current_term,
            voted_for=stored.hard_state.voted_for or None,
            log=list(log),
        )
        self._has_started = True
        self._observer = StateObserver(config.node_id, self.raft)
        self._voting = Voting(self._observer)
        self._report_membership()

    # -- for the student's class: Node ---------------------------------------------------------------------------------

    def send(self, to: str, message: Message) -> None:
        """Send immediately, or after the sync if the class has a save pending."""
        if isinstance(self._handling, core.InstallSnapshot) and getattr(message, "success", False):
            self._acknowledged_term = message.term
            return  # the node replies to snapshot chunks
        if translate.is_refusal(message) and message.term == self.raft.current_term:
            self._save_term()

        waits = self._save_always or self._has_to_write()
        outbox = self._ready.messages_after_sync if waits else self._ready.messages
        if isinstance(message, learning.AppendEntries):
            message = translate.shortened(message, self._config.append_bytes_max)
        request = self._handling or self._requests.get(to)
        compacted = self.raft.log[0].index if translate.is_refusal(message) else 0
        translated = translate.outgoing(translate.checked(message), request, self._transfer, compacted)
        if isinstance(translated, core.AppendEntries):
            outbox[:] = [each for each in outbox if each[0] != to or not translate.repeats(translated, each[1])]
            if not waits:  # the follower may act on it at once
                announced = min(translated.leader_commit, self.raft.commit_index)
                self._settled_commit_index = max(self._settled_commit_index, announced)
        elif isinstance(translated, core.AppendReply) and translated.ok:
            self._acknowledged_term = translated.term
        elif isinstance(translated, core.VoteReply) and self.calling:
            if translated.granted and self._observer.is_void_vote(translated.term, to):
                return  # the term has its leader, and the disk keeps the real vote
            self._voting.replied(to, translated)
        elif is_pre_vote(translated) and self.calling:
            self._observer.pre_vote_requested()
        elif isinstance(translated, core.VoteRequest) and self.calling and self._has_yielded(translated.term):
            return  # it has waited in an outbox, and the disk no longer has the vote that it promises
        outbox.append((to, translated))

    def set_timer(self, seconds: float) -> None:
        self._timer_s = self._now_s + float(seconds)

    @property
    def now_s(self) -> float:
        """The time of the event being handled. Not visible to the student's class."""
        return self._now_s

    def random(self, low: float, high: float) -> float:
        return self._uniform(low, high)

    def save(self) -> None:
        """Add the changed state to the next write."""
        raft = self.raft
        if not (self._has_started or has_all_attributes(raft)):
            return

        vote = self._observer.binding_vote() if self._has_started else raft.voted_for
        self._saved = core.HardState(raft.current_term, vote or "")
        known = self.log.memberships[-1]
        removed = self.log.save()
        if removed:
            self._report_deletion(removed)
        if known != self.log.memberships[-1]:
            self._report_membership()

    def answer_read(self, read: int) -> None:
        """Grant a read at the current commit index."""
        if self._reads.pop(read, None) is not None:
            self._ready.reads.append(ReadGranted(read, max(self.raft.commit_index, self._restored_index)))

    def snapshot(self, to: str) -> None:
        """Send the next snapshot chunk, or resend the last one."""
        chunk = self._outgoing.send(to, self.raft.current_term, self._snapshot)
        self._ready.snapshot_sends.append((to, chunk))

    # -- for the caller: RaftCore --------------------------------------------------------------------------------------

    def step(self, now_s: float, item: inputs.CoreInput) -> None:
        """Let the class handle one event, now or after the sync."""
        self._now_s = max(self._now_s, now_s)
        if isinstance(item, inputs.SnapshotInstalled | inputs.SnapshotFailed | inputs.SnapshotWritten):
            self._handle(item)  # the disk has already changed
        else:
            self._events.append(item)
        self._handle_events()

    def has_ready(self) -> bool:
        return not self._in_round and (
            self._has_to_write() or self._commit_index() > self._last_applied or self._ready != Ready()
        )

    def ready(self) -> Ready:
        self._in_round = True
        self._writing = self._has_to_write()
        ready, self._ready = self._ready, Ready()
        if self._saved != self._written:
            ready.hard_state = self._written = self._saved
        ready.reset_log_to = ready.reset_log_to or self.log.pending_reset()
        ready.entries = self.log.begin_write()
        if self._leaders_commit_waits():
            # The commit takes effect in the next round, and so do the messages that announce it.
            self._ready.messages += ready.messages_after_sync
            ready.messages_after_sync = []
        last = min(self._commit_index(), self._last_applied + COMMITTED_ENTRIES_MAX)
        ready.committed = self.log.entries(self._last_applied + 1, last)
        self._last_applied = max(self._last_applied, last)
        for ticket in [ticket for ticket, index in self._reads.items() if 0 < index <= self._commit_index()]:
            ready.reads.append(ReadGranted(ticket, self._reads.pop(ticket)))
        return ready

    def advance(self, sync_s: float = 0.0) -> None:  # noqa: ARG002 - part of the interface
        """Record that the node has finished the round's work, and let the class handle the queued events."""
        self._in_round = self._writing = False
        self.log.end_write()
        self._handle_events()

    def wake_at_s(self) -> float:
        return min(self._timer_s, self._now_s + IDLE_S)

    def membership_at(self, index: int) -> Membership:
        return next(membership for at, membership in reversed(self.log.memberships) if at <= index)

    def status(self) -> Status:
        raft, membership = self.raft, self.log.memberships[-1][1]
        return Status(
            role=Role.LEADER if self._leaders_commit_waits() else self._observer.role,
            term=raft.current_term,
            voted_for=self._observer.voted_for,
            leader_id=self._observer.leader_id,
            membership=membership,
            bootstrap_id=membership.bootstrap_id,
            commit_index=self._commit_index(),
            last_applied=self._last_applied,
        )

    @property
    def follower_term(self) -> int:
        """The latest term in which the class was a follower. It tells the simulator that a candidate has given up."""
        return self._observer.follower_term

    # -- events --------------------------------------------------------------------------------------------------------

    def _has_yielded(self, term: int) -> bool:
        """Whether the class has given up its election in this term, and voted for a rival."""
        is_for_rival = self.raft.voted_for not in (None, self._config.node_id)
        return term == self.raft.current_term == self.follower_term and is_for_rival

    def _has_to_write(self) -> bool:
        return self._writing or self._saved != self._written or self.log.has_to_write()

    def _commit_index(self) -> int:
        """The class's commit index. For the class, `save` is done when it returns, so a commit may await its sync."""
        index = self.raft.commit_index
        if index != self._settled_commit_index and self._is_being_written(index):
            index = self._settled_commit_index
        return max(index, self._restored_index)

    def _is_being_written(self, index: int) -> bool:
        return self._has_to_write() and self.log.stable_index < index <= self.log.last_index

    def _leaders_commit_waits(self) -> bool:
        """Whether the class has led in this term, and has a commit that still waits for its sync.

        A leader may save, commit and step down in one call. It leads until that commit takes effect.
        """
        return self._led_term == self.raft.current_term and self._commit_index() < self.raft.commit_index

    def _save_committed_entries(self) -> None:
        """Save on behalf of the class if it has committed entries that it has not saved.

        A node applies only entries that are on its disk, but a class may commit on the others' copies alone. The commit
        does not wait for this write, so the simulator notices if it has counted an unsaved copy.
        """
        if self.raft.commit_index > self.log.saved_index and not self._acts_in_unsaved_term():
            self._settled_commit_index = self.raft.commit_index
            self.save()

    def _save_term(self) -> None:
        """Save on behalf of the class if its term is newer than the saved one.

        A class may leave a new term unsaved until it promises something, but no node sends a term that it could forget.
        """
        if self.raft.current_term > self._saved.current_term and not self._acts_in_unsaved_term():
            self.save()

    def _acts_in_unsaved_term(self) -> bool:
        """Whether the class leads, or has acknowledged entries, in a term that it has not saved.

        No correct class does that. Saving for such a class would hide its mistake from a crash.
        """
        led_term = self.raft.current_term if role_name(self.raft.role) == "leader" else 0
        return max(led_term, self._acknowledged_term) > self._saved.current_term

    def _handle_events(self) -> None:
        while self._events and not (self._has_to_write() or self._incoming.complete):
            self._handle(self._events.popleft())

    def _handle(self, item: inputs.CoreInput) -> None:
        match item:
            case inputs.Received(sender, incarnation, message):
                self._incarnations[sender] = incarnation
                is_reply = isinstance(message, core.VoteReply | core.AppendReply | core.SnapshotReply)
                if is_reply and self._lost_its_disk(sender):
                    return  # it must not count toward a quorum until an administrator removes and re-adds it
                self._handling = self._requests[sender] = message
                self._receive(sender, message)
                self._handling = None
            case inputs.Tick():
                if self._now_s >= self._timer_s:
                    self._timer_s = math.inf
                    self._call("on_timer")
            case inputs.Propose(ticket, commands):
                self._propose(ticket, commands)
            case inputs.Read(ticket):
                self._read(ticket)
            case inputs.ChangeMembership(ticket, voters, learners):
                self._propose(ticket, [self._changed(voters, learners)])
            case inputs.TransferLeadership(ticket):
                self._reject(ticket, "invalid", "this Raft does not support leadership transfer")
            case inputs.Bootstrap(ticket):
                self._reject(ticket, "already_formed", "this node already belongs to a cluster")
            case inputs.SnapshotGone(node_id):
                self._outgoing.forget(node_id)
            case inputs.SnapshotInstalled() | inputs.SnapshotFailed():
                self._snapshot_received(item)
            case inputs.SnapshotWritten():
                self._snapshot_written(item)
            case inputs.SetFirstCommand():
                pass  # a class starts its term as it likes
            case inputs.RaiseProtocolVersion() | inputs.SnapshotStored() | inputs.ReportUnreachable():
                pass  # Figure 2 has no equivalent
            case inputs.LogKept() | inputs.EntriesRead() | inputs.DiskReadsPaused():
                pass  # a class reports no `needs_from`, so the node keeps no compacted entries
            case inputs.DiskChanged() | inputs.MemoryChanged() | inputs.BacklogChanged():
                pass  # a class has no backpressure
            case _:
                assert_never(item)

    def _lost_its_disk(self, node_id: str) -> bool:
        member = self.log.memberships[-1][1].member(node_id)
        return member is not None and member.incarnation not in ("", self._incarnations[node_id])

    def _call(self, method: str, *arguments: Any) -> Any:
        """Call the class and report what it has changed."""
        self._commit_index_before = self.raft.commit_index
        self._settled_commit_index = self._commit_index()
        self.calling = (method, arguments)
        result = getattr(self.raft, method)(*arguments)
        self.calling = None
        if self._save_always:
            self.save()
        self._save_committed_entries()
        self._note_unsaved_deletion()
        self._ready.events += self._observer.changes(*arguments[-1:])
        self._ready.events += self._voting.refusals(self.log)
        if self._observer.role is Role.LEADER:
            self._led_term = self.raft.current_term
        if self._reads and self._observer.role is not Role.LEADER:
            for ticket in self._reads:
                self._reject(ticket, "not_leader")
            self._reads.clear()
        return result

    def _receive(self, sender: str, message: core.PeerMessage) -> None:
        match message:
            case core.VoteRequest() if message.pre_vote:
                self._reply_to_pre_vote(sender, message)
            case core.InstallSnapshot():
                self._receive_chunk(sender, message)
            case core.SnapshotReply():
                self._receive_snapshot_reply(sender, message)
            case core.TimeoutNow() if message.term == self.raft.current_term:
                self._transfer = True
                self._call("on_timer")
                self._transfer = False
            case core.Hello() if not message.has_data:
                self._save_term()
                self._reply(sender, core.Hello(term=self.raft.current_term, has_data=True))
            case core.AppendEntries() | core.AppendReply() | core.VoteRequest() | core.VoteReply():
                self._pass_on(sender, message)
            case core.TimeoutNow() | core.Hello() | core.JoinRequest() | core.MatchCheck():
                pass  # Figure 2 has no equivalent
            case _:
                assert_never(message)

    def _pass_on(self, sender: str, message: core.PeerMessage) -> None:
        """Pass the message to the class if it has an equivalent in Figure 2."""
        known = translate.incoming(message)
        if known is None:
            return
        if isinstance(message, core.VoteReply) and message.granted:
            self._observer.vote_received(sender, message.term)
        elif isinstance(message, core.VoteRequest):
            self._voting.asked(sender, message)
        elif isinstance(message, core.AppendEntries):
            self._observer.request_from_leader(sender, message.term)
        self._call("on_message", sender, known)
        if isinstance(message, core.AppendEntries):
            self._heard_leader(sender, message.term)

    def _heard_leader(self, sender: str, term: int) -> None:
        if term == self.raft.current_term:
            self._heard_leader_s = self._now_s
            self._ready.events += self._observer.heard_leader(sender)

    def _reply(self, to: str, message: core.PeerMessage) -> None:
        self._ready.messages_after_sync.append((to, message))

    def _report_deletion(self, removed: list[Entry]) -> None:
        first_index = removed[0].index
        term = self.raft.current_term
        # A class may save a deletion in a later term, whose leader has the entries. Their terms would then accuse it.
        is_of_this_term = self._deleted_in_term in (None, term)
        self._deleted_in_term = None
        event = LogTruncated(
            term=term,
            first_index=first_index,
            last_index=removed[-1].index,
            commit_index=self._commit_index_before,
            terms=core.term_starts(map(to_core, removed)) if is_of_this_term else (),
            leader_term=self.log.term_at(first_index) or 0,
        )
        self._ready.events.append(event)

    def _note_unsaved_deletion(self) -> None:
        if not self.log.has_unsaved_deletion():
            self._deleted_in_term = None
        elif self._deleted_in_term is None:
            self._deleted_in_term = self.raft.current_term

    def _reply_to_pre_vote(self, sender: str, request: core.VoteRequest) -> None:
        """Answer a pre-vote on behalf of the class, which does not implement pre-votes (thesis 9.6)."""
        heard_until_s = self._heard_leader_s + self._config.election_timeout_s_min
        has_leader = self._observer.role is Role.LEADER or self._now_s < heard_until_s
        reason = "leader" if has_leader else self._voting.reason(sender, request, self.log)
        if reason is not None:
            self._ready.events += self._voting.refused(sender, request, reason, self.log)

        granted = reason is None
        term = self.raft.current_term
        self._reply(sender, core.VoteReply(term=request.term if granted else term, granted=granted, pre_vote=True))

    # -- requests ------------------------------------------------------------------------------------------------------

    def _reject(self, ticket: int, reason: str, detail: str = "") -> None:
        self._ready.rejected.append(Rejected(ticket, reason, detail))

    def _propose(self, ticket: int, commands: list[Any]) -> None:
        first_index = self.log.last_index + 1
        for command in commands:
            if self._call("on_command", command) is False:
                is_leader = self._observer.role is Role.LEADER
                self._reject(ticket, "change_in_progress" if is_leader else "not_leader")
                return
        last = self.raft.log[-1]
        is_last = last.index == first_index + len(commands) - 1 and last.command == commands[-1]
        problem = "on_command did not return False, so the command must be the last entry of the log."
        expect(is_last, problem, decided="log")
        self._ready.accepted.append(Accepted(ticket, first_index, self.raft.current_term))

    def _read(self, ticket: int) -> None:
        """Pass a read to the class. If it has no `on_read`, serve the read by committing a no-op."""
        self._reads[ticket] = 0
        if getattr(self.raft, "on_read", None) is not None:
            self._call("on_read", ticket)
        elif self._call("on_command", b"") is not False:
            self._reads[ticket] = self.raft.log[-1].index

    def _changed(self, voters: tuple[Member, ...], learners: tuple[Member, ...]) -> Configuration:
        """The new configuration. A student's Raft has no learners, so new members become voters immediately."""
        known = self.log.memberships[-1][1]
        members = [*voters, *(member for member in learners if member.auto_promote)]
        bound = []
        for member in sorted(members, key=lambda member: member.node_id):
            recorded = known.member(member.node_id)
            incarnation = recorded.incarnation if recorded else self._incarnations.get(member.node_id, "")
            bound.append(msgspec.structs.replace(member, incarnation=member.incarnation or incarnation))
        return _configuration(msgspec.structs.replace(known, voters=tuple(bound), outgoing=(), learners=()))

    def _report_membership(self) -> None:
        index, membership = self.log.memberships[-1]
        voters = tuple(member.node_id for member in membership.voters)
        event = MembershipChanged(term=self.raft.current_term, index=index, voters=voters, outgoing=(), learners=())
        self._ready.events.append(event)

    # -- snapshots -----------------------------------------------------------------------------------------------------

    def _snapshot_written(self, written: inputs.SnapshotWritten) -> None:
        self._snapshot = _start_of_log(written.index, written.term, self.membership_at(written.index))
        self.log.snapshot_index = written.index
        if hasattr(self.raft, "on_snapshot"):
            self._call("on_snapshot", self._snapshot)

    def _receive_chunk(self, sender: str, chunk: core.InstallSnapshot) -> None:
        """Present each chunk to the class as a heartbeat, so that it checks the term and resets its timer."""
        start = self.raft.log[0]
        heartbeat = learning.AppendEntries(chunk.term, start.index, start.term, (), 0)
        self._observer.request_from_leader(sender, chunk.term)
        self._call("on_message", sender, heartbeat)
        if chunk.term != self.raft.current_term:
            return
        self._heard_leader(sender, chunk.term)
        self._save_term()
        known = self.log.term_at(chunk.last_index) == chunk.last_term or chunk.last_index <= self._commit_index()
        if known and self.log.saved_index < chunk.last_index and not self._acts_in_unsaved_term():
            self.save()  # the class may have put that off, but the node's reply acknowledges these entries
        if not known and self._incoming.receive(sender, chunk):
            self._ready.snapshot_chunks.append(chunk)
        if not self._incoming.complete:
            self._reply(sender, self._incoming.reply(chunk.term, chunk, installed=known))

    def _snapshot_received(self, item: inputs.SnapshotInstalled | inputs.SnapshotFailed) -> None:
        """End a snapshot transfer. If the node has installed the snapshot, tell the class and the leader."""
        chunk = self._incoming.end()
        if isinstance(item, inputs.SnapshotFailed):
            return
        self._snapshot = _start_of_log(chunk.last_index, chunk.last_term, decode(chunk.membership))
        self._last_applied = self._restored_index = chunk.last_index
        self.log = StudentLog(self.raft, [self._snapshot], chunk.last_index)
        self._ready.reset_log_to = (chunk.last_index, chunk.last_term)
        self._call("on_snapshot", self._snapshot)
        self._report_membership()
        if self._observer.leader_id:
            reply = self._incoming.reply(chunk.term, chunk, installed=True)
            self._reply(self._observer.leader_id, reply)

    def _receive_snapshot_reply(self, sender: str, reply: core.SnapshotReply) -> None:
        if reply.installed or reply.term > self.raft.current_term:
            self._outgoing.forget(sender)
            result = learning.AppendReply(reply.term, reply.installed, reply.last_index)
            self._call("on_message", sender, result)
        elif self._observer.role is Role.LEADER and self._outgoing.acknowledged(sender, reply):
            self.snapshot(sender)


def _configuration(membership: Membership) -> Configuration:
    """The configuration as a student's class sees it."""
    return Configuration(membership.node_ids(), encode(membership))


def _start_of_log(index: int, term: int, membership: Membership) -> Entry:
    """The sentinel at log[0], such as the last entry in a snapshot. It carries the configuration."""
    return Entry(index, term, _configuration(membership))


def _stored_log(stored: Stored, snapshot: Entry, from_snapshot: bool) -> list[Entry]:
    """The stored log. A class that supports snapshots gets only the latest snapshot and the entries after it."""
    if not stored.entries:
        return [snapshot]
    start = Entry(stored.entries[0].index - 1, stored.start_term, snapshot.command)
    log = [start, *map(to_student, stored.entries)]
    if from_snapshot and snapshot.index > start.index:
        return [snapshot, *log[snapshot.index - start.index + 1 :]]
    return log
