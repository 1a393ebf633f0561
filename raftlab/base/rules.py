"""The rules that the lab checks. Each rule is defined once, here, together with all of its messages.

To check a rule after every step of a simulated server, add a function to simulation/core/invariants.py and call it from
checker.py there. To check it against node logs, add a function to verdict/checks and register it in verdict/check.py.
To check it after every call into a student's class, add it to learning/lessons/checks. List its usual causes in
verdict/explaining/usual_causes.py. A rule that only measures efficiency also belongs in NOT_SAFETY, in
learning/lessons/verdicts.py.
"""

import msgspec

from raftlab.base.texts import Text


class Rule(msgspec.Struct, frozen=True):
    """A property of a correct run. Several rules may share a `title` if they are parts of the same property.

    `section` cites the Raft paper (extended version) or Ongaro's thesis. If a student's class can violate the rule,
    `hint` suggests a fix and `decided` names the class attribute that records the faulty decision. `failure` describes
    a violation and is printed after "Failed: ".
    """

    id: str  # also used in files and by the web page
    title: str
    section: str
    claim: str
    hint: str = ""
    decided: str = ""
    failure: str = ""

    @property
    def text(self) -> Text:
        """The section and the claim."""
        return Text(t"{self.section}: {self.claim[:1].lower() + self.claim[1:]}")


# -- elections ---------------------------------------------------------------------------------------------------------

ELECTION_SAFETY = Rule(
    "election_safety",
    "Election Safety",
    "Figure 3, §5.2",
    "At most one leader can be elected in a term.",
    "Count each sender's vote once, and only in the current term.",
    "role",
    failure="two leaders were elected in the same term",
)
ONE_VOTE_PER_TERM = Rule(
    "one_vote_per_term",
    "One vote per term",
    "Figure 2, §5.2",
    "Each server votes for at most one candidate in a term, even if it crashes.",
    "Persist voted_for, and clear it only when a new term begins.",
    "voted_for",
    failure="a server voted for two candidates in one term",
)
VOTE_NEVER_CHANGES = Rule(
    "vote_never_changes",
    "One vote per term",
    "Figure 2, §5.2",
    "Each server votes for at most one candidate in a term.",
    "Grant a vote only if voted_for is empty or the candidate.",
    "voted_for",
    failure="a server changed its vote within a term",
)
WON_BY_A_MAJORITY = Rule(
    "won_by_a_majority",
    "Majority vote",
    "§5.2, §6",
    "A leader needs votes from a majority, or from both majorities in a joint configuration.",
    "A majority is more than half of all members, including the server itself.",
    "role",
    failure="a candidate became the leader without a majority",
)
MAJORITY_MAKES_A_LEADER = Rule(
    "majority_makes_a_leader",
    "Majority vote",
    "Figure 2, Candidates",
    "A candidate that receives votes from a majority in its term becomes the leader.",
    "Count each vote for the current term as soon as it arrives.",
    "role",
    failure="a candidate with a majority did not become the leader",
)
TERM_NEVER_GOES_BACK = Rule(
    "term_never_goes_back",
    "Terms never decrease",
    "§5.1",
    "The current term never decreases.",
    "Ignore messages from older terms, and do not clear voted_for within a term.",
    "current_term",
    failure="a server's term decreased",
)
DURABLE_TERM_NEVER_GOES_BACK = Rule(
    "durable_term_never_goes_back",
    "Terms never decrease",
    "§5.1, Figure 2",
    "The persisted term never decreases, even across restarts.",
    "Start with the current_term that the node provides at startup.",
    "current_term",
    failure="a server's persisted term decreased",
)
OLDER_TERM_IS_REJECTED = Rule(
    "older_term_is_rejected",
    "Stale requests are rejected",
    "Figure 2, step 1 of both RPCs, §5.1",
    "A server rejects a request from a term that is older than its own.",
    decided="sent",
    failure="a server accepted a request from an older term",
)
NEWER_TERM_IS_ADOPTED = Rule(
    "newer_term_is_adopted",
    "A newer term makes a follower",
    "Figure 2, All Servers, §5.1",
    "A server that sees a newer term adopts it and becomes a follower.",
    failure="a server did not become a follower in a newer term",
)
ELECTION_RESTRICTION = Rule(
    "election_restriction",
    "Leader Completeness",
    "Figure 2, RequestVote step 2, §5.4.1",
    "A server votes only for a candidate whose log is at least as up-to-date as its own.",
    decided="sent",
    failure="a candidate with an outdated log can win a vote",
)
PRE_VOTE_CHANGES_NOTHING = Rule(
    "pre_vote_changes_nothing",
    "A pre-vote changes neither term nor vote",
    "Thesis 9.6",
    "A pre-vote request does not change the receiver's term or vote.",
    failure="a pre-vote request changed a server's term or vote",
)

# -- the log -----------------------------------------------------------------------------------------------------------

LEADER_APPEND_ONLY = Rule(
    "leader_append_only",
    "Leader Append-Only",
    "Figure 3, §5.3",
    "A leader only appends to its log and never overwrites or deletes entries.",
    "A leader only appends, and ignores AppendEntries from older terms.",
    "log",
    failure="a leader deleted or overwrote its own entries",
)
LOG_MATCHING = Rule(
    "log_matching",
    "Log Matching",
    "Figure 3, §5.3",
    "If two logs contain an entry with the same index and term, they are identical up to that entry.",
    "Check prev_log_index and prev_log_term before you append entries.",
    "log",
    failure="two logs differ before an entry with the same index and term",
)
TRUNCATES_ONLY_A_CONFLICT = Rule(
    "truncates_only_a_conflict",
    "Only conflicting entries are deleted",
    "§5.3",
    "A follower overwrites entries only if their terms differ. A delayed, shorter request deletes nothing.",
    "Delete entries only if a new entry has the same index but a different term.",
    "log",
    failure="a follower deleted entries that did not conflict",
)
COMMITTED_ENTRIES_STAY = Rule(
    "committed_entries_stay",
    "Committed entries stay",
    "§5.4",
    "No server overwrites an entry that it knows to be committed.",
    "Delete entries only if a new entry has the same index but a different term.",
    "log",
    failure="a server deleted a committed entry",
)
SNAPSHOT_KEEPS_WHAT_MATCHES = Rule(
    "snapshot_keeps_what_matches",
    "Snapshots keep matching entries",
    "Figure 13, step 6",
    "A log that contains the snapshot's last entry keeps the entries after it.",
    "If your log contains the snapshot's last entry, keep the entries that follow it.",
    "log",
    failure="a server discarded entries that follow a matching snapshot",
)
COMPACTION_IS_BOUNDED = Rule(
    "compaction_is_bounded",
    "Bounded log size",
    "§7",
    "Compaction removes the entries before a snapshot, except for a limited number that followers may need.",
    failure="a server did not compact its log after a snapshot",
)
MEMORY_EQUALS_DISK = Rule(
    "memory_equals_disk",
    "The log is persisted",
    "Figure 2, persistent state",
    "The in-memory log and the on-disk log end with the same (index, term).",
    "Call node.save() after every change to the log.",
    "log",
    failure="a server's log in memory differs from its log on disk",
)
COUNTS_ONLY_WHAT_IS_SYNCED = Rule(
    "counts_only_what_is_synced",
    "Only synced entries count",
    "Thesis 10.2.1",
    "A server counts its own replica of an entry only after syncing it.",
    "Call node.save() after every change to the log.",
    "log",
    failure="a server counted its own replica of an entry before syncing it",
)

# -- commitment --------------------------------------------------------------------------------------------------------

COMMIT_INDEX_NEVER_GOES_BACK = Rule(
    "commit_index_never_goes_back",
    "Committed entries stay",
    "Figure 2, volatile state",
    "commitIndex never decreases and never exceeds the last log index.",
    "Only increase commit_index, and never past the end of the log.",
    "commit_index",
    failure="a server's commit index decreased or passed the end of its log",
)
LEADER_COMMITS_ITS_OWN_TERM = Rule(
    "leader_commits_its_own_term",
    "Leaders commit only current-term entries by counting replicas",
    "§5.4.2, Figure 8",
    "A leader counts replicas only for entries from its own term. Earlier entries are committed indirectly.",
    "Compare the entry's term with current_term.",
    "commit_index",
    failure="a leader committed an entry from an earlier term",
)
COMMITS_WHAT_WAS_COMMITTED = Rule(
    "commits_what_was_committed",
    "Followers commit only verified entries",
    "§5.3, AppendEntries step 5",
    "The entry at a server's commit index matches the entry that was committed at that index.",
    "A follower commits only entries that this request has verified.",
    "commit_index",
    failure="a server committed an entry that differs from the committed one",
)
ONLY_LEADERS_COMMIT_FIRST = Rule(
    "only_leaders_commit_first",
    "Leaders commit first",
    "§5.3",
    "The leader commits an entry before any follower does.",
    "A follower never commits past leader_commit.",
    "commit_index",
    failure="a follower committed an entry before the leader did",
)
COMMITTED_IS_DURABLE = Rule(
    "committed_is_durable",
    "Committed entries are on a majority",
    "§5.3, §6, thesis 10.2.1",
    "A committed entry is synced on a majority, or on both majorities in a joint configuration.",
    "Count the servers that have persisted the entry: they must form a majority.",
    "commit_index",
    failure="an entry was committed before a majority had synced it",
)
LEADER_COMPLETENESS = Rule(
    "leader_completeness",
    "Leader Completeness",
    "Figure 3, §5.4",
    "A committed entry is present in the log of every leader of a later term.",
    "Vote only for candidates whose log is at least as up-to-date (§5.4.1).",
    "role",
    failure="a newly elected leader is missing a committed entry",
)

# -- the state machine and its clients ---------------------------------------------------------------------------------

STATE_MACHINE_SAFETY = Rule(
    "state_machine_safety",
    "State Machine Safety",
    "Figure 3, §5.4.3",
    "All servers apply the same entry at each index, in order and without gaps.",
    "Commit only entries that are stored on a majority.",
    "commit_index",
    failure="servers applied different sequences of entries",
)
EQUAL_STATES = Rule(
    "equal_states",
    "State Machine Safety",
    "Figure 3, §5.4.3, thesis 6.3",
    "Servers that applied the same entries have the same state.",
    failure="servers that applied the same entries have different states",
)
READ_IS_FRESH = Rule(
    "read_is_fresh",
    "Linearizable reads",
    "§8, thesis 6.4",
    "A read reflects every write that was committed before the request.",
    "Before serving a read, confirm with a majority that this server is still the leader.",
    "response",
    failure="a read returned a stale value",
)
LINEARIZABILITY = Rule(
    "linearizability",
    "Linearizability",
    "§8",
    "Each operation takes effect atomically at some point between its invocation and its response.",
    failure="the history is not linearizable",
)
ACKNOWLEDGED_WRITES = Rule(
    "acknowledged_writes",
    "No acknowledged write lost",
    "§5.3, §8",
    "An acknowledged write never disappears.",
    failure="an acknowledged write is lost",
)

# -- promises ----------------------------------------------------------------------------------------------------------

PROMISE_IS_DURABLE = Rule(
    "promise_is_durable",
    "Sync before reply",
    "Figure 2, §5.2, thesis 3.8",
    "A server persists its term, vote and entries before sending any message that depends on them.",
    "Call node.save() before node.send(), and acknowledge only entries that are in your log.",
    "sent",
    failure="a server sent a message before syncing the state that it reports",
)
ACKNOWLEDGED_BY_A_MAJORITY = Rule(
    "acknowledged_by_a_majority",
    "Writes need a majority",
    "Figure 2, §5.3",
    "A write is acknowledged only after a majority has synced it.",
    failure="a write was acknowledged before a majority had synced it",
)
STATE_SURVIVES_RESTARTS = Rule(
    "state_survives_restarts",
    "State survives restarts",
    "Figure 2",
    "A server restarts with its identity, its vote and its log.",
    failure="a server lost its persistent state",
)

# -- membership --------------------------------------------------------------------------------------------------------

ONE_CHANGE_AT_A_TIME = Rule(
    "one_change_at_a_time",
    "One membership change at a time",
    "§6, thesis 4.1 and its erratum",
    "A leader changes the configuration only after the previous change is committed.",
    "Refuse a change until the previous one and an entry from the current term are committed.",
    failure="a leader began a membership change before the previous one was committed",
)
MAJORITIES_OVERLAP = Rule(
    "majorities_overlap",
    "Majorities overlap",
    "§6, thesis 4.1 and 4.3",
    "Each change affects at most one voter or uses a joint configuration, so majorities overlap.",
    "Refuse a change that adds or removes more than one server.",
    failure="a membership change allowed two disjoint majorities",
)
LATEST_MEMBERSHIP_COUNTS = Rule(
    "latest_membership_counts",
    "Servers use their latest configuration",
    "§6",
    "A server uses the latest configuration in its log, even if it is not committed.",
    "Count majorities among the members of the latest configuration, as soon as it is in the log.",
    failure="a server did not use the latest configuration in its log",
)

# -- progress ----------------------------------------------------------------------------------------------------------

MAJORITY_COMMITS = Rule(
    "majority_commits",
    "A healthy majority commits",
    "§2, §5.6",
    "The cluster commits commands as long as a majority of the servers is running and connected.",
    failure="a healthy majority committed nothing",
)
RECOVERS_FROM_FAULTS = Rule(
    "recovers_from_faults",
    "The cluster recovers",
    "§2, §5.5",
    "While a majority is running and connected, it has a leader, its servers catch up, and requests are answered.",
    "Look for a timer that is not restarted, a message that is not repeated, or a request that is never answered.",
    failure="the cluster stopped making progress",
)

# -- the built-in engine -----------------------------------------------------------------------------------------------

ENGINE_GUARANTEES = Rule(
    "engine_guarantees",
    "Guarantees of the engine",
    "§8, thesis 4.2.3, 6.3 and 6.4",
    "The engine keeps what it promises beyond Figure 3, such as the rules for votes, leases, sessions and watches.",
    failure="the engine broke one of its guarantees",
)
APPLYING_YIELDS = Rule(
    "applying_yields",
    "Applying does not block a node",
    "§5.6",
    "A node keeps reading its messages while it applies a backlog of entries.",
    failure="a node applied entries for too long without reading its messages",
)
NEEDED_ENTRIES_ARE_KEPT = Rule(
    "needed_entries_are_kept",
    "Followers catch up from the log",
    "§7",
    "A leader keeps the entries that a follower needs, unless there are too many.",
    failure="a leader compacted entries that a follower needed",
)

# -- the run itself ----------------------------------------------------------------------------------------------------

NODE_LOGS = Rule(
    "node_logs",
    "Node logs",
    "inputs",
    "Every member's log is complete, and all of its events are valid.",
    failure="a node's log is incomplete",
)
WORKS_AT_THE_END = Rule(
    "works_at_the_end",
    "The cluster works",
    "inputs",
    "At the end, a majority follows a leader and can store a write, unless the cluster was shut down.",
    failure="the cluster is down",
)
COLLECTED_FILES = Rule(
    "collected_files",
    "Collected files",
    "inputs",
    "Each file that evidence.json lists is there, with all its lines.",
    failure="a collected file is incomplete",
)
AS_REQUESTED = Rule(
    "as_requested",
    "Deployed as requested",
    "inputs",
    "The cluster has the Raft and the number of nodes that the lab was asked to test.",
    failure="the lab did not test what it was asked to test",
)
CLIENT_SCENARIO = Rule(
    "client_scenario",
    "Client scenario",
    "inputs",
    "Every step of the client scenario passed.",
    failure="a step of the client scenario failed",
)
FAULT_SCENARIO = Rule(
    "fault_scenario",
    "Fault scenario",
    "inputs",
    "The run reached every situation of the fault scenario, and no node crashed.",
    failure="a node crashed",
)
SIMULATOR = Rule(
    "simulator",
    "Simulator",
    "inputs",
    "The simulator checks the rules after every step of every node and stops at the first violation.",
    failure="the simulator stopped on an error",
)
SAFETY_TESTS = Rule(
    "safety_tests",
    "Safety tests",
    "inputs",
    "The deployed code runs through every simulated scenario without an error.",
    failure="the code raised an error in the simulator",
)
EXPECTATION = Rule(
    "expectation",
    "Expectation",
    "experiment file",
    "The run met the experiment's expectations.",
    failure="the run did not meet the experiment's expectations",
)

RULES = tuple(rule for rule in list(globals().values()) if isinstance(rule, Rule))
