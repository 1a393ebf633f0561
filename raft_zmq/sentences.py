"""Render node log events as short sentences without the node's name, for the report and the terminal."""

from collections.abc import Callable, Mapping
from typing import Any

from raft_zmq.events import EVENTS, LogTruncated, VoteRefused, event_name

HEAD = ("ts", "level", "event", "node", "term")  # fields of every event
DELETION_WORDS = {
    "entry": "deleted entry {first_index}",
    "entries": LogTruncated.words,
    "term": "{deleted} (term {first})",
    "terms": "{deleted} (terms {first} to {last})",
    "conflict": "{deleted} because of a conflict with the leader's entry {index} (term {term})",
    "no conflict": "{deleted}, although the leader's entry {index} also has term {term}",
}
_REFUSAL_REASONS = {
    "term": "it is already in term {term}",
    "voted": "it has already voted for {voted_for}",
    "log": "{candidate_id}'s log ends at entry {candidate_log_index} (term {candidate_log_term}), "
    "and its own at entry {last_log_index} (term {last_log_term})",
    "leader": "it believes that a leader is still active",
}


class _Fields(dict[str, str]):
    """An event's fields, for filling in a sentence.

    Missing fields appear as "?", because a log may come from another version.
    """

    def __missing__(self, name: str) -> str:
        return "?"


def sentence(event: Mapping[str, Any]) -> str:
    """Describe a log event; unknown events appear as their name and fields."""
    kind = EVENTS.get(event_name(event))
    if kind is None:
        fields = ", ".join(f"{name} {in_words(value)}" for name, value in event.items() if name not in HEAD)
        return f"{event.get('event')}: {fields}" if fields else str(event.get("event"))
    if kind is LogTruncated:
        return deletion(event, str.format)

    texts = {name: in_words(value) for name, value in event.items()}
    words = _refusal_words(event) if kind is VoteRefused else kind.words
    text = words.format_map(_Fields(texts, log=_log(event)))
    if event.get("learners"):
        text += f", learners {in_words(event['learners'])}"
    if event.get("outgoing"):
        text += f", outgoing voters {in_words(event['outgoing'])}"
    if event.get("peers"):
        text += f" toward {in_words(event['peers'])}"
    return text


def deletion[S: str](event: Mapping[str, Any], fill: Callable[..., S]) -> S:
    """Describe a `log_truncated` event. `fill` works like `str.format`, and lets the lab translate each part."""
    first_index = event.get("first_index", "?")
    last_index = event.get("last_index", "?")
    words = DELETION_WORDS["entry" if first_index == last_index else "entries"]
    deleted = fill(words, first_index=first_index, last_index=last_index)

    match event.get("terms"):
        case [[_, first_term]]:
            deleted = fill(DELETION_WORDS["term"], deleted=deleted, first=first_term)
        case [[_, first_term], *_, [_, last_term]]:
            deleted = fill(DELETION_WORDS["terms"], deleted=deleted, first=first_term, last=last_term)
        case _:
            return deleted

    leader_term = event.get("leader_term")
    if not leader_term:
        return deleted
    words = DELETION_WORDS["no conflict" if leader_term == first_term else "conflict"]
    return fill(words, deleted=deleted, index=first_index, term=leader_term)


def _refusal_words(event: Mapping[str, Any]) -> str:
    words = VoteRefused.words
    if event.get("pre_vote"):
        words = "refused {candidate_id} a pre-vote"
        if event.get("candidate_term"):
            words += " for term {candidate_term}"

    reason = _REFUSAL_REASONS.get(str(event.get("reason")))
    return f"{words}: {reason}" if reason else words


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


REASONS = ("higher_term", "no_quorum", "another_leader", "slow_disk", "stale_data")  # they read better as words
