"""The rules for Figure 2's persistent state and for reads. They hold after every call into a class."""

from collections.abc import Iterator
from typing import Any

from msgspec import Struct

from raftlab import rules
from raftlab.learning import AppendEntries, Entry, Message
from raftlab.learning.lessons.every_read import CheckedReads
from raftlab.rules import Rule
from raftlab.simulator.violated import violated


class State(Struct, frozen=True):
    """A server between two calls."""

    is_leader: bool
    term: int
    vote: str | None
    log: list[Entry]
    commit_index: int
    leader: str = ""  # of this term, if the server has heard from it
    follower: str = ""  # the server's own name, if it is a follower

    def lacks(self, entry: Entry) -> bool:
        """Whether the entry is neither in the log nor compacted."""
        position = entry.index - self.log[0].index
        return position >= len(self.log) or (position >= 0 and self.log[position].term != entry.term)


class Checked(CheckedReads):
    """A server that raises ViolationError from the call that breaks a rule."""

    def __init__(self, me: str, *arguments: Any, **state: Any) -> None:
        self._leaders: dict[int, str] = {}  # by term
        super().__init__(me, *arguments, **state)

    def on_message(self, sender: str, message: Message) -> None:
        if isinstance(message, AppendEntries):
            self._leaders[message.term] = sender
        super().on_message(sender, message)

    def _ask(self, event: str, **fields: Any) -> Any:
        before = self._state()  # at the start, this is what the disk has
        response = super()._ask(event, **fields)

        check = broken_by_start if event == "start" else broken_by_call
        for rule, what in check(before, self._state()):
            raise violated(rule, f"{self._me} {what}.")
        return response

    def _state(self) -> State:
        term = self.current_term
        leader = self._leaders.get(term, "")
        follower = self._me if self.role == "follower" else ""
        return State(self.role == "leader", term, self.voted_for, list(self.log), self.commit_index, leader, follower)


def broken_by_start(stored: State, after: State) -> Iterator[tuple[Rule, str]]:
    """Yield the rule and a description for each part of the stored state that a server has lost at startup.

    A server may start an election at once, but it forgets nothing.
    """
    rule = rules.STATE_SURVIVES_RESTARTS
    if after.term < stored.term:
        yield rule, f"started in term {after.term}, but its disk has term {stored.term}"
    if _changes_vote(stored, after):
        yield rule, f"started without its vote for {stored.vote} in term {stored.term}, which is on its disk"
    if after.lacks(last := stored.log[-1]):
        yield rule, f"started without entry {last.index} from term {last.term}, which is on its disk"


def broken_by_call(before: State, after: State) -> Iterator[tuple[Rule, str]]:
    if after.term < before.term:
        yield rules.TERM_NEVER_GOES_BACK, f"went back from term {before.term} to term {after.term}"
    if _changes_vote(before, after) and _may_be_counted(before, after):
        change = f"again for {after.vote}" if after.vote else "then cleared that vote"
        yield rules.VOTE_NEVER_CHANGES, f"voted in term {after.term} for {before.vote} and {change}"
    if after.log != before.log:
        yield from _broken_by_new_log(before, after)
    if after.commit_index > max(before.commit_index, after.log[-1].index):
        what = f"committed entry {after.commit_index}, but its log ends at entry {after.log[-1].index}"
        yield rules.COMMITS_WHAT_WAS_COMMITTED, what


def _changes_vote(before: State, after: State) -> bool:
    return after.term == before.term and before.vote not in (None, after.vote)


def _may_be_counted(before: State, after: State) -> bool:
    """Whether the earlier vote may be part of a majority: its candidate has neither lost nor given up."""
    has_lost = after.leader not in ("", before.vote)
    has_given_up = before.vote == after.follower and not before.is_leader
    return not has_lost and not has_given_up


def _broken_by_new_log(before: State, after: State) -> Iterator[tuple[Rule, str]]:
    for index, entry in enumerate(after.log, after.log[0].index):
        if entry.index != index:
            yield rules.LOG_MATCHING, f"put entry {entry.index} into its log directly after entry {index - 1}"

    deleted = next(filter(after.lacks, before.log), None)
    if deleted is None:
        return

    what = f"deleted entry {deleted.index} from term {deleted.term}"
    if deleted.index <= before.commit_index:
        yield rules.COMMITTED_ENTRIES_STAY, f"{what}, although its commit index was {before.commit_index}"
    if after.is_leader and after.term == before.term:
        yield rules.LEADER_APPEND_ONLY, f"{what} as the leader of term {after.term}"
