"""Choose the few log lines that show what happened in a period."""

import re
from collections.abc import Iterable, Sequence
from itertools import zip_longest
from typing import NamedTuple

from raftlab.checker.facts import Reached
from raftlab.checker.words import entry
from raftlab.report.timeline import Event, Timeline

QUOTES_MAX = 6

# Names of events, the most telling first.
_ANY_FAULT = (
    "log_truncated", "became_leader", "stepped_down", "node_started", "snapshot_installed", "node_stopped",
    "became_candidate", "vote_granted", "became_pre_candidate", "snapshot_taken", "write_committed",
)  # fmt: skip
_CANDIDACY = ("became_pre_candidate", "became_candidate", "became_leader", "vote_granted")
_RESTART = ("node_started", "became_leader")
BY_SITUATION = {  # by title, as saved in situations.json
    "all pods deleted": _RESTART,
    "writes at an isolated leader": ("write_appended", "became_leader", "write_committed"),
    "candidate with a conflicting log": _CANDIDACY,
    "repair of a diverged log": ("log_truncated", "became_leader", "became_candidate", "vote_granted"),
    "read at a deposed leader": ("became_leader", "stepped_down", "log_truncated", "write_committed"),
    "writes while a node is down": ("node_started", "write_committed"),
    "candidate with a shorter log": _CANDIDACY,
    "two candidates in one term": ("became_candidate", "vote_granted", "became_leader"),
    "slow syncs": ("write_appended", "write_committed"),
    "power failure of all nodes": _RESTART,
}


class Quote(NamedTuple):
    """A log line in words, at its time on the timeline's axis."""

    at: float
    node: str
    text: str


def of_period(timeline: Timeline, period: tuple[float, float], situation: Reached | None = None) -> list[Quote]:
    """Each node's last line of each telling kind, in chronological order."""
    begin, end = period
    events = [event for event in timeline.events if begin <= event.at <= end]
    if situation and (named := re.search(r"vote in term (\d+)", situation.proof)):
        events = [event for event in events if event.term == int(named[1])]

    kinds = BY_SITUATION.get(situation.title if situation else "", _ANY_FAULT)
    last = {(event.event, event.node): event for event in events}
    telling = [event for kind in kinds for event in last.values() if event.event == kind]
    return _quoted(timeline, telling or _printed(events))


def of_evidence(timeline: Timeline, places: Sequence[str]) -> list[Quote]:
    return _quoted(timeline, [event for event in timeline.events if event.place in places])


def _printed(events: Iterable[Event]) -> list[Event]:
    """The lab cannot interpret another server's output, so the nodes take turns with their first lines."""
    by_node: dict[int, list[Event]] = {}
    for event in events:
        if event.text.startswith("printed: "):
            by_node.setdefault(event.node, []).append(event)
    return [event for turn in zip_longest(*by_node.values()) for event in turn if event]


def _quoted(timeline: Timeline, events: Sequence[Event]) -> list[Quote]:
    return sorted(Quote(event.at, timeline.nodes[event.node].name, _words(event)) for event in events[:QUOTES_MAX])


def _words(event: Event) -> str:
    """The usual sentence for a pre-vote omits the log, which decides the vote (§5.4.1)."""
    if event.event == "became_pre_candidate":
        last = entry(event.fields["last_log_index"], event.fields["last_log_term"])
        return f"requested pre-votes, with a log up to {last}"
    return event.text
