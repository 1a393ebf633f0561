"""The simulated peers in a single-server scenario: which of the server's calls they answer, and how."""

from collections.abc import Sequence

import msgspec

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply
from raftlab.learning.lessons.mit.known_state import KnownState
from raftlab.learning.lessons.mit.simulation import Called
from raftlab.learning.lessons.solo import CALL_FAILS_S, ScriptedFollower

VOTE_FAILS_S = 2.5  # until an unanswered RequestVote returns false: long enough for a late reply in the next election


class PendingRpc(msgspec.Struct):
    """An RPC made by the server. `request` is None for InstallSnapshot."""

    event: Called
    request: RequestVote | AppendEntries | None

    @property
    def to(self) -> str:
        return name_of(self.event.to)

    @property
    def last_index(self) -> int:
        """Where an AppendEntries ends; -1 for other calls."""
        request = self.request
        return request.prev_log_index + len(request.entries) if isinstance(request, AppendEntries) else -1


class RequiredReply(msgspec.Struct):
    """The reply that Figure 2 requires for a call, and the state of the peer that would give it."""

    call: PendingRpc
    reply: VoteReply | AppendReply | None  # None for InstallSnapshot
    log: Sequence[Entry] = ()
    rival_term: int = 0  # the term in which the peer has voted for another candidate


class SimulatedPeers:
    """Tracks the server's pending calls, and decides which of them its simulated peers reply to.

    A peer is silent unless it is one of the scenario's `followers`, or already has all the entries in a request.
    """

    def __init__(self, followers: dict[str, ScriptedFollower]) -> None:
        self._followers = followers
        self.open: list[PendingRpc] = []
        self._asked: set[tuple[str, type, int]] = set()  # receiver, type and term of each call so far
        self._stored: dict[tuple[str, int], int] = {}  # by peer and leader's term: the last entry that the peer has
        self._reported: dict[tuple[str, int], int] = {}  # the same, as reported to the leader so far
        self._silent: set[str] = set()  # peers whose last call failed

    def add(self, call: PendingRpc) -> None:
        self.open.append(call)
        if call.request is not None:
            self._asked.add((call.to, type(call.request), call.request.term))

    def was_asked(self, peer: str, kind: type, term: int) -> bool:
        return (peer, kind, term) in self._asked

    def newest(self, peer: str, kind: type, term: int) -> PendingRpc | None:
        """The latest pending call of this type and term."""
        calls = (call for call in reversed(self.open) if call.to == peer and type(call.request) is kind)
        return next((call for call in calls if call.request and call.request.term == term), None)

    def take_failed(self, now_s: float) -> list[PendingRpc]:
        """Remove the calls that have timed out."""
        failed = []
        for call in self.open:
            timeout_s = VOTE_FAILS_S if isinstance(call.request, RequestVote) else CALL_FAILS_S
            if now_s >= call.event.at_s + timeout_s:
                failed.append(call)

        self.open = [call for call in self.open if call not in failed]
        self._silent |= {call.to for call in failed}
        return failed

    def is_majority_silent(self, servers: int) -> bool:
        return 2 * len(self._silent) >= servers

    def store(self, peer: str, term: int, index: int) -> None:
        """Record that the peer has replicated the log of this term's leader through this index."""
        self._stored[peer, term] = max(index, self._stored.get((peer, term), 0))

    def has_reported(self, peer: str, term: int, index: int) -> bool:
        return self._reported.get((peer, term), -1) >= index

    def next_answer(self, leader: KnownState) -> RequiredReply | None:
        """The reply to the oldest call that can be answered without a scenario step."""
        call = next(filter(self._gets_answer, self.open), None)
        if call is None:
            return None
        self._silent.discard(call.to)

        # A peer lacks the last entry at first, because some leaders count only the replicas that they have sent.
        key = (call.to, call.request.term if call.request else 0)
        terms = leader.terms() if key in self._reported else leader.terms()[:-1]
        follower = self._followers.get(call.to) or ScriptedFollower(terms)
        log = [Entry(index, term, b"x") for index, term in enumerate(follower.terms)][1:]

        if not isinstance(call.request, AppendEntries):
            follower.terms[1:] = leader.terms()[: leader.log[0].index]
            return RequiredReply(call, None, log)

        reply = follower.copy(call.request)
        self._reported[key] = max(reply.match_index if reply.success else -1, self._reported.get(key, -1))
        return RequiredReply(call, reply, log)

    def _gets_answer(self, call: PendingRpc) -> bool:
        if isinstance(call.request, RequestVote):
            return False
        if call.to in self._followers or call.request is None:
            return call.to in self._followers
        return call.last_index <= self._stored.get((call.to, call.request.term), 0)


def name_of(index: int) -> str:
    return f"n{index + 1}"


def index_of_server(name: str) -> int:
    return int(name[1:]) - 1
