"""What most often makes deployed nodes break each rule, in words that fit the engine and a student's class."""

from raftlab import rules

_FOLLOWER = "A follower skips the consistency check, or commits entries that the request has not verified (§5.3)."

USUAL_CAUSES: dict[str, str] = {
    rules.ELECTION_SAFETY.id: "A node votes twice in a term, or a candidate miscounts its votes (§5.2).",
    rules.ONE_VOTE_PER_TERM.id: "The vote is not checked, is cleared within a term, or is not saved (§5.2).",
    rules.TERM_NEVER_GOES_BACK.id: "The term is not saved, or is copied from a message with an older one (§5.1).",
    rules.LEADER_APPEND_ONLY.id: "A leader handles AppendEntries from an older term (§5.1).",
    rules.LOG_MATCHING.id: _FOLLOWER,
    rules.STATE_MACHINE_SAFETY.id: _FOLLOWER,
    rules.LEADER_COMPLETENESS.id: (
        "A voter does not compare the logs by last term and then by length (§5.4.1), or the entry was committed "
        "without a majority."
    ),
    rules.COMMITTED_ENTRIES_STAY.id: "A follower deletes entries that do not conflict, or commits too early (§5.3).",
    rules.COMMIT_INDEX_NEVER_GOES_BACK.id: "A late request lowers the commit index (AppendEntries, step 5).",
    rules.STATE_SURVIVES_RESTARTS.id: "The state is not saved before a reply, or the data is not on a volume.",
    rules.ACKNOWLEDGED_BY_A_MAJORITY.id: (
        "The leader commits on fewer than a majority, or a follower replies before it has synced (Figure 2)."
    ),
}
