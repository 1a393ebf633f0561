"""A single server that runs an MIT solution, with the same interface as `Solo`.

Scenarios send requests and replies as separate messages. Here, a request calls a handler, and a reply completes a call
that the server has made.
"""

from collections.abc import Callable, Set
from functools import partial
from typing import Any, assert_never

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, Message, RequestVote, VoteReply
from raftlab.learning.lessons.mit.applying import check_order
from raftlab.learning.lessons.mit.dialect import Dialect, command_of, index_of, readdressed
from raftlab.learning.lessons.mit.known_state import KnownState
from raftlab.learning.lessons.mit.peers import PendingRpc, RequiredReply, SimulatedPeers, index_of_server
from raftlab.learning.lessons.mit.probes import Probes, unreachable
from raftlab.learning.lessons.mit.request_kinds import RequestKind, kinds_of
from raftlab.learning.lessons.mit.simulation import (
    EMPTY,
    AppliedCommand,
    Body,
    Called,
    DiskReported,
    Event,
    GoSimulation,
    Lines,
    Persister,
    Replied,
    Restored,
    Started,
    StateChanged,
)
from raftlab.learning.lessons.mit.wording import NEVER_SENT, PERSIST, deadlock
from raftlab.learning.lessons.solo import (
    COPY_S,
    HEARTBEAT_S,
    LEADER,
    ME,
    MESSAGE_S,
    REACTION_S,
    SAVES,
    Solo,
    append,
    show,
)
from raftlab.learning.runtime.failure import ExcusedError, ImpossibleCaseError, expect

SETTLE_S = 0.4  # until a committed entry is on the apply channel, even if the solution polls

Request = RequestVote | AppendEntries


class MitSolo(Solo):
    """The server n1. `raft` is a KnownState inferred from its messages, since its fields are private."""

    raft: Any
    tick_s = HEARTBEAT_S  # any change may wait for the solution's ticker

    def __init__(
        self,
        new_simulation: Callable[[], GoSimulation],
        dialect: Dialect,
        *,
        checks_disk: bool,
        withheld: Set[RequestKind] = frozenset(),
    ) -> None:
        super().__init__(KnownState, save_always=True, starts_timer=False)  # type: ignore[arg-type]
        self._new_simulation = new_simulation
        self._dialect = dialect
        self._checks_disk = checks_disk
        self._withheld = withheld  # a case that needs such a request is skipped
        self.received_kinds: set[RequestKind] = set()
        self.simulation = new_simulation()
        self.lines: Lines = []  # the solution's lines that sent the last message
        self._peers = SimulatedPeers(self.followers)
        self._handling: tuple[str, Request | None] | None = None  # the sender, and the request if Figure 2 has it
        self._heard_leader_s = -HEARTBEAT_S
        self._is_before_log = False  # whether the last request began before the server's snapshot
        self._lacked: Entry | None = None  # the last entry of an installed snapshot, if the log did not have it
        self._last_index_before = 0  # when that snapshot arrived
        self.last_reply: Body = {}
        self._started: list[Started] = []
        self._last_applied = 0
        self._shown: set[str] = set()  # events since the scenario's last step, so that heartbeats appear once

    # -- the initial state ---------------------------------------------------------------------------------------------

    def start(
        self, *terms: int, term: int = 0, voted_for: str | None = None, servers: int = 3, snapshot: int = 0
    ) -> None:
        """Start the server with one entry per given term, and with this term, vote and snapshot.

        A solution's disk format is private, so the server gets into this state through RPCs.
        """
        super().start(*terms, term=term, voted_for=voted_for, servers=servers, snapshot=snapshot)
        self.events = [Text("n1 starts in term 0 with an empty log")]
        checks_disk = self._checks_disk
        self._checks_disk = False

        self._servers = servers
        self._probes = Probes(self._new_simulation(), self._dialect, servers)
        self._instance = self.simulation.make(0, servers)
        self._take_events()

        term = max([term, *terms])
        if terms:
            self._request(LEADER, append(terms[-1], (0, 0), *terms))
        if snapshot:
            self.node_has_snapshot(Entry(snapshot, terms[snapshot - 1]))
        self._reach_term(term, voted_for)
        if voted_for == ME:
            term = max(term, self.raft.current_term)  # its election may have skipped terms

        found = (self.raft.current_term, self.raft.log[-1].index, self.raft.log[0].index)
        if found != (term, len(terms), snapshot) or voted_for not in (None, self.raft.voted_for):
            raise unreachable()

        self.sent = []
        self.lines = []
        self.handler = []
        self._checks_disk = checks_disk

    def _reach_term(self, term: int, voted_for: str | None) -> None:
        if voted_for == ME:
            self._reach_term(term - 1, None)
            self.time_out()
        elif voted_for:
            self._request(voted_for, RequestVote(term, self.raft.log[-1].index, self.raft.log[-1].term))
        elif term > self.raft.current_term:
            self._request("n3", RequestVote(term, 0, 0))

    def reboot(self, peers: list[str]) -> None:  # noqa: ARG002 - a solution's peers never change
        """Crash the server and start it from its Persister. Replies to its earlier calls are lost."""
        self.events.append(Text(t"crash {ME}"))
        self._instance = self.simulation.make(0, self._servers, self.simulation.kill(self._instance))
        self._peers.open = []
        self._last_applied = 0
        self.raft.candidate_term = -1
        self._take_events()

    # -- what the server does ------------------------------------------------------------------------------------------

    def _take_events(self) -> None:
        for event in self.simulation.take():
            self.has_saved |= event.disk != EMPTY
            self._see(event)

    def _see(self, event: Event) -> None:
        match event:
            case StateChanged():
                self.raft.see_state(event.term - self._dialect.first_term, event.is_leader, self._dialect.has_no_op)
            case Started():
                self._started.append(event)
            case Called():
                self._see_call(PendingRpc(event, self._dialect.decode(event)))
            case Replied():
                self._see_reply(event)
            case AppliedCommand() | Restored():
                check_order(ME, self._last_applied, event)
                self._last_applied = event.index
                self.raft.see_commit(index_of(event.command) if isinstance(event, AppliedCommand) else event.index)
                self._read_disk(event.disk)
            case DiskReported():
                pass
            case _:
                assert_never(event)

    def _see_call(self, call: PendingRpc) -> None:
        self._peers.add(call)
        if call.request is None:
            self.snapshots.append(call.to)
            self._show(Text(t"n1 sends {call.event.method} to {call.to}"))
        else:
            self.raft.see_request(call.request)
            self._record(call.to, call.request, call.event)

    def _see_reply(self, event: Replied) -> None:
        assert self._handling is not None
        sender, request = self._handling
        self._handling = None
        self.handler = event.lines
        self.last_reply = event.reply
        if request is None:
            return

        rpc = self._dialect.vote if isinstance(request, RequestVote) else self._dialect.append
        term, is_positive = self._dialect.outcome(rpc.method, event.reply)
        if is_positive:
            self.raft.see_accepted(sender, request)

        if isinstance(request, AppendEntries):
            if request.term >= self.raft.candidate_term:
                self.raft.candidate_term = -1
            if is_positive:
                self._heard_leader_s = event.at_s
            verified = request.prev_log_index + len(request.entries)
            self._record(sender, AppendReply(term, is_positive, verified if is_positive else 0), event)
        else:
            self._record(sender, VoteReply(term, is_positive), event)

    def _record(self, to: str, message: Message, event: Called | Replied) -> None:
        self.sent.append((to, message))
        self._show(Text(t"n1 sends {_show(message)} to {to}"))
        self.lines = event.lines
        if isinstance(message, AppendEntries):
            self._check_previous(to, message)
        if self._checks_disk:
            self._read_disk(event.disk)
            self._check_saved(to, message)

    def _show(self, line: str) -> None:
        if line not in self._shown:
            self._shown.add(line)
            self.events.append(line)

    def _read_disk(self, disk: Persister) -> None:
        """Set `saved` to what the server would know after a crash at this moment."""
        if self._checks_disk:
            vote = self.raft.voted_for
            log = self.raft.log
            term, keeps_vote, last = self._probes.stored(disk, index_of_server(vote) if vote else 0)
            stored = [entry for entry in log if entry.index <= last.index] if self.raft.has(last) else [last]
            self.saved = (term, vote if keeps_vote else None, stored)

    # -- time ----------------------------------------------------------------------------------------------------------

    def wait(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        end_s = self.simulation.now_s + seconds
        while not until():
            if self.simulation.now_s >= end_s:
                return False
            if answer := self._peers.next_answer(self.raft):
                self.simulation.run(MESSAGE_S, until_event=False)
                self._answer(answer)
            else:
                self._idle(min(REACTION_S, end_s - self.simulation.now_s))
        return True

    def _idle(self, seconds: float) -> None:
        was_leader = self.raft.role == "leader"
        self.simulation.run(seconds)
        for call in self._peers.take_failed(self.simulation.now_s):
            self.simulation.reply(call.event, None)
        self._take_events()
        if was_leader and self.raft.role != "leader" and self._peers.is_majority_silent(self._servers):
            raise ExcusedError(
                Text("The leader steps down when it loses its quorum, which the thesis allows (section 6.2).")
            )

    # -- requests to the server ----------------------------------------------------------------------------------------

    def _deliver(self, sender: str, message: Message) -> None:
        self._shown.clear()
        if isinstance(message, VoteReply | AppendReply):
            self._deliver_reply(sender, message)
            return

        if isinstance(message, AppendEntries):
            self.received_kinds |= kinds_of(message, self.raft.terms())
            if self.received_kinds & self._withheld:
                raise ImpossibleCaseError(NEVER_SENT)

        self._is_before_log = isinstance(message, AppendEntries) and message.prev_log_index < self.raft.log[0].index
        committed = self.raft.commit_index
        self._request(sender, message)
        if isinstance(message, AppendEntries) and message.leader_commit > committed:
            self._keep_following(sender, message)

    def _request(self, sender: str, request: Request) -> None:
        self._show(Text(t"{sender} sends {show(request)}"))
        self._call_handler(sender, request, *self._dialect.encode(request, index_of_server(sender), 0))

        hears_leader = self.simulation.now_s < self._heard_leader_s + HEARTBEAT_S
        if isinstance(request, RequestVote) and self.raft.current_term < request.term and hears_leader:
            raise ExcusedError(
                Text("The server ignores candidates while it is hearing from a leader, which §6 allows.")
            )

    def _call_handler(self, sender: str, request: Request | None, method: str, args: Body) -> None:
        self._handling = (sender, request)
        self.simulation.request(self._instance, method, args)
        self._take_events()
        expect(self.wait(COPY_S, lambda: self._handling is None), deadlock(method, ME, COPY_S))

    def _keep_following(self, leader: str, request: AppendEntries) -> None:
        """Give the server time to apply entries. Repeating the request prevents an election, and changes nothing."""
        sent = list(self.sent)
        handler = self.handler

        for _ in range(round(SETTLE_S / REACTION_S)):
            self.wait(REACTION_S)
            if self.raft.commit_index > request.prev_log_index + len(request.entries):
                break  # if that is wrong, a panic on the next request would hide the cause
            self._request(leader, request)

        # The scenario checks the reaction to its own request.
        self.sent = sent
        self.handler = handler

    def command(self, command: bytes | Configuration = b"x") -> bool:  # noqa: ARG002 - a command names its entry
        self.sent = []
        self._started = []
        self._shown.clear()
        self.events.append(Text("a client sends a command to n1"))

        entry = Entry(self.raft.log[-1].index + 1, self.raft.current_term, b"x")
        self.simulation.start(self._instance, command_of(entry))
        self._take_events()
        expect(self.wait(COPY_S, lambda: self._started), deadlock("Start", ME, COPY_S))

        if self._started[0].is_leader and not self.raft.has(entry):
            self.raft.log.append(entry)
        return self._started[0].is_leader

    # -- replies to the server's calls ---------------------------------------------------------------------------------

    def _deliver_reply(self, sender: str, reply: VoteReply | AppendReply) -> None:
        """Deliver a scripted reply by completing the server's matching call.

        A call gets at most one reply, so a second one is dropped, as is one to a call that has already failed.
        """
        kind = RequestVote if isinstance(reply, VoteReply) else AppendEntries
        first_call_s = HEARTBEAT_S if self.raft.role == "leader" else 0.0
        if reply.term > self.raft.current_term:
            self._report_newer_term(sender, reply.term)
        elif isinstance(reply, AppendReply) and reply.success and reply.term == self.raft.current_term:
            self._acknowledge(sender, reply.term, reply.match_index)
        elif not self.wait(first_call_s, partial(self._peers.was_asked, sender, kind, reply.term)):
            raise _never_called()
        elif isinstance(reply, VoteReply) and (call := self._peers.newest(sender, kind, reply.term)):
            self._answer(RequiredReply(call, reply, rival_term=0 if reply.vote_granted else reply.term))

    def _report_newer_term(self, sender: str, term: int) -> None:
        """Reply to a call made in the current role, because a solution may ignore replies from an earlier role."""
        if self.raft.role == "follower" and not self._peers.was_asked(sender, RequestVote, self.raft.current_term):
            raise _never_called()

        leads = self.raft.role == "leader"
        newest = partial(self._peers.newest, sender, AppendEntries if leads else RequestVote, self.raft.current_term)
        self.wait(HEARTBEAT_S, newest)
        if (call := newest()) is None:
            raise unreachable()
        self._answer(
            RequiredReply(call, AppendReply(term, False) if leads else VoteReply(term, False), rival_term=term)
        )

    def acknowledge(self, peer: str, index: int) -> None:
        self.receive(peer, AppendReply(self.raft.current_term, True, index))

    def _acknowledge(self, peer: str, term: int, index: int) -> None:
        self._peers.store(peer, term, index)
        self._await_request(index, lambda: self._peers.has_reported(peer, term, index))
        self.wait(SETTLE_S)

    def delay_acknowledgment(self, peer: str, index: int) -> Callable[[], None]:
        def deliver() -> None:
            self._peers.add(answer.call)
            self._answer(answer)
            self.wait(SETTLE_S)

        call = self._take_call(peer, index)
        answer = RequiredReply(call, AppendReply(self.raft.current_term, True, index), self.raft.log[1:])
        return deliver

    def replicate_to(self, follower: MitSolo) -> None:
        """Have another server answer the request that carries the last entry. Each sees the other as n2."""
        call = self._take_call(LEADER, self.raft.log[-1].index)
        assert call.request is not None
        follower.receive(LEADER, call.request)
        self.simulation.reply(call.event, readdressed(follower.last_reply, index_of_server(LEADER), 0))
        self._take_events()

    def _take_call(self, peer: str, index: int) -> PendingRpc:
        """Wait for a call that ends at this index, and keep it from timing out."""

        def calls() -> list[PendingRpc]:
            return [call for call in self._peers.open if (call.to, call.last_index) == (peer, index)]

        self._await_request(index, calls)
        call = calls()[0]
        self._peers.open.remove(call)
        return call

    def _await_request(self, index: int, is_sent: Callable[[], object]) -> None:
        if not self.wait(COPY_S, is_sent):
            raise ExcusedError(Text(t"The leader never sends a request that ends at entry {index}."))

    def _answer(self, answer: RequiredReply) -> None:
        call = answer.call
        body = self._probes.reply(answer)
        if answer.reply is not None:
            self._show(Text(t"{call.to} sends {_show(answer.reply, names_entries=True)}"))
        else:
            self._show(Text(t"{call.to} acknowledges the snapshot"))

        self._peers.open.remove(call)
        self.simulation.reply(call.event, body)
        self._take_events()
        if answer.reply != AppendReply(self.raft.current_term, True, 0):  # such a heartbeat decides nothing
            self.lines = self.handler = call.event.lines

    # -- snapshots -----------------------------------------------------------------------------------------------------

    def node_has_snapshot(self, last: Entry) -> None:
        """The service takes a snapshot. Its commands must leave the Persister, but the last may stay as log[0]."""
        self.sent = []
        index = last.index
        commit = AppendEntries(self.raft.current_term, self.raft.log[-1].index, self.raft.log[-1].term, (), index)
        self._deliver(LEADER, commit)
        if self.raft.commit_index != index:
            raise unreachable()

        self.events.append(Text(t"the service calls Snapshot({index})"))
        self.simulation.snapshot(self._instance, index)
        self.handler = []
        self._keep_following(LEADER, commit)

        disk = self.simulation.disk(self._instance)
        covered = Entry(index - 1, self.raft.terms()[index - 2])
        if disk.snapshot and command_of(covered).encode() not in disk.state:
            self.raft.compact(last)

    def install(self, last: Entry) -> None:
        """Send the server a snapshot that ends with this entry, and check how it handles it.

        Only the solution can build its InstallSnapshot request, so a second instance acts as the leader.
        """
        leader = MitSolo(self._new_simulation, self._dialect, checks_disk=False)
        leader.start(*[last.term] * last.index, snapshot=last.index)
        leader.elect()
        leader.command()
        leader.follow(LEADER, terms=())
        if not leader.wait(COPY_S, lambda: LEADER in leader.snapshots):
            raise unreachable()
        call = next(call.event for call in leader._peers.open if call.request is None and call.to == LEADER)

        term = leader.raft.current_term
        has_last = self.raft.has(last)
        self._lacked = None if has_last else last
        self._last_index_before = self.raft.log[-1].index
        end = self.raft.log[-1] if has_last else last  # every kind of leader sends heartbeats for the end of its log
        if has_last:  # the snapshot arrives while the service is still applying earlier entries
            self._request(LEADER, AppendEntries(last.term, end.index, end.term, (), last.index - 1))
        self.events.append(Text(t"{LEADER} sends a snapshot up to entry {last.index} (term {last.term})"))
        self._call_handler(LEADER, None, call.method, readdressed(call.args, index_of_server(LEADER), 0))
        if has_last:  # only then, so that this failure does not hide a safety violation in the other cases
            self.is_now(Text(t"the message has term {term}"), current_term=term, role="follower")
        self._keep_following(LEADER, AppendEntries(term, end.index, end.term, (), 0))

        is_saved = has_last or self.simulation.disk(self._instance).snapshot
        problem = "n1 acknowledges the snapshot, but does not persist it."
        expect(is_saved, problem, rule=(SAVES[0], PERSIST), unsafe=True)
        self.raft.compact(last)

    # -- checks --------------------------------------------------------------------------------------------------------

    def replies(self, because: str, **fields: object) -> None:
        """Check the reply to the last message, ignoring the fields that a solution need not set.

        Figure 2 has no match_index in a reply, and lets a server reject a request that begins before its log.
        """
        fields.pop("match_index", None)
        if self._is_before_log:
            fields.pop("success", None)
        if fields.get("vote_granted"):
            fields.pop("term", None)  # the caller knows its own term, and only needs to learn of a higher one
        super().replies(because, **fields)

    def end_of_log(self) -> Entry:
        """The last entry, which a copy of the server reveals when its election timeout expires."""
        return self._probes.end_of_log(self.simulation, self._instance)

    def has_log(self, because: str, *terms: int) -> None:
        super().has_log(because, *terms)
        self._compare_end(because, self.end_of_log(), self.raft.log[-1])

    def ends_with_log(self, because: str, *allowed: list[int]) -> None:
        found = self._probes.next_election(self.simulation, self._instance)
        ends = [Entry(len(terms), terms[-1] if terms else 0) for terms in allowed]
        if found not in ends:
            self._compare_end(because, found, ends[0])

    def _compare_end(self, because: str, found: Entry, last: Entry) -> None:
        is_equal = (found.index, found.term) == (last.index, last.term)

        # A majority committed the snapshot without n1, and still rejects every candidate that lacks it. So n1 may
        # safely understate its log, and the leader's next entry replaces any conflicting ones.
        understates = last == self._lacked and (found.term, found.index) < (last.term, last.index)
        invents_entries = found.index > max(last.index, self._last_index_before)
        is_safe = understates and not invents_entries
        expect(
            is_equal,
            t"n1's log ends with entry {found.index} from term {found.term}; "
            t"expected entry {last.index} from term {last.term}, because {because}.",
            unsafe=not is_safe,
        )


def _never_called() -> ImpossibleCaseError:
    return ImpossibleCaseError(Text("With RPCs, a server cannot receive a reply to a call that it never made."))


def _show(message: Message, *, names_entries: bool = False) -> str:
    """Format a message, without a reply's match_index. `names_entries` adds the last entry that it acknowledges."""
    if not isinstance(message, AppendReply):
        return show(message)
    reply = f"AppendReply(term={message.term}, success={message.success})"
    if names_entries and message.success:
        return Text(t"{reply} for the entries up to {message.match_index}")
    return reply
