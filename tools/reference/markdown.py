"""Markdown for the reference pages."""

import json
import re
from collections.abc import Iterable, Sequence


def table(columns: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [_row(columns), "|---" * len(columns) + "|"]
    lines += [_row(row) for row in rows]
    return "\n".join(lines) + "\n"


def literal(value: object) -> str:
    """Format a value as you would write it in YAML."""
    return f"`{json.dumps(value)}`"


def _row(cells: Sequence[str]) -> str:
    return "| " + " | ".join(_cell(text) for text in cells) + " |"


def _cell(text: str) -> str:
    line = " ".join(text.split()).replace("|", r"\|")
    return re.sub(r"(`[^`]*`)|<", lambda found: found[1] or "&lt;", line)  # outside code, <name> would be an HTML tag
