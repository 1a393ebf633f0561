"""Figure 2 of the Raft paper as printed, and nothing else."""

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply

HEARTBEAT = 0.05


class MyRaft:
    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.me = me
        self.peers = peers
        self.node = node
        self.role = "follower"
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = 0
        self.next_index = {}
        self.match_index = {}
        self.votes = set()
        self.reset_election_timer()

    def reset_election_timer(self):
        self.node.set_timer(self.node.random(0.15, 0.3))

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    def on_timer(self):
        if self.role == "leader":
            for peer in self.peers:
                self.send_append_entries(peer)
            self.node.set_timer(HEARTBEAT)
        else:
            self.start_election()

    def on_message(self, sender, message):
        if message.term > self.current_term:
            if self.role == "leader":
                self.reset_election_timer()  # the timer was the heartbeat's
            self.current_term = message.term
            self.voted_for = None
            self.role = "follower"
            self.node.save()
        match message:
            case RequestVote():
                self.request_vote(sender, message)
            case VoteReply():
                self.vote_reply(sender, message)
            case AppendEntries():
                self.append_entries(sender, message)
            case AppendReply():
                self.append_reply(sender, message)

    def on_command(self, command):
        if self.role != "leader" or not isinstance(command, bytes):  # Figure 2 has no membership changes
            return False
        self.log.append(Entry(len(self.log), self.current_term, command))
        self.node.save()
        for peer in self.peers:
            self.send_append_entries(peer)
        self.advance_commit_index()
        return True

    # RequestVote RPC

    def request_vote(self, candidate, args):
        if args.term < self.current_term:
            self.node.send(candidate, VoteReply(self.current_term, False))
            return
        last = self.log[-1]
        up_to_date = args.last_log_term > last.term or (
            args.last_log_term == last.term and args.last_log_index >= last.index
        )
        grant = self.voted_for in (None, candidate) and up_to_date
        if grant:
            self.voted_for = candidate
            self.node.save()
            self.reset_election_timer()
        self.node.send(candidate, VoteReply(self.current_term, grant))

    # AppendEntries RPC

    def append_entries(self, leader, args):
        if args.term < self.current_term:  # 1
            self.node.send(leader, AppendReply(self.current_term, False))
            return
        self.role = "follower"
        self.reset_election_timer()
        if args.prev_log_index >= len(self.log) or self.log[args.prev_log_index].term != args.prev_log_term:  # 2
            self.node.send(leader, AppendReply(self.current_term, False))
            return
        for entry in args.entries:
            if entry.index < len(self.log) and self.log[entry.index].term != entry.term:  # 3
                del self.log[entry.index :]
            if entry.index >= len(self.log):  # 4
                self.log.append(entry)
        self.node.save()
        last_new = args.prev_log_index + len(args.entries)
        if args.leader_commit > self.commit_index:  # 5; the State box says "increases monotonically"
            self.commit_index = max(self.commit_index, min(args.leader_commit, last_new))
        self.node.send(leader, AppendReply(self.current_term, True, last_new))

    # Candidates

    def start_election(self):
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.me
        self.node.save()
        self.votes = {self.me}
        self.reset_election_timer()
        for peer in self.peers:
            self.node.send(peer, RequestVote(self.current_term, self.log[-1].index, self.log[-1].term))
        if self.is_majority(len(self.votes)):
            self.become_leader()

    def vote_reply(self, voter, reply):
        if self.role == "candidate" and reply.term == self.current_term and reply.vote_granted:
            self.votes.add(voter)
            if self.is_majority(len(self.votes)):
                self.become_leader()

    # Leaders

    def become_leader(self):
        self.role = "leader"
        self.next_index = {peer: len(self.log) for peer in self.peers}
        self.match_index = dict.fromkeys(self.peers, 0)
        for peer in self.peers:
            self.send_append_entries(peer)
        self.node.set_timer(HEARTBEAT)

    def send_append_entries(self, peer):
        prev = self.log[self.next_index[peer] - 1]
        entries = tuple(self.log[prev.index + 1 :])
        self.node.send(peer, AppendEntries(self.current_term, prev.index, prev.term, entries, self.commit_index))

    def append_reply(self, peer, reply):
        if self.role != "leader" or reply.term != self.current_term:
            return
        if reply.success:
            self.match_index[peer] = max(self.match_index[peer], reply.match_index)
            self.next_index[peer] = self.match_index[peer] + 1
            self.advance_commit_index()
        elif self.next_index[peer] > self.match_index[peer] + 1:
            self.next_index[peer] -= 1
            self.send_append_entries(peer)

    def advance_commit_index(self):
        for n in range(len(self.log) - 1, self.commit_index, -1):
            copies = 1 + sum(1 for peer in self.peers if self.match_index[peer] >= n)
            if self.is_majority(copies) and self.log[n].term == self.current_term:
                self.commit_index = n
                break
