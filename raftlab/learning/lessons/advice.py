"""Advice for the checks that test another rule than their scenario does: each is the rule and a hint."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from raftlab.learning.runtime.failure import RuleBrokenError
from raftlab.texts import Text

NEWER_TERM = (
    "Rules for Servers, All Servers (§5.1): on a higher term, update current_term and become a follower.",
    "Compare the term of every message with current_term, including the term of a reply.",
)
VOTE_STAYS_FREE = (
    "RequestVote, step 2 (§5.2): a server that has not voted in this term votes for an up-to-date candidate.",
    "Record a vote only when you grant it. A request in your current term can still win your vote.",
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
ONE_SERVER = (
    "Thesis 4.1: a membership change adds or removes only one server.",
    "Return False from on_command if the new members differ from the current ones by more than one server.",
)

# For programs in other languages
UNDECLARED_EVENT = Text(
    'Your program does not list "{0}" in the field "handles". Follow "Extend a template" in json-protocol.md, to which '
    "the guide links."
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


def as_hint(causes: Sequence[str]) -> str:
    """The usual causes of a failure as one hint, which can still be translated."""
    joined = causes[0]
    for cause in causes[1:]:
        joined = Text("{0} Or: {1}", joined, cause)
    return Text("Usual cause: {0}", joined)
