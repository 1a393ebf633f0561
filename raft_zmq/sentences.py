"""Render node log events as short sentences without the node's name, for the report and the terminal."""

from collections.abc import Mapping
from typing import Any

from raft_zmq.events import EVENTS, LogTruncated

HEAD = ("ts", "level", "event", "node", "term")  # fields of every event


class _Fields(dict[str, str]):
    """Missing fields appear as "?", because a log may come from another version."""

    def __missing__(self, name: str) -> str:
        return "?"


def sentence(event: Mapping[str, Any]) -> str:
    """Describe a log event; unknown events appear as their name and fields."""
    kind = EVENTS.get(str(event.get("event")))
    if kind is None:
        fields = ", ".join(f"{name} {in_words(value)}" for name, value in event.items() if name not in HEAD)
        return f"{event.get('event')}: {fields}" if fields else str(event.get("event"))
    texts = {name: in_words(value) for name, value in event.items()}
    if kind is LogTruncated and "first_index" in event and event["first_index"] == event.get("last_index"):
        return f"deleted entry {texts['first_index']}, which conflicts with the leader's log"
    text = kind.words.format_map(_Fields(texts, log=_log(event)))
    if event.get("learners"):
        text += f", learners {in_words(event['learners'])}"
    if event.get("outgoing"):
        text += f", outgoing voters {in_words(event['outgoing'])}"
    if event.get("peers"):
        text += f" toward {in_words(event['peers'])}"
    return text


def _log(event: Mapping[str, Any]) -> str:
    last = event.get("last_log_index")
    return f"a log up to entry {last} (term {event.get('last_log_term')})" if last else "an empty log"


def in_words(value: object) -> str:
    """Format a field's value for use in a sentence."""
    if isinstance(value, list | tuple):
        return ", ".join(map(str, value)) or "all"
    if isinstance(value, float):
        return f"{value:.3g}"
    return str(value).replace("_", " ") if value in REASONS else str(value)


REASONS = ("higher_term", "no_quorum", "another_leader", "slow_disk")  # codes that read better as words
