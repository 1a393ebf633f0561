"""Raft for slow machines: long timeouts, a no-op, ReadIndex, and backtracking one entry at a time."""

from collections import deque

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply


class PatientRaft:
    ELECTION_LOW = 2.5
    ELECTION_HIGH = 5.0
    PULSE = 0.25

    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.name = me
        self.peers = peers
        self.node = node
        self.role = "follower"
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = 0
        self.on_disk = self._fingerprint()
        self.electors = set()
        self.send_from = {}
        self.replicated = {}
        self.echoed = {}
        self.read_round = 0
        self.waiting_reads = deque()
        self.noop_index = 0
        self._arm()

    def _fingerprint(self):
        # By Log Matching, the last index and term identify the whole log.
        return (self.current_term, self.voted_for, len(self.log), self.log[-1].term)

    def _persist(self):
        if self._fingerprint() != self.on_disk:
            self.node.save()
            self.on_disk = self._fingerprint()

    def _tell(self, server, message):
        self._persist()
        self.node.send(server, message)

    def _arm(self):
        self.node.set_timer(self.node.random(self.ELECTION_LOW, self.ELECTION_HIGH))

    def _enough(self, others):
        """Whether this server and so many others are a majority."""
        return others + 1 > (len(self.peers) + 1) / 2

    def on_timer(self):
        if self.role == "leader":
            self._sync_all()
            self.node.set_timer(self.PULSE)
            return
        self.current_term += 1
        self.role, self.voted_for = "candidate", self.name
        self.electors = set()
        self._persist()
        self._arm()
        tip = self.log[-1]
        for server in self.peers:
            self._tell(server, RequestVote(term=self.current_term, last_log_index=tip.index, last_log_term=tip.term))
        self._check_victory()

    def on_message(self, sender, message):
        if message.term > self.current_term:
            if self.role == "leader":
                self.waiting_reads.clear()
                self._arm()
            self.current_term, self.voted_for, self.role = message.term, None, "follower"
        stale = message.term < self.current_term
        match message:
            case RequestVote() if stale:
                self._tell(sender, VoteReply(term=self.current_term, vote_granted=False))
            case AppendEntries() if stale:
                self._tell(sender, AppendReply(term=self.current_term, success=False))
            case RequestVote():
                self._consider(sender, message)
            case AppendEntries():
                self._follow(sender, message)
            case VoteReply(vote_granted=True) if not stale and self.role == "candidate":
                self.electors.add(sender)
                self._check_victory()
            case AppendReply() if not stale and self.role == "leader":
                self._progress(sender, message)
        self._persist()

    def on_command(self, command):
        if self.role != "leader" or not isinstance(command, bytes):  # fixed membership
            return False
        self._propose(command)
        return True

    def on_read(self, read):
        if self.role != "leader":
            return
        self.read_round += 1
        self.waiting_reads.append((read, self.read_round))
        self._sync_all()
        self._release_reads()

    def _consider(self, candidate, request):
        tip = self.log[-1]
        if request.last_log_term != tip.term:
            fresh = request.last_log_term > tip.term
        else:
            fresh = request.last_log_index >= tip.index
        yes = fresh and (self.voted_for is None or self.voted_for == candidate)
        if yes:
            self.voted_for = candidate
            self._arm()
        self._tell(candidate, VoteReply(term=self.current_term, vote_granted=yes))

    def _follow(self, leader, request):
        self.role = "follower"
        self._arm()
        at = request.prev_log_index
        if at >= len(self.log) or self.log[at].term != request.prev_log_term:
            self._tell(leader, AppendReply(self.current_term, False, max(at - 1, 0), request.round))
            return
        for entry in request.entries:
            at += 1
            if at == len(self.log):
                self.log.append(entry)
            elif self.log[at].term != entry.term:
                self.log = [*self.log[:at], entry]
        self._persist()
        self.commit_index = max(self.commit_index, min(at, request.leader_commit))
        self._tell(leader, AppendReply(self.current_term, True, at, request.round))

    def _check_victory(self):
        if not self._enough(len(self.electors)):
            return
        self.role = "leader"
        self.noop_index = len(self.log)
        self.send_from = {server: len(self.log) for server in self.peers}
        self.replicated = dict.fromkeys(self.peers, 0)
        self.echoed = dict.fromkeys(self.peers, 0)
        self.node.set_timer(self.PULSE)
        self._propose(b"")

    def _propose(self, command):
        self.log.append(Entry(index=len(self.log), term=self.current_term, command=command))
        self._persist()
        self._sync_all()
        self._count_copies()

    def _sync_all(self):
        for server in self.peers:
            self._sync(server)

    def _sync(self, server):
        anchor = self.log[self.send_from[server] - 1]
        rest = self.log[anchor.index + 1 :]
        self._tell(
            server,
            AppendEntries(self.current_term, anchor.index, anchor.term, rest, self.commit_index, self.read_round),
        )

    def _progress(self, server, reply):
        self.echoed[server] = max(self.echoed[server], reply.round)
        if reply.success:
            self.replicated[server] = max(self.replicated[server], reply.match_index)
            self.send_from[server] = self.replicated[server] + 1
            self._count_copies()
        elif self.replicated[server] + 1 < self.send_from[server] > reply.match_index + 1:  # otherwise a late reply
            self.send_from[server] -= 1
            self._sync(server)
        self._release_reads()

    def _count_copies(self):
        index = max(self.commit_index + 1, self.noop_index)  # only entries of this term are counted
        while index < len(self.log) and self._enough(sum(have >= index for have in self.replicated.values())):
            self.commit_index = index
            index += 1

    def _release_reads(self):
        if self.commit_index < self.noop_index:
            return
        while self.waiting_reads:
            read, wanted = self.waiting_reads[0]
            if not self._enough(sum(got >= wanted for got in self.echoed.values())):
                break
            self.waiting_reads.popleft()
            self.node.answer_read(read)
