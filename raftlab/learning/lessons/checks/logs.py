"""The rules for storing, deleting, sending and acknowledging entries (§5.3, §7)."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, Entry
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.state import Broken, Knowledge, StateAfterCall
from raftlab.learning.runtime.log import common_length

ACKNOWLEDGES_VERIFIED = replace(
    rules.LOG_MATCHING,
    decided="sent",
    hint=advice.ACKNOWLEDGES_VERIFIED,
    failure="a follower acknowledged entries that may differ from the leader's",
)
DROPS_CONFLICTING_LOG = replace(
    rules.LOG_MATCHING,
    hint="Compare the term, not just the index. If your log lacks the snapshot's last entry, keep none of it.",
    failure="a server kept entries that conflict with a snapshot",
)
DELETES_CONFLICT = replace(
    rules.LOG_MATCHING,
    hint="If a new entry conflicts with yours, delete yours and all that follow it, wherever it is in the log.",
    failure="a follower kept an entry that conflicts with the leader's",
)
SENDS_ITS_LOG = replace(
    rules.LOG_MATCHING, decided="sent", hint=advice.ENTRIES_KEEP_TERM, failure="a leader's request misstated its log"
)
STORES_WHAT_WAS_SENT = replace(rules.LOG_MATCHING, hint="Store each entry as it arrives, with its own term.")


def broken_by_new_log(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    start = after.log[0]
    position = start.index - before.log[0].index
    if before.term_at(start.index) == start.term:
        kept = common_length(before.log[position + 1 :], after.log[1:])
        deleted, added = before.log[position + 1 + kept :], after.log[kept:]
    else:  # a snapshot has replaced the log
        deleted, added = [], after.log

    if deleted:
        yield from _broken_by_deletion(known, before, after, deleted)
    for previous, entry in pairwise(added):
        yield from _broken_by_entry(known, before, after, previous, entry)


def _broken_by_deletion(
    known: Knowledge, before: StateAfterCall, after: StateAfterCall, deleted: Sequence[Entry]
) -> Iterator[Broken]:
    entry = next(filter(after.lacks, deleted), None)
    if entry is None:
        return

    what = Text(t"{known.me} deleted entry {entry.index} from term {entry.term}")
    if entry.index <= before.commit_index:
        yield rules.COMMITTED_ENTRIES_STAY, Text(t"{what}, although its commit index was {before.commit_index}.")
    elif after.role == "leader" and after.term == before.term:
        yield rules.LEADER_APPEND_ONLY, Text(t"{what} as the leader of term {after.term}.")
    elif _is_known_conflict(known, before, entry):
        return
    elif after.log[0].index != before.log[0].index:
        problem = Text(t"{what}, although its log contained the snapshot's last entry, {after.log[0].index}.")
        yield rules.SNAPSHOT_KEEPS_WHAT_MATCHES, problem
    else:
        yield rules.TRUNCATES_ONLY_A_CONFLICT, Text(t"{what}, although no leader has sent a conflicting one.")


def _is_known_conflict(known: Knowledge, state: StateAfterCall, entry: Entry) -> bool:
    """Whether a current leader has revealed that its log lacks this entry."""
    leader_logs = (term.leader_log for number, term in known.terms.items() if number >= state.term)
    return any(
        term < entry.term if index > entry.index else state.term_at(index) not in (None, term)
        for leader_log in leader_logs
        for index, term in leader_log.items()
    )


def _broken_by_entry(
    known: Knowledge, before: StateAfterCall, after: StateAfterCall, previous: Entry, entry: Entry
) -> Iterator[Broken]:
    """Check that a new entry is the server's own as a leader, or follows the same entry as in a leader's log."""
    me = known.me
    if entry.index != previous.index + 1:
        problem = Text(t"{me} put entry {entry.index} into its log directly after entry {previous.index}.")
        yield rules.LOG_MATCHING, problem
        return

    if entry.term >= before.term and known.has_won(entry.term, before, after):
        return
    for number, term in reversed(known.terms.items()):
        is_sent = number >= before.term and term.leader_log.get(entry.index) == entry.term
        if is_sent and term.leader_log.get(previous.index) == previous.term:
            return

    sent_term = known.terms[after.term].leader_log.get(entry.index, entry.term)
    if entry.term == after.term != sent_term:
        problem = Text(
            t"{me} stored entry {entry.index} with term {entry.term}, but it was sent with term {sent_term}."
        )
        yield STORES_WHAT_WAS_SENT, problem
    elif previous == after.log[0] != before.log[0]:
        problem = Text(t"{me} kept entry {entry.index}, although its log lacked the snapshot's last entry.")
        yield DROPS_CONFLICTING_LOG, problem
    else:
        problem = Text(
            t"{me} has entry {entry.index} from term {entry.term} after one from term {previous.term}, "
            t"but no leader has sent that, and {me} has not won that term."
        )
        yield rules.LOG_MATCHING, problem


def kept_conflict(known: Knowledge, state: StateAfterCall) -> str:
    """Describe an entry that the latest request should have replaced; "" if there is none."""
    request = known.request
    if not request or request.term != state.term or state.lacks(Entry(request.prev_log_index, request.prev_log_term)):
        return ""

    for entry in request.entries:
        kept = state.term_at(entry.index)
        if kept not in (None, entry.term, request.term):
            return Text(
                t"{known.me} kept entry {entry.index} from term {kept}, but the leader's has term {entry.term}."
            )
    return ""


def broken_by_request(known: Knowledge, state: StateAfterCall, request: AppendEntries) -> Iterator[Broken]:
    """Check that a leader sends what its log has."""
    for entry in request.entries:
        if state.lacks(entry):
            problem = Text(t"{known.me} sent entry {entry.index} with term {entry.term}, unlike in its log.")
            yield SENDS_ITS_LOG, problem


def broken_by_acknowledgment(known: Knowledge, state: StateAfterCall, index: int) -> Iterator[Broken]:
    is_committed = index <= max(state.log[0].index, min(state.commit_index, state.log[-1].index))
    if not is_committed and not known.matches_leader(state.term, state, index):
        problem = Text(
            t"{known.me} acknowledged entry {index} in term {state.term}, "
            t"but no request has verified that it has the leader's entry there."
        )
        yield ACKNOWLEDGES_VERIFIED, problem
