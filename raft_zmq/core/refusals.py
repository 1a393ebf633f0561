"""Why a server refuses a vote or a pre-vote, and which of its refusals it logs."""

from raft_zmq.core.interface import LogView
from raft_zmq.core.messages import VoteRequest
from raft_zmq.events import VoteRefused


def reason_to_refuse(
    candidate_id: str, request: VoteRequest, term: int, voted_for: str, up_to_date: bool
) -> str | None:
    """The first condition of Figure 2 that the request fails, as in `VoteRefused.reason`. None if it meets them all."""
    lowest_term = term + 1 if request.pre_vote else term
    if request.term < lowest_term:
        return "term"

    is_for_this_term = request.term == term
    if is_for_this_term and voted_for not in ("", candidate_id):  # a candidate may repeat its request (rule 6)
        return "voted"
    return None if up_to_date else "log"


class Refusals:
    """A candidate that cannot win keeps asking, so a server logs each kind of refusal once per candidate and term."""

    def __init__(self) -> None:
        self._term = 0
        self._logged: set[tuple[str, bool, str]] = set()

    def events(
        self, candidate_id: str, request: VoteRequest, reason: str, term: int, voted_for: str, log: LogView
    ) -> list[VoteRefused]:
        """The event for this refusal, unless it is a repetition. The last three arguments are the voter's state."""
        if term != self._term:
            self._term = term
            self._logged.clear()

        kind = (candidate_id, request.pre_vote, reason)
        if kind in self._logged:
            return []
        self._logged.add(kind)

        refusal = VoteRefused(
            term=term,
            candidate_id=candidate_id,
            pre_vote=request.pre_vote,
            candidate_term=request.term,
            reason=reason,
            voted_for=voted_for,
            candidate_log_index=request.last_log_index,
            candidate_log_term=request.last_log_term,
            last_log_index=log.last_index,
            last_log_term=log.last_term,
        )
        return [refusal]
