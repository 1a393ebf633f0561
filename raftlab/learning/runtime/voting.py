"""Report the votes that a student's class refuses. We cannot see its reason, only which rule requires a refusal."""

from msgspec.structs import replace

from raft_zmq.core.interface import LogView
from raft_zmq.core.messages import VoteReply, VoteRequest
from raft_zmq.core.refusals import Refusals, reason_to_refuse
from raft_zmq.events import VoteRefused
from raftlab.learning.runtime.observer import StateObserver
from raftlab.simulation.core.invariants import is_pre_vote


class Voting:
    """Matches the class's replies with their requests. A class may reply in a later call, or not at all."""

    def __init__(self, observer: StateObserver) -> None:
        self._observer = observer
        self._refusals = Refusals()
        self._unanswered: dict[str, VoteRequest | None] = {}  # by candidate; None if there are different ones
        self._asked: dict[str, VoteRequest] = {}  # during the current call, like the replies
        self._replies: dict[str, VoteReply] = {}

    def asked(self, candidate_id: str, request: VoteRequest) -> None:
        self._asked[candidate_id] = request
        if self._unanswered.setdefault(candidate_id, request) != request:
            self._unanswered[candidate_id] = None

    def replied(self, candidate_id: str, reply: VoteReply) -> None:
        self._replies[candidate_id] = reply

    def refusals(self, log: LogView) -> list[VoteRefused]:
        """The refusals of the call that has just ended, and that the observer has seen."""
        events = []
        for candidate_id, reply in self._replies.items():
            request = self._asked.get(candidate_id) or self._unanswered.get(candidate_id)
            self._unanswered.pop(candidate_id, None)
            if request and not reply.granted and not is_pre_vote(request):  # any reply grants a class's pre-vote
                # After a delay, the state may no longer be the one that decided.
                reason = self.reason(candidate_id, request, log) if candidate_id in self._asked else None
                events += self.refused(candidate_id, request, reason or "", log)

        for candidate_id, request in self._asked.items():
            # Silence may also be a reply that comes later, unless the candidate's log rules that out.
            if is_pre_vote(request) and candidate_id not in self._replies and not _is_up_to_date(request, log):
                events += self.refused(candidate_id, replace(request, pre_vote=True), "log", log)

        self._asked.clear()
        self._replies.clear()
        return events

    def reason(self, candidate_id: str, request: VoteRequest, log: LogView) -> str | None:
        """Why Figure 2 requires a refusal, if it does."""
        voter = self._observer
        return reason_to_refuse(candidate_id, request, voter.term, voter.voted_for, _is_up_to_date(request, log))

    def refused(self, candidate_id: str, request: VoteRequest, reason: str, log: LogView) -> list[VoteRefused]:
        voter = self._observer
        return self._refusals.events(candidate_id, request, reason, voter.term, voter.voted_for, log)


def _is_up_to_date(request: VoteRequest, log: LogView) -> bool:
    return (request.last_log_term, request.last_log_index) >= (log.last_term, log.last_index)
