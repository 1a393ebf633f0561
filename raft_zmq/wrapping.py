"""Wrap text for a terminal. Lines break only between words, so that paths, options and URLs can be copied."""

import re
import textwrap
from typing import Any

GLUE = "\0"  # in the text to wrap, a space at which no line breaks
_BEFORE_UNIT = re.compile(r"(?<=\d) (?=s\b)")


def wrap(text: str, width: int, first: str = "", rest: str = "", **options: Any) -> list[str]:
    """Return the lines of a paragraph, indented by `first` and `rest`. `options` are those of `textwrap.wrap`."""
    options = {"break_long_words": False, "break_on_hyphens": False, **options}
    lines = textwrap.wrap(_BEFORE_UNIT.sub(GLUE, text), width, initial_indent=first, subsequent_indent=rest, **options)
    return [line.replace(GLUE, " ") for line in lines]


def wrap_lines(text: str, width: int) -> str:
    """Wrap each line of the text, with a hanging indent."""
    return "\n".join("\n".join(wrap(line, width, rest="  ")) for line in text.split("\n"))
