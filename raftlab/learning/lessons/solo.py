"""A single server under test. The scenario plays its peers and checks one rule of Figure 2 at a time."""

import math
import random
from collections import defaultdict, deque
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from raftlab.base.rules import PROMISE_IS_DURABLE
from raftlab.base.texts import Text, said
from raftlab.learning import (
    AppendEntries,
    AppendReply,
    Configuration,
    Entry,
    LearnerRaft,
    Message,
    RequestVote,
    VoteReply,
)
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.elections import rules_out_rivals
from raftlab.learning.lessons.checks.reads import EARLY_READ, UNCONFIRMED_READ
from raftlab.learning.lessons.checks.state import latest_members
from raftlab.learning.lessons.cluster import MESSAGES_PER_S_MAX, too_many_messages
from raftlab.learning.runtime import translate
from raftlab.learning.runtime.adapter import NewRaft
from raftlab.learning.runtime.failure import RuleBrokenError, SlowServerError, UnsafeCallError, expect, expect_progress
from raftlab.learning.runtime.program import Program
from raftlab.simulation.core.checker import ViolationError
from raftlab.simulation.core.invariants import is_pre_vote

ME = "n1"
LEADER = "n2"  # gives n1 its first entries, and its snapshots
MESSAGE_S = 0.001  # simulated message latency
REACTION_S = 0.05  # deadline for reacting to an event; shorter than any election timeout
HEARTBEAT_S = 0.5  # deadline for a leader's next messages
TIMER_S = 0.3  # default for a server that has not set a timer
ELECTION_S = 10.0  # deadline for a server without a leader to start an election
CALL_FAILS_S = 0.1  # until an unanswered RPC fails; an MIT solution may send its next heartbeat only afterwards
COPY_S = 3.0  # deadline for replicating a few entries, even if only heartbeats carry them
STALL_S = 10.0  # after that, until a slow leader counts as stalled
SHOWN_TERMS_MAX = 12  # in one event

# Rules that apply in every scenario, with their hints
REPLIES = (
    "Rules for Servers, Followers (§5.2): respond to requests from candidates and leaders.",
    "Reply even when you reject a request.",
)
SAVES = (
    "Figure 2, persistent state: a server persists its term, vote and entries before sending messages that depend on "
    "them.",
    PROMISE_IS_DURABLE.hint,
)


class ScriptError(Exception):
    """A scripted peer did what no real one could. This is a bug in the scenario, so it accuses no student."""


class ScriptedFollower:
    """A simulated peer that replicates n1's log and replies to every request."""

    def __init__(self, terms: Sequence[int]) -> None:
        self.terms = [0, *terms]  # by index

    def copy(self, request: AppendEntries) -> AppendReply:
        """Handle an AppendEntries request as Figure 2 specifies, and return the reply."""
        previous = request.prev_log_index
        if self.terms[previous : previous + 1] != [request.prev_log_term]:
            may_match = max(0, min(previous, len(self.terms)) - 1)
            return AppendReply(request.term, False, may_match, request.round)

        for entry in request.entries:
            if self.terms[entry.index : entry.index + 1] != [entry.term]:
                self.terms[entry.index :] = [entry.term]
        return AppendReply(request.term, True, previous + len(request.entries), request.round)

    def install(self, last: Entry) -> AppendReply:
        """Replace the log with a snapshot."""
        self.terms[:] = [last.term] * (last.index + 1)
        return AppendReply(last.term, True, last.index)


class Solo:
    """Runs the student's class as n1. Implements `Node` and records what the class does.

    Time passes only in `wait` and in the checks, because the rules do not say how often a class may use its timer.
    """

    tick_s = REACTION_S  # how long a follower may defer its reaction
    handler: Sequence[tuple[str, int]] = ()  # for MIT solutions: the lines that handled the last message

    def __init__(self, new_raft: NewRaft, *, save_always: bool, starts_timer: bool) -> None:
        self._new_raft = new_raft
        self._violations: list[ViolationError] = getattr(new_raft, "violations", [])  # see `RuleCheckingServer`
        self.violation: UnsafeCallError | None = None  # the first one; the scenario may have a better explanation
        self._starts_timer = starts_timer  # on behalf of the class; only lesson 1 penalizes a missing timer
        self._save_always = save_always  # otherwise, a message must wait for `save`
        self._random = random.Random(1)

        self._sender = self._received = ""
        self._now_s = 0.0
        self._timer_s = math.inf
        self.has_saved = False
        self._replies: deque[tuple[str, AppendReply | VoteReply]] = deque()  # from the peers
        # What each peer was sent in each term: the last index and the round of each AppendEntries or snapshot
        self._requests: dict[tuple[str, int], list[tuple[int, int]]] = defaultdict(list)
        self._asked_for_vote: set[tuple[str, int]] = set()  # peer and term
        self._terms_of_others: set[int] = set()  # in which a peer has sent AppendEntries
        self._won_term: int | None = None  # the last term in which `elect` made n1 the leader

        self.events: list[str] = []
        self.sent: list[tuple[str, Message]] = []  # since the scenario's last event
        self.requests_to: dict[str, list[AppendEntries]] = defaultdict(list)
        self._snapshot = Entry(0, 0)  # the last entry of the latest one
        self.method = "__init__"  # the method that handled the last event
        self.has_counted = False  # whether the scenario's last event was a reply without a newer term
        self.followers: dict[str, ScriptedFollower] = {}
        self.snapshots: list[str] = []  # followers for which the class has requested a snapshot
        self.completed_reads: list[int] = []
        self.raft: LearnerRaft
        self._correct_lines: dict[str, list[int]] = {}  # by the attribute they set

    def start(
        self, *terms: int, term: int = 0, voted_for: str | None = None, servers: int = 3, snapshot: int = 0
    ) -> None:
        """Start with one entry per given term. If `snapshot` is set, the log is compacted through that index."""
        names = tuple(f"n{number}" for number in range(1, servers + 1))
        log = [Entry(0, 0, Configuration(names, b"")), *_entries(1, terms)]
        if snapshot:
            log = [Entry(snapshot, terms[snapshot - 1], log[0].command), *log[snapshot + 1 :]]
        self._boot(list(names[1:]), max(term, log[-1].term), voted_for, log)

    def reboot(self, peers: list[str]) -> None:
        """Start again with the current term, vote and log. Only lesson 3 tests whether the class has saved them."""
        raft = self.raft
        self.events.append(Text(t"crash {ME}"))
        self._timer_s = math.inf
        self._boot(peers, raft.current_term, raft.voted_for, list(raft.log))

    def recover(self) -> None:
        """Crash, and start from the disk. It has what the class has saved, and the node's latest snapshot."""
        if self._save_always:
            self.save()
        term, voted_for, log = self.saved
        last = self._snapshot
        if last.index > log[0].index:
            has_last = any((entry.index, entry.term) == (last.index, last.term) for entry in log)
            log = [last, *(entry for entry in log if has_last and entry.index > last.index)]

        self.events.append(Text(t"crash {ME}"))
        self._timer_s = math.inf
        self._boot(sorted(latest_members(log) - {ME}), term, voted_for, list(log))

    @property
    def snapshot_index(self) -> int:
        return self._snapshot.index

    def _boot(self, peers: list[str], term: int, voted_for: str | None, log: list[Entry]) -> None:
        started = Text(t"n1 starts in term {term} with {_log(log)}")
        self.events.append(Text(t"{started}; it voted for {voted_for}") if voted_for else started)
        self.saved: tuple[int, str | None, list[Entry]] = (term, voted_for, list(log))
        if voted_for == ME:
            self._asked_for_vote |= {(peer, term) for peer in peers}

        self.raft = self._new_raft.__new__(self._new_raft)
        self.raft.__init__(  # type: ignore[misc]  # it may already call this node
            ME, peers, self, current_term=term, voted_for=voted_for, log=log
        )

        self._note_violation("__init__")

        given = {"role": "follower", "current_term": term, "voted_for": voted_for, "commit_index": log[0].index}
        self.trust(*(name for name, value in given.items() if self._has({name: value})))
        if self._starts_timer and self._timer_s == math.inf:
            self.set_timer(TIMER_S)

    def catches_up(self, terms: Sequence[int], term: int, *, has_leader: bool) -> bool:
        """Bring an empty server to this log and term through messages. Returns whether it got there.

        LEADER leads the term if the last entry is from it, or if `has_leader` is set. Otherwise, n3 is a candidate.
        """
        save_always = self._save_always
        self._save_always = True
        leader_term = terms[-1]

        if term > leader_term + 2:  # entries that it must forget: more of them, and from a later term
            doomed_terms = [leader_term + 1] * (len(terms) + 1)
            self._replicate("n3", append(leader_term + 1, (0, 0), *doomed_terms))
            leader_term += 2
        self._replicate(LEADER, append(leader_term, (0, 0), *terms))

        if has_leader:
            self._replicate(LEADER, append(term, (0, 0)))
        elif term > leader_term:
            self.grants_vote("n3", RequestVote(term, 0, 0))  # raises the term, but cannot win the vote
        self.save()

        self._save_always = save_always
        self.has_saved = False
        self.violation = None  # the scenarios that test these messages report it
        self.sent = []
        expected = {"role": "follower", "current_term": term, "voted_for": None, "commit_index": 0}
        self.trust(*expected, "log")
        return self._has(expected) and tuple(self.raft.log[1:]) == _entries(1, terms)

    def _replicate(self, leader: str, request: AppendEntries) -> None:
        """Wait for the reply, which a follower may send only after its next save."""
        self.receive(leader, request)
        self.wait(REACTION_S, lambda: self.messages(leader, AppendReply))

    def trust(self, *attributes: str) -> None:
        """Do not blame the lines that gave these attributes their current values."""
        self._correct_lines |= {name: self._lines(name) for name in attributes}

    # -- Node ----------------------------------------------------------------------------------------------------------

    def send(self, to: str, message: Message) -> None:
        """Record the message, and check that the state it depends on has been persisted."""
        message = translate.checked(message)
        self.sent.append((to, message))
        if isinstance(message, AppendEntries):
            self._check_previous(to, message)
            self.requests_to[to].append(message)
            self._requests[to, message.term].append((message.prev_log_index + len(message.entries), message.round))
            if to in self.followers:
                self._replies.append((to, self.followers[to].copy(message)))
        elif isinstance(message, RequestVote):
            self._asked_for_vote.add((to, message.term))

        if is_pre_vote(translate.outgoing(message, None, transfer=False)):
            self._replies.append((to, VoteReply(self.raft.current_term, False)))
        elif not self._save_always and message.term >= self.saved[0]:  # an older one has waited in an outbox
            self._check_saved(to, message)

    def set_timer(self, seconds: float) -> None:
        self._timer_s = self._now_s + seconds

    def random(self, low: float, high: float) -> float:
        return self._random.uniform(low, high)

    def save(self) -> None:
        self.has_saved = True
        self.saved = (self.raft.current_term, self.raft.voted_for, list(self.raft.log))

    def answer_read(self, read: int) -> None:
        self.completed_reads.append(read)

    def snapshot(self, to: str) -> None:
        """Record the recipient, which receives the snapshot immediately."""
        self.snapshots.append(to)
        self._requests[to, self.raft.current_term].append((self.raft.log[0].index, 0))
        if to in self.followers and self.raft.log[0].index:
            reply = self.followers[to].install(self.raft.log[0])
            self._replies.append((to, AppendReply(self.raft.current_term, True, reply.match_index)))

    def _check_previous(self, to: str, request: AppendEntries) -> None:
        """Check that prev_log_term matches the leader's own entry at prev_log_index."""
        log = self.raft.log
        index = request.prev_log_index
        position = index - log[0].index
        if request.term == self.raft.current_term and 0 <= position < len(log):  # a later leader may change the log
            term = log[position].term
            sent = request.prev_log_term
            expect(
                term == sent,
                t"n1 sends prev_log_term={sent} to {to}, but its entry {index} is from term {term}.",
                decided="sent",
                rule=advice.PREVIOUS_ENTRY,
                stalls=True,
            )

    def _check_saved(self, to: str, message: Message) -> None:
        """Check that the disk has everything that this message promises."""
        if translate.is_refusal(message):
            return

        check = partial(expect, decided="sent", rule=SAVES, unsafe=True)
        term, voted_for, log = self.saved
        problem = t"n1 sends term {message.term} to {to}, but its persisted term is {term}."
        check(message.term <= term, problem)

        vote = self._promised_vote(to, message)
        problem = (
            t"n1 votes for {vote}, but its persisted vote is {voted_for}. "
            t"After a crash, it could vote again in the same term."
        )
        check(vote in ("", voted_for), problem)

        acknowledged = message.match_index if isinstance(message, AppendReply) and message.success else 0
        if acknowledged <= self.snapshot_index:
            return  # the node has saved the snapshot
        problem = (
            t"n1 acknowledges entry {acknowledged}, but its on-disk log ends at entry {log[-1].index}. "
            t"A crash would lose the entry even though the leader counts this replica."
        )
        check(acknowledged <= log[-1].index, problem)

        start_index = max(log[0].index, self.raft.log[0].index)
        on_disk, in_memory = (
            [entry for entry in each if start_index < entry.index <= acknowledged] for each in (log, self.raft.log)
        )
        is_equal = on_disk == in_memory
        check(is_equal, t"n1 acknowledges entry {acknowledged}, but its on-disk log contains different entries.")

    def _promised_vote(self, to: str, message: Message) -> str:
        """The vote that this message promises, or "". While it waited in an outbox, the election may have ended."""
        if message.term in self._terms_of_others:
            return ""
        if isinstance(message, RequestVote) and message.term == self.saved[0]:
            has_yielded = self.raft.role == "follower" and self.raft.voted_for not in (None, ME)
            return "" if has_yielded else ME
        return to if isinstance(message, VoteReply) and message.vote_granted else ""

    # -- events --------------------------------------------------------------------------------------------------------

    def receive(self, sender: str, message: Message) -> None:
        self._sender = sender
        self._received = type(message).__name__
        self.sent = []
        self._deliver(sender, message)

    def _deliver(self, sender: str, message: Message) -> None:
        self._check_possible(sender, message)
        if isinstance(message, AppendEntries):
            self._terms_of_others.add(message.term)
        before = len(self.sent)
        self._handle(Text(t"{sender} sends {show(message)}"), "on_message", sender, message)
        if isinstance(message, VoteReply | AppendReply):
            replies = [each for _, each in self.sent[before:] if isinstance(each, VoteReply | AppendReply)]
            expect(
                not replies,
                t"n1 replies to a {type(message).__name__}. Replying to a reply causes an infinite loop of messages.",
                decided="sent",
                rule=advice.ONLY_REQUESTS,
                stalls=True,
            )

    def _check_possible(self, sender: str, message: Message) -> None:
        """Check that a real peer could send this message.

        In the current term, a peer acknowledges only what it was sent, and votes only once it is asked.
        """
        if message.term != self.raft.current_term:
            return

        if isinstance(message, AppendReply) and message.success and message.match_index > self._last_sent(sender):
            raise ScriptError(f"{sender} acknowledges entry {message.match_index}, which n1 never sent to it")
        if isinstance(message, VoteReply) and message.vote_granted:
            is_asked = self.wait(REACTION_S, lambda: (sender, message.term) in self._asked_for_vote)
            expect_progress(is_asked, t"n1 does not send RequestVote to {sender}.")

    def _last_sent(self, peer: str) -> int:
        """The highest index that n1's requests to this peer cover in the current term; -1 without a request."""
        return max((last for last, _ in self._requests[peer, self.raft.current_term]), default=-1)

    def command(self, command: bytes | Configuration = b"x") -> bool:
        self.sent = []
        what = "a command" if isinstance(command, bytes) else show(command)
        return self._handle(Text(t"a client sends {what} to n1"), "on_command", command) is not False

    def read(self, number: int) -> None:
        self.sent = []
        self._handle("a client sends a read to n1", "on_read", number)

    def node_has_snapshot(self, last: Entry) -> None:
        """The node takes a snapshot, after LEADER has committed its entries."""
        end = self.raft.log[-1]
        self._replicate(LEADER, append(self.raft.current_term, (end.index, end.term), commit=last.index))
        self.report_snapshot(last)

    def report_snapshot(self, last: Entry) -> None:
        problem = "Your class has no on_snapshot(last) method, so its log grows without bound."
        self.handles("snapshot", problem)
        self._snapshot = last
        self.sent = []
        self._handle(Text(t"n1 has a snapshot up to entry {last.index} (term {last.term})"), "on_snapshot", last)

    def install(self, last: Entry) -> None:
        """LEADER wins the next term and sends a snapshot. As on a node, the class first sees a heartbeat."""
        start = self.raft.log[0]
        term = last.term + 1
        self.grants_vote(LEADER, RequestVote(term, last.index, last.term))  # the snapshot must not erase this vote
        self._replicate(LEADER, append(term, (start.index, start.term)))
        self.report_snapshot(last)

    def grants_vote(self, candidate: str, request: RequestVote) -> bool:
        self.receive(candidate, request)
        self.wait(REACTION_S, lambda: self.messages(candidate, VoteReply))
        return any(reply.vote_granted for reply in self.messages(candidate, VoteReply))

    def _handle(self, event: str, method: str, *arguments: object) -> object:
        self.events.append(event)
        before = len(self.sent)
        self.method = method
        if arguments:
            reply = arguments[-1]
            self.has_counted = isinstance(reply, VoteReply | AppendReply) and reply.term <= self.raft.current_term

        result = self._call(method, *arguments)
        if len(self.sent) - before > MESSAGES_PER_S_MAX:
            raise too_many_messages()

        receivers: dict[str, list[str]] = {}
        for to, message in self.sent[before:]:
            receivers.setdefault(show(message), []).append(to)
        self.events += [Text(t"n1 sends {message} to {', '.join(names)}") for message, names in receivers.items()]
        self._note_violation(method)
        return result

    def _note_violation(self, method: str) -> None:
        """Keep the first violation that `RuleCheckingServer` has found, with the events and lines that led to it."""
        if self._violations and not self.violation:
            found = self._violations[0]
            self.violation = UnsafeCallError(said(found), found.rule, self.events)
            first_line = getattr(self.raft, "methods", {}).get(method)
            is_private_count = self.has_counted and found.rule.decided in ("role", "commit_index")
            if not is_private_count:  # any method may have corrupted that
                self.violation.lines = self._lines(found.rule.decided) or [*filter(None, [first_line])]
        self._violations.clear()

    def _call(self, method: str, *arguments: object) -> object:
        """Call the class. An unconfirmed read fails like a check of the scenario, which then adds its advice."""
        try:
            return getattr(self.raft, method)(*arguments)
        except ViolationError as error:
            if error.rule not in (UNCONFIRMED_READ, EARLY_READ):
                raise
            rule = (error.rule.text, error.rule.hint) if error.rule is EARLY_READ else None
            raise RuleBrokenError(error.violation.what, "response", rule, unsafe=True) from None

    # -- time ----------------------------------------------------------------------------------------------------------

    @property
    def now_s(self) -> float:
        return self._now_s

    def wait(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        """Advance time until the condition holds, and return whether it does. Followers reply immediately."""
        end_s = self._now_s + seconds
        while not until():
            if self._replies and self._now_s < end_s:
                self._now_s += MESSAGE_S
                self._deliver(*self._replies.popleft())
            elif self._timer_s <= end_s:
                self._now_s = max(self._timer_s, self._now_s + MESSAGE_S)
                self._timer_s = math.inf
                self._expire()
            else:
                self._now_s = end_s
                return False
        return True

    def _expire(self) -> None:
        """Call on_timer. If the call has no effect, leave it out of the event list."""
        before = (self.raft.role, self.raft.current_term, len(self.sent))
        self._handle("n1's timer expires", "on_timer")
        if before == (self.raft.role, self.raft.current_term, len(self.sent)):
            self.events.pop()

    def time_out(self) -> None:
        """Wait until the server requests votes in a new term, as it must without a leader."""
        term = self.raft.current_term
        self.sent = []

        def is_asked(peer: str) -> bool:
            return any(request.term > term for request in self.messages(peer, RequestVote))  # a pre-vote has term 0

        if self.wait(ELECTION_S, lambda: self.raft.current_term > term):
            self.wait(REACTION_S, lambda: all(map(is_asked, self.raft.peers)))

    def heartbeat(self) -> None:
        """Wait until the leader has sent AppendEntries to all peers."""
        self.sent = []
        self.wait(HEARTBEAT_S, lambda: all(self.messages(peer, AppendEntries) for peer in self.raft.peers))

    def follow(self, *names: str, terms: Sequence[int] | None = None) -> None:
        """Make these servers reply to the leader from now on. `terms` describes their logs (default: n1's log)."""
        own = [entry.term for entry in self.raft.log[1:]]
        for name in names:
            self.followers[name] = ScriptedFollower(own if terms is None else terms)

    def copies_log(self, name: str, otherwise: str, decided: str = "sent") -> None:
        """Check that this follower receives the leader's entire log."""
        terms = self.followers[name].terms

        def has_last_entry() -> bool:
            last = self.raft.log[-1]
            return terms[last.index :] == [last.term]

        self.gets_done(has_last_entry, otherwise, decided)

    def gets_done(self, condition: Callable[[], object], otherwise: str, decided: str = "") -> None:
        """Check that the leader finishes a task in time. It stalls if it goes on leading, but never finishes."""
        if self.wait(COPY_S, condition):
            return

        error = SlowServerError(otherwise, decided)
        error.lines = self._lines(decided)
        before = (list(self.events), self.method)
        error.stalls = not self.wait(STALL_S, condition) and self.raft.role == "leader"
        self.events, self.method = before
        raise error

    def elect(self) -> None:
        """Make the server leader, with votes from all peers."""
        self.time_out()
        with advice.checking(advice.WINS_ELECTION):
            for peer in self.raft.peers:
                if self.raft.role != "leader":
                    self.receive(peer, VoteReply(self.raft.current_term, True))
            self.is_now("all servers have voted for n1", role="leader")
        self._won_term = self.raft.current_term

    def lead(self, *peers: str) -> Solo:
        """Make the server a leader that has committed an entry from its own term."""
        self.elect()
        self.command()
        self.commit(*peers or self.raft.peers)
        return self

    def lead_again(self) -> int:
        """Let n3 depose this leader and give it an entry, and elect it again. Returns that entry's index.

        n3 may have committed the entry, but n1 does not know that.
        """
        last = self.raft.log[-1]
        term = self.raft.current_term + 1
        self._replicate("n3", append(term, (last.index, last.term), term, commit=last.index))
        inherited_index = self.raft.log[-1].index
        self.elect()
        return inherited_index

    def commit(self, *peers: str) -> None:
        """Have these followers acknowledge the whole log, and wait until the leader commits it."""
        last = self.raft.log[-1].index
        for peer in peers:
            self.acknowledge(peer, last)
        self.wait(HEARTBEAT_S, lambda: self.raft.commit_index >= last)

    def acknowledge(self, peer: str, index: int) -> None:
        """Acknowledge all entries through this index, once the leader has sent them."""
        self.delay_acknowledgment(peer, index)()

    def delay_acknowledgment(self, peer: str, index: int) -> Callable[[], None]:
        """Like `acknowledge`, but the last reply stays in the network until the result is called."""
        requests = self._requests[peer, self.raft.current_term]
        answered = 0
        end_s = self._now_s + COPY_S

        def has_new_request() -> bool:
            return len(requests) > answered

        while self._now_s < end_s and self.wait(end_s - self._now_s, has_new_request) and self._last_sent(peer) < index:
            stored = max(last for last, _ in requests[answered:])
            answered = len(requests)
            self._now_s += MESSAGE_S
            self.receive(peer, self._acknowledgment(peer, stored))  # a leader may wait for this before it sends more

        problem = t"n1 does not send entry {index} to {peer} within {COPY_S} s."
        expect_progress(self._last_sent(peer) >= index, problem, rule=advice.SENDS_ENTRIES)
        return partial(self.receive, peer, self._acknowledgment(peer, index))

    def _acknowledgment(self, peer: str, index: int) -> AppendReply:
        """Build the peer's successful reply for the entries through this index.

        Echo the round of the latest request that this index covers, because a leader may look its request up.
        """
        rounds = (round_ for last, round_ in reversed(self._requests[peer, self.raft.current_term]) if last <= index)
        return AppendReply(self.raft.current_term, True, index, next(rounds, 0))

    # -- checks --------------------------------------------------------------------------------------------------------

    def handles(self, event: str, otherwise: str) -> None:
        """Check that the server supports an optional event. A program must declare that, so a method is not enough."""
        problem = Text(advice.UNDECLARED_EVENT, event=event) if self._uses_json() else otherwise
        expect(hasattr(self.raft, f"on_{event}"), problem)

    def missing_entry(self, problem: str) -> str:
        """Add the usual cause in other languages to the description of a log that is too short."""
        return Text(t"{problem} {advice.UNREPORTED_ENTRY}") if self._uses_json() else problem

    def _uses_json(self) -> bool:
        return isinstance(self.raft, Program) and not self.raft.methods

    def messages(self, to: str, kind: Any) -> list[Any]:
        """The messages of this type sent to a server since the last event."""
        return [message for receiver, message in self.sent if receiver == to and isinstance(message, kind)]

    def message(self, to: str, kind: type[Any]) -> Any:
        """The latest such message, waiting briefly for one if necessary."""
        self.wait(self._reaction_s(), lambda: self.messages(to, kind))
        found = self.messages(to, kind)
        expect_progress(found, t"n1 does not send {kind.__name__} to {to}.")
        return found[-1]

    def replies(self, because: str, **fields: object) -> None:
        """Check the reply to the last message."""
        self.wait(REACTION_S, lambda: self.messages(self._sender, VoteReply | AppendReply))
        replies = self.messages(self._sender, VoteReply | AppendReply)
        problem = t"n1 does not call node.send to reply to the {self._received} from {self._sender}."
        expect_progress(replies, problem, rule=REPLIES)

        for name, expected in fields.items():
            found = getattr(replies[-1], name)
            unsafe = self._is_unsafe(name, found, expected)
            if found != expected:
                raise _error(
                    Text(t"n1 replies {name}={found}; expected {expected}, because {because}."), "sent", unsafe=unsafe
                )

    def refuses_vote(self, because: str) -> None:
        """Check that the vote is not granted. Only lesson 1 deducts a point for a missing reply."""
        if self.wait(REACTION_S, lambda: self.messages(self._sender, VoteReply)):
            self.replies(because, vote_granted=False)

    def is_now(self, because: str, **attributes: object) -> None:
        """Check that the attributes all have these values, allowing a short delay."""
        for name, expected in attributes.items():
            found = getattr(self.raft, name)
            if found != expected:
                problem = Text(t"{name} is {found!r}; expected {expected!r}, because {because}.")
                unsafe = self._is_unsafe(name, found, expected)
                self.becomes(partial(self._has, attributes), problem, name, unsafe, may_lag=True)

    def _is_unsafe(self, name: str, found: Any, expected: Any) -> bool:
        """Whether this wrong value of a field or attribute can break a guarantee."""
        match name:
            case "vote_granted" | "success" | "match_index" | "commit_index":
                return bool(found > expected)
            case "role":  # a leader that ignores a newer term is no worse than one that never hears of it
                return bool(found == "leader" and self.raft.current_term != self._won_term)
            case _:
                is_protected = rules_out_rivals(self.raft.log[-1].term, self.raft.current_term)
                return name == "voted_for" and not found and not is_protected

    def _has(self, attributes: Mapping[str, object]) -> bool:
        return all(getattr(self.raft, name) == expected for name, expected in attributes.items())

    def becomes(
        self,
        condition: Callable[[], object],
        otherwise: str,
        decided: str = "",
        unsafe: bool = False,
        *,
        may_lag: bool = False,
    ) -> None:
        """Check that the condition holds after a short delay. A failure reports the events before that delay."""
        if self._lines(decided) == self._correct_lines.get(decided) and not self.has_counted:
            decided = ""  # a line is missing in the method that handled the event

        before = (list(self.events), self.method)
        error = _error(otherwise, decided, unsafe=unsafe, may_lag=may_lag)
        error.lines = self._lines(decided)
        if not self.wait(self._reaction_s(), condition):
            self.events, self.method = before
            raise error

    def _lines(self, attribute: str) -> list[int]:
        """The line that last changed the attribute, and its callers."""
        return list(getattr(self.raft, "lines", {}).get(attribute, []))

    def _reaction_s(self) -> float:
        return HEARTBEAT_S if self.raft.role == "leader" else self.tick_s

    def has_log(self, because: str, *terms: int) -> None:
        found = [each.term for each in self.raft.log[1:]]
        problem = Text(t"The terms in n1's log are {found}; expected {list(terms)}, because {because}.")
        decided = "" if self._lines("log") == self._correct_lines.get("log") else "log"
        explained = self.missing_entry(problem) if len(found) < len(terms) else problem
        expect(found == list(terms), explained, decided=decided, unsafe=True)

    def ends_with_log(self, because: str, *allowed: list[int]) -> None:
        """Check that the log is one of these. This must be the server's last check."""
        if [each.term for each in self.raft.log[1:]] not in allowed:
            self.has_log(because, *allowed[0])

    def describes_log(self, request: RequestVote) -> None:
        """Check that a candidate sends the index and the term of its last entry."""
        last = self.raft.log[-1]
        for name, found, expected in (
            ("last_log_index", request.last_log_index, last.index),
            ("last_log_term", request.last_log_term, last.term),
        ):
            because = Text(t"n1's last entry has {name.removeprefix('last_log_')} {expected}")
            because = because if last.index else Text("n1's log is empty")
            problem = t"n1 sends {name}={found}; expected {expected}, because {because}."
            expect(found == expected, problem, decided="sent", rule=advice.DESCRIBES_LOG)


def _error(problem: str, decided: str, *, unsafe: bool, may_lag: bool = True) -> RuleBrokenError:
    """Build the error for a failed check: SlowServerError if a lag could explain it, or else RuleBrokenError.

    A server that has granted, acknowledged or committed too little may only be cautious.
    """
    kind = SlowServerError if may_lag and not unsafe else RuleBrokenError
    return kind(problem, decided, unsafe=unsafe)


def _entries(first_index: int, terms: Sequence[int]) -> tuple[Entry, ...]:
    return tuple(Entry(index, term, b"x") for index, term in enumerate(terms, first_index))


def append(term: int, after: tuple[int, int], *terms: int, commit: int = 0) -> AppendEntries:
    """Build an AppendEntries with one entry per given term, following the entry `after` = (index, term)."""
    return AppendEntries(term, *after, _entries(after[0] + 1, terms), commit)


def show(message: Message | Configuration) -> str:
    """Format a message using the paper's field names."""
    match message:
        case AppendEntries(term, index, previous, entries, commit, round_):
            before = f"term={term}, prev_log_index={index}, prev_log_term={previous}"
            after = f"leader_commit={commit}" + (f", round={round_}" if round_ else "")
            return Text(t"AppendEntries({before}, {_terms(entries) or 'no entries'}, {after})")
        case Configuration(members):
            return Text(t"the configuration {', '.join(members)}")
        case _:
            return str(message).replace(", round=0)", ")")  # only lesson 5 uses it


def _log(log: list[Entry]) -> str:
    entries = _terms(log[1:]) or "an empty log"
    return Text(t"a snapshot up to entry {log[0].index} and {entries}") if log[0].index else entries


def _terms(entries: Sequence[Entry]) -> str:
    terms = [each.term for each in entries]
    if len(terms) > SHOWN_TERMS_MAX:
        return Text(t"{len(terms)} entries from terms {terms[0]} to {terms[-1]}")
    return Text(t"entries from terms {terms}") if terms else ""
