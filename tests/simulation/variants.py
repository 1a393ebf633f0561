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
            "            self.send_to_all()\n            self.reads[read]",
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
    "snapshot_erases_vote": [after("            self.log = [last]\n", "            self.voted_for = None\n")],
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
}


def source(names):
    text = SOLUTION.read_text()
    for name in names.split("+"):
        for old, new in {**PUBLIC, **SAFE, **CAUTIOUS, **UNSAFE}[name]:
            assert text.count(old) == 1, (name, old, text.count(old))
            text = text.replace(old, new)
    return text
