"""Raft with one object per role. Snapshots, fast backtracking, no no-op. Replies wait in an outbox for one save."""

from raftlab.learning import AppendEntries, AppendReply, Entry, RequestVote, VoteReply

ELECTION_TIMEOUT = (0.5, 1.0)
HEARTBEAT_INTERVAL = 0.1
MAX_ENTRIES = 64


class _Following:
    name = "follower"

    def __init__(self, server):
        self.s = server

    def timeout(self):
        self.s.stand_for_election()

    def voted(self, voter, reply):
        pass

    def acknowledged(self, peer, reply):
        pass


class _Campaigning(_Following):
    name = "candidate"

    def __init__(self, server):
        self.s = server
        self.supporters = set()

    def voted(self, voter, reply):
        if reply.vote_granted:
            self.supporters.add(voter)
        if len(self.supporters) >= self.s.quorum:
            self.s.switch(_Leading(self.s))
            self.s.state.timeout()


class _Leading(_Following):
    name = "leader"

    def __init__(self, server):
        self.s = server
        self.next = dict.fromkeys(server.peers, server.last_index + 1)
        self.match = dict.fromkeys(server.peers, 0)

    def timeout(self):
        for peer in self.s.peers:
            self.update(peer)
        self.s.node.set_timer(HEARTBEAT_INTERVAL)

    def update(self, peer):
        s = self.s
        if self.next[peer] <= s.offset:
            s.outbox.append((peer, None))
            return
        before = self.next[peer] - 1
        start = before + 1 - s.offset
        batch = tuple(s.log[start : start + MAX_ENTRIES])
        s.outbox.append((peer, AppendEntries(s.current_term, before, s.term_at(before), batch, s.commit_index)))

    def submit(self, command):
        s = self.s
        s.log.append(Entry(s.last_index + 1, s.current_term, command))
        s.dirty = True
        for peer in s.peers:
            if self.next[peer] == s.last_index:  # the others get it when they answer
                self.update(peer)

    def acknowledged(self, peer, reply):
        if reply.success:
            if reply.match_index > self.match[peer]:
                self.match[peer] = reply.match_index
                self.next[peer] = reply.match_index + 1
                self.try_commit()
                if self.next[peer] <= self.s.last_index:
                    self.update(peer)
            return
        target = max(reply.match_index, self.match[peer]) + 1
        if target < self.next[peer]:
            self.next[peer] = target
            self.update(peer)

    def try_commit(self):
        s = self.s
        replicated = sorted([s.last_index, *self.match.values()], reverse=True)[s.quorum - 1]
        if replicated > s.commit_index and s.term_at(replicated) == s.current_term:
            s.commit_index = replicated


class RaftServer:
    def __init__(self, me, peers, node, current_term=0, voted_for=None, log=None):
        self.me = me
        self.peers = peers
        self.node = node
        self.current_term = current_term
        self.voted_for = voted_for
        self.log = log or [Entry(0, 0)]
        self.commit_index = self.log[0].index
        self.quorum = (len(peers) + 1) // 2 + 1
        self.outbox = []  # (receiver, message); None stands for the snapshot
        self.dirty = False
        self.switch(_Following(self))
        self.restart_timer()

    @property
    def offset(self):
        return self.log[0].index

    @property
    def last_index(self):
        return self.log[-1].index

    def term_at(self, index):
        return self.log[index - self.offset].term if self.offset <= index <= self.last_index else None

    def switch(self, state):
        self.state = state
        self.role = state.name

    def restart_timer(self):
        self.node.set_timer(self.node.random(*ELECTION_TIMEOUT))

    def flush(self):
        if self.dirty:
            self.node.save()
            self.dirty = False
        outbox, self.outbox = self.outbox, []
        for to, message in outbox:
            if message is None:
                self.node.snapshot(to)
            else:
                self.node.send(to, message)

    def stand_for_election(self):
        self.current_term += 1
        self.voted_for = self.me
        self.dirty = True
        self.switch(_Campaigning(self))
        self.restart_timer()
        request = RequestVote(self.current_term, self.last_index, self.log[-1].term)
        self.outbox += [(peer, request) for peer in self.peers]
        self.state.voted(self.me, VoteReply(self.current_term, True))

    def on_timer(self):
        self.state.timeout()
        self.flush()

    def on_command(self, command):
        if self.role != "leader" or not isinstance(command, bytes):  # fixed membership
            return False
        self.state.submit(command)
        self.flush()
        self.state.try_commit()  # a cluster of one
        return True

    def on_message(self, sender, message):
        if message.term > self.current_term:
            if self.role == "leader":
                self.restart_timer()
            self.current_term = message.term
            self.voted_for = None
            self.dirty = True
            self.switch(_Following(self))
        if isinstance(message, RequestVote):
            granted = self.decide_vote(sender, message)
            self.outbox.append((sender, VoteReply(self.current_term, granted)))
        elif isinstance(message, AppendEntries):
            success, index = self.accept_entries(message)
            self.outbox.append(
                (sender, AppendReply(self.current_term, success, index, message.round if success else 0))
            )
        elif message.term == self.current_term:
            handler = self.state.voted if isinstance(message, VoteReply) else self.state.acknowledged
            handler(sender, message)
        self.flush()

    def decide_vote(self, candidate, request):
        if request.term < self.current_term:
            return False
        if self.voted_for is not None and self.voted_for != candidate:
            return False
        if (request.last_log_term, request.last_log_index) < (self.log[-1].term, self.last_index):
            return False
        self.voted_for = candidate
        self.dirty = True
        self.restart_timer()
        return True

    def accept_entries(self, request):
        if request.term < self.current_term:
            return False, 0
        if self.role != "follower":
            self.switch(_Following(self))
        self.restart_timer()
        before = request.prev_log_index
        if before > self.last_index:
            return False, self.last_index
        if before >= self.offset and self.term_at(before) != request.prev_log_term:
            conflict = self.term_at(before)
            while before > self.offset and self.term_at(before) == conflict:
                before -= 1
            return False, before
        for entry in request.entries:
            if entry.index <= self.offset or self.term_at(entry.index) == entry.term:
                continue
            del self.log[entry.index - self.offset :]
            self.log.append(entry)
            self.dirty = True
        end = before + len(request.entries)
        if min(request.leader_commit, end) > self.commit_index:
            self.commit_index = min(request.leader_commit, end)
        return True, end

    def on_snapshot(self, last):
        if last.index < self.offset:
            return
        tail = self.log[last.index - self.offset + 1 :] if self.term_at(last.index) == last.term else []
        self.log = [last, *tail]
        self.commit_index = max(self.commit_index, last.index)
        self.dirty = True
        self.flush()
