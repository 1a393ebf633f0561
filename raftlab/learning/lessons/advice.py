"""Advice for the checks that their scenario's rule or hint does not fit."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from raftlab.base.texts import Text
from raftlab.learning.runtime.failure import RuleBrokenError

# For the checks that test another rule than their scenario does: each is the rule and a hint.
NEWER_TERM = (
    "Rules for Servers, All Servers (§5.1): on a higher term, update current_term and become a follower.",
    "Compare the term of every message with current_term, including the term of a reply.",
)
VOTE_STAYS_FREE = (
    "RequestVote, step 2 (§5.2): a server that has not voted in this term votes for an up-to-date candidate.",
    "Record a vote only when you grant it. A request in your current term can still win your vote.",
)
STARTS_ELECTION = (
    "Rules for Servers, Candidates (§5.2): increment the term, vote for yourself, reset the timer and request votes.",
    "This scenario needs a candidate, so fix StartElection first.",
)
WINS_ELECTION = (
    "Rules for Servers, Candidates (§5.2): a candidate with votes from a majority of the servers becomes leader.",
    "This scenario needs a leader, so fix the elections of lesson 1 first.",
)
DESCRIBES_LOG = (
    "RequestVote (§5.2, §5.4.1): a candidate sends the index and the term of its last entry.",
    "Take both from log[-1], even if that is log[0].",
)
PREVIOUS_ENTRY = (
    "AppendEntries (§5.3): prev_log_term is the term of the leader's entry at prev_log_index.",
    "Look the term up again for each request, because prev_log_index moves back after a rejection.",
)
ONLY_REQUESTS = (
    "Figure 2: each RPC is one request and one reply.",
    "Reply only to RequestVote and AppendEntries, even if a message has a stale term.",
)
ONLY_LEADERS = (
    "Rules for Servers, Leaders (§5.3): only the leader appends client commands to its log.",
    "Return False from on_command unless this server is the leader.",
)
FORGETS_PROGRESS = (
    "§5.3: a leader counts each follower that has acknowledged the entry in the current term.",
    "Reset match_index when you become the leader, and count each follower only once.",
)
ANNOUNCES_COMMIT = (
    "AppendEntries (§5.3): leader_commit is the leader's commit_index.",
    "Send commit_index, and not the index of the last entry.",
)
ECHOES_ROUND = (
    "§8: only replies to requests sent after the read arrived can confirm leadership.",
    "Copy `round` from an AppendEntries into its reply, unless the request is from an older term.",
)
SENDS_ENTRIES = (
    "Rules for Servers, Leaders (§5.3): append each client command to the log and replicate it to the followers.",
    "Resend AppendEntries with every heartbeat until the follower replies.",
)
NO_LEASE = (
    "§8: before serving a read, a leader confirms its leadership by exchanging heartbeats with a majority.",
    "For each read, send AppendEntries to all peers, and wait until a majority has replied. A lease is safe only with "
    "a clock that keeps running while the process is paused, and your class has none.",
)
ONLY_LEADERS_READ = (
    "§8: only the leader handles reads.",
    "Return from on_read unless this server is the leader.",
)
NEW_ROUND = (
    ECHOES_ROUND[0],
    "Never reuse a round number within a term, because the network can delay or duplicate a reply.",
)
ROUND_OF_THIS_TERM = (
    "§8: only a request and its reply from the leader's current term can confirm leadership.",
    "Reject a request from an older term with round 0. As the leader, count only replies from your current term, and "
    "forget the confirmed rounds after each election.",
)
FOLLOWS_HINT = (
    "§7: a leader must be able to replicate to a follower that has compacted its log.",
    "Accept a prev_log_index that the snapshot covers, or let a rejection move next_index forward as well as back.",
)
SNAPSHOT_REPLY = (
    "§7: once a follower has acknowledged a snapshot, the leader sends it the entries after that snapshot.",
    "The node acknowledges a snapshot with an AppendReply whose round is 0. Do not ignore it as outdated: advance "
    "match_index and next_index.",
)
SERVES_OTHER_FOLLOWERS = (
    "§5.3, §7: a follower that needs a snapshot must not delay the others.",
    "After node.snapshot(peer), continue with the next peer. Do not wait for the reply.",
)
COMPACTION_KEEPS_PROGRESS = (
    "§7: a follower catches up even if the leader has compacted its log in the meantime.",
    "Leave match_index and next_index unchanged in on_snapshot, because the followers do not have that snapshot yet.",
)
RESTORES_CONFIGURATION = (
    "§6: a server uses the latest configuration in its log, whether or not it is committed.",
    "At startup, search the whole log for the latest configuration, including the entries after commit_index.",
)
CAMPAIGNS_UNTIL_REMOVED = (
    "Thesis 4.2.2: a server still starts elections until its removal is committed.",
    "Skip an election only if the configuration that removes this server is committed.",
)
ONLY_MEMBERS_VOTES = (
    "Thesis 4.2.2: a candidate counts its own vote only if it is in its latest configuration.",
    "Count only votes from members of the latest configuration, which may not include the candidate.",
)
ONLY_MEMBERS_COUNT = (
    "§6: votes and replicas count only if they are from members of the latest configuration.",
    "Take the members from the log again whenever you append or delete a configuration, and after a snapshot.",
)
SERVES_NON_MEMBERS = (
    "Thesis 4.1: a server handles requests from servers outside its configuration.",
    "Do not check the sender of a request against `peers`, because your configuration may be outdated.",
)
VOTES_BEFORE_IT_KNOWS = (
    "Thesis 4.1: a server votes even if its own configuration does not list it.",
    "Do not check that you are a member before you vote, because you may lack the entry that adds you.",
)
ONE_SERVER = (
    "Thesis 4.1: a membership change adds or removes only one server.",
    "Return False from on_command if the new members differ from the current ones by more than one server.",
)

# Most rules can be broken in opposite ways, such as committing too much or too little. A scenario's hint fits one.
MORE_THAN_HALF = (
    "A majority is more than half of all servers, including those that do not reply. Count a server only once, and "
    "only for what it has granted or acknowledged in the current term."
)
EQUAL_LOGS = (
    "Grant and record the vote if you have not voted in this term, and the candidate's log is at least as up-to-date "
    "as yours. Equal logs qualify, including two empty ones."
)
VOTE_AGAIN = "Grant the vote again if voted_for is already this candidate, because your first reply may have been lost."
OWN_VOTE = (
    "Count your own vote too, and become the leader as soon as a majority has voted, without waiting for the rest."
)
KEEPS_LEADING = "A leader must not start an election when its timer expires."
CHECKS_ROLE = (
    "Update the term and the role first. Then handle a reply only if you still have the role that sent its request."
)
FREQUENT_HEARTBEATS = (
    "The heartbeat interval must be much shorter than the election timeout, and each heartbeat must restart the "
    "follower's timer."
)
ACCEPTS_MATCH = (
    "Accept a request if your entry at prev_log_index has prev_log_term, even if more entries follow it. "
    "prev_log_index=0 always matches."
)
ACKNOWLEDGES_VERIFIED = (
    "Acknowledge what the request has verified and you have stored: prev_log_index plus the number of its entries, and "
    "not the end of your log."
)
FOLLOWS_COMMIT = "Advance commit_index whenever you accept a request, after you have appended its entries."
KEEPS_OWN_LOG = "A new leader keeps its whole log, including the entries that are not committed yet."
OWN_COPY = (
    "Commit the highest index that a majority has, without waiting for the rest. Count each member whose match_index "
    "is at least that index, and the leader's own copy if it is a member."
)
SENDS_A_BATCH = "Go back as far as the follower needs. If you limit the size of a request, send its first entries."
ENTRIES_KEEP_TERM = "Send each entry with the term in which it was created, and not with current_term."
IGNORES_OLD_REPLY = (
    "Ignore a reply whose term is not your current term, and advance match_index only if it reports success."
)
KEEPS_PROGRESS = (
    "Replies may arrive late or out of order. A late acknowledgment must not lower match_index, and a late vote must "
    "not reset it."
)
VOLATILE_STATE = (
    "Restore only the term, the vote and the log. A server restarts as a follower, and does not know which entries are "
    "committed."
)
PAST_OLD_ENTRIES = (
    "Look for a majority from the end of the log, and do not stop at an entry from an earlier term that precedes your "
    "own."
)
SERVES_PENDING_READS = "Keep all pending reads, and check them after every reply, even one that commits nothing."
SNAPSHOT_IS_COMMITTED = (
    "Everything in a snapshot is committed, so commit_index is at least its last index, even after a restart."
)
KEEPS_MATCHING_LOG = (
    "If your log contains the snapshot's last entry, keep the entries after it, because you may have acknowledged them."
)
ACCEPTS_CHANGE = (
    "Accept a change of one server as soon as the previous change and an entry from your term are committed."
)
LEADS_UNTIL_REMOVED = (
    "Step down only once the configuration that removes you is committed. Until then, keep replicating it."
)
LEAVES_AFTER_REMOVAL = (
    "Once the configuration that removes you is committed, become a follower and start no more elections."
)

# For programs in other languages
UNDECLARED_EVENT = Text(
    'Your program does not list "{event}" in the field "handles". Follow "Extend a template" in json-protocol.md, to '
    "which the guide links."
)
UNREPORTED_ENTRY = Text("The node sees only the entries that you pass to the template's append.")


@contextmanager
def checking(rule: tuple[str, str]) -> Iterator[None]:
    """Give this advice if a check in the block fails, unless it has its own."""
    try:
        yield
    except RuleBrokenError as error:
        error.rule = error.rule or rule
        raise


@contextmanager
def hinting(hint: str) -> Iterator[None]:
    """Give this hint if a check in the block fails, unless it has its own advice. "" keeps the scenario's hint."""
    try:
        yield
    except RuleBrokenError as error:
        if not error.rule:
            error.hint = error.hint or hint
        raise


def as_hint(causes: Sequence[str]) -> str:
    """The usual causes of a failure as one hint, which can still be translated."""
    joined = causes[0]
    for cause in causes[1:]:
        joined = Text(t"{joined} Or: {cause}")
    return Text(t"Usual cause: {joined}")
