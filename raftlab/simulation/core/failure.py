"""Explain a violation in a simulated run from the events that led up to it."""

from collections.abc import Mapping, Sequence
from typing import Any

import msgspec

from raft_zmq.events import EVENTS
from raft_zmq.sentences import deletion, in_words
from raftlab.base.texts import Text
from raftlab.simulation.core.trace import utc
from raftlab.simulation.core.world import World
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import clock, listed

ELECTIONS = ("became_candidate", "vote_granted", "became_leader")
CHANGES = ("crashed", "stepped_down", "log_truncated")
EVENTS_MAX = 7  # only the latest events are shown for a violation


def explain(found: Violation, world: World) -> Violation:
    """Return the violation with its time and the events that led to it.

    These are the events of the offending server and the elections won in the same term. Other servers' votes are
    omitted, because the became_leader event lists them.
    """
    if found.why:
        return found
    why: list[str] = []
    votes: set[tuple[int, str, str]] = set()  # (term, voter, candidate)
    for at_s, place, what, details in world.trace:
        if what not in ELECTIONS + CHANGES:
            continue
        event = {} if what == "crashed" else details[0]
        if what == "vote_granted":
            votes.add((event["term"], place, event["candidate_id"]))
        if what in ELECTIONS and found.term not in (0, event["term"]):
            continue
        if place != found.node and not (what == "became_leader" and found.term):
            continue
        text = sentence(what, details)
        if what == "became_leader":
            invented = [vote for vote in event["votes"] if vote != place and (event["term"], vote, place) not in votes]
            text = Text(t"{text}, but {listed(invented)} did not vote for it") if invented else text
        # The page reformats the part `time`, so it needs a name.
        why.append(Text("{time}: {server} {event}.", time=clock(utc(at_s)), server=place, event=text))
    return msgspec.structs.replace(found, ts=utc(world.now_s), why=tuple(why[-EVENTS_MAX:]))


def sentence(what: str, details: Sequence[Any]) -> Text:
    """Describe a trace event, without the server name."""
    if what == "crashed":
        return Text("crashed")
    event: Mapping[str, Any] = details[0]
    if what == "log_truncated":
        return deletion(event, Text)

    log = Text("an empty log")
    if event.get("last_log_index"):
        log = Text(t"a log up to entry {event['last_log_index']} (term {event.get('last_log_term')})")
    return Text(EVENTS[what].words, **{name: in_words(value) for name, value in event.items()}, log=log)
