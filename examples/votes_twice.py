"""A server that votes for every candidate, even within one term. The checks catch this bug on real nodes:

raftlab experiment run split-votes --on local --raft examples/votes_twice.py
"""

import sys
from pathlib import Path

from raftlab.learning import RequestVote

sys.path.insert(0, str(Path(__file__).parent))
from my_raft import MyRaft


class VotesTwice(MyRaft):
    """Violates "at most one vote per term" (§5.2)."""

    def on_request_vote(self, candidate: str, request: RequestVote) -> None:
        """Forget an earlier vote in the same term."""
        if request.term == self.current_term:
            self.voted_for = None
        super().on_request_vote(candidate, request)

    def restart_election_timer(self) -> None:
        """Use nearly identical timeouts, so that several candidates request votes in the same term."""
        self.node.set_timer(self.node.random(0.5, 0.51))
