"""The rules for the commit index (§5.3, §5.4.2)."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.state import (
    Broken,
    Knowledge,
    StateAfterCall,
    is_half,
    is_majority,
    latest_members,
    names,
)

ANNOUNCES_COMMIT = replace(rules.COMMITTED_IS_DURABLE, decided="sent", hint=advice.ANNOUNCES_COMMIT[1])
COUNTS_REPLICAS = replace(rules.COMMITTED_IS_DURABLE, hint=advice.MORE_THAN_HALF)
# Half of an even cluster overlaps with each of its majorities, but not with those of the next configuration.
HALF_IS_TOO_FEW = replace(COUNTS_REPLICAS, section="§6, thesis 4.1")


def broken_by_commit(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    """Check that the server can know that its new commit index is committed."""
    me, index = known.me, after.commit_index
    if index > after.log[-1].index:
        problem = Text(t"{me} committed entry {index}, but its log ends at entry {after.log[-1].index}.")
        yield rules.COMMITS_WHAT_WAS_COMMITTED, problem
        return
    if index <= known.snapshot.index or _was_told(known, after) or _has_counted(known, before, after, is_majority):
        return

    if not known.terms[after.term].has_won:
        problem = Text(t"{me} committed entry {index}, but no leader has both verified and committed it.")
        yield rules.COMMITS_WHAT_WAS_COMMITTED, problem
        return

    holders = known.holders(after.term, index)
    members = latest_members(after.log)
    too_few = Text(
        t"{me} committed entry {index}, but knows only of copies on {names(holders)}. The members are {names(members)}."
    )
    if _has_counted(known, before, after, is_half):
        yield HALF_IS_TOO_FEW, too_few
    elif not is_half(holders, members):
        yield COUNTS_REPLICAS, too_few
    elif not members <= holders:  # an older entry is safe if every server has it (§5.4.2)
        yield (
            rules.LEADER_COMMITS_ITS_OWN_TERM,
            Text(
                t"{me}, the leader in term {after.term}, "
                t"committed entry {index} from term {after.term_at(index)} by counting replicas."
            ),
        )


def _was_told(known: Knowledge, state: StateAfterCall) -> bool:
    index = state.commit_index
    return any(
        index <= term.leader_commit and known.matches_leader(number, state, index)
        for number, term in reversed(known.terms.items())
    )


def _has_counted(
    known: Knowledge,
    before: StateAfterCall,
    after: StateAfterCall,
    is_quorum: Callable[[set[str], frozenset[str]], bool],
) -> bool:
    """Whether a quorum has acknowledged this or a later entry in its term, in which the server was the leader."""
    for entry in after.log[max(0, after.commit_index - after.log[0].index) :]:
        if known.terms[entry.term].has_won:
            holders = known.holders(entry.term, entry.index)
            states = (after,) if before.lacks(entry) else (before, after)
            configurations = (after.members_at(entry.index), *(latest_members(state.log) for state in states))
            if any(is_quorum(holders, members) for members in configurations):
                return True
    return False


def broken_by_announcement(known: Knowledge, state: StateAfterCall, index: int) -> Iterator[Broken]:
    if index > state.commit_index:
        problem = Text(t"{known.me} sent leader_commit={index}, but its commit index is {state.commit_index}.")
        yield ANNOUNCES_COMMIT, problem
