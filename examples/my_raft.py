"""Raft in one class, meant to be read alongside Figure 2 of the paper (https://raft.github.io/raft.pdf).

docs/learn/write-your-own.md describes the node that the class runs on.
"""

from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, Message, Node, RequestVote, VoteReply

ELECTION_TIMEOUT_S = (0.25, 0.5)
HEARTBEAT_S = 0.075


class MyRaft:
    """One server."""

    def __init__(
        self,
        me: str,
        peers: list[str],
        node: Node,
        current_term: int = 0,
        voted_for: str | None = None,
        log: list[Entry] | None = None,
    ) -> None:
        self.me = me
        self.peers = peers
        self.node = node
        self.role = "follower"

        # Persistent state on all servers
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]  # log[0] is a sentinel that precedes the first entry

        # Volatile state on all servers
        self.commit_index = self.log[0].index

        # Volatile state on candidates and leaders
        self.votes: set[str] = set()
        self.next_index: dict[str, int] = {}
        self.match_index: dict[str, int] = {}
        self.round = 0  # number of the latest round of AppendEntries
        self.last_round: dict[str, int] = {}  # the latest round that each follower has replied to
        self.reads: dict[int, int] = {}  # pending reads, each with the round that a majority must acknowledge

        self.use_latest_configuration()
        self.restart_election_timer()

    # -- rules for servers ---------------------------------------------------------------------------------------------

    def on_timer(self) -> None:
        """Leaders send heartbeats; followers and candidates start an election (§5.2)."""
        if self.role == "leader":
            self.send_to_all()
        else:
            self.start_election()

    def on_message(self, sender: str, message: Message) -> None:
        """A message with a higher term makes this server a follower (§5.1)."""
        if message.term > self.current_term:
            self.current_term = message.term
            self.voted_for = None
            self.node.save()
            self.become_follower()
        match message:
            case RequestVote():
                self.on_request_vote(sender, message)
            case VoteReply():
                self.on_vote_reply(sender, message)
            case AppendEntries():
                self.on_append_entries(sender, message)
            case AppendReply():
                self.on_append_reply(sender, message)

    def become_follower(self) -> None:
        """A former leader must switch from the heartbeat timer back to the election timer."""
        if self.role == "leader":
            self.restart_election_timer()
        self.role = "follower"

    def restart_election_timer(self) -> None:
        """Random timeouts make split votes rare (§5.2)."""
        self.node.set_timer(self.node.random(*ELECTION_TIMEOUT_S))

    # -- elections (§5.2, §5.4.1) --------------------------------------------------------------------------------------

    def start_election(self) -> None:
        """Increment the term, vote for ourselves, reset the timer and request votes from all peers."""
        self.restart_election_timer()
        if self.me not in self.members and self.configuration_index <= self.commit_index:
            return  # this server was removed (§6)
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.me
        self.votes = {self.me}
        self.node.save()
        for peer in self.peers:
            self.node.send(peer, RequestVote(self.current_term, self.log[-1].index, self.log[-1].term))
        self.count_votes()

    def on_request_vote(self, candidate: str, request: RequestVote) -> None:
        """RequestVote RPC, receiver implementation."""
        up_to_date = (request.last_log_term, request.last_log_index) >= (self.log[-1].term, self.log[-1].index)
        granted = request.term == self.current_term and self.voted_for in (None, candidate) and up_to_date
        if granted:
            self.voted_for = candidate
            self.node.save()
            self.restart_election_timer()
        self.node.send(candidate, VoteReply(self.current_term, granted))

    def on_vote_reply(self, voter: str, reply: VoteReply) -> None:
        """Count the votes from the current term."""
        if self.role == "candidate" and reply.term == self.current_term and reply.vote_granted:
            self.votes.add(voter)
            self.count_votes()

    def count_votes(self) -> None:
        """Become leader once a majority has voted. A no-op entry commits the entries from earlier terms (§8)."""
        if self.is_majority(self.votes):
            self.role = "leader"
            self.next_index = dict.fromkeys(self.peers, self.log[-1].index + 1)
            self.match_index = {}
            self.last_round = {}
            self.reads = {}
            self.append_as_leader(b"")

    def is_majority(self, servers: set[str]) -> bool:
        """Whether these servers form a majority of the members."""
        return 2 * len(servers & self.members) > len(self.members)

    # -- log replication: followers (§5.3) -----------------------------------------------------------------------------

    def on_append_entries(self, leader: str, request: AppendEntries) -> None:
        """AppendEntries RPC, receiver implementation. A round from an older term is not echoed (§8)."""
        if request.term < self.current_term:
            self.node.send(leader, AppendReply(self.current_term, False, 0))
            return
        self.become_follower()
        self.restart_election_timer()
        if not self.matches(request.prev_log_index, request.prev_log_term):
            hint = self.last_possible_match(request)
            self.node.send(leader, AppendReply(self.current_term, False, hint, request.round))
            return
        for entry in request.entries:
            if not self.matches(entry.index, entry.term):
                self.truncate(entry.index)
                self.append(entry)
        last_new_index = request.prev_log_index + len(request.entries)
        self.commit_index = max(self.commit_index, min(request.leader_commit, last_new_index))
        self.node.save()
        self.node.send(leader, AppendReply(self.current_term, True, last_new_index, request.round))

    def matches(self, index: int, term: int) -> bool:
        """Whether the log contains this entry. Compacted entries are committed, so they always match (§7)."""
        return index < self.log[0].index or self.term_at(index) == term

    def last_possible_match(self, request: AppendEntries) -> int:
        """Skip all entries of the conflicting term, so that the leader needs only one retry per term (§5.3)."""
        index = min(request.prev_log_index, self.log[-1].index)
        if index == request.prev_log_index:
            conflicting_term = self.term_at(index)
            while index > self.log[0].index and self.term_at(index) == conflicting_term:
                index -= 1
        return index

    # -- log replication: leaders (§5.3, §5.4.2) -----------------------------------------------------------------------

    def on_command(self, command: bytes | Configuration) -> bool:
        """Append a client command and send it to all followers."""
        if self.role != "leader" or (isinstance(command, Configuration) and not self.may_change(command)):
            return False
        self.append_as_leader(command)
        return True

    def append_as_leader(self, command: bytes | Configuration) -> None:
        """Append an entry in the current term."""
        self.append(Entry(self.log[-1].index + 1, self.current_term, command))
        self.node.save()
        self.send_to_all()
        self.advance_commit_index()

    def send_to_all(self) -> None:
        """Send each follower the entries that it may be missing, or a heartbeat."""
        self.round += 1
        self.node.set_timer(HEARTBEAT_S)
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: str) -> None:
        """Send the entries from next_index on, or a snapshot if they have been compacted (§7)."""
        next_index = self.next_index.setdefault(peer, self.log[-1].index + 1)
        if next_index <= self.log[0].index:
            self.node.snapshot(peer)
            return
        start = next_index - self.log[0].index
        previous, entries = self.log[start - 1], tuple(self.log[start:])
        request = AppendEntries(
            self.current_term, previous.index, previous.term, entries, self.commit_index, self.round
        )
        self.node.send(peer, request)

    def on_append_reply(self, peer: str, reply: AppendReply) -> None:
        """On success, advance the commit index; otherwise, retry with earlier entries."""
        if self.role != "leader" or reply.term != self.current_term:
            return
        if peer not in self.peers:
            return  # a late reply must not bring back the progress of a removed server (§6)
        self.last_round[peer] = max(self.last_round.get(peer, 0), reply.round)
        self.respond_to_reads()
        match_index = self.match_index.get(peer, 0)
        if reply.success:
            self.match_index[peer] = max(match_index, reply.match_index)
            self.next_index[peer] = self.match_index[peer] + 1
            self.advance_commit_index()
        elif match_index <= reply.match_index < self.next_index[peer] - 1:
            self.next_index[peer] = reply.match_index + 1
            self.send_entries(peer)

    def advance_commit_index(self) -> None:
        """Commit entries stored on a majority, counting replicas only for the current term (§5.4.2, Figure 8)."""
        for index in range(self.log[-1].index, self.commit_index, -1):
            if self.term_at(index) != self.current_term:
                return
            if self.is_majority({self.me} | {peer for peer, match in self.match_index.items() if match >= index}):
                self.commit_index = index
                break
        if self.me not in self.members and self.configuration_index <= self.commit_index:
            self.become_follower()  # this server has committed its own removal (§6)

    # -- the log -------------------------------------------------------------------------------------------------------

    def term_at(self, index: int) -> int | None:
        """The term of an entry; None if it is not in the log."""
        position = index - self.log[0].index
        return self.log[position].term if 0 <= position < len(self.log) else None

    def append(self, entry: Entry) -> None:
        """Add an entry at the end."""
        self.log.append(entry)
        if isinstance(entry.command, Configuration):
            self.use_latest_configuration()

    def truncate(self, index: int) -> None:
        """Remove the entry at this index and all that follow it."""
        if index <= self.log[-1].index:
            del self.log[index - self.log[0].index :]
            self.use_latest_configuration()

    # -- linearizable reads (§8) ---------------------------------------------------------------------------------------

    def on_read(self, read: int) -> None:
        """Before a read is served, a majority must confirm that this server is still the leader."""
        if self.role == "leader":
            self.send_to_all()
            self.reads[read] = self.round
            self.respond_to_reads()

    def respond_to_reads(self) -> None:
        """Serve the reads whose round a majority has acknowledged, once an entry from this term is committed."""
        if self.term_at(self.commit_index) != self.current_term:
            return
        for read, round_ in list(self.reads.items()):
            if self.is_majority({self.me} | {peer for peer, last in self.last_round.items() if last >= round_}):
                del self.reads[read]
                self.node.answer_read(read)

    # -- snapshots (§7) ------------------------------------------------------------------------------------------------

    def on_snapshot(self, last: Entry) -> None:
        """Keep only the entries after `last`, where the node's snapshot ends (Figure 13, steps 6 and 7)."""
        if self.term_at(last.index) == last.term:
            self.log = [last, *self.log[last.index - self.log[0].index + 1 :]]
        else:
            self.log = [last]
        self.commit_index = max(self.commit_index, last.index)
        self.use_latest_configuration()
        self.node.save()

    # -- membership changes (§6, one server at a time) -----------------------------------------------------------------

    def use_latest_configuration(self) -> None:
        """A server uses the latest configuration in its log, committed or not."""
        self.configuration_index, self.members = 0, {self.me, *self.peers}
        for entry in reversed(self.log):
            if isinstance(entry.command, Configuration):
                self.configuration_index, self.members = entry.index, set(entry.command.members)
                break
        self.peers = sorted(self.members - {self.me})
        for removed in self.next_index.keys() - self.members:  # it may rejoin with an empty log
            self.next_index.pop(removed)
            self.match_index.pop(removed, None)

    def may_change(self, new: Configuration) -> bool:
        """Change one server at a time, and only after the previous change and an entry from this term are committed."""
        return (
            len(self.members.symmetric_difference(new.members)) <= 1
            and self.configuration_index <= self.commit_index
            and self.term_at(self.commit_index) == self.current_term
        )
