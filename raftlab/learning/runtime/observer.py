"""Infer what a student's class did from its attributes, and report it as Raft core events."""

from collections.abc import Iterator

from raft_zmq import events
from raft_zmq.core.interface import Role
from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, LearnerRaft
from raftlab.learning.runtime.attributes import role_name
from raftlab.learning.runtime.failure import RuleBrokenError

_ROLES = {role.value: role for role in Role}  # calling the Enum is several times slower


class StateObserver:
    """Compares the state of the class after each call with the state before it."""

    def __init__(self, me: str, raft: LearnerRaft) -> None:
        self._me = me
        self._raft = raft
        self.role, self.term = role_of(raft), raft.current_term
        self._vote = (raft.current_term, raft.voted_for or "")
        self.follower_term = self.term if self.role is Role.FOLLOWER else -1  # the latest in which it was a follower
        self.leader_id = ""  # the leader of this term, "" while unknown
        self._winner = (0, "")  # the latest term in which a leader has sent a request, and that leader
        self._votes: set[str] = set()  # the servers that voted for this one in its current term
        self._requests_pre_votes = False  # during the current call
        self._last_entry = raft.log[-1]  # before the current call, like the commit index
        self._commit_index = raft.commit_index

    def pre_vote_requested(self) -> None:
        """Record that the class has asked for a pre-vote (thesis 9.6)."""
        self._requests_pre_votes = True

    def vote_received(self, sender: str, term: int) -> None:
        """Record a vote from another server."""
        if term == self._raft.current_term:
            self._votes.add(sender)

    def request_from_leader(self, sender: str, term: int) -> None:
        """Record who has won this term, before the class handles its request."""
        if term > self._winner[0]:
            self._winner = (term, sender)

    def is_void_vote(self, term: int, candidate: str) -> bool:
        """Whether this is a second vote in a term that a server has won without the first. It decides nothing."""
        won_term, winner = self._winner
        return term == won_term == self._vote[0] and self._vote[1] not in ("", candidate, winner)

    def binding_vote(self) -> str:
        """The class's voted_for, or the earlier vote if the class has changed it without voting in an open election."""
        term, vote = self._raft.current_term, self._raft.voted_for or ""
        gives_up = not vote and self._vote == (term, self._me) and self.role is not Role.LEADER
        return self.voted_for if gives_up or self.is_void_vote(term, vote) else vote

    def heard_leader(self, sender: str) -> Iterator[events.CoreEvent]:
        """Record that the class has handled a message from the current leader."""
        if self.leader_id != sender and self.role is not Role.LEADER:
            self.leader_id = sender
            yield events.LeaderElected(term=self.term, leader_id=sender)

    def changes(self, cause: object = None) -> Iterator[events.CoreEvent]:
        """Yield the changes since the last call; `cause` is the message or command that the class has handled."""
        raft = self._raft
        before = (self.role, self.term)
        now = self.role, self.term = role_of(raft), raft.current_term
        if now[1] != before[1]:
            self._votes.clear()
            self.leader_id = ""
        if self.role is Role.FOLLOWER:
            self.follower_term = self.term
        if raft.voted_for == self._me:
            self._votes.add(self._me)
        is_pre_candidate = self._requests_pre_votes and now[1] == before[1]
        if now != before:
            if before[0] is Role.LEADER:
                same_term = "another_leader" if isinstance(cause, AppendEntries) else "no_quorum"
                reason = "higher_term" if now[1] > before[1] else same_term
                yield events.SteppedDown(term=before[1], reason=reason, last_log_index=self._last_entry.index)
            if not is_pre_candidate:
                yield self._became()
            if self.role is Role.LEADER:
                self.leader_id = self._me
                yield events.LeaderElected(term=self.term, leader_id=self._me)
        if is_pre_candidate:
            yield self._became_pre_candidate()

        vote = (raft.current_term, self.binding_vote())
        if vote != self._vote and vote[1] not in ("", self._me):
            if self.follower_term == self.term:
                self._votes.discard(self._me)  # it cannot win with a vote that it has given away
            yield events.VoteGranted(term=self.term, candidate_id=vote[1])
        if vote[1] or vote[0] != self._vote[0]:
            self._vote = vote

        self._requests_pre_votes = False
        self._last_entry = raft.log[-1]
        self._commit_index = raft.commit_index

    @property
    def voted_for(self) -> str:
        """The last vote in this term. A class may forget it, as long as it does not vote for another server."""
        return self._vote[1]

    def _became(self) -> events.CoreEvent:
        """The event that reports the server's new role.

        A leader is described by the log with which it was elected, because the same call may append a no-op.
        """
        term = self.term
        index = self._last_entry.index
        last_term = self._last_entry.term
        if self.role is Role.LEADER:
            return events.BecameLeader(
                term=term,
                last_log_index=index,
                last_log_term=last_term,
                commit_index=self._commit_index,
                votes=tuple(sorted(self._votes)),
            )
        if self.role is Role.CANDIDATE:
            return events.BecameCandidate(term=term, last_log_index=index, last_log_term=last_term, transfer=False)
        return events.BecameFollower(term=term, leader_id=self.leader_id)

    def _became_pre_candidate(self) -> events.BecamePreCandidate:
        self.leader_id = ""
        last = self._last_entry
        return events.BecamePreCandidate(term=self.term, last_log_index=last.index, last_log_term=last.term)


def role_of(raft: LearnerRaft) -> Role:
    """The class's role. Raises RuleBrokenError if it is not one of the paper's three roles."""
    try:
        return _ROLES[role_name(raft.role)]
    except KeyError, TypeError:
        raise RuleBrokenError(Text(t"role is {raft.role!r}; expected follower, candidate or leader."), "role") from None
