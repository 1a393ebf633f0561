"""The mistakes that most often break each rule."""

from msgspec.structs import replace

from raftlab import rules
from raftlab.rules import Rule

# Narrower cases of a rule, for a script that can tell the cause
STORES_WHAT_WAS_SENT = replace(rules.LOG_MATCHING, hint="Store each entry as it arrives, with its own term.")
COMMITS_WHAT_ALL_HAVE = replace(rules._MAJORITY_COMMITS, hint="Check the commit rule for leaders.")

_VOTE = (
    "A candidate does not record its own vote, or a vote is granted without checking or recording votedFor.",
    "The vote is cleared when the server becomes a follower, although the term has not changed.",
)
_DELETION = ("The follower truncates its log after prevLogIndex even if no entry conflicts (AppendEntries, step 3).",)
_UNSAVED_LOG = ("The log is changed without being saved, or an entry counts before its sync has finished.",)
_TERM = ("The server copies the term of a message without checking that it is higher.",)

USUAL_CAUSES: dict[Rule, tuple[str, ...]] = {
    rules.PROMISE_IS_DURABLE: (
        "The term, the vote or the log is saved after the message is sent, or not at all.",
        "The state is saved only when the term changes, so a vote in a known term is lost in a crash.",
    ),
    rules.STATE_SURVIVES_RESTARTS: ("The server does not start from the stored term, vote and log.",),
    rules._OLDER_TERM_IS_REJECTED: ("The handler lacks step 1: reply false if term < currentTerm.",),
    rules._NEWER_TERM_IS_ADOPTED: (
        "The term is compared only for some kinds of messages, such as requests but not replies.",
        "The server adopts the term, but keeps its role.",
    ),
    rules.TERM_NEVER_GOES_BACK: _TERM,
    rules.DURABLE_TERM_NEVER_GOES_BACK: _TERM,
    rules.ONE_VOTE_PER_TERM: _VOTE,
    rules.VOTE_NEVER_CHANGES: _VOTE,
    rules._ELECTION_RESTRICTION: (
        "The voter compares the lengths of the logs before their last terms, or only one of the two.",
        "The candidate sends its current term instead of the term of its last entry.",
    ),
    rules.WON_BY_A_MAJORITY: (
        "The candidate counts a vote from an earlier term, a duplicate, a refusal or a pre-vote.",
        "Half of the servers count as a majority.",
    ),
    rules.LOG_MATCHING: (
        "The follower does not compare the term at prevLogIndex, or keeps entries after a conflict (steps 2 and 3).",
        "The follower acknowledges its whole log, or the leader's request misstates the previous entry.",
    ),
    rules.TRUNCATES_ONLY_A_CONFLICT: _DELETION,
    rules.COMMITTED_ENTRIES_STAY: _DELETION,
    rules.MEMORY_EQUALS_DISK: _UNSAVED_LOG,
    rules.COUNTS_ONLY_WHAT_IS_SYNCED: _UNSAVED_LOG,
    rules.COMMITS_WHAT_WAS_COMMITTED: (
        "The follower commits up to leaderCommit or its last index, instead of the last entry of this request.",
    ),
    rules.COMMIT_INDEX_NEVER_GOES_BACK: (
        "A late request lowers commitIndex, or leaderCommit is copied without a limit (AppendEntries, step 5).",
    ),
    rules.COMMITTED_IS_DURABLE: (
        "matchIndex is taken from the leader's own log, a rejection, or a reply or leadership from an earlier term.",
        "Half of the servers count as a majority, or the leader counts its own replica before syncing it.",
    ),
    rules.LEADER_COMMITS_ITS_OWN_TERM: ("The commit rule lacks the condition log[N].term == currentTerm.",),
    rules._MAJORITY_COMMITS: (
        "No election ends: a timer is not restarted or not random, or the vote is not cleared in a new term.",
        "The leader does not retry with earlier entries, or needs more than a majority.",
    ),
    STORES_WHAT_WAS_SENT: ("The follower gives an entry the term of the request, instead of the entry's own term.",),
    COMMITS_WHAT_ALL_HAVE: (
        "The search for N stops at an entry from an earlier term, instead of skipping it.",
        "matchIndex is not updated, or commitIndex is never set.",
    ),
    rules._SAFETY_TESTS: ("The code does not expect a late or duplicated message, or an index beyond its log.",),
}


def usual_causes(rule: Rule) -> tuple[str, ...]:
    general = next((causes for each, causes in USUAL_CAUSES.items() if each.id == rule.id), ())
    return USUAL_CAUSES.get(rule) or general or (rule.hint or f"A change broke this guarantee: {rule.claim}",)
