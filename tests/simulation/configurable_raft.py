"""A Raft from Figure 2 that is correct with any combination of the choices in generated_designs.py."""

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply

LEADER_SAVES = "before sending"  # or later; it counts its own copy only once it is saved (thesis 10.2.1)
FOLLOWER_SAVES = "at once"  # or once for several requests, whose replies wait until then
BATCH = 1  # entries in a request
PIPELINES = False  # whether next_index advances when the entries are sent (thesis 10.2.2)
BACKS_OFF = "by one"  # or to the end of the follower's log
NO_OP = False  # whether a leader starts its term with an entry
COMMITS = "on a reply"  # or only with the next heartbeat
REPEATS_VOTE_REQUESTS = False  # whether a candidate asks again within a term (§5.1)

TICK_S = 0.02  # until a follower saves
HEARTBEAT_S = 0.075
REPEAT_S = 0.1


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

        self.saved_index = len(self.log) - 1
        self.held_replies = []  # until the next save
        self.votes = set()
        self.next_index = {}
        self.match_index = {}
        self.in_step = set()  # the followers that have accepted entries since their last rejection
        self.wait_for_leader()

    def save(self):
        self.node.save()
        self.saved_index = len(self.log) - 1
        for leader, reply in self.held_replies:
            self.node.send(leader, reply)
        self.held_replies = []

    def is_majority(self, count):
        return 2 * count > len(self.peers) + 1

    # -- the timer -----------------------------------------------------------------------------------------------------

    def wait_for_leader(self):
        self.election_left_s = self.node.random(0.25, 0.5)
        if not self.held_replies:  # otherwise, the timer is already set for their save
            self.sleep(self.election_left_s)

    def sleep(self, seconds):
        seconds = min(seconds, self.election_left_s)
        self.election_left_s -= seconds
        self.node.set_timer(seconds)

    def on_timer(self):
        if self.role == "leader":
            self.heartbeat()
        elif self.election_left_s <= 0:
            self.campaign()
        elif self.role == "candidate":
            self.request_votes()
        else:
            self.save()
            self.sleep(self.election_left_s)

    # -- elections -----------------------------------------------------------------------------------------------------

    def campaign(self):
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.me
        self.save()

        self.votes = {self.me}
        self.election_left_s = self.node.random(0.25, 0.5)
        self.request_votes()
        self.count_votes()

    def request_votes(self):
        last = self.log[-1]
        for peer in self.peers:
            if peer not in self.votes:
                self.node.send(peer, RequestVote(self.current_term, last.index, last.term))
        self.sleep(REPEAT_S if REPEATS_VOTE_REQUESTS else self.election_left_s)

    def count_votes(self):
        if not self.is_majority(len(self.votes)):
            return

        self.role = "leader"
        self.next_index = dict.fromkeys(self.peers, len(self.log))
        self.match_index = dict.fromkeys(self.peers, 0)
        self.in_step = set()
        if NO_OP:
            self.append(b"")
        self.heartbeat()

    def on_message(self, sender, message):
        if message.term > self.current_term:
            self.adopt_term(message.term)
        match message:
            case RequestVote():
                self.on_request_vote(sender, message)
            case VoteReply():
                self.on_vote_reply(sender, message)
            case AppendEntries():
                self.on_append_entries(sender, message)
            case AppendReply():
                self.on_append_reply(sender, message)

    def adopt_term(self, term):
        if self.role == "leader":
            self.wait_for_leader()
        self.role = "follower"
        self.current_term = term
        self.voted_for = None
        self.save()

    def on_request_vote(self, sender, request):
        last = self.log[-1]
        is_fresh = (request.last_log_term, request.last_log_index) >= (last.term, last.index)
        grants = request.term == self.current_term and self.voted_for in (None, sender) and is_fresh
        if grants:
            self.voted_for = sender
            self.save()
            self.wait_for_leader()
        self.node.send(sender, VoteReply(self.current_term, grants))

    def on_vote_reply(self, sender, reply):
        if self.role == "candidate" and reply.term == self.current_term and reply.vote_granted:
            self.votes.add(sender)
            self.count_votes()

    # -- a follower ----------------------------------------------------------------------------------------------------

    def on_append_entries(self, sender, request):
        if request.term < self.current_term:
            self.node.send(sender, AppendReply(self.current_term, False, 0))
            return

        self.role = "follower"
        self.wait_for_leader()
        previous = request.prev_log_index
        if previous >= len(self.log) or self.log[previous].term != request.prev_log_term:
            self.node.send(sender, AppendReply(self.current_term, False, min(previous, len(self.log)) - 1))
            return

        for entry in request.entries:
            if entry.index >= len(self.log) or self.log[entry.index].term != entry.term:
                self.log[entry.index :] = [entry]
                self.saved_index = min(self.saved_index, entry.index - 1)

        verified = previous + len(request.entries)
        self.commit_index = max(self.commit_index, min(request.leader_commit, verified))
        self.acknowledge(sender, AppendReply(self.current_term, True, verified))

    def acknowledge(self, leader, reply):
        if reply.match_index <= self.saved_index:
            self.node.send(leader, reply)
            return

        self.held_replies.append((leader, reply))
        if FOLLOWER_SAVES == "at once":
            self.save()
        elif len(self.held_replies) == 1:
            self.election_left_s = self.node.random(0.25, 0.5)
            self.sleep(TICK_S)

    # -- a leader ------------------------------------------------------------------------------------------------------

    def on_command(self, command):
        if self.role != "leader":
            return False

        self.append(command)
        for peer in self.peers:
            if self.next_index[peer] == len(self.log) - 1:
                self.replicate(peer)
        return True

    def append(self, command):
        self.log.append(Entry(len(self.log), self.current_term, command))
        if LEADER_SAVES == "before sending":
            self.save()

    def heartbeat(self):
        self.node.set_timer(HEARTBEAT_S)
        if LEADER_SAVES == "on its heartbeat":
            self.save()
        self.advance_commit_index()
        for peer in self.peers:
            self.replicate(peer)

    def replicate(self, peer):
        start = self.next_index[peer]
        before = self.log[start - 1]
        entries = self.log[start : start + BATCH]
        self.node.send(peer, AppendEntries(self.current_term, before.index, before.term, entries, self.commit_index))
        if PIPELINES and peer in self.in_step:
            self.next_index[peer] += len(entries)

    def on_append_reply(self, sender, reply):
        if self.role != "leader" or reply.term != self.current_term:
            return

        if not reply.success:
            self.back_off(sender, reply.match_index)
        elif reply.match_index > self.match_index[sender]:
            self.in_step.add(sender)
            self.match_index[sender] = reply.match_index
            self.next_index[sender] = max(self.next_index[sender], reply.match_index + 1)
            if COMMITS == "on a reply":
                self.advance_commit_index()
            if self.next_index[sender] < len(self.log):
                self.replicate(sender)

    def back_off(self, peer, hint):
        self.in_step.discard(peer)
        wanted = self.next_index[peer] - 1 if BACKS_OFF == "by one" else hint + 1
        next_index = max(wanted, self.match_index[peer] + 1)
        if next_index < self.next_index[peer]:
            self.next_index[peer] = next_index
            self.replicate(peer)

    def advance_commit_index(self):
        for index in range(self.commit_index + 1, len(self.log)):
            if self.log[index].term == self.current_term and self.is_majority(self.copies(index)):
                self.commit_index = index

    def copies(self, index):
        others = sum(match >= index for match in self.match_index.values())
        is_decisive = self.is_majority(others + 1) and not self.is_majority(others)
        if LEADER_SAVES == "when it needs its copy" and is_decisive and self.saved_index < index:
            self.save()
        return others + (self.saved_index >= index)
