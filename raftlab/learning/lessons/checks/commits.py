"""The rules for the commit index (§5.3, §5.4.2)."""

from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.state import Broken, Knowledge, StateAfterCall, is_majority, latest_members, names

ANNOUNCES_COMMIT = replace(rules.COMMITTED_IS_DURABLE, decided="sent", hint=advice.ANNOUNCES_COMMIT[1])
COUNTS_REPLICAS = replace(rules.COMMITTED_IS_DURABLE, hint=advice.MORE_THAN_HALF)


def broken_by_commit(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    """Check that the server can know that its new commit index is committed."""
    me, index = known.me, after.commit_index
    if index > after.log[-1].index:
        problem = Text(t"{me} committed entry {index}, but its log ends at entry {after.log[-1].index}.")
        yield rules.COMMITS_WHAT_WAS_COMMITTED, problem
        return
    if index <= known.snapshot.index or _was_told(known, after) or _has_counted(known, before, after):
        return

    if not known.terms[after.term].has_won:
        problem = Text(t"{me} committed entry {index}, but no leader has both verified and committed it.")
        yield rules.COMMITS_WHAT_WAS_COMMITTED, problem
        return

    holders = known.holders(after.term, index)
    members = latest_members(after.log)
    if not is_majority(holders, members):
        problem = Text(
            t"{me} committed entry {index}, but knows only of copies on {names(holders)}. "
            t"The members are {names(members)}."
        )
        yield COUNTS_REPLICAS, problem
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


def _has_counted(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> bool:
    """Whether a majority has acknowledged this or a later entry in its term, in which the server was the leader."""
    for entry in after.log[max(0, after.commit_index - after.log[0].index) :]:
        if known.terms[entry.term].has_won:
            holders = known.holders(entry.term, entry.index)
            configurations = (after.members_at(entry.index), latest_members(before.log), latest_members(after.log))
            if any(is_majority(holders, members) for members in configurations):
                return True
    return False


def broken_by_announcement(known: Knowledge, state: StateAfterCall, index: int) -> Iterator[Broken]:
    if index > state.commit_index:
        problem = Text(t"{known.me} sent leader_commit={index}, but its commit index is {state.commit_index}.")
        yield ANNOUNCES_COMMIT, problem
