---
# Mutants of examples/my_raft.py that pass all lessons, and why they are harmless.
# The reasons are model-labelled.
# yamllint disable rule:line-length
- reason: The node accepts roles in any case.
  mutants:
    - "__init__: \"follower\" -> \"FOLLOWER\""
    - "become_follower: \"follower\" -> \"FOLLOWER\""
- reason: The node always passes a log, so the default is unused.
  mutants:
    - "__init__: Entry(0, 0) -> Entry(None, 0)"
    - "__init__: Entry(0, 0) -> Entry(0, None)"
    - "__init__: Entry(0, 0) -> Entry(0)"
    - "__init__: Entry(0, 0) -> Entry(0, )"
    - "__init__: 0 -> 1"
    - "__init__: 0 -> 1 (2)"
- reason: The value is replaced before its first use.
  mutants:
    - "__init__: self.votes: set[str] = set() -> self.votes: set[str] = None"
    - "__init__: self.match_index: dict[str, int] = {} -> self.match_index: dict[str, int] = None"
    - "__init__: self.last_round: dict[str, int] = {} -> self.last_round: dict[str, int] = None"
    - "__init__: self.reads: dict[int, int] = {} -> self.reads: dict[int, int] = None"
- reason: Rounds still increase, and a read's round is greater than 1 and than any round acknowledged before it.
  mutants:
    - "__init__: 0 -> 1 (4)"
    - "count_votes: self.last_round = {} -> pass"
    - "send_to_all: 1 -> 2"
    - "on_append_reply: 0 -> 1"
- reason: >-
    Safe, but less available. A deposed leader keeps its heartbeat timer, so it may start one needless election; Figure 2
    does not say that stepping down restarts the timer.
  mutants:
    - "become_follower: \"leader\" -> \"XXleaderXX\""
    - "become_follower: \"leader\" -> \"LEADER\""
    - "become_follower: self.restart_election_timer() -> pass"
- reason: Only a cluster of one server needs this call to make progress, and the lessons do not require such clusters.
  mutants:
    - "start_election: self.count_votes() -> pass"
    - "append_as_leader: self.advance_commit_index() -> pass"
    - "on_read: self.respond_to_reads() -> pass"
- reason: The node ignores a response to a read that it has already served or rejected.
  mutants:
    - "count_votes: self.reads = {} -> pass"
    - "respond_to_reads: del self.reads[read] -> pass"
- reason: A leader's first entry can have any command.
  mutants:
    - "count_votes: b\"\" -> b\"XXXX\""
- reason: next_index is only a guess, which the follower's reply corrects.
  mutants:
    - "count_votes: 1 -> 2 (2)"
    - "send_entries: self.log[-1].index + 1 -> self.log[-1].index - 1"
    - "use_latest_configuration: self.next_index.pop(removed) -> pass"
- reason: A read may wait for one more heartbeat.
  mutants:
    - "on_append_entries: AppendReply(self.current_term, False, hint, request.round) -> AppendReply(self.current_term, False, hint, )"
    - "on_append_reply: self.last_round.get(peer, 0) -> self.last_round.get(None, 0)"
    - "respond_to_reads: >= round_ -> > round_"
- reason: The match_index of a rejection is only a hint, and the node keeps it below prev_log_index.
  mutants:
    - "on_append_entries: AppendReply(self.current_term, False, 0) -> AppendReply(self.current_term, False, )"
    - "on_append_entries: 0 -> 1"
    - "on_append_entries: AppendReply(self.current_term, False, hint, request.round) -> AppendReply(self.current_term, False, request.round)"
    - "last_possible_match: == request.prev_log_index -> != request.prev_log_index"
    - "last_possible_match: conflicting_term = self.term_at(index) -> conflicting_term = None"
    - "last_possible_match: index > self.log[0].index and self.term_at(index) == conflicting_term -> index > self.log[0].index or self.term_at(index) == conflicting_term"
    - "last_possible_match: > self.log[0].index -> >= self.log[0].index"
    - "last_possible_match: 0 -> 1"
    - "last_possible_match: == conflicting_term -> != conflicting_term"
    - "last_possible_match: index -= 1 -> index += 1"
- reason: The entry at log[0] is committed, so it always matches.
  mutants:
    - "matches: < self.log[0].index -> <= self.log[0].index"
- reason: The leader repeats a request, or retries with the next heartbeat.
  mutants:
    - "on_append_reply: < self.next_index[peer] - 1 -> <= self.next_index[peer] - 1"
    - "on_append_reply: self.next_index[peer] - 1 -> self.next_index[peer] + 1"
    - "on_append_reply: self.send_entries(peer) -> pass"
- reason: The node has already persisted the snapshot, and restarts from it.
  mutants:
    - "on_snapshot: self.node.save() -> pass"
- reason: log[0] always contains a configuration, which replaces this default.
  mutants:
    - "use_latest_configuration: self.configuration_index, self.members = 0, {self.me, *self.peers} -> pass"
    - "use_latest_configuration: 0 -> 1"
