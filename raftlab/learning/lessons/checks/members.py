"""The rules for configurations (§6, thesis 4.1)."""

from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.base import rules
from raftlab.base.texts import Text
from raftlab.learning import Configuration, Entry
from raftlab.learning.lessons import advice
from raftlab.learning.lessons.checks.state import Broken, Knowledge, StateAfterCall, latest_members, names

COMPACTS_CONFIGURATION = replace(
    rules.LATEST_MEMBERSHIP_COUNTS,
    decided="log",
    hint="log[0] needs the configuration at its own index, because a later one may still be overwritten.",
)
USES_LATEST_CONFIGURATION = replace(rules.LATEST_MEMBERSHIP_COUNTS, decided="peers", hint=advice.ONLY_MEMBERS_COUNT[1])


def broken_by_peers(known: Knowledge, state: StateAfterCall, method: str) -> Iterator[Broken]:
    """Check that a member has all other members as peers. An extra peer is only noted, because it need not count."""
    me = known.me
    members = latest_members(state.log)
    if not members or members | {me} == {me, *state.peers}:
        known.wrong_peers = ""
        return

    problem = Text(
        t"After {method}, {me} has the peers {sorted(state.peers)}, "
        t"but the latest configuration in its log has the members {names(members)}."
    )
    known.wrong_peers = known.wrong_peers or problem
    if me in members and members - {me, *state.peers}:
        yield USES_LATEST_CONFIGURATION, problem


def broken_by_new_log(known: Knowledge, before: StateAfterCall, after: StateAfterCall) -> Iterator[Broken]:
    start = after.log[0]
    if start != before.log[0] and isinstance(start.command, Configuration):
        is_snapshot = start.index == known.snapshot.index
        members = latest_members([known.snapshot]) if is_snapshot else before.members_at(start.index)
        if members and members != set(start.command.members):
            problem = Text(
                t"{known.me} has the members {names(start.command.members)} in log[0], "
                t"but the members at entry {start.index} are {names(members)}."
            )
            yield COMPACTS_CONFIGURATION, problem

    last = after.log[-1]
    if (
        after.role == "leader"
        and last.term == after.term
        and isinstance(last.command, Configuration)
        and before.lacks(last)
    ):
        yield from _broken_by_change(known.me, after, last)


def _broken_by_change(me: str, state: StateAfterCall, change: Entry) -> Iterator[Broken]:
    old, new = state.members_at(change.index - 1), state.members_at(change.index)
    if not old or old == new:
        return

    committed = state.members_at(min(state.commit_index, change.index - 1))
    what = Text(t"{me} changed the members from {names(old)} to {names(new)}")
    if len(old ^ new) > 1:
        yield rules.MAJORITIES_OVERLAP, Text(t"{what} in one step.")
    elif state.term_at(state.commit_index) != state.term or committed != old:
        problem = Text(t"{what} before it had committed the previous change and an entry from its term.")
        yield rules.ONE_CHANGE_AT_A_TIME, problem
