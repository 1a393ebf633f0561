"""What a server has stored, and what it has been told."""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from msgspec import Struct

from raftlab.base.rules import Rule
from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, Message, RequestVote, VoteReply

Broken = tuple[Rule, str]  # a rule, and how the server has broken it


class StateAfterCall(Struct, frozen=True):
    """A server between two calls."""

    role: str
    term: int
    vote: str | None
    log: list[Entry]
    commit_index: int
    peers: Sequence[str] = ()

    @property
    def end(self) -> tuple[int, int]:
        """The last term and index, which sort from the least to the most up-to-date log (§5.4.1)."""
        return self.log[-1].term, self.log[-1].index

    def term_at(self, index: int) -> int | None:
        position = index - self.log[0].index
        return self.log[position].term if 0 <= position < len(self.log) else None

    def lacks(self, entry: Entry) -> bool:
        """Whether the entry is neither in the log nor compacted."""
        return entry.index >= self.log[0].index and self.term_at(entry.index) != entry.term

    def members_at(self, index: int) -> frozenset[str]:
        return latest_members(self.log[: max(0, index - self.log[0].index) + 1])


class Term:
    """What a server has been told in one term, and whom it has voted for."""

    def __init__(self) -> None:
        self.candidates: dict[str, tuple[int, int]] = {}  # each with the end of its log
        self.chosen = ""  # the first rival to which it has sent its vote

        self.leader = ""  # another server
        self.leader_log: dict[int, int] = {}  # the terms that the leader's requests have revealed, by index
        self.leader_commit = 0

        self.voters: set[str] = set()
        self.has_won = False
        self.requested: dict[tuple[str, int], int] = {}  # by peer and round: what all those requests cover
        self.acknowledged: dict[str, int] = {}  # the highest index, by peer


class Knowledge:
    """All that a server may base its decisions on. A class may act on a message at once, or in any later call."""

    def __init__(self, me: str, start: Entry, led_terms: set[int]) -> None:
        self.me = me
        self.terms: dict[int, Term] = defaultdict(Term)
        self.snapshot = start  # the last entry of the latest one
        self.led_terms = led_terms  # may include those before a restart
        self.stale_candidates: set[str] = set()  # they have requested a vote for an older term
        self.request: AppendEntries | None = None  # the latest one from a current leader
        self.wrong_peers = ""  # how its peers came to contradict its log, as long as they do
        self._leader_commit = 0

    def receive(self, sender: str, message: Message, current_term: int) -> None:
        if message.term < current_term:
            if isinstance(message, RequestVote):
                self.stale_candidates.add(sender)
            return

        term = self.terms[message.term]
        match message:
            case RequestVote(_, last_index, last_term):
                term.candidates[sender] = max((last_term, last_index), term.candidates.get(sender, (0, 0)))
            case VoteReply(vote_granted=True):
                term.voters.add(sender)
            case AppendEntries(_, previous_index, previous_term, entries, leader_commit):
                self.request = message
                term.leader = sender
                term.leader_log[previous_index] = previous_term
                term.leader_log.update((entry.index, entry.term) for entry in entries)
                term.leader_commit = self._leader_commit = max(self._leader_commit, leader_commit)
            case AppendReply(success=True, match_index=index, round=round_):
                inferred = term.requested.get((sender, round_), 0)  # as with the paper's RPCs
                term.acknowledged[sender] = max(index, inferred, term.acknowledged.get(sender, 0))
            case _:
                pass

    def send(self, to: str, message: Message) -> None:
        term = self.terms[message.term]
        if isinstance(message, VoteReply) and message.vote_granted and to in term.candidates:
            term.chosen = term.chosen or to
        elif isinstance(message, AppendEntries):
            last = message.prev_log_index + len(message.entries)
            term.requested[to, message.round] = min(last, term.requested.get((to, message.round), last))

    def votes(self, number: int) -> set[str]:
        term = self.terms[number]
        return term.voters if term.chosen else {self.me, *term.voters}

    def has_won(self, number: int, *states: StateAfterCall) -> bool:
        """Whether a majority has voted for the server. The first answer stands, because a leader changes members."""
        term = self.terms[number]
        if not term.has_won:
            term.has_won = any(is_majority(self.votes(number), latest_members(state.log)) for state in states)
        return term.has_won

    def holders(self, number: int, index: int) -> set[str]:
        """The leader, and the peers that have acknowledged this index in its term."""
        return {self.me, *(peer for peer, last in self.terms[number].acknowledged.items() if last >= index)}

    def matches_leader(self, number: int, state: StateAfterCall, index: int) -> bool:
        """Whether the log is known to equal that of this term's leader through this index (Log Matching)."""
        revealed = self.terms[number].leader_log
        later = state.log[max(0, index - state.log[0].index) :]
        return any(entry.term in (number, revealed.get(entry.index)) for entry in later)


def latest_members(log: list[Entry]) -> frozenset[str]:
    commands = (entry.command for entry in reversed(log))
    return frozenset(next((command.members for command in commands if isinstance(command, Configuration)), ()))


def is_majority(servers: set[str], members: frozenset[str]) -> bool:
    """Whether the servers include most members. A class that has dropped its configuration cannot be judged."""
    return not members or 2 * len(servers & members) > len(members)


def is_half(servers: set[str], members: frozenset[str]) -> bool:
    """Whether the servers include at least half of the members, and thus one of every majority."""
    return 2 * len(servers & members) >= len(members)


def names(servers: Iterable[str]) -> str:
    return ", ".join(sorted(servers))
