"""Correct designs that differ from examples/my_raft.py as much as the paper allows. The lessons must accept them."""

from tests import ROOT

SOLUTION = ROOT / "examples" / "my_raft.py"

TICKS = (  # the timer expires every 10 ms, and the class counts, as in the MIT labs and in etcd
    (
        '        if self.role == "leader":\n            self.send_to_all()\n'
        "        else:\n            self.start_election()\n",
        "        self.node.set_timer(0.01)\n        self.ticks -= 1\n"
        '        if self.ticks <= 0 and self.role == "leader":\n            self.send_to_all()\n'
        "        elif self.ticks <= 0:\n            self.start_election()\n",
    ),
    (
        "self.node.set_timer(self.node.random(*ELECTION_TIMEOUT_S))",
        "self.ticks = round(self.node.random(*ELECTION_TIMEOUT_S) / 0.01)",
    ),
    ("self.node.set_timer(HEARTBEAT_S)", "self.ticks = round(HEARTBEAT_S / 0.01)"),
    (
        "        self.restart_election_timer()\n\n    # -- rules",
        "        self.restart_election_timer()\n        self.node.set_timer(0.01)\n\n    # -- rules",
    ),
)
LATER = (  # messages wait for the next tick
    (
        "    def on_message(self, sender: str, message: Message) -> None:\n",
        "    def on_message(self, sender: str, message: Message) -> None:\n"
        "        self.inbox.append((sender, message))\n\n"
        "    def handle(self, sender: str, message: Message) -> None:\n",
    ),
    (
        "        self.ticks -= 1\n",
        "        self.ticks -= 1\n        inbox, self.inbox = self.inbox, []\n"
        "        for sender, message in inbox:\n            self.handle(sender, message)\n",
    ),
    ("        self.me = me\n", "        self.me = me\n        self.inbox = []\n"),
)
ONLY_HEARTBEATS = (  # new entries wait for the next heartbeat
    (
        "        self.append_as_leader(command)\n",
        "        self.append(Entry(self.log[-1].index + 1, self.current_term, command))\n        self.node.save()\n",
    ),
)
ONE_ENTRY = (("tuple(self.log[start:])", "tuple(self.log[start : start + 1])"),)  # in each request
STEP_BY_STEP = (  # Figure 2: decrement nextIndex and retry
    (
        "        index = min(request.prev_log_index, self.log[-1].index)\n",
        "        return max(0, request.prev_log_index - 1)\n",
    ),
    (
        "        if index == request.prev_log_index:\n"
        "            conflicting_term = self.term_at(index)\n"
        "            while index > self.log[0].index and self.term_at(index) == conflicting_term:\n"
        "                index -= 1\n"
        "        return index\n",
        "",
    ),
)
AGAIN = (  # a candidate repeats its requests until they have replies (§5.1), and a leader only sends at its heartbeats
    (
        "        elif self.ticks <= 0:\n            self.start_election()\n",
        "        elif self.ticks <= 0:\n            self.start_election()\n"
        '        elif self.role == "candidate" and self.ticks % 5 == 0:\n'
        "            for peer in sorted(set(self.peers) - self.votes):\n"
        "                self.node.send(peer, RequestVote(self.current_term, self.log[-1].index, self.log[-1].term))\n",
    ),
)
OVERLAP = (  # the leader always sends the last three entries again
    ("start = next_index - self.log[0].index", "start = max(1, next_index - self.log[0].index - 3)"),
)
PAPER_TIMES = (("(0.25, 0.5)", "(0.15, 0.3)"), ("HEARTBEAT_S = 0.075", "HEARTBEAT_S = 0.05"))  # §5.2, §9.3
CHECKS_TERM = "        if message.term > self.current_term:\n"
SELECTIVE = (  # a leader ignores candidates (§6), and a follower ignores replies
    (
        CHECKS_TERM,
        '        ignored = {"leader": RequestVote, "follower": VoteReply | AppendReply, "candidate": AppendReply}\n'
        "        if message.term > self.current_term and isinstance(message, ignored[self.role]):\n"
        "            return\n" + CHECKS_TERM,
    ),
)
EAGER = (  # a follower deletes a conflict when it rejects the request, and counts the leader as its vote
    (
        "            hint = self.last_possible_match(request)\n",
        "            hint = self.last_possible_match(request)\n"
        "            self.truncate(request.prev_log_index)\n            self.node.save()\n",
    ),
    (
        "        if not self.matches(request.prev",
        "        self.voted_for = self.voted_for or leader\n        if not self.matches(request.prev",
    ),
)
PIPELINE = (  # next_index advances when the entries are sent (thesis 10.2.2)
    (
        "        self.node.send(peer, request)\n",
        "        self.node.send(peer, request)\n        self.next_index[peer] = self.log[-1].index + 1\n",
    ),
)
LOYAL = (  # as in etcd, a server that knows the leader of a term grants no new vote in it
    ("        self.round = 0 ", "        self.led_term = -1\n        self.round = 0 "),
    ("if not self.matches(request.prev", "self.led_term = request.term\n        if not self.matches(request.prev"),
    (" and up_to_date\n", " and up_to_date and (self.voted_for == candidate or self.led_term < request.term)\n"),
)
STICKY = (  # a follower ignores candidates for the minimum election timeout after it has heard from a leader (§6)
    ("        self.round = 0 ", "        self.lease = 0\n        self.round = 0 "),
    ("        self.ticks -= 1\n", "        self.ticks -= 1\n        self.lease -= 1\n"),
    ("if not self.matches(request.prev", "self.lease = 24\n        if not self.matches(request.prev"),
    (
        CHECKS_TERM,
        "        if self.lease > 0 and isinstance(message, RequestVote):\n            return\n" + CHECKS_TERM,
    ),
)
CALLS = (  # as with the paper's RPCs, the leader infers match_index from its own request, which `round` identifies
    ("        self.round = 0 ", "        self.calls = {}\n        self.round = 0 "),
    (
        "        request = AppendEntries(\n",
        "        self.round += 1\n"
        "        self.calls[self.round] = previous.index + len(entries)\n"
        "        request = AppendEntries(\n",
    ),
    (  # the reply to a snapshot has no round
        "max(match_index, reply.match_index)",
        "max(match_index, self.calls.get(reply.round, min(reply.match_index, self.log[0].index)))",
    ),
)
REPEATS_CONFIGURATION = (  # a term's first entry is the unchanged configuration, instead of a no-op
    ('append_as_leader(b"")', "append_as_leader(self.log[self.configuration_index - self.log[0].index].command)"),
)

DESIGNS = {  # each choice is in at least one, together with choices that do not hide it
    "slowest": TICKS + ONLY_HEARTBEATS + ONE_ENTRY + STEP_BY_STEP + CALLS,
    "messages wait": TICKS + LATER + EAGER + CALLS,
    "candidates repeat their requests": TICKS + AGAIN + ONLY_HEARTBEATS + LOYAL,
    "timeouts of the paper": PAPER_TIMES + STEP_BY_STEP + OVERLAP + SELECTIVE + REPEATS_CONFIGURATION,
    "ignores candidates while it has a leader": TICKS + STICKY + PIPELINE,
}


def before(line, new):
    return line, new + line


def after(line, new):
    return line, line + new


def attribute(text):
    return after("        self.me = me\n", f"        {text}\n")


GRANT = "        granted = request.term == self.current_term and self.voted_for in (None, candidate) and up_to_date\n"
COMMIT_QUORUM = "self.is_majority({self.me} | {peer for peer, match in self.match_index.items() if match >= index})"
HOLDERS = "({self.me} | {peer for peer, match in self.match_index.items() if match >= index})"
NO_OP = '            self.append_as_leader(b"")\n'
HEARTBEAT = '        if self.role == "leader":\n            self.send_to_all()\n        else:\n'
FOLLOWS = "        self.become_follower()\n        self.restart_election_timer()\n"
COMMITS = "min(request.leader_commit, last_new_index)"
ACKNOWLEDGES = "AppendReply(self.current_term, True, last_new_index, request.round)"
OWN_TERM = "            if self.term_at(index) != self.current_term:\n                return\n"
READ_QUORUM = "self.is_majority({self.me} | {peer for peer, last in self.last_round.items() if last >= round_})"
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


def pipelines():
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
        (RETRIES, RETRIES_AFTER_MATCH + "            self.streaming.discard(peer)\n"),
    ]


CHOICES = {  # single choices of real Raft libraries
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
    # mistakes.py has the same without a no-op, which is unsafe.
    "yields_after_restart": [before(GRANT, f'        if self.role != "leader" and {RIVAL}:\n{GIVES_UP}')],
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
    # The server with the lowest number usually times out first.
    "priority_by_number": [
        ("self.node.random(*ELECTION_TIMEOUT_S)", "self.node.random(0.2, 0.3) + 0.05 * int(self.me[-1])")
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
    "pipelines": pipelines(),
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
    "commit_needs_all": [(COMMIT_QUORUM, f"self.members <= {HOLDERS}")],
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
    "read_needs_all": [(READ_QUORUM, "all(self.last_round.get(peer, 0) >= round_ for peer in self.peers)")],
    "change_needs_idle_log": [
        (
            "            and self.configuration_index <= self.commit_index\n",
            "            and self.log[-1].index <= self.commit_index\n",
        )
    ],
}


def source(design: str) -> str:
    """The solution, changed."""
    text = SOLUTION.read_text()
    for old, new in (DESIGNS | CHOICES | CAUTIOUS)[design]:
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text
