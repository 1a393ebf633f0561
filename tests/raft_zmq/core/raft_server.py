"""One server under test: messages in, messages out, as the paper describes its servers."""

from collections.abc import Callable, Sequence

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.config import Config
from raft_zmq.core.followers import Follower
from raft_zmq.core.interface import RaftFactory, Role
from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import (
    Acknowledged,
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
from raft_zmq.core.raft import Raft
from raft_zmq.core.ready import Accepted, ReadGranted, Ready, Rejected, TransferDone
from raft_zmq.core.stored import Stored

ELECTION_TIMEOUT_S = (1.0, 2.0)
HEARTBEAT_INTERVAL_S = 0.1
ROUNDS_MAX = 1000  # of work without a new input
TICKET = 3  # of a membership change


def incarnation(node_id: str) -> str:
    return f"disk-of-{node_id}"


def members(*node_ids: str) -> tuple[Member, ...]:
    return tuple(Member(node_id, incarnation=incarnation(node_id)) for node_id in sorted(node_ids))


def patient(*node_ids: str) -> tuple[Member, ...]:
    """Learners that stay learners until someone promotes them."""
    return tuple(Member(node_id, incarnation=incarnation(node_id), auto_promote=False) for node_id in node_ids)


def log(*terms: int) -> tuple[Entry, ...]:
    """Entries 1, 2, … of these terms, as Figure 7 draws its logs."""
    return tuple(Entry(index, term, EntryKind.COMMAND, b"%d" % index) for index, term in enumerate(terms, start=1))


class Server:
    """A Raft with the others played by the test. What it sends and does gathers in the attributes."""

    def __init__(
        self,
        node_id: str = "n1",
        voters: Sequence[str] = ("n1", "n2", "n3"),
        *,
        learners: Sequence[str] = (),
        term: int = 0,
        voted_for: str = "",
        entries: Sequence[Entry] = (),
        commit_index: int = 0,
        uniform: Callable[[float, float], float] = lambda low, high: low,
        stored: Stored | None = None,
        now_s: float = 0.0,
        new_core: RaftFactory = Raft,
        **config: object,
    ) -> None:
        if stored is None:
            stored = Stored(
                hard_state=HardState(term, voted_for, commit_index),
                snapshot_membership=Membership(voters=members(*voters), learners=patient(*learners)),
                entries=tuple(entries),
            )
        settings: dict[str, object] = {
            "election_timeout_s_min": ELECTION_TIMEOUT_S[0],
            "election_timeout_s_max": ELECTION_TIMEOUT_S[1],
            "heartbeat_interval_s": HEARTBEAT_INTERVAL_S,
            "pre_vote": False,
            "check_quorum": False,
            "incarnation": incarnation(node_id),
            **config,
        }
        self.node_id = node_id
        self.now_s = now_s
        self.raft = new_core(Config(node_id=node_id, **settings), stored, uniform, now_s)
        self.sent: list[tuple[str, PeerMessage]] = []
        self.applied: list[Entry] = []
        self.accepted: list[Accepted] = []
        self.rejected: list[Rejected] = []
        self.reads: list[ReadGranted] = []
        self.transfers: list[TransferDone] = []
        self.events: list[object] = []
        self.snapshot_chunks: list[InstallSnapshot] = []
        self.log_resets: list[tuple[int, int]] = []
        self.work()

    # what the paper calls the server's state

    @property
    def role(self) -> Role:
        return self.raft.state.role

    @property
    def term(self) -> int:
        return self.raft.state.current_term

    @property
    def commit_index(self) -> int:
        return self.raft.state.commit_index

    @property
    def leader_id(self) -> str:
        return self.raft.state.leader_id

    def log_terms(self) -> list[int]:
        found = self.raft.state.log
        return [entry.term for entry in found.entries(found.first_index, found.last_index)]

    def follower(self, node_id: str) -> Follower:
        return next(follower for follower in self.raft.status().followers if follower.node_id == node_id)

    # what happens to it

    def step(self, item: inputs.Input) -> None:
        self.raft.step(self.now_s, item)
        self.work()
        if isinstance(item, inputs.ChangeMembership):
            self._confirm_change()

    def step_at(self, now_s: float, item: inputs.Input) -> None:
        """Jump to this time, without the ticks in between."""
        self.now_s = now_s
        self.step(item)

    def _confirm_change(self) -> None:
        """Every follower replies to the heartbeat that precedes a change."""
        state = self.raft.state
        for follower, progress in list(state.progress.items()):
            if state.requested_change is not None:
                self.acknowledge(follower, progress.match_index, read_token=state.read_token)

    def receive(self, sender: str, message: PeerMessage, disk: str | None = None) -> None:
        self.step(inputs.Received(sender, disk if disk is not None else incarnation(sender), message))

    def wait(self, seconds: float) -> None:
        """Let time pass, tick by tick as the core asks for them."""
        until_s = self.now_s + seconds
        while self.raft.wake_at_s() <= until_s:
            self.now_s = max(self.now_s, self.raft.wake_at_s())
            self.step(inputs.Tick())
            assert self.raft.wake_at_s() > self.now_s, "the server wants the same tick again"
        self.now_s = until_s

    def propose(self, *commands: bytes, ticket: int = 1) -> None:
        self.step(inputs.Propose(ticket, list(commands)))

    def read(self, ticket: int = 1) -> None:
        self.step(inputs.Read(ticket))

    def work(self) -> None:
        """Do all that is ready; the disk is prompt."""
        rounds = 0
        while self.raft.has_ready():
            rounds += 1
            assert rounds < ROUNDS_MAX, "the server never runs out of work"
            ready = self.raft.ready()
            self.gather(ready)
            self.raft.advance()
            for wanted in ready.log_reads:
                indexes = range(wanted.first_index, wanted.last_index + 1)
                entries = tuple(Entry(index, wanted.term, EntryKind.NOOP, b"") for index in indexes)
                self.raft.step(self.now_s, inputs.EntriesRead(wanted.node_id, entries))
            for chunk in ready.snapshot_chunks:
                if chunk.done:
                    self.raft.step(self.now_s, inputs.SnapshotInstalled(chunk.last_index))

    def gather(self, ready: Ready) -> None:
        """Note what a round holds; `work` then ends it."""
        self.sent += [*ready.messages, *ready.messages_after_sync, *ready.snapshot_sends]
        self.applied += ready.committed
        self.accepted += ready.accepted
        self.rejected += ready.rejected
        self.reads += ready.reads
        self.transfers += ready.transfers
        self.events += ready.events
        self.snapshot_chunks += ready.snapshot_chunks
        self.log_resets += [ready.reset_log_to] if ready.reset_log_to else []

    # what the test looks at

    def take_sent(self) -> list[tuple[str, PeerMessage]]:
        """The messages since the last look."""
        sent, self.sent = self.sent, []
        return sent

    def sent_to(self, to: str, kind: type[PeerMessage]) -> list[PeerMessage]:
        """The messages of that kind to that server since the last look, which this is not."""
        return [message for receiver, message in self.sent if receiver == to and isinstance(message, kind)]

    # short ways to a state

    def campaign(self) -> None:
        """Let the election timeout run out."""
        self.wait(max(0.0, self.raft.state.election_deadline_s - self.now_s))

    def become_leader(self, votes: Sequence[str] = ("n2",)) -> None:
        """Win an election with these votes; what was sent for it is forgotten."""
        self.campaign()
        for voter in votes:
            self.receive(voter, vote(self.term))
        assert self.role is Role.LEADER
        self.take_sent()

    def acknowledge(self, sender: str, match_index: int | None = None, read_token: int = 0, **fields: object) -> None:
        """That follower holds the leader's log up to match_index, everything by default. `fields`: of AppendReply."""
        index = self.raft.state.log.last_index if match_index is None else match_index
        self.receive(sender, msgspec.structs.replace(append_reply(self.term, index, read_token=read_token), **fields))


def leader(voters: Sequence[str] = ("n1", "n2", "n3"), *, learners: Sequence[str] = (), **options: object) -> Server:
    """A leader whose followers and learners hold its whole log."""
    server = Server(voters=voters, learners=learners, **options)
    server.become_leader(votes=voters[1 : len(voters) // 2 + 1])
    for follower in (*voters[1:], *learners):
        server.acknowledge(follower)
    server.take_sent()
    return server


def change(server: Server, voters: tuple[Member, ...], learners: tuple[Member, ...] = ()) -> None:
    server.step(inputs.ChangeMembership(TICKET, voters, learners))


def reasons(server: Server) -> list[str]:
    return [rejection.reason for rejection in server.rejected]


def names(membership: Membership) -> tuple[str, str, str]:
    """Voters, outgoing voters and learners, as "n1 n2"."""
    groups = (membership.voters, membership.outgoing, membership.learners)
    voters, outgoing, learners = (" ".join(member.node_id for member in group) for group in groups)
    return voters, outgoing, learners


def append(
    term: int, prev: tuple[int, int] = (0, 0), entries: Sequence[Entry] = (), commit: int = 0, read_token: int = 0
) -> AppendEntries:
    """AppendEntries with `prev` as (index, term)."""
    return AppendEntries(
        term=term,
        prev_log_index=prev[0],
        prev_log_term=prev[1],
        entries=tuple(entries),
        leader_commit=commit,
        read_token=read_token,
    )


def append_reply(
    term: int, match_index: int, *, ok: bool = True, prev: int = 0, hint: tuple[int, int] = (0, 0), read_token: int = 0
) -> AppendReply:
    """The reply of a follower whose log agrees."""
    return AppendReply(
        term=term,
        ok=ok,
        match_index=match_index,
        prev_log_index=prev,
        hint_index=hint[0],
        hint_term=hint[1],
        read_token=read_token,
    )


def append_rejection(term: int, prev_log_index: int, hint: tuple[int, int]) -> AppendReply:
    """The reply of a follower whose log differs at prev_log_index; `hint` is (index, term)."""
    return append_reply(term, 0, ok=False, prev=prev_log_index, hint=hint)


def vote(term: int, granted: bool = True, pre_vote: bool = False, last: tuple[int, int] = (0, 0)) -> VoteReply:
    """A reply to a VoteRequest, from a voter whose log ends at `last` = (index, term)."""
    return VoteReply(term=term, granted=granted, pre_vote=pre_vote, last_entry=(last[1], last[0]))


def ask_vote(
    term: int, last: tuple[int, int] = (0, 0), *, pre_vote: bool = False, transfer: bool = False
) -> VoteRequest:
    """A VoteRequest of a candidate whose log ends at `last` = (index, term)."""
    return VoteRequest(term=term, last_log_index=last[0], last_log_term=last[1], pre_vote=pre_vote, transfer=transfer)


def witnessing(message, **last_entries):
    """The message with the (term, index) that these servers have acknowledged."""
    marks = tuple(Acknowledged(incarnation(name), *entry) for name, entry in sorted(last_entries.items()))
    return msgspec.structs.replace(message, acknowledged=marks)


def logged(server, kind):
    return [event for event in server.events if isinstance(event, kind)]
