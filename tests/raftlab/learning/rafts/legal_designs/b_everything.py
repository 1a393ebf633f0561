"""Raft with the thesis's extras: no-op, pre-vote, stickiness, check-quorum, ReadIndex, snapshots, membership.

There is no PreVote message, so a pre-vote is a RequestVote with term 0, which no real election has. It is stale for
every receiver, so it changes neither terms nor votes. A server that would not vote stays silent; one that would answers
with the ordinary refusal of a stale request. Any such answer counts as a pre-vote.
"""

from dataclasses import dataclass

from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, RequestVote, VoteReply

TIMEOUT_MIN, TIMEOUT_MAX = 0.3, 0.6
BEAT = 0.06
BEATS_PER_QUORUM_CHECK = 10
BATCH = 200
PRE_VOTE = 0


@dataclass
class Follower:
    next: int
    match: int = 0
    round: int = 0
    active: bool = True


class Server:
    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.me, self.node = me, node
        self.role = "follower"
        self.current_term, self.voted_for = current_term, voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = self.log[0].index
        self.peers = list(peers)
        self.members, self.config_index = [me, *peers], 0
        self.followers = {}
        self.ballots = set()
        self.pre_votes = None  # a set while a pre-vote is running
        self.leader_alive = False
        self.round = self.beats = 0
        self.reads = []  # (round, read)
        self._load_config()
        self._wait_for_leader()

    # ---- log and configuration

    def _at(self, index):
        return self.log[index - self.log[0].index]

    def _load_config(self):
        for entry in reversed(self.log):
            if isinstance(entry.command, Configuration):
                self.members, self.config_index = list(entry.command.members), entry.index
                break
        self.peers = [name for name in self.members if name != self.me]
        if self.role == "leader":
            self.followers = {p: self.followers.get(p) or Follower(self.log[-1].index + 1) for p in self.peers}

    def _quorum(self, names):
        return 2 * len(set(names) & set(self.members)) > len(self.members)

    def _up_to_date(self, request):
        return (request.last_log_term, request.last_log_index) >= (self.log[-1].term, self.log[-1].index)

    def _committed_own_term(self):
        return self._at(self.commit_index).term == self.current_term

    # ---- timer: after a leader's message it runs in two parts, the minimum and the random rest

    def _wait_for_leader(self):
        self.leader_alive = False
        self.node.set_timer(self.node.random(TIMEOUT_MIN, TIMEOUT_MAX))

    def on_timer(self):
        if self.role == "leader":
            self._beat()
        elif self.leader_alive:
            self.leader_alive = False
            self.node.set_timer(self.node.random(0.001, TIMEOUT_MAX - TIMEOUT_MIN))
        elif self.me not in self.members and self.config_index <= self.commit_index:
            self._wait_for_leader()
        elif self._quorum([self.me]):
            self._campaign()  # there is nobody to ask
        else:
            self.role = "follower"
            self.pre_votes = {self.me}
            self._wait_for_leader()
            self._ask(PRE_VOTE)

    def _step_down(self):
        was_leader = self.role == "leader"
        self.role = "follower"
        self.reads = []
        if was_leader:
            self._wait_for_leader()

    # ---- messages

    def on_message(self, sender, message):
        if isinstance(message, RequestVote):
            has_leader = self.leader_alive or self.role == "leader"
            if message.term == PRE_VOTE:
                if not has_leader and self._up_to_date(message):
                    self.node.send(sender, VoteReply(self.current_term, False))
                return
            if has_leader and message.term > self.current_term:
                return  # thesis 4.2.3
        if message.term > self.current_term:
            self.current_term, self.voted_for = message.term, None
            self._step_down()
            self.node.save()
        if isinstance(message, RequestVote):
            self._on_request_vote(sender, message)
        elif isinstance(message, VoteReply):
            self._on_vote_reply(sender, message)
        elif isinstance(message, AppendEntries):
            self._on_append(sender, message)
        elif self.role == "leader" and message.term == self.current_term and sender in self.followers:
            self._on_append_reply(sender, message)

    def _ask(self, term):
        for peer in self.peers:
            self.node.send(peer, RequestVote(term, self.log[-1].index, self.log[-1].term))

    def _campaign(self):
        self.pre_votes = None
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.me
        self.ballots = {self.me}
        self.node.save()
        self._wait_for_leader()
        self._ask(self.current_term)
        if self._quorum(self.ballots):
            self._lead()

    def _on_request_vote(self, sender, request):
        granted = request.term == self.current_term and self.voted_for in (None, sender) and self._up_to_date(request)
        if granted:
            self.voted_for = sender
            self.pre_votes = None
            self.node.save()
            self._wait_for_leader()
        self.node.send(sender, VoteReply(self.current_term, granted))

    def _on_vote_reply(self, sender, reply):
        if self.pre_votes is not None:
            self.pre_votes.add(sender)
            if self._quorum(self.pre_votes):
                self._campaign()
        elif self.role == "candidate" and reply.vote_granted and reply.term == self.current_term:
            self.ballots.add(sender)
            if self._quorum(self.ballots):
                self._lead()

    def _on_append(self, sender, request):
        if request.term < self.current_term:
            self.node.send(sender, AppendReply(self.current_term, False))  # its round belongs to another term
            return
        self.role, self.pre_votes, self.leader_alive = "follower", None, True
        self.node.set_timer(TIMEOUT_MIN)
        base, prev = self.log[0].index, request.prev_log_index
        if prev > self.log[-1].index:
            self.node.send(sender, AppendReply(self.current_term, False, self.log[-1].index, request.round))
            return
        if prev > base and self._at(prev).term != request.prev_log_term:
            hint = prev - 1
            while hint > self.commit_index and self._at(hint).term == self._at(prev).term:
                hint -= 1
            self.node.send(sender, AppendReply(self.current_term, False, hint, request.round))
            return
        fresh = [e for e in request.entries if e.index > base]  # the others are in the snapshot
        for i, entry in enumerate(fresh):
            if entry.index > self.log[-1].index or self._at(entry.index).term != entry.term:
                self.log = self.log[: entry.index - base] + fresh[i:]
                self._load_config()
                self.node.save()
                break
        verified = prev + len(request.entries)
        self.commit_index = max(self.commit_index, min(request.leader_commit, verified))
        self.node.send(sender, AppendReply(self.current_term, True, verified, request.round))

    # ---- leader

    def _lead(self):
        self.role = "leader"
        self.followers = {peer: Follower(self.log[-1].index + 1) for peer in self.peers}
        self.beats = 0
        self.node.set_timer(BEAT)
        self._append(b"")

    def _append(self, command):
        self.log.append(Entry(self.log[-1].index + 1, self.current_term, command))
        if isinstance(command, Configuration):
            self._load_config()
        self.node.save()
        self._broadcast()
        self._commit()

    def _beat(self):
        self.beats += 1
        if self.beats % BEATS_PER_QUORUM_CHECK == 0:
            if not self._quorum([self.me, *(p for p, f in self.followers.items() if f.active)]):
                self._step_down()
                return
            for follower in self.followers.values():
                follower.active = False
        self._broadcast(snapshots=True)
        self.node.set_timer(BEAT)

    def _broadcast(self, snapshots=False):
        for peer in self.peers:
            self._replicate(peer, snapshots)

    def _replicate(self, peer, snapshots=True):
        follower, base = self.followers[peer], self.log[0].index
        if follower.next <= base:
            if snapshots:
                self.node.snapshot(peer)
            return
        prev = self._at(follower.next - 1)
        entries = self.log[follower.next - base : follower.next - base + BATCH]
        self.node.send(
            peer, AppendEntries(self.current_term, prev.index, prev.term, entries, self.commit_index, self.round)
        )
        follower.next += len(entries)  # pipelining: a rejection takes it back

    def _on_append_reply(self, sender, reply):
        follower = self.followers[sender]
        follower.active = True
        follower.round = max(follower.round, reply.round)
        if reply.success:
            progress = reply.match_index > follower.match
            follower.match = max(follower.match, reply.match_index)
            follower.next = max(follower.next, follower.match + 1)
            if progress and follower.next <= self.log[-1].index:
                self._replicate(sender)
        else:
            retry = max(follower.match, reply.match_index) + 1
            if retry < follower.next:
                follower.next = retry
                self._replicate(sender)
        self._commit()

    def _commit(self):
        for index in range(self.log[-1].index, self.commit_index, -1):
            if self._at(index).term != self.current_term:
                break
            if self._quorum([self.me, *(p for p, f in self.followers.items() if f.match >= index)]):
                self.commit_index = index
                break
        self._serve_reads()
        if self.me not in self.members and self.config_index <= self.commit_index:
            self._broadcast()
            self._step_down()

    def _serve_reads(self):
        while self.reads and self._committed_own_term():
            needed, read = self.reads[0]
            if not self._quorum([self.me, *(p for p, f in self.followers.items() if f.round >= needed)]):
                return
            self.reads.pop(0)
            self.node.answer_read(read)

    # ---- clients and snapshots

    def on_command(self, command):
        if self.role != "leader":
            return False
        if isinstance(command, Configuration):
            if self.config_index > self.commit_index or not self._committed_own_term():
                return False
            if not command.members or len(set(command.members) ^ set(self.members)) > 1:
                return False
        self._append(command)
        return True

    def on_read(self, read):
        if self.role == "leader":
            self.round += 1
            self.reads.append((self.round, read))
            self._broadcast()
            self._serve_reads()

    def on_snapshot(self, last):
        base = self.log[0].index
        if last.index < base:
            return
        keeps = last.index <= self.log[-1].index and self._at(last.index).term == last.term
        self.log = [last, *(self.log[last.index - base + 1 :] if keeps else [])]
        self.commit_index = max(self.commit_index, last.index)
        self._load_config()
        self.node.save()
