"""The mistakes that most often break each rule, in words that fit the engine and a student's class.

A finding that is about no rule, such as a lost write, has its causes in `KINDS` of `finding_text.py`.
"""

from typing import NamedTuple

from raftlab.base import rules
from raftlab.base.rules import Rule


class Causes(NamedTuple):
    """The usual causes of a rule's violation, depending on where it was found.

    A simulator sees the faulty step, so it can be more exact than the logs of deployed nodes.
    """

    in_logs: str = ""
    in_simulator: tuple[str, ...] = ()


_VOTE = (
    "A candidate does not record its own vote, or a vote is granted without checking or recording votedFor.",
    "The vote is cleared when the server becomes a follower, although the term has not changed.",
)
_DELETION = ("The follower truncates its log after prevLogIndex even if no entry conflicts (AppendEntries, step 3).",)
_UNSAVED_LOG = ("The log is changed without being saved, or an entry counts before its sync has finished.",)
_TERM = ("The server copies the term of a message without checking that it is higher.",)
_FOLLOWER = "A follower skips the consistency check, or commits entries that the request has not verified (§5.3)."

USUAL_CAUSES: dict[Rule, Causes] = {
    rules.PROMISE_IS_DURABLE: Causes(
        in_simulator=(
            "The term, the vote or the log is saved after the message is sent, or not at all.",
            "The state is saved only when the term changes, so a vote in a known term is lost in a crash.",
            "An entry that replaces a deleted one counts as saved, because its index was saved before.",
        )
    ),
    rules.STATE_SURVIVES_RESTARTS: Causes(
        in_logs="The state is not saved before a reply, or the data is not on a volume.",
        in_simulator=("The server does not start from the stored term, vote and log.",),
    ),
    rules.OLDER_TERM_IS_REJECTED: Causes(
        in_simulator=("The handler lacks step 1: reply false if term < currentTerm.",)
    ),
    rules.NEWER_TERM_IS_ADOPTED: Causes(
        in_simulator=(
            "The term is compared only for some kinds of messages, such as requests but not replies.",
            "The server adopts the term, but keeps its role.",
        )
    ),
    rules.TERM_NEVER_GOES_BACK: Causes(
        in_logs="The term is not saved, or is copied from a message with an older one (§5.1).", in_simulator=_TERM
    ),
    rules.DURABLE_TERM_NEVER_GOES_BACK: Causes(in_simulator=_TERM),
    rules.ONE_VOTE_PER_TERM: Causes(
        in_logs="The vote is not checked, is cleared within a term, or is not saved (§5.2).", in_simulator=_VOTE
    ),
    rules.VOTE_NEVER_CHANGES: Causes(in_simulator=_VOTE),
    rules.ELECTION_RESTRICTION: Causes(
        in_simulator=(
            "The voter compares the lengths of the logs before their last terms, or only one of the two.",
            "The candidate sends its current term instead of the term of its last entry.",
            "The voter loses the term of its last entry when a snapshot covers its whole log.",
        )
    ),
    rules.WON_BY_A_MAJORITY: Causes(
        in_simulator=(
            "The candidate counts a vote from an earlier term, a duplicate, a refusal or a pre-vote.",
            "Half of the servers count as a majority.",
        )
    ),
    rules.LOG_MATCHING: Causes(
        in_logs=_FOLLOWER,
        in_simulator=(
            "The follower does not compare the term at prevLogIndex, or keeps entries after a conflict "
            "(steps 2 and 3).",
            "The follower acknowledges its whole log, or the leader's request misstates the previous entry.",
        ),
    ),
    rules.TRUNCATES_ONLY_A_CONFLICT: Causes(in_logs=_DELETION[0], in_simulator=_DELETION),
    rules.COMMITTED_ENTRIES_STAY: Causes(
        in_logs="A follower deletes entries that do not conflict, or commits too early (§5.3).", in_simulator=_DELETION
    ),
    rules.MEMORY_EQUALS_DISK: Causes(in_simulator=_UNSAVED_LOG),
    rules.COUNTS_ONLY_WHAT_IS_SYNCED: Causes(in_simulator=_UNSAVED_LOG),
    rules.COMMITS_WHAT_WAS_COMMITTED: Causes(
        in_simulator=(
            "The follower commits up to leaderCommit or its last index, instead of the last entry of this request.",
        )
    ),
    rules.COMMIT_INDEX_NEVER_GOES_BACK: Causes(
        in_logs="A late request lowers the commit index (AppendEntries, step 5).",
        in_simulator=(
            "A late request lowers commitIndex, or leaderCommit is copied without a limit (AppendEntries, step 5).",
        ),
    ),
    rules.COMMITTED_IS_DURABLE: Causes(
        in_simulator=(
            "matchIndex is taken from the leader's own log, a rejection, or a reply or leadership from an earlier "
            "term.",
            "Half of the servers count as a majority, or the leader counts its own replica before syncing it.",
            "A leader that leaves the cluster counts itself, or also commits the entries after its removal.",
        )
    ),
    rules.LEADER_COMMITS_ITS_OWN_TERM: Causes(
        in_simulator=("The commit rule lacks the condition log[N].term == currentTerm.",)
    ),
    rules.MAJORITY_COMMITS: Causes(
        in_simulator=(
            "No election ends: a timer is not restarted or not random, or the vote is not cleared in a new term.",
            "The leader does not retry with earlier entries, or needs more than a majority.",
        )
    ),
    rules.SAFETY_TESTS: Causes(
        in_simulator=("The code does not expect a late or duplicated message, or an index beyond its log.",)
    ),
    rules.ELECTION_SAFETY: Causes(in_logs="A node votes twice in a term, or a candidate miscounts its votes (§5.2)."),
    rules.LEADER_APPEND_ONLY: Causes(in_logs="A leader handles AppendEntries from an older term (§5.1)."),
    rules.STATE_MACHINE_SAFETY: Causes(in_logs=_FOLLOWER),
    rules.LEADER_COMPLETENESS: Causes(
        in_logs="A voter does not compare the logs by last term and then by length (§5.4.1), or the entry was "
        "committed without a majority."
    ),
    rules.ACKNOWLEDGED_BY_A_MAJORITY: Causes(
        in_logs="The leader commits on fewer than a majority, or a follower replies before it has synced (Figure 2)."
    ),
}


def cause_in_logs(rule_id: str) -> str:
    return _causes(rule_id).in_logs


def causes_in_simulator(rule: Rule) -> tuple[str, ...]:
    causes = _causes(rule.id)
    return causes.in_simulator or (rule.hint or f"A change broke this guarantee: {rule.claim}",)


def _causes(rule_id: str) -> Causes:
    return next((causes for rule, causes in USUAL_CAUSES.items() if rule.id == rule_id), Causes())
