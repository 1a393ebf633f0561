"""A server's Figure 2 state, as inferred from its messages."""

from raftlab.learning import AppendEntries, Entry, RequestVote


class KnownState:
    """Exposes the attributes that scenarios read from a student's class. `log` is the expected log."""

    on_snapshot = None  # scenarios look for this attribute, and any solution can be asked to take a snapshot

    def __init__(self, me: str, peers: list[str], *_node: object, **_stored: object) -> None:
        self._me = me
        self.peers = peers
        self.current_term = self.commit_index = 0
        self.voted_for: str | None = None
        self.log = [Entry(0, 0)]
        self.candidate_term = -1  # GetState does not distinguish candidates from followers
        self._is_leader = False
        self._compacted: list[int] = []  # the terms of the entries in the snapshot

    @property
    def role(self) -> str:
        if self._is_leader:
            return "leader"
        return "candidate" if self.candidate_term == self.current_term else "follower"

    def has(self, entry: Entry) -> bool:
        return any((each.index, each.term) == (entry.index, entry.term) for each in self.log)

    def terms(self) -> list[int]:
        """The terms of all entries, including those in the snapshot."""
        return [*self._compacted, *(entry.term for entry in self.log[1:])]

    def _see_term(self, term: int) -> None:
        if term != self.current_term:
            self.current_term = term
            self.voted_for = None
            self._is_leader = False

    def see_state(self, term: int, is_leader: bool, has_no_op: bool) -> None:
        """Record a result of GetState."""
        self._see_term(term)
        if is_leader and has_no_op and self.log[-1].term < term:
            self.log.append(Entry(self.log[-1].index + 1, term, b"x"))
        self._is_leader = is_leader

    def see_commit(self, index: int) -> None:
        self.commit_index = max(self.commit_index, index)

    def see_request(self, request: RequestVote | AppendEntries) -> None:
        """Record a request sent by the server, possibly before GetState has reported its term."""
        self._see_term(max(request.term, self.current_term))
        if request.term < self.current_term:
            return
        if isinstance(request, RequestVote):
            self.candidate_term = request.term
            self.voted_for = self._me
            return

        self.log += [entry for entry in request.entries if entry.index > self.log[-1].index]
        self.see_commit(request.leader_commit)

    def see_accepted(self, sender: str, request: RequestVote | AppendEntries) -> None:
        """Record that the server granted this vote or acknowledged these entries."""
        self._see_term(max(request.term, self.current_term))
        if isinstance(request, RequestVote):
            self.voted_for = sender
            return

        for entry in request.entries:
            position = entry.index - self.log[0].index
            if position > 0 and self.log[position : position + 1] != [entry]:
                self.log[position:] = [entry]

    def compact(self, last: Entry) -> None:
        """Replace the log through this entry with a snapshot, as in steps 6 and 7 of Figure 13."""
        terms = self.terms()
        position = last.index - self.log[0].index
        if self.has(last):
            self._compacted = terms[: last.index]
            kept = self.log[position + 1 :]
        else:
            self._compacted = [last.term] * last.index
            kept = []
        self.log = [Entry(last.index, last.term), *kept]
