"""Correct designs that differ from examples/my_raft.py as much as the paper allows. The lessons must accept them."""

from pathlib import Path

SOLUTION = Path(__file__).parents[2] / "examples" / "my_raft.py"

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


def source(design: str) -> str:
    """The solution, changed."""
    text = SOLUTION.read_text()
    for old, new in DESIGNS[design]:
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text
