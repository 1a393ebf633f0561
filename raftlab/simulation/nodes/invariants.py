"""The safety rules that a simulated cluster checks whenever a node logs an event."""

from raft_zmq import events
from raftlab.base import rules
from raftlab.simulation.core.violated import violated
from raftlab.simulation.nodes.node import SimulatedNode


class Invariants:
    """Checks the leaders, votes and digests in the nodes' log events.

    Raises InvariantError. A recovered cluster has a new bootstrap ID, and therefore its own terms and entries.
    """

    def __init__(self) -> None:
        self._leaders: dict[tuple[str, int], str] = {}  # by bootstrap ID and term
        self._digests: dict[tuple[str, int], tuple[str, str]] = {}  # with the node, by bootstrap ID and index
        self._incarnations: dict[str, str] = {}  # by node
        self._last_votes: dict[str, tuple[int, str]] = {}  # term and candidate, by incarnation

    def observe(self, node: SimulatedNode, event: events.Event) -> None:
        match event:
            case events.NodeStarted():
                self._incarnations[node.name] = event.incarnation
                self._check_stored_vote(node, event.incarnation)
            case events.BecameLeader():
                other = self._leaders.setdefault((_cluster_of(node), event.term), node.name)
                if other != node.name:
                    raise violated(
                        rules.ELECTION_SAFETY,
                        f"Election Safety: {other} and {node.name} are both leaders in term {event.term}",
                    )
            case events.BecameCandidate():
                self._voted(node, event.term, node.name)
            case events.VoteGranted():
                self._voted(node, event.term, event.candidate_id)
            case events.Checkpoint():
                self.applied(node, event.index, event.digest)
            case _:
                pass

    def applied(self, node: SimulatedNode, index: int, digest: str) -> None:
        first, other = self._digests.setdefault((_cluster_of(node), index), (digest, node.name))
        if first != digest:
            raise violated(
                rules.STATE_MACHINE_SAFETY,
                f"State Machine Safety: {other} and {node.name} applied different entries up to index {index}",
            )

    def forget_vote(self, _: SimulatedNode, incarnation: str) -> None:
        self._last_votes.pop(incarnation, None)

    def _voted(self, node: SimulatedNode, term: int, candidate: str) -> None:
        incarnation = self._incarnations[node.name]
        last_term, last = self._last_votes.get(incarnation, (0, ""))
        if term == last_term and candidate != last:
            raise violated(rules.ONE_VOTE_PER_TERM, f"{node.name} voted for {last} and for {candidate} in term {term}")
        self._last_votes[incarnation] = term, candidate

    def _check_stored_vote(self, node: SimulatedNode, incarnation: str) -> None:
        """Check that a restarted node still has the last vote that it logged.

        A node logs a vote only after syncing it, so the vote must survive any crash (Figure 2).
        """
        if node.core is None:
            return
        status = node.core.status()
        term, candidate = self._last_votes.get(incarnation, (0, ""))
        if status.term < term or (status.term == term and status.voted_for != candidate):
            raise violated(
                rules.STATE_SURVIVES_RESTARTS, f"{node.name} has forgotten its vote for {candidate} in term {term}"
            )


def _cluster_of(node: SimulatedNode) -> str:
    return node.status.bootstrap_id
