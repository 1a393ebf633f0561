"""Figure 2 as a student writes it: lessons 1 to 4, without reads, snapshots and membership changes."""

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply


class MyRaft:
    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.me, self.peers, self.node = me, peers, node
        self.role = "follower"
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = 0
        self.votes, self.next, self.match = set(), {}, {}
        self.wait()

    def wait(self):
        self.node.set_timer(self.node.random(0.25, 0.5))

    def majority(self):
        return (len(self.peers) + 1) // 2 + 1

    def on_timer(self):
        if self.role == "leader":
            self.heartbeat()
            return
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.me
        self.votes = {self.me}
        self.node.save()
        self.wait()
        for peer in self.peers:
            self.node.send(peer, RequestVote(self.current_term, len(self.log) - 1, self.log[-1].term))

    def heartbeat(self):
        self.node.set_timer(0.05)
        for peer in self.peers:
            self.replicate(peer)

    def replicate(self, peer):
        before = self.log[self.next[peer] - 1]
        entries = self.log[self.next[peer] :]
        self.node.send(peer, AppendEntries(self.current_term, before.index, before.term, entries, self.commit_index))

    def on_command(self, command):
        if self.role != "leader":
            return False
        self.log.append(Entry(len(self.log), self.current_term, command))
        self.node.save()
        self.heartbeat()
        return True

    def on_message(self, sender, message):
        if message.term > self.current_term:
            if self.role == "leader":
                self.wait()
            self.current_term, self.voted_for, self.role = message.term, None, "follower"
            self.node.save()
        if isinstance(message, RequestVote):
            fresh = (message.last_log_term, message.last_log_index) >= (self.log[-1].term, len(self.log) - 1)
            grant = message.term == self.current_term and self.voted_for in (None, sender) and fresh
            if grant:
                self.voted_for = sender
                self.node.save()
                self.wait()
            self.node.send(sender, VoteReply(self.current_term, grant))
        elif isinstance(message, VoteReply):
            if self.role == "candidate" and message.term == self.current_term and message.vote_granted:
                self.votes.add(sender)
                if len(self.votes) >= self.majority():
                    self.role = "leader"
                    self.next = {peer: len(self.log) for peer in self.peers}
                    self.match = dict.fromkeys(self.peers, 0)
                    self.heartbeat()
        elif isinstance(message, AppendEntries):
            self.on_append(sender, message)
        elif self.role == "leader" and message.term == self.current_term:
            self.on_append_reply(sender, message)

    def on_append(self, sender, message):
        if message.term < self.current_term:
            self.node.send(sender, AppendReply(self.current_term, False, 0))
            return
        self.role = "follower"  # a candidate gives up
        self.wait()
        if message.prev_log_index >= len(self.log) or self.log[message.prev_log_index].term != message.prev_log_term:
            self.node.send(sender, AppendReply(self.current_term, False, 0))
            return
        for entry in message.entries:
            if entry.index < len(self.log) and self.log[entry.index].term != entry.term:
                del self.log[entry.index :]
            if entry.index >= len(self.log):
                self.log.append(entry)
        last = message.prev_log_index + len(message.entries)
        self.commit_index = max(self.commit_index, min(message.leader_commit, last))
        self.node.save()
        self.node.send(sender, AppendReply(self.current_term, True, last))

    def on_append_reply(self, sender, message):
        if not message.success:
            self.next[sender] = max(self.match[sender], message.match_index) + 1
            return
        self.match[sender] = max(self.match[sender], message.match_index)
        self.next[sender] = self.match[sender] + 1
        for index in range(self.commit_index + 1, len(self.log)):
            copies = 1 + sum(match >= index for match in self.match.values())
            if copies >= self.majority() and self.log[index].term == self.current_term:
                self.commit_index = index
