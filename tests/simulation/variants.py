"""Changes to examples/my_raft.py: mistakes and designs of real Raft libraries. "a+b" combines two of them."""

from tests.simulation.designs import SOLUTION


def before(line, new):
    return line, new + line


def after(line, new):
    return line, line + new


def attribute(text):
    return after("        self.me = me\n", f"        {text}\n")


GRANT = "        granted = request.term == self.current_term and self.voted_for in (None, candidate) and up_to_date\n"
COUNT = "self.is_majority({self.me} | {peer for peer, match in self.match_index.items() if match >= index})"
HOLDERS = "({self.me} | {peer for peer, match in self.match_index.items() if match >= index})"
NO_OP = '            self.append_as_leader(b"")\n'
HEARTBEAT = '        if self.role == "leader":\n            self.send_to_all()\n        else:\n'
FOLLOWS = "        self.become_follower()\n        self.restart_election_timer()\n"
COMMITS = "min(request.leader_commit, last_new_index)"
ACKNOWLEDGES = "AppendReply(self.current_term, True, last_new_index, request.round)"
KEEPS = "        if self.term_at(last.index) == last.term:\n"
APPENDS = "        self.log.append(entry)\n"
OWN_TERM = "            if self.term_at(index) != self.current_term:\n                return\n"
CONFIRMED = "self.is_majority({self.me} | {peer for peer, last in self.last_round.items() if last >= round_})"
GIVES_UP = '            self.role, self.voted_for = "follower", None\n'
RIVAL = "request.term == self.current_term and self.voted_for == self.me and up_to_date and candidate < self.me"


def checks_quorum():
    """A leader steps down after eight heartbeats without replies from a majority (thesis 6.2)."""
    return [
        attribute("self.beats, self.heard = 0, set()"),
        before(NO_OP, "            self.beats, self.heard = 0, set()\n"),
        before("        self.last_round[peer] = max(", "        self.heard.add(peer)\n"),
        (
            HEARTBEAT,
            """        if self.role == "leader":
            self.beats += 1
            if self.beats % 8 == 0:
                if not self.is_majority(self.heard | {self.me}):
                    self.become_follower()
                    return
                self.heard = set()
            self.send_to_all()
        else:
""",
        ),
    ]


MATCHES = "        if not self.matches(request.prev_log_index,"
REJECTS = "            hint = self.last_possible_match(request)\n"
DISCARDS = "            self.log = [last]\n"
RETRIES = (
    "        elif match_index <= reply.match_index < self.next_index[peer] - 1:\n"
    "            self.next_index[peer] = reply.match_index + 1\n"
)
RETRIES_AFTER_MATCH = """        elif max(match_index, reply.match_index) < self.next_index[peer] - 1:
            self.next_index[peer] = max(match_index, reply.match_index) + 1
"""
COMMITS_ITS_LOG = "self.commit_index = max(self.commit_index, min(request.leader_commit, self.log[-1].index))\n"
STARTS_READ = "            self.send_to_all()\n            self.reads[read] = self.round\n"
SERVES_READ = "                self.node.answer_read(read)\n"
IGNORES_NON_MEMBER = "        if peer not in self.peers:\n            return"


def pipelines(retries):
    """A leader sends ahead to a follower that has accepted a request, until it rejects one (thesis 10.2.2)."""
    return [
        attribute("self.streaming = set()"),
        before(NO_OP, "            self.streaming = set()\n"),
        after("            self.match_index.pop(removed, None)\n", "            self.streaming.discard(removed)\n"),
        (
            "tuple(self.log[start:])\n",
            """tuple(self.log[start : start + 16])
        if peer in self.streaming:
            self.next_index[peer] += len(entries)
""",
        ),
        (
            "            self.next_index[peer] = self.match_index[peer] + 1\n",
            """            sent = self.next_index[peer] if peer in self.streaming else 0
            self.next_index[peer] = max(sent, self.match_index[peer] + 1)
            self.streaming.add(peer)
            if self.next_index[peer] <= self.log[-1].index and reply.match_index > match_index:
                self.send_entries(peer)
""",
        ),
        (RETRIES, retries + "            self.streaming.discard(peer)\n"),
    ]


# From public bug reports
PUBLIC = {
    # camunda/camunda#6092: a received snapshot that ends inside the log deletes the entries after it.
    "snapshot_cuts_tail": [
        (KEEPS, "        if self.term_at(last.index) == last.term and last.index <= self.commit_index:\n")
    ],
    # databendlabs/openraft#559: the snapshot is saved first, and the conflicting entries are deleted afterwards.
    "snapshot_saved_before_cut": [
        (
            "        else:\n            self.log = [last]\n",
            """        else:
            self.log = [last, *self.log[last.index - self.log[0].index + 1 :]]
            self.node.save()
            self.log = [last]
            self.commit_index = max(self.commit_index, last.index)
            self.use_latest_configuration()
            return
""",
        )
    ],
    # microsoft/CCF#519: a variable for the last index is not lowered when entries are deleted.
    "last_index_not_lowered": [
        after("        self.commit_index = self.log[0].index\n", "        self.last_index = self.log[-1].index\n"),
        after(APPENDS, "        self.last_index = max(self.last_index, entry.index)\n"),
        after(
            "        self.commit_index = max(self.commit_index, last.index)\n",
            "        self.last_index = self.log[-1].index\n",
        ),
        ("RequestVote(self.current_term, self.log[-1].index,", "RequestVote(self.current_term, self.last_index,"),
    ],
    # andy-yx-chen/jraft#1: after a restart, a server ignores a configuration that it does not know to be committed.
    "restart_forgets_configuration": [
        (
            "        self.use_latest_configuration()\n        self.restart_election_timer()\n",
            """        whole = self.log
        self.log = whole[:1] + [each for each in whole[1:] if isinstance(each.command, Configuration)][:-1]
        self.use_latest_configuration()
        self.log = whole
        self.restart_election_timer()
""",
        ),
        after(
            f"        self.commit_index = max(self.commit_index, {COMMITS})\n",
            "        self.use_latest_configuration()\n",
        ),
    ],
    # redpanda-data/redpanda#14: a follower erases its vote with each batch of entries.
    "any_batch_erases_vote": [before(FOLLOWS, "        if request.entries:\n            self.voted_for = None\n")],
    # facebook/kuduraft#84: the number of copies that a commit needs does not grow with the members.
    "quorum_does_not_grow": [
        before(NO_OP, "            self.size = len(self.members)\n"),
        (COUNT, f"2 * len({HOLDERS} & self.members) > min(self.size, len(self.members))"),
    ],
    # ravendb/ravendb#9330: a follower reports its last index, not the last one that the request verified.
    "reports_whole_log": [(ACKNOWLEDGES, ACKNOWLEDGES.replace("last_new_index", "self.log[-1].index"))],
    # RedisLabs/raft#49: a request that starts at index 0 is appended, even if the log has been compacted.
    "first_request_after_snapshot": [
        before(
            "        for entry in request.entries:\n",
            """        if request.prev_log_index == 0 and self.log[0].index > 0:
            for entry in request.entries:
                self.append(Entry(self.log[-1].index + 1, entry.term, entry.command))
""",
        )
    ],
    # hazelcast/hazelcast#16643: a leader that loses its quorum clears its vote. A no-op would make that harmless.
    "lost_quorum_clears_vote": [
        *checks_quorum(),
        after(
            "                    self.become_follower()\n",
            "                    self.voted_for = None\n                    self.node.save()\n",
        ),
    ],
    # camunda/camunda#57393: a configuration is never replaced by one with a lower index, here that of a snapshot.
    "snapshot_keeps_later_configuration": [
        (
            "last.index)\n        self.use_latest_configuration()\n",
            """last.index)
        if last.index >= self.configuration_index:
            self.use_latest_configuration()
""",
        )
    ],
    # scylladb/scylladb#10578: the request that confirms a read advances the commit index, but verifies no entry.
    "read_probe_commits": [
        (
            STARTS_READ,
            """            self.round += 1
            for peer in self.peers:
                self.node.send(peer, AppendEntries(self.current_term, 0, 0, (), self.commit_index, self.round))
            self.reads[read] = self.round
""",
        ),
        before(
            MATCHES, f"        if not request.prev_log_index and not request.entries:\n            {COMMITS_ITS_LOG}"
        ),
    ],
    # etcd-io/etcd#20418: the number of a finished read is used again.
    "reuses_rounds": [
        after(
            SERVES_READ, "                if not self.reads:\n                    self.round, self.last_round = 0, {}\n"
        )
    ],
    # jgroups-extras/jgroups-raft#23: a follower takes the term of a snapshot's last entry for the current term.
    "snapshot_sets_term": [after(DISCARDS, "            self.current_term = last.term\n")],
    # deventlab/d-engine#418: the log keeps a few covered entries, and its start gets the term of the snapshot.
    "trailing_entries_get_wrong_term": [
        (
            "            self.log = [last, *self.log[last.index - self.log[0].index + 1 :]]\n",
            """            start = max(0, last.index - self.log[0].index - 2)
            commands = [entry.command for entry in self.log[: start + 1]]
            configuration = [command for command in commands if isinstance(command, Configuration)][-1]
            self.log = [Entry(self.log[start].index, last.term, configuration), *self.log[start + 1 :]]
""",
        )
    ],
    # microsoft/CCF#8094: a request whose previous entry conflicts erases the vote.
    "conflict_erases_vote": [
        before(
            REJECTS,
            """            if self.term_at(request.prev_log_index) is not None:
                self.voted_for = None
                self.node.save()
""",
        )
    ],
}

SAFE = {
    "example": [],
    "checks_quorum": checks_quorum(),
    # The guide allows it: a no-op only when a read or a change of members needs one.
    "lazy_no_op": [
        (NO_OP, "            self.send_to_all()\n"),
        before(
            '        if self.role != "leader" or (isinstance(command, Configuration)',
            """        is_change = isinstance(command, Configuration)
        if self.role == "leader" and is_change and self.log[-1].term < self.current_term:
            self.append_as_leader(b"")
""",
        ),
        before(
            STARTS_READ,
            """            if self.log[-1].term < self.current_term:
                self.append_as_leader(b"")
""",
        ),
    ],
    # Section 5.4.2 of the paper allows it: an older entry that is stored on every server.
    "commits_old_entry_on_all": [
        (
            OWN_TERM,
            f"""            if self.term_at(index) != self.current_term:
                if self.members <= {HOLDERS}:
                    self.commit_index = index
                    break
                continue
""",
        )
    ],
    "yields": [
        before(
            GRANT,
            f'        if self.role == "candidate" and {RIVAL}:\n{GIVES_UP}',
        )
    ],
    # ktoso/akka-raft#56: a candidate that hears from the winner forgets its vote for itself.
    "loser_forgets_vote": [
        before(FOLLOWS, '        if self.role == "candidate":\n            self.voted_for = None\n')
    ],
    # etcd: a candidate that a majority has refused becomes a follower. This one also frees its vote.
    "refused_frees_vote": [
        after("        self.votes = {self.me}\n", "        self.refusals = set()\n"),
        after(
            "            self.votes.add(voter)\n            self.count_votes()\n",
            """        elif self.role == "candidate" and reply.term == self.current_term:
            self.refusals.add(voter)
            if self.is_majority(self.refusals):
                self.role, self.voted_for = "follower", None
                self.node.save()
""",
        ),
    ],
    "skips_terms": [("        self.current_term += 1\n", "        self.current_term += 2\n")],
    # vesoft-inc/nebula#2419: a repeated request of the same candidate is refused.
    "refuses_repeated_request": [("self.voted_for in (None, candidate)", "self.voted_for is None")],
    # Thesis 4.2.3: a server that has a leader ignores vote requests.
    "sticky_leader": [
        attribute("self.has_leader = False"),
        before(
            "        if message.term > self.current_term:\n",
            "        if isinstance(message, RequestVote) and self.has_leader:\n            return\n",
        ),
        after(FOLLOWS, "        self.has_leader = True\n"),
        before(
            "        if self.me not in self.members and self.configuration_index <= self.commit_index:\n"
            "            return",
            "        self.has_leader = False\n",
        ),
    ],
    "pipelines": pipelines(RETRIES_AFTER_MATCH),
    # A candidate repeats its requests once, and reads wait until the round of the earlier ones has ended.
    "repeats_and_batches": [
        *checks_quorum(),
        attribute("self.may_repeat, self.queued = False, []"),
        before(NO_OP, "            self.queued = []\n"),
        after("        self.votes = {self.me}\n", "        self.may_repeat = True\n"),
        before(
            "        else:\n            self.start_election()\n",
            """        elif self.role == "candidate" and self.may_repeat:
            self.may_repeat = False
            self.node.set_timer(self.node.random(0.1, 0.2))
            for peer in sorted(set(self.peers) - self.votes):
                self.node.send(peer, RequestVote(self.current_term, self.log[-1].index, self.log[-1].term))
""",
        ),
        (STARTS_READ, "            self.queued.append(read)\n"),
        before(
            "        if self.term_at(self.commit_index) != self.current_term:\n",
            """        if self.queued and not self.reads:
            self.send_to_all()
            self.reads, self.queued = dict.fromkeys(self.queued, self.round), []
""",
        ),
        after(SERVES_READ, "        if self.queued and not self.reads:\n            self.respond_to_reads()\n"),
    ],
    # A follower keeps requests that arrive early. Its hint is its commit index.
    "reorders_requests": [
        attribute("self.early = []"),
        (
            REJECTS,
            """            if request.entries and request.prev_log_index > self.log[-1].index:
                self.early = [*self.early[-7:], request]
            hint = min(self.commit_index, request.prev_log_index - 1)
""",
        ),
        after(
            f"{ACKNOWLEDGES})\n",
            """        for early in self.early:
            if early.term == self.current_term and self.matches(early.prev_log_index, early.prev_log_term):
                self.early.remove(early)
                self.on_append_entries(leader, early)
                return
""",
        ),
        (RETRIES, RETRIES_AFTER_MATCH),
    ],
    # A log that ends in the leader's term is a prefix of the leader's, so even a rejected request commits it.
    "commits_by_term": [
        before(MATCHES, f"        if self.log[-1].term == request.term:\n            {COMMITS_ITS_LOG}"),
        ("dict.fromkeys(self.peers, self.log[-1].index + 1)", "dict.fromkeys(self.peers, self.commit_index + 1)"),
        after("                self.commit_index = index\n", "                self.send_to_all()\n"),
    ],
}

# Safe, but too cautious, each in one place
CAUTIOUS = {
    "commit_needs_all": [(COUNT, f"self.members <= {HOLDERS}")],
    "commit_one_short": [
        (
            "                self.commit_index = index\n",
            "                self.commit_index = max(self.commit_index, index - 1)\n",
        )
    ],
    "election_needs_all": [("if self.is_majority(self.votes):", "if self.members <= self.votes:")],
    "follower_commits_late": [(COMMITS, "min(request.leader_commit, request.prev_log_index)")],
    "acknowledges_one_less": [
        (ACKNOWLEDGES, ACKNOWLEDGES.replace("last_new_index", "last_new_index - (len(request.entries) > 1)"))
    ],
    "vote_needs_longer_log": [("request.last_log_index) >= (", "request.last_log_index) > (")],
    "vote_needs_both": [
        (
            "(request.last_log_term, request.last_log_index) >= (self.log[-1].term, self.log[-1].index)",
            "request.last_log_term >= self.log[-1].term and request.last_log_index >= self.log[-1].index",
        )
    ],
    "read_needs_all": [(CONFIRMED, "all(self.last_round.get(peer, 0) >= round_ for peer in self.peers)")],
    "change_needs_idle_log": [
        (
            "            and self.configuration_index <= self.commit_index\n",
            "            and self.log[-1].index <= self.commit_index\n",
        )
    ],
}

# yields_after_restart is harmful only together with lazy_no_op.
UNSAFE = {
    "yields_but_still_counts": [
        before(GRANT, f'        if self.role == "candidate" and {RIVAL}:\n            self.voted_for = None\n')
    ],
    "yields_after_restart": [
        before(
            GRANT,
            f'        if self.role != "leader" and {RIVAL}:\n{GIVES_UP}',
        )
    ],
    "snapshot_erases_vote": [after(DISCARDS, "            self.voted_for = None\n")],
    "commit_one_ahead": [
        (
            "                self.commit_index = index\n",
            "                self.commit_index = min(self.log[-1].index, index + 1)\n",
        )
    ],
    "commit_on_one_reply": [(COUNT, f"len({HOLDERS}) >= min(2, len(self.members))")],
    "election_on_one_vote": [("if self.is_majority(self.votes):", "if len(self.votes) >= min(2, len(self.members)):")],
    "vote_needs_either": [
        (
            "(request.last_log_term, request.last_log_index) >= (self.log[-1].term, self.log[-1].index)",
            "request.last_log_term > self.log[-1].term or request.last_log_index >= self.log[-1].index",
        )
    ],
    "read_on_one_reply": [(CONFIRMED, "any(last >= round_ for last in self.last_round.values()) or not self.peers")],
    "commit_counts_removed_server": [
        (IGNORES_NON_MEMBER, "        self.next_index.setdefault(peer, self.log[-1].index + 1)"),
        (COUNT, f"2 * len({HOLDERS} - ({{self.me}} - self.members)) > len(self.members)"),
    ],
    "rejection_raises_match_index": pipelines(
        """        elif reply.match_index < self.next_index[peer] - 1:
            self.next_index[peer] = reply.match_index + 1
            self.match_index[peer] = reply.match_index
"""
    ),
}


def source(names):
    text = SOLUTION.read_text()
    for name in names.split("+"):
        for old, new in {**PUBLIC, **SAFE, **CAUTIOUS, **UNSAFE}[name]:
            assert text.count(old) == 1, (name, old, text.count(old))
            text = text.replace(old, new)
    return text
