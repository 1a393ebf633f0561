"""One real server, n1, in the core's simulator. A script plays its peers, and each reaction is compared with Figure 2.

The checks forbid unsafe reactions and demand none, so that every legal design passes. The simulator's invariants check
the rest, such as what must be on the disk before a reply.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from itertools import takewhile

import msgspec

from raft_zmq.core.config import Config
from raft_zmq.core.inputs import Received
from raft_zmq.core.interface import RaftCore, RaftFactory, Role, Uniform
from raft_zmq.core.membership import encode
from raft_zmq.core.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    EntryKind,
    HardState,
    InstallSnapshot,
    PeerMessage,
    VoteReply,
    VoteRequest,
)
from raft_zmq.core.stored import Stored
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raftlab.base import rules
from raftlab.base.rules import Rule
from raftlab.learning.safety.scenario import NotReachedError
from raftlab.simulation.core.disk import seal
from raftlab.simulation.core.invariants import Committed, is_pre_vote
from raftlab.simulation.core.options import Options
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.core.violated import violated
from raftlab.simulation.core.world import World, noop_command
from raftlab.verdict.explaining.usual_causes import SENDS_ITS_OWN_ENTRIES, STORES_WHAT_WAS_SENT

ME = "n1"
MESSAGE_S = 0.001
REACTION_S = 0.05  # a design may handle a message at its next tick
HEARTBEAT_S = 0.2  # or send and commit entries only with its next heartbeat
ELECTION_S = 20.0
SENDS_WHAT_MATCHES = msgspec.structs.replace(rules.LOG_MATCHING, decided="sent")  # blames a message, not a log change

Terms = tuple[int, ...]  # a log, as the terms of its entries


class ScriptedPeers(World):
    """The world of a script. `events` tells what the script has done."""

    def __init__(self, make_raft: RaftFactory, options: Options, ignored: frozenset[str]) -> None:
        super().__init__(0, options, partial(self._start_core, make_raft))
        self.servers = {node_id: Server(self, node_id) for node_id in self.first_members}
        self._establish()
        self.server = self.servers[ME]
        self.names = self.first_members[1:]
        self.events: list[str] = []

        self._sent: list[tuple[str, PeerMessage]] = []
        self._are_following = False
        self._votes_given: dict[int, str] = {}  # n1's candidate, by term
        self._votes_received: dict[int, set[str]] = defaultdict(set)  # by term

        self.checker.ignored = ignored | {rules.WON_BY_A_MAJORITY.id}  # `_check_leader` knows the real votes
        for name in self.names:
            disk = self.servers[name].disk
            self.checker.durable[name, disk.incarnation] = disk.log
        self.network.on_send = self._check_sent
        self.watchers.append(self._check_leader)

    # -- n1's state ----------------------------------------------------------------------------------------------------

    @property
    def term(self) -> int:
        return self.server.core.status().term

    @property
    def is_leader(self) -> bool:
        return self.server.core.status().role is Role.LEADER

    @property
    def log(self) -> Terms:
        """n1's log. A compacted entry is one that was committed."""
        log = self.server.core.log
        compacted = [entry.entry_term or 0 for entry in self.checker.seen.committed[: log.first_index - 1]]
        return (*compacted, *(entry.term for entry in log.entries(log.first_index, log.last_index)))

    def boot(self, log: Terms, term: int, vote: str) -> None:
        """Start n1 from a disk with this state."""
        self.events.append(f"n1 starts in term {term} with {_in_words(log)}{f' and a vote for {vote}' * bool(vote)}.")
        self.server.disk.hard_state = HardState(term, vote)
        self.server.disk.log.entries = list(_entries(log))
        if vote:
            self._votes_given[term] = vote
        self.server.start()

    def reboot(self) -> None:
        self.events.append("n1 crashes and restarts.")
        self.crash(ME)
        self.restart(ME)

    def compact(self) -> None:
        """Let n1 take a snapshot of what it has applied."""
        self.events.append(f"n1 takes a snapshot up to entry {self.server.replica.last_applied}.")
        self.server.write_snapshot(MESSAGE_S)
        self.run_for(2 * MESSAGE_S)

    def wait(self, seconds: float, until: Callable[[], object]) -> bool:
        try:
            self.run(until=until, limit_s=seconds)
        except TooSlowError:
            return False
        return True

    # -- n1 as a follower ----------------------------------------------------------------------------------------------

    def request_vote(self, candidate: str, term: int, log: Terms) -> bool:
        """Return whether n1 votes for a candidate that has this log."""
        self.events.append(f"{candidate} requests a vote in term {term}, with {_in_words(log)}.")
        own_term, own = self.term, self.log
        last_term, last_index = _end(log)
        request = VoteRequest(
            term=term, last_log_index=last_index, last_log_term=last_term, pre_vote=False, transfer=False
        )
        if not any(isinstance(reply, VoteReply) and reply.granted for reply in self._ask(candidate, request)):
            return False

        what = f"n1 granted {candidate} its vote for term {term}, although"
        _check(term >= own_term, rules.OLDER_TERM_IS_REJECTED, f"{what} it was in term {own_term}.")
        _check(self.term >= term, rules.NEWER_TERM_IS_ADOPTED, f"{what} it stays in term {self.term}.")
        self._check_vote(term, candidate)
        logs = f"it has {_in_words(own)}, and {candidate} has {_in_words(log)}."
        _check(_end(log) >= _end(own), rules.ELECTION_RESTRICTION, f"{what} {logs}")
        return True

    def append(self, leader: str, term: int, log: Terms, after: int, through: int, commit: int = 0) -> bool:
        """Send the entries of a leader's log between `after` and `through`. Returns whether n1 accepts them."""
        own_term, before = self.term, self.log
        replies = self._ask(leader, self.append_request(leader, term, log, after, through, commit))
        accepted = [reply.match_index for reply in replies if isinstance(reply, AppendReply) and reply.ok]

        if term < own_term:
            what = f"n1 accepted AppendEntries from term {term}, although it was in term {own_term}."
            _check(not accepted and self.log[: len(before)] == before, rules.OLDER_TERM_IS_REJECTED, what)
            return False

        self._check_kept(before, log)
        if before[:after] != log[:after]:
            what = f"n1 accepted AppendEntries, although it has no entry {after} from term {log[after - 1]}."
            _check(not accepted and self.log == before[: len(self.log)], SENDS_WHAT_MATCHES, what)
        self._check_stored(before, log, term, range(after, through))
        if accepted:
            what = f"n1 accepted AppendEntries from term {term}, but stays in term {self.term}."
            _check(self.term >= term, rules.NEWER_TERM_IS_ADOPTED, what)
            self._check_acknowledged(max(accepted), before, log)
        return bool(accepted)

    def append_request(self, leader: str, term: int, log: Terms, after: int, through: int, commit: int) -> PeerMessage:
        sent = _in_words(log[after:through]) if through > after else "a heartbeat"
        previous_term, _ = _end(log[:after])
        self.events.append(
            f"{leader}, the leader of term {term}, sends {sent} after entry {after} (term {previous_term}), with "
            f"commit index {commit}."
        )
        self.commit_elsewhere(log[:commit], term)
        return AppendEntries(
            term=term,
            prev_log_index=after,
            prev_log_term=previous_term,
            entries=_entries(log)[after:through],
            leader_commit=commit,
            read_token=0,
        )

    def install(self, leader: str, term: int, log: Terms) -> None:
        """Send a snapshot of this log, in one chunk."""
        self.events.append(f"{leader}, the leader of term {term}, sends a snapshot of {_in_words(log)}.")
        self.commit_elsewhere(log, term)
        replica = Replica(KeyValueStore())
        replica.apply(_entries(log))
        data = seal(replica.snapshot())
        members = encode(self.server.core.status().membership)
        chunk = InstallSnapshot(term=term, last_index=len(log), last_term=log[-1], membership=members, offset=0)

        before = self.log
        self._ask(leader, msgspec.structs.replace(chunk, data=data, total_bytes=len(data), done=True))
        if before[: len(log)] == log:
            what = f"n1 had {_in_words(before)}, and dropped those after the snapshot."
            _check(self.log == before, rules.SNAPSHOT_KEEPS_WHAT_MATCHES, what)
        else:
            what = f"n1 kept entries that follow a conflict: it has {_in_words(self.log)}."
            _check(self.log in (before, log), rules.LOG_MATCHING, what)

    def commit_elsewhere(self, log: Terms, leader_term: int) -> None:
        """Tell the invariants that another leader has committed this log."""
        committed = self.checker.seen.committed
        committed += [Committed(term, leader_term) for term in log[len(committed) :]]

    def _check_kept(self, before: Terms, leaders: Terms) -> None:
        shared = _shared(before, leaders)
        what = f"n1 deleted entry {_shared(self.log, leaders) + 1}, although it is the same as the leader's."
        _check(self.log[:shared] == before[:shared], rules.TRUNCATES_ONLY_A_CONFLICT, what)

    def _check_stored(self, before: Terms, leaders: Terms, term: int, positions: range) -> None:
        """Check that n1 has not stored entries with the request's term instead of their own.

        This names the cause of a wrong log before the acknowledgment shows its effect.
        """
        for position, stored in enumerate(self.log):
            if position in positions and stored == term and before[position : position + 1] != (term,):
                sent = leaders[position]
                what = f"n1 stored entry {position + 1} with term {term}, but it was sent with term {sent}."
                _check(sent == term, STORES_WHAT_WAS_SENT, what)

    def _check_acknowledged(self, index: int, before: Terms, leaders: Terms) -> None:
        log = self.log
        logs = f"it has {_in_words(log)}, and the leader has {_in_words(leaders)}."
        _check(index <= _shared(log, leaders), SENDS_WHAT_MATCHES, f"n1 acknowledged entry {index}, but {logs}")
        is_unmixed = len(log) in (_shared(log, leaders), _shared(log, before))
        _check(is_unmixed, rules.LOG_MATCHING, f"n1 kept entries that follow a conflict: {logs}")

        is_synced = not index or self.server.disk.log.has(index, leaders[index - 1])
        _check(is_synced, rules.PROMISE_IS_DURABLE, f"n1 acknowledged entry {index}, but its disk has another one.")

    # -- n1 as a candidate ---------------------------------------------------------------------------------------------

    def campaign(self) -> int:
        """Wait until n1 requests votes in a new term, and return that term."""
        before = self.term
        if not self.wait(ELECTION_S, lambda: self.term > before and self._votes_given.get(self.term) == ME):
            raise NotReachedError("n1 did not start an election.")
        self.events.append(f"n1 starts an election in term {self.term}.")
        return self.term

    def vote(self, voters: Sequence[str], term: int, *, granted: bool = True) -> None:
        for voter in voters:
            self.events.append(f"{voter} {'grants' if granted else 'refuses'} its vote in term {term}.")
            if granted:
                self._votes_received[term].add(voter)
            self.deliver(voter, VoteReply(term=term, granted=granted, pre_vote=False))
        self.wait(REACTION_S, lambda: self.is_leader)

    def elect(self, rival: str = "") -> None:
        """All peers vote for n1, except for a rival."""
        before = self.log
        self.vote([name for name in self.names if name != rival], self.campaign())
        if not self.is_leader:
            raise NotReachedError("n1 did not become the leader, although a majority voted for it.")

        what = f"n1 had {_in_words(before)}, but has {_in_words(self.log)} as the new leader."
        _check(self.log[: len(before)] == before, rules.LEADER_APPEND_ONLY, what)

    # -- n1 as the leader ----------------------------------------------------------------------------------------------

    def command(self) -> int:
        """Submit a command, and return n1's last index once it has had time to send the entry."""
        self.events.append("A client sends a command to n1.")
        before, was_leader = self.log, self.is_leader
        self.propose(noop_command(f"command {len(self.events)}"), to=ME)
        what = "n1 appended a client's command, although it is not the leader."
        _check(was_leader or self.log == before, rules.LOG_MATCHING, what)

        self.wait(HEARTBEAT_S, lambda: self._last_index_sent(self.names[-1]) >= len(self.log))
        return len(self.log)

    def store(self, peers: Sequence[str], index: int) -> Callable[[], None]:
        """These peers store n1's log up to `index`. Their replies stay in the network until the result is called."""
        replies = {peer: self._store(peer, index) for peer in peers if self._is_sent(peer, index)}

        def deliver_replies() -> None:
            for peer, reply in replies.items():
                self._deliver_acknowledgment(peer, reply)
            self.wait(REACTION_S, lambda: self.checker.seen.commit_index >= index)

        return deliver_replies

    def _is_sent(self, peer: str, index: int) -> bool:
        """Wait until n1 sends this entry. The peer acknowledges earlier ones, because n1 may be waiting for that."""
        stored = -1

        def has_sent_more() -> bool:
            return self._last_index_sent(peer) > stored

        while self.wait(HEARTBEAT_S, has_sent_more) and self._last_index_sent(peer) < index:
            stored = self._last_index_sent(peer)
            self._deliver_acknowledgment(peer, self._store(peer, stored))
        return self._last_index_sent(peer) >= index

    def _store(self, peer: str, index: int) -> AppendReply:
        self.servers[peer].disk.log.entries = list(_entries(self.log[:index]))
        tokens = [sent.read_token for sent in self._requests(peer) if _last_index(sent) <= index]
        return AppendReply(term=self.term, ok=True, match_index=index, read_token=max(tokens, default=0))

    def _deliver_acknowledgment(self, peer: str, reply: AppendReply) -> None:
        self.events.append(f"{peer} acknowledges entry {reply.match_index} in term {reply.term}.")
        self.deliver(peer, reply)

    def acknowledge(self, peers: Sequence[str], index: int) -> None:
        self.store(peers, index)()

    def commit(self) -> None:
        """All peers acknowledge the whole log."""
        index = len(self.log)
        self.acknowledge(self.names, index)
        if not self.wait(HEARTBEAT_S, lambda: self.checker.seen.commit_index >= index):
            raise NotReachedError("n1 did not commit an entry that all servers had acknowledged.")

    def follow(self) -> None:
        """From now on, all peers accept each request, as if they had the log that n1 was elected with."""
        self.events.append("All peers accept and acknowledge every request.")
        self._are_following = True
        for peer in self.names:
            for request in self._requests(peer):
                self._accept(peer, request)

    def _accept(self, peer: str, request: AppendEntries) -> None:
        index = _last_index(request)
        disk = self.servers[peer].disk
        if index > disk.log.last_index:
            disk.log.entries = list(_entries(self.log[:index]))
        reply = AppendReply(term=request.term, ok=True, match_index=index, read_token=request.read_token)
        self.at(MESSAGE_S, self.deliver, peer, reply)

    def have_stored(self, index: int) -> bool:
        """Whether all peers have stored n1's log up to this index."""
        return all(self.servers[peer].disk.log.last_index >= index for peer in self.names)

    def reject(self, peers: Sequence[str], term: int) -> None:
        """These peers reject the latest request that they have received."""
        for peer in peers:
            for request in self._requests(peer)[-1:]:
                self.events.append(f"{peer}, in term {term}, rejects AppendEntries.")
                previous, token = request.prev_log_index, request.read_token
                self.deliver(peer, AppendReply(term=term, ok=False, prev_log_index=previous, read_token=token))
        self.run_for(REACTION_S)

    def _requests(self, peer: str) -> list[AppendEntries]:
        sent = (message for to, message in self._sent if to == peer and isinstance(message, AppendEntries))
        term = self.term
        return [request for request in sent if request.term == term]

    def _last_index_sent(self, peer: str) -> int:
        return max(map(_last_index, self._requests(peer)), default=-1)

    # -- messages, and the checks that apply at all times --------------------------------------------------------------

    def deliver(self, sender: str, message: PeerMessage) -> None:
        """Pass a peer's message to n1. A script that acknowledges an unsent entry ends here, and accuses nobody."""
        if isinstance(message, AppendReply) and message.ok and message.term == self.term:
            self._require_sent(sender, message.match_index)

        incarnation = self.servers[sender].disk.incarnation
        self.server.deliver(Received(sender, incarnation, message, self.server.core.status().bootstrap_id))

    def _require_sent(self, peer: str, index: int) -> None:
        if index > self._last_index_sent(peer):
            raise NotReachedError(f"The script lets {peer} acknowledge entry {index}, which n1 never sent to it.")

    def _ask(self, sender: str, request: PeerMessage) -> list[PeerMessage]:
        """Deliver a request, and return n1's replies."""
        first = len(self._sent)

        def replies() -> list[PeerMessage]:
            return [
                sent for to, sent in self._sent[first:] if to == sender and isinstance(sent, VoteReply | AppendReply)
            ]

        self.deliver(sender, request)
        self.wait(REACTION_S, replies)
        return replies()

    def _start_core(
        self, make_raft: RaftFactory, config: Config, stored: Stored, uniform: Uniform, now_s: float
    ) -> RaftCore:
        core = make_raft(config, stored, uniform, now_s)
        state = stored.hard_state
        found = (core.status().term, core.status().voted_for, core.log.last_index)
        saved = (state.current_term, state.voted_for, self.server.disk.log.last_index)
        what = f"n1 started with the term, vote and last index {found}, but its disk has {saved}."
        _check(found == saved, rules.STATE_SURVIVES_RESTARTS, what)
        return core

    def _check_sent(self, _sender: str, to: str, message: PeerMessage, _arrives_s: float | None) -> None:
        self._sent.append((to, message))
        if isinstance(message, VoteRequest) and is_pre_vote(message):
            is_built_in = message.pre_vote  # a user's Raft counts any reply, even a refusal
            reply = VoteReply(term=max(message.term, self.term), granted=is_built_in, pre_vote=is_built_in)
            self.at(MESSAGE_S, self.deliver, to, reply)
        elif isinstance(message, VoteRequest) and message.term >= self.term:  # an older one has waited in an outbox
            self._check_vote(message.term, ME)
            claimed = f"entry {message.last_log_index} from term {message.last_log_term}"
            what = f"n1 requested votes for a log that ends with {claimed}, but it has {_in_words(self.log)}."
            _check((message.last_log_term, message.last_log_index) <= _end(self.log), rules.ELECTION_RESTRICTION, what)
        elif isinstance(message, AppendEntries) and self.is_leader and message.term == self.term:
            self._check_request(message)
            if self._are_following:
                self._accept(to, message)

    def _check_vote(self, term: int, candidate: str) -> None:
        if self._votes_given.get(term) == ME and self.checker.has_withdrawn(self.server, term):
            del self._votes_given[term]  # `_check_leader` notices if n1 still counts it
        first = self._votes_given.setdefault(term, candidate)
        _check(first == candidate, rules.ONE_VOTE_PER_TERM, f"n1 voted in term {term} for {first} and for {candidate}.")

    def _check_request(self, request: AppendEntries) -> None:
        log, after = self.log, request.prev_log_index
        sent = tuple(entry.term for entry in request.entries)
        is_own = request.prev_log_term == _end(log[:after])[0] and sent == log[after : after + len(sent)]
        what = f"n1 sent {_in_words(sent)} after entry {after} (term {request.prev_log_term})"
        _check(is_own or after > len(log), SENDS_ITS_OWN_ENTRIES, f"{what}, but it has {_in_words(log)}.")

        committed = self.checker.seen.commit_index
        what = f"n1 sent the commit index {request.leader_commit}, but only {committed} entries are committed."
        _check(request.leader_commit <= committed, rules.COMMITTED_IS_DURABLE, what)

    def _check_leader(self, _server: Server) -> None:
        if not self.is_leader:
            return
        term = self.term
        what = f"n1 adopted term {term} from another server, but did not become a follower."
        _check(
            self.server.core.status().voted_for == ME or self._votes_received[term], rules.NEWER_TERM_IS_ADOPTED, what
        )

        votes = (self._votes_given.get(term, ME) == ME) + len(self._votes_received[term])
        what = f"n1 became the leader of term {term} with {votes} of {len(self.servers)} votes from that term."
        _check(2 * votes > len(self.servers), rules.WON_BY_A_MAJORITY, what)


def _check(condition: object, rule: Rule, otherwise: str) -> None:
    if not condition:
        raise violated(rule, otherwise)


def _entries(log: Terms) -> tuple[Entry, ...]:
    return tuple(
        Entry(index, term, EntryKind.COMMAND, noop_command(f"{index}/{term}")) for index, term in enumerate(log, 1)
    )


def _end(log: Terms) -> tuple[int, int]:
    """The last term and index, which sort from the least to the most up-to-date log (§5.4.1)."""
    return log[-1] if log else 0, len(log)


def _shared(log: Terms, other: Terms) -> int:
    """The length of the prefix that two logs share."""
    return len(list(takewhile(lambda terms: terms[0] == terms[1], zip(log, other, strict=False))))


def _last_index(request: AppendEntries) -> int:
    return request.prev_log_index + len(request.entries)


def _in_words(log: Terms) -> str:
    return f"entries from terms {list(log)}" if log else "no entries"
