"""Read EDN, the data format of Clojure (https://github.com/edn-format/edn)."""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

_TOKEN = re.compile(
    r"""
      (?P<space>[\s,]+ | ;[^\n]* | \#(?!_|\{)[^\s,;"()\[\]{}]+)  # a tag says nothing that its value does not
    | (?P<skip>\#_)
    | (?P<open>\#?\{ | \[ | \()
    | (?P<close>[\]})])
    | "(?P<text>(?:[^"\\]|\\.)*)"
    | (?P<atom>\\.[^\s,;"()\[\]{}]* | [^\s,;"()\[\]{}]+)
    """,
    re.VERBOSE | re.DOTALL,
)
_INTEGER = re.compile(r"[+-]?\d+N?")
_NAMES: dict[str, Any] = {"nil": None, "true": True, "false": False}
_ESCAPE = re.compile(r"\\(.)", re.DOTALL)
_ESCAPED = {"t": "\t", "r": "\r", "n": "\n"}
_CLOSING = {"[": "]", "(": ")", "{": "}", "#{": "}"}
_SKIP = object()  # marks the next value as discarded


class Name(str):
    """A keyword or symbol. It equals the string without the colon, which is how JSON histories write it."""

    __slots__ = ("written",)
    written: str


def read_edn(text: str) -> Iterator[Any]:
    """Yield the top-level values. Maps become dicts, other collections lists, and keywords and symbols Names.

    Raises ValueError.
    """
    open_: list[tuple[str, list[Any]]] = [("", [])]
    place = 0
    while place < len(text):
        token = _TOKEN.match(text, place)
        if token is None:
            raise ValueError(f"line {_line_at(text, place)}: unterminated string")
        place = token.end()

        kind = token.lastgroup
        _, values = open_[-1]
        if kind == "space":
            continue
        if kind == "skip":
            values.append(_SKIP)
            continue
        if kind == "open":
            open_.append((token[0], []))
            continue

        if kind == "close":
            bracket, elements = open_.pop()
            if _CLOSING.get(bracket) != token[0]:
                raise ValueError(f"line {_line_at(text, place)}: unmatched {token[0]}")
            value: Any = _map(elements) if bracket == "{" else elements
            _, values = open_[-1]
        elif kind == "text":
            value = _ESCAPE.sub(lambda found: _ESCAPED.get(found[1], found[1]), token["text"])
        else:
            value = _atom(token[0])

        if values and values[-1] is _SKIP:
            values.pop()
        elif len(open_) == 1:
            yield value
        else:
            values.append(value)

    if len(open_) > 1:
        raise ValueError(f"{open_[-1][0]} is not closed")


def _line_at(text: str, place: int) -> int:
    return 1 + text.count("\n", 0, place)


def _map(values: list[Any]) -> dict[str, Any]:
    return {str(key): value for key, value in zip(values[::2], values[1::2], strict=True)}


@lru_cache
def _atom(word: str) -> Any:
    if _INTEGER.fullmatch(word):
        return int(word.rstrip("N"))
    try:
        return _NAMES[word] if word in _NAMES else float(word.rstrip("M"))
    except ValueError:
        name = Name(word.removeprefix(":"))
        name.written = word
        return name
