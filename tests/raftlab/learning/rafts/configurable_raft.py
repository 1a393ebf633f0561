"""A Raft that is correct with any combination of the choices in generated_designs.py, which lists their values."""

from raftlab.learning import AppendEntries, AppendReply, Configuration, Entry, RequestVote, VoteReply

LEADER_SAVES = "before sending"  # or later; it counts its own copy only once it is saved (thesis 10.2.1)
FOLLOWER_SAVES = "at once"  # or once for several requests, whose replies wait until then
SAVES_LEADERS_TERM = "at once"  # or only before it replies to that leader
BATCH = 1  # entries in a request
PIPELINES = False  # whether next_index advances when the entries are sent (thesis 10.2.2)
BACKS_OFF = "by one"  # or to the match_index of the rejection
NO_OP = False  # whether a leader starts its term with an entry
COMMITS = "on a reply"  # or only with the next heartbeat
REPEATS_VOTE_REQUESTS = False  # whether a candidate asks again within a term (§5.1)
SENDS_ENTRIES = "at once"  # or holds them until the next heartbeat
ENTRIES = "a list"  # or a tuple
REJECTS_WITH = "a hint"  # or with the default match_index
PRE_VOTE = "none"  # or the role in which it asks for pre-votes (thesis 9.6)
PRE_VOTE_REPLY = "a refusal"  # or a vote in term 0
CHECKS_QUORUM = False  # whether a leader steps down when it loses its quorum (thesis 6.2)
COUNTS_TICKS = False  # whether its only timer expires every 10 ms
HAS_OUTBOX = False  # whether it saves once per tick and then sends, as etcd does
VOTES_FOR_LEADER = False  # whether the term's leader replaces its vote
TRAILING_ENTRIES = 0  # kept behind a snapshot
COMPACTED_PREVIOUS = "matches"  # or it rejects such a prev_log_index, and points the leader to its snapshot
HEARTBEAT_S = 0.075
ROLES = "lowercase"  # `source` rewrites the names
HAS_READS = False
HAS_SNAPSHOTS = False
CHANGES_MEMBERS = False

HAS_TICKS = COUNTS_TICKS or HAS_OUTBOX
TICK_S = 0.01
SAVE_S = 0.02  # until a follower saves
REPEAT_S = 0.1
QUORUM_S = 1.0  # between a leader's checks of its quorum


class Outbox:
    """A node whose saves and messages wait for `flush`."""

    def __init__(self, node):
        self.node = node
        self.set_timer, self.random, self.answer_read = node.set_timer, node.random, node.answer_read
        self.messages = []
        self.must_save = False

    def save(self):
        self.must_save = True

    def send(self, to, message):
        self.messages.append((to, message))

    def snapshot(self, to):
        self.flush()
        self.node.snapshot(to)

    def flush(self):
        if self.must_save or self.messages:
            self.node.save()
        for to, message in self.messages:
            self.node.send(to, message)
        self.messages = []
        self.must_save = False


class MyRaft:
    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.me = me
        self.peers = peers
        self.node = Outbox(node) if HAS_OUTBOX else node
        self.role = "follower"
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = self.log[0].index

        self.saved_term = current_term
        self.saved_index = self.log[-1].index
        self.held_replies = []  # until the next save
        self.has_leader = False  # until its election timeout expires
        self.pre_votes = set()  # empty unless it is asking for them
        self.votes = set()

        self.next_index = {}
        self.match_index = {}
        self.in_step = set()  # the followers that have accepted entries since their last rejection
        self.heard = set()  # the followers that have replied since the last check of the quorum
        self.quorum_left_s = QUORUM_S
        self.round = 0
        self.last_round = {}
        self.reads = {}  # each with the round that must confirm it

        self.members = {me, *peers}
        self.members_index = 0
        self.find_members()

        if HAS_TICKS:
            node.set_timer(TICK_S)
        self.wait_for_leader()

    def save(self):
        self.node.save()
        self.saved_term = self.current_term
        self.saved_index = self.log[-1].index

        if FOLLOWER_SAVES == "on its tick, with one reply":
            self.held_replies = sorted(self.held_replies, key=lambda held: held[1].match_index)[-1:]
        for leader, reply in self.held_replies:
            self.node.send(leader, reply)
        self.held_replies = []

    def is_majority(self, count):
        return 2 * count > len(self.members)

    def is_quorum(self, names):
        return self.is_majority(len(self.members & {self.me, *names}))

    def position(self, index):
        return index - self.log[0].index

    def term_at(self, index):
        return self.log[self.position(index)].term if self.log[0].index <= index <= self.log[-1].index else None

    # -- the timer -----------------------------------------------------------------------------------------------------

    def wait_for_leader(self):
        self.election_left_s = self.node.random(0.25, 0.5)
        if not self.held_replies:  # otherwise, the timer is already set for their save
            self.sleep(self.election_left_s)

    def sleep(self, seconds):
        seconds = min(seconds, self.election_left_s)
        self.election_left_s -= seconds
        self.set_timer(seconds)

    def set_timer(self, seconds):
        self.ticks_left = round(seconds / TICK_S)
        if not HAS_TICKS:
            self.node.set_timer(seconds)

    def on_timer(self):
        if HAS_OUTBOX:
            self.node.flush()
        if HAS_TICKS:
            self.node.set_timer(TICK_S)
            self.ticks_left -= 1
            if self.ticks_left > 0:
                return

        if self.role == "leader":
            self.heartbeat()
        elif self.election_left_s <= 0:
            self.time_out()
        elif self.role == "candidate":
            self.request_votes()
        else:
            self.save()
            self.sleep(self.election_left_s)

    # -- elections -----------------------------------------------------------------------------------------------------

    def time_out(self):
        self.has_leader = False
        if self.is_removed():
            self.wait_for_leader()
        elif PRE_VOTE == "none":
            self.campaign()
        else:
            self.request_pre_votes()

    def request_pre_votes(self):
        self.role = "candidate" if PRE_VOTE == "as a candidate" else "follower"
        self.pre_votes = {self.me}
        self.wait_for_leader()

        last = self.log[-1]
        for peer in self.peers:
            self.node.send(peer, RequestVote(0, last.index, last.term))
        self.count_pre_votes()

    def count_pre_votes(self):
        if self.is_quorum(self.pre_votes):
            self.campaign()

    def campaign(self):
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.me
        self.save()

        self.pre_votes = set()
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
        if not self.is_quorum(self.votes):
            return

        self.role = "leader"
        self.next_index = dict.fromkeys(self.peers, self.log[-1].index + 1)
        self.match_index = dict.fromkeys(self.peers, 0)
        self.in_step = set()
        self.heard = set()
        self.quorum_left_s = QUORUM_S
        self.last_round = {}
        self.reads = {}

        if NO_OP:
            self.append(b"")
        self.heartbeat()

    def on_message(self, sender, message):
        if message.term > self.current_term:
            self.adopt_term(message)
        match message:
            case RequestVote(term=0) if PRE_VOTE != "none":
                self.on_pre_vote(sender, message)
            case RequestVote():
                self.on_request_vote(sender, message)
            case VoteReply():
                self.on_vote_reply(sender, message)
            case AppendEntries():
                self.on_append_entries(sender, message)
            case AppendReply():
                self.on_append_reply(sender, message)

    def adopt_term(self, message):
        self.step_down()
        self.current_term = message.term
        self.voted_for = None
        if SAVES_LEADERS_TERM == "at once" or self.held_replies or not isinstance(message, AppendEntries):
            self.save()

    def reply_now(self, to, reply):
        if self.saved_term < self.current_term:
            self.save()
        self.node.send(to, reply)

    def step_down(self):
        if self.role == "leader":
            self.wait_for_leader()
        self.role = "follower"

    def is_up_to_date(self, request):
        last = self.log[-1]
        return (request.last_log_term, request.last_log_index) >= (last.term, last.index)

    def on_pre_vote(self, sender, request):
        if self.is_up_to_date(request) and not self.has_leader and self.role != "leader":
            reply = VoteReply(self.current_term, False) if PRE_VOTE_REPLY == "a refusal" else VoteReply(0, True)
            self.reply_now(sender, reply)

    def on_request_vote(self, sender, request):
        grants = request.term == self.current_term and self.voted_for in (None, sender) and self.is_up_to_date(request)
        if grants:
            self.role = "follower"
            self.pre_votes = set()
            self.voted_for = sender
            self.save()
            self.wait_for_leader()
        self.reply_now(sender, VoteReply(self.current_term, grants))

    def on_vote_reply(self, sender, reply):
        if self.pre_votes:
            self.pre_votes.add(sender)
            self.count_pre_votes()
        elif self.role == "candidate" and reply.term == self.current_term and reply.vote_granted:
            self.votes.add(sender)
            self.count_votes()

    # -- a follower ----------------------------------------------------------------------------------------------------

    def on_append_entries(self, sender, request):
        if request.term < self.current_term:
            self.reply_now(sender, AppendReply(self.current_term, False))
            return

        self.role = "follower"
        self.has_leader = True
        self.pre_votes = set()
        self.wait_for_leader()
        if VOTES_FOR_LEADER and self.voted_for != sender:
            self.voted_for = sender
            self.save()

        previous = request.prev_log_index
        if COMPACTED_PREVIOUS == "is rejected" and previous < self.log[0].index:
            self.reply_now(sender, AppendReply(self.current_term, False, self.log[0].index, request.round))
            return
        if not self.matches(previous, request.prev_log_term):
            hint = min(previous - 1, self.log[-1].index) if REJECTS_WITH == "a hint" else 0
            self.reply_now(sender, AppendReply(self.current_term, False, hint, request.round))
            return

        for entry in request.entries:
            if not self.matches(entry.index, entry.term):
                self.log[self.position(entry.index) :] = [entry]
                self.saved_index = min(self.saved_index, entry.index - 1)
        self.find_members()

        verified = previous + len(request.entries)
        self.commit_index = max(self.commit_index, min(request.leader_commit, verified))
        self.acknowledge(sender, AppendReply(self.current_term, True, verified, request.round))

    def matches(self, index, term):
        return index < self.log[0].index or self.term_at(index) == term

    def acknowledge(self, leader, reply):
        if reply.term <= self.saved_term and reply.match_index <= self.saved_index:
            self.node.send(leader, reply)
            return

        self.held_replies.append((leader, reply))
        if FOLLOWER_SAVES == "at once":
            self.save()
        elif len(self.held_replies) == 1:
            self.election_left_s = self.node.random(0.25, 0.5)
            self.sleep(SAVE_S)

    # -- a leader ------------------------------------------------------------------------------------------------------

    def on_command(self, command):
        if self.role != "leader":
            return False
        if isinstance(command, Configuration) and not self.may_change_to(command.members):
            self.open_term()
            return False

        self.append(command)
        for peer in self.peers:
            if SENDS_ENTRIES == "at once" and self.next_index[peer] == self.log[-1].index:
                self.replicate(peer)
        return True

    def append(self, command):
        self.log.append(Entry(self.log[-1].index + 1, self.current_term, command))
        if isinstance(command, Configuration):
            self.find_members()
            self.next_index = {peer: self.next_index.get(peer, self.log[-1].index) for peer in self.peers}
            self.match_index = {peer: self.match_index.get(peer, 0) for peer in self.peers}
            self.in_step &= self.members
        if LEADER_SAVES == "before sending":
            self.save()

    def open_term(self):
        """Reads and changes of members wait for an entry from this term."""
        if self.log[-1].term != self.current_term:
            self.append(b"")

    def heartbeat(self):
        self.set_timer(HEARTBEAT_S)
        if LEADER_SAVES == "on its heartbeat":
            self.save()
        self.advance_commit_index()
        if self.role != "leader":
            return

        for peer in self.peers:
            self.replicate(peer)
        if CHECKS_QUORUM:
            self.check_quorum()

    def check_quorum(self):
        self.quorum_left_s -= HEARTBEAT_S
        if self.quorum_left_s > 0:
            return

        if not self.is_quorum(self.heard):
            self.step_down()
        self.heard = set()
        self.quorum_left_s = QUORUM_S

    def replicate(self, peer):
        start = self.position(self.next_index[peer])
        if start < 1:
            self.node.snapshot(peer)
            return

        before = self.log[start - 1]
        entries = self.log[start : start + BATCH]
        entries = tuple(entries) if ENTRIES == "a tuple" else entries
        request = AppendEntries(self.current_term, before.index, before.term, entries, self.commit_index, self.round)
        self.node.send(peer, request)
        if PIPELINES and peer in self.in_step:
            self.next_index[peer] += len(entries)

    def on_append_reply(self, sender, reply):
        if self.role != "leader" or reply.term != self.current_term or sender not in self.peers:
            return

        self.heard.add(sender)
        self.last_round[sender] = max(reply.round, self.last_round.get(sender, 0))
        self.serve_reads()

        if not reply.success:
            self.back_off(sender, reply.match_index)
        elif reply.match_index > self.match_index[sender]:
            self.in_step.add(sender)
            self.match_index[sender] = reply.match_index
            self.next_index[sender] = max(self.next_index[sender], reply.match_index + 1)
            if COMMITS == "on a reply":
                self.advance_commit_index()
            if self.role == "leader" and self.next_index[sender] <= self.log[-1].index:
                self.replicate(sender)

    def back_off(self, peer, hint):
        self.in_step.discard(peer)
        if COMPACTED_PREVIOUS == "is rejected" and HAS_SNAPSHOTS and hint >= self.next_index[peer]:
            self.next_index[peer] = hint + 1
            return

        wanted = self.next_index[peer] - 1 if BACKS_OFF == "by one" else hint + 1
        next_index = max(wanted, self.match_index[peer] + 1)
        if next_index < self.next_index[peer]:
            self.next_index[peer] = next_index
            self.replicate(peer)

    def advance_commit_index(self):
        for index in range(self.commit_index + 1, self.log[-1].index + 1):
            if self.term_at(index) == self.current_term and self.is_majority(self.copies(index)):
                self.commit_index = index

        self.serve_reads()
        if self.is_removed():
            self.step_down()

    def copies(self, index):
        others = sum(match >= index for match in self.match_index.values())
        if self.me not in self.members:
            return others

        is_decisive = self.is_majority(others + 1) and not self.is_majority(others)
        if LEADER_SAVES == "when it needs its copy" and is_decisive and self.saved_index < index:
            self.save()
        return others + (self.saved_index >= index)

    def has_committed_own_term(self):
        return self.term_at(self.commit_index) == self.current_term

    # -- the optional lessons ------------------------------------------------------------------------------------------

    if HAS_READS:

        def on_read(self, read):
            if self.role == "leader":
                self.open_term()
                self.round += 1
                self.reads[read] = self.round
                for peer in self.peers:
                    self.replicate(peer)

    def serve_reads(self):
        for read, needed in list(self.reads.items()):
            confirmed_by = [peer for peer, round_ in self.last_round.items() if round_ >= needed]
            if self.has_committed_own_term() and self.is_quorum(confirmed_by):
                del self.reads[read]
                self.node.answer_read(read)

    if HAS_SNAPSHOTS:

        def on_snapshot(self, last):
            if self.term_at(last.index) == last.term:
                self.compact(max(0, self.position(last.index) - TRAILING_ENTRIES))
            else:
                self.log = [last]
            self.commit_index = max(self.commit_index, last.index)
            self.find_members()
            self.save()

    def compact(self, position):
        commands = (entry.command for entry in self.log[position::-1])
        configuration = next(command for command in commands if isinstance(command, Configuration))
        start = self.log[position]
        self.log = [Entry(start.index, start.term, configuration), *self.log[position + 1 :]]

    def find_members(self):
        configurations = (entry for entry in reversed(self.log) if isinstance(entry.command, Configuration))
        if CHANGES_MEMBERS and (latest := next(configurations, None)):
            self.members = set(latest.command.members)
            self.members_index = latest.index
            self.peers = sorted(self.members - {self.me})

    def may_change_to(self, members):
        is_settled = self.has_committed_own_term() and self.members_index <= self.commit_index
        return CHANGES_MEMBERS and is_settled and len(self.members ^ set(members)) <= 1

    def is_removed(self):
        return self.me not in self.members and self.members_index <= self.commit_index
