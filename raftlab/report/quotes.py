"""Choose the few log lines that show what happened in a period."""

import re
from collections.abc import Callable, Sequence
from itertools import dropwhile, takewhile
from typing import NamedTuple

from msgspec.structs import replace

from raftlab.checker.explaining.situations import Situation
from raftlab.checker.words import entry
from raftlab.report.timeline import Event, Timeline

QUOTES_MAX = 6
CONTESTED_TERM = re.compile(r"vote in term (\d+)")  # in the proof of a situation

# Names of events, the most telling first.
_ANY_FAULT = (
    "log_truncated", "became_leader", "stepped_down", "node_started", "snapshot_installed", "node_stopped",
    "became_candidate", "vote_granted", "became_pre_candidate", "snapshot_taken", "write_committed",
)  # fmt: skip
_CANDIDACIES = ("became_pre_candidate", "became_candidate")


class Quote(NamedTuple):
    """A log line in words, at its time on the timeline's axis."""

    at: float
    node: str
    text: str
    clock: str = ""  # the time of day, if it is shown instead


class _Lines:
    """The events of a situation. Each method without arguments returns those that show one rule at work."""

    def __init__(self, events: list[Event], nodes: list[str], proof: str) -> None:
        self._events = events
        self._nodes = nodes
        self._proof = proof

    def any_fault(self) -> list[Event]:
        return self._last_of_each_node(*_ANY_FAULT)

    def restart(self) -> list[Event]:
        return self._last_of_each_node("node_started", "became_leader")

    def isolated_leader(self) -> list[Event]:
        return [*self._of("write_appended")[:1], *self._of("became_leader"), *self._first_commit()]

    def stale_candidate(self) -> list[Event]:
        """Nodes do not log a refused vote. The refusal shows in the candidate's next attempt."""
        named = re.match(r"(\S+) requested votes .*; (\S+) had", self._proof)
        if not named:
            return []

        leaderless = [*takewhile(lambda event: event.event != "became_leader", self._events)]
        own, of_voter = (
            [event for event in leaderless if event.event in _CANDIDACIES and self._nodes[event.node] == node]
            for node in named.groups()
        )
        attempts = [event for event in own if event.event == own[0].event]
        if len(attempts) < 2:
            return []

        *_, asked, again = attempts
        voters_log = [event for event in of_voter if event.at <= asked.at][-1:]
        refused = replace(again, text=f"had not won, and again {again.text}")
        return [*voters_log, asked, refused, *self._of("became_leader")]

    def repair(self) -> list[Event]:
        """Nodes do not log a rejected AppendEntries, only the deletion and the leader's entries that follow."""
        since = [*dropwhile(lambda event: event.event != "log_truncated", self._events)]
        copied = [event for event in since if event.event == "write_appended" and event.node == since[0].node]
        return [*self._last_of_each_node("became_leader"), *since[:1], *copied[:1]]

    def deposed_leader(self) -> list[Event]:
        return [*self._of("became_leader"), *self._first_commit(), *self._of("stepped_down")]

    def follower_down(self) -> list[Event]:
        return [*self._of("node_started"), *self.synced_write()]

    def rival_candidates(self) -> list[Event]:
        named = CONTESTED_TERM.search(self._proof)
        votes = self._of("became_candidate", "vote_granted")
        contest = [event for event in votes if named and event.term == int(named[1])]
        return [*self._of("became_leader")[:1], *contest] if contest else []

    def synced_write(self) -> list[Event]:
        """One write on all nodes, up to its commit."""
        commit = self._first_commit()
        same = [event for event in self._of("write_appended") if commit and _entry_of(event) == _entry_of(commit[0])]
        return [*commit, *same]

    def _first_commit(self) -> list[Event]:
        """The commit of a write from this period, not of an earlier one that a follower learns late."""
        appended = {_entry_of(event) for event in self._of("write_appended")}
        return [event for event in self._of("write_committed") if _entry_of(event) in appended][:1]

    def _last_of_each_node(self, *kinds: str) -> list[Event]:
        return [event for kind in kinds for event in {event.node: event for event in self._of(kind)}.values()]

    def _of(self, *kinds: str) -> list[Event]:
        return [event for event in self._events if event.event in kinds]


BY_SITUATION: dict[str, Callable[[_Lines], list[Event]]] = {
    "All pods deleted": _Lines.restart,
    "Writes at an isolated leader": _Lines.isolated_leader,
    "Candidate with a conflicting log": _Lines.stale_candidate,
    "Repair of a diverged log": _Lines.repair,
    "Read at a deposed leader": _Lines.deposed_leader,
    "Writes while a node is down": _Lines.follower_down,
    "Candidate with a shorter log": _Lines.stale_candidate,
    "Two candidates in one term": _Lines.rival_candidates,
    "Slow syncs": _Lines.synced_write,
    "Power failure of all nodes": _Lines.restart,
}


def of_period(timeline: Timeline, period: tuple[float, float], situation: Situation | None) -> list[Quote]:
    """In chronological order."""
    begin, end = period
    events = [_reworded(event) for event in timeline.events if begin <= event.at <= end]
    lines = _Lines(events, [lane.name for lane in timeline.nodes], situation.proof if situation else "")

    choose = BY_SITUATION.get(situation.title if situation else "", _Lines.any_fault)
    return _quoted(timeline, choose(lines) or lines.any_fault())


def of_evidence(timeline: Timeline, places: Sequence[str]) -> list[Quote]:
    return _quoted(timeline, [_reworded(event) for event in timeline.events if event.place in places])


def _entry_of(write: Event) -> tuple[int, int]:
    return write.fields["index"], write.fields["entry_term"]


def _quoted(timeline: Timeline, events: Sequence[Event]) -> list[Quote]:
    order = {event.place: number for number, event in enumerate(timeline.events)}  # lines can have the same time
    shown = sorted(events[:QUOTES_MAX], key=lambda event: (event.at, order[event.place]))
    return [Quote(event.at, timeline.nodes[event.node].name, event.text) for event in shown]


def _reworded(event: Event) -> Event:
    """The usual sentences omit the log that decides a pre-vote (§5.4.1), and that an append is already synced."""
    if event.event == "became_pre_candidate":
        last = entry(event.fields["last_log_index"], event.fields["last_log_term"])
        return replace(event, text=f"requested pre-votes, with a log up to {last}")
    if event.event == "write_appended":
        return replace(event, text=f"synced {entry(*_entry_of(event))}: {event.fields['command']}")
    return event
