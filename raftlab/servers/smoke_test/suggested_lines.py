"""Suggest the server.yaml lines that describe a response."""

import json
import re
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec

from raftlab.servers.clients.responses import ServerAnswer, as_text, has

ABOUT_LEADER = re.compile(r"[a-z' _-]*(?:leader|master|primary|follower|replica)[a-z' _-]*", re.IGNORECASE)
IN_QUOTES = re.compile(r'"([^"\\]+)"')
PLAIN = re.compile(r"[A-Za-z][\w. =-]*")  # a string that needs no quotes in YAML
SHORT = 40  # maximum length of a string to suggest


def not_done(answer: ServerAnswer, done: Sequence[ServerAnswer] = ()) -> str:
    """The fix if this response means that nothing was executed. `done` holds successful responses for contrast."""
    if not answer.status:
        return 'make the client program print {"ok":false} for it'
    return f"add to `client`: not_done: [{_quoted(_mark(answer, done))}]"


def missing(answer: ServerAnswer, found: Sequence[ServerAnswer]) -> str:
    """The fix if this response means that the key does not exist."""
    if not answer.status:
        return 'make the client program print {"ok":true,"value":null} for it'
    return f"add to `get`: missing: [{_quoted(_mark(answer, found))}]"


def done(answers: Sequence[ServerAnswer], others: Sequence[ServerAnswer], request: str) -> str:
    """The fix that makes `answers` count as success, but not `others`."""
    if not answers[0].status:
        return 'make the client program print {"ok":true} only for successful operations'
    return f"add to `{request}`: done: {place(answers, others) or answers[0].status}"


def place(answers: Sequence[ServerAnswer], others: Sequence[ServerAnswer]) -> str:
    """A JSON path or string that all `answers` contain and no `others` do; "" if there is none."""

    def separates(one: str) -> bool:
        return all(has(one, answer.text) for answer in answers) and not any(has(one, other.text) for other in others)

    return _quoted(next(filter(separates, _places(answers[0]) if others else ()), ""))


def _places(answer: ServerAnswer) -> Iterator[str]:
    """Candidates for distinguishing the response: JSON paths, path=value pairs, or the whole body if it is short."""
    try:
        found: Any = msgspec.json.decode(answer.text)
    except msgspec.DecodeError:
        found = None
    if isinstance(found, dict):
        yield from found
        yield from (f"{name}={as_text(value)}" for name, value in found.items() if not isinstance(value, dict | list))
    elif 0 < len(answer.text) <= SHORT:
        yield answer.text.strip()


def _mark(answer: ServerAnswer, others: Sequence[ServerAnswer]) -> str:
    """A string that no other response contains, or the status code if that suffices or there is no such string."""
    if answer.status // 100 in (3, 4):
        return str(answer.status)
    texts = [found[0].strip() for found in ABOUT_LEADER.finditer(answer.text)]
    texts += [answer.text.strip(), *IN_QUOTES.findall(answer.text)]
    marks = (text for text in texts if 0 < len(text) <= SHORT and not any(text in other.text for other in others))
    return next(marks, str(answer.status))


def _quoted(text: str) -> str:
    return text if not text or PLAIN.fullmatch(text) or text.isdigit() else json.dumps(text, ensure_ascii=False)
