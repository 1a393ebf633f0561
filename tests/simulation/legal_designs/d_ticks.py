"""Raft driven by a 50 ms tick. Entries travel only with heartbeats. No-op, check-quorum, fast backtracking."""

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply

TICK = 0.05
HEARTBEAT_TICKS = 2
ELECTION_TICKS = (20, 40)  # 1 to 2 s

FOLLOWER, CANDIDATE, LEADER = "follower", "candidate", "leader"


class TickRaft:
    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.id = me
        self.peers = peers
        self.io = node
        self.role = FOLLOWER
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = 0
        self.now = 0
        self.deadline = 0
        self.granted = {}
        self.nxt = {}
        self.acked = {}
        self.seen = {}
        self.handlers = {
            RequestVote: self.handle_vote,
            VoteReply: self.handle_vote_resp,
            AppendEntries: self.handle_append,
            AppendReply: self.handle_append_resp,
        }
        self.postpone_election()
        self.io.set_timer(TICK)

    def majority(self):
        return (len(self.peers) + 1) // 2 + 1

    def postpone_election(self):
        self.deadline = self.now + self.io.random(*ELECTION_TICKS)

    def on_timer(self):
        self.now += 1
        self.io.set_timer(TICK)
        if self.now < self.deadline:
            return
        if self.role != LEADER:
            self.to_candidate()
        elif 1 + sum(self.now - at <= ELECTION_TICKS[1] for at in self.seen.values()) < self.majority():
            self.to_follower(self.current_term)
        else:
            self.heartbeat()

    def on_message(self, sender, message):
        if message.term > self.current_term:
            self.to_follower(message.term)
        self.handlers[type(message)](sender, message)

    def on_command(self, command):
        if self.role != LEADER or not isinstance(command, bytes):  # fixed membership
            return False
        self.push(command)
        return True

    def to_follower(self, term):
        if self.role == LEADER:
            self.postpone_election()
        self.role = FOLLOWER
        if term > self.current_term:
            self.current_term = term
            self.voted_for = None
            self.io.save()

    def to_candidate(self):
        self.role = CANDIDATE
        self.current_term += 1
        self.voted_for = self.id
        self.io.save()
        self.granted = {self.id: True}
        self.postpone_election()
        for p in self.peers:
            self.io.send(p, RequestVote(self.current_term, len(self.log) - 1, self.log[-1].term))
        self.tally()

    def tally(self):
        if sum(self.granted.values()) >= self.majority():
            self.to_leader()

    def to_leader(self):
        self.role = LEADER
        for p in self.peers:
            self.nxt[p] = len(self.log)
            self.acked[p] = 0
            self.seen[p] = self.now
        self.push(b"")
        self.heartbeat()

    def push(self, command):
        self.log.append(Entry(len(self.log), self.current_term, command))
        self.io.save()
        self.maybe_commit()

    def heartbeat(self):
        self.deadline = self.now + HEARTBEAT_TICKS
        for p in self.peers:
            i = self.nxt[p]
            self.io.send(
                p, AppendEntries(self.current_term, i - 1, self.log[i - 1].term, self.log[i:], self.commit_index)
            )

    def maybe_commit(self):
        n = sorted([len(self.log) - 1, *self.acked.values()])[-self.majority()]
        if n > self.commit_index and self.log[n].term == self.current_term:
            self.commit_index = n

    def handle_vote(self, src, m):
        mine = (self.log[-1].term, len(self.log) - 1)
        theirs = (m.last_log_term, m.last_log_index)
        ok = m.term == self.current_term and self.voted_for in (None, src) and theirs >= mine
        if ok:
            self.voted_for = src
            self.io.save()
            self.postpone_election()
        self.io.send(src, VoteReply(self.current_term, ok))

    def handle_vote_resp(self, src, m):
        if self.role == CANDIDATE and m.term == self.current_term and m.vote_granted:
            self.granted[src] = True
            self.tally()

    def handle_append(self, src, m):
        if m.term < self.current_term:
            self.io.send(src, AppendReply(self.current_term, False))
            return
        self.to_follower(m.term)
        self.postpone_election()
        i = m.prev_log_index
        if i >= len(self.log):
            self.io.send(src, AppendReply(self.current_term, False, len(self.log) - 1, m.round))
            return
        if self.log[i].term != m.prev_log_term:
            first = next(e.index for e in self.log if e.term == self.log[i].term)
            self.io.send(src, AppendReply(self.current_term, False, max(first - 1, 0), m.round))
            return
        same = 0
        while (
            same < len(m.entries)
            and i + 1 + same < len(self.log)
            and self.log[i + 1 + same].term == m.entries[same].term
        ):
            same += 1
        if same < len(m.entries):
            self.log[i + 1 + same :] = m.entries[same:]
            self.io.save()
        upto = i + len(m.entries)
        self.commit_index = max(self.commit_index, min(m.leader_commit, upto))
        self.io.send(src, AppendReply(self.current_term, True, upto, m.round))

    def handle_append_resp(self, src, m):
        if self.role != LEADER or m.term != self.current_term:
            return
        self.seen[src] = self.now
        if m.success:
            self.acked[src] = max(self.acked[src], m.match_index)
            self.nxt[src] = self.acked[src] + 1
            self.maybe_commit()
        else:
            self.nxt[src] = max(self.acked[src], min(self.nxt[src] - 1, m.match_index)) + 1
