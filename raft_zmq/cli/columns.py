"""Lay out a table for a terminal. Importing rich for this would add a third to the time of `raftctl status`."""

from collections.abc import Sequence
from itertools import zip_longest
from unicodedata import combining, east_asian_width

import click

SPACE = "  "

type _Column = list[str]  # its title and its cells, all of the same width


class Table:
    """Rows of text, which may have click's styles. A column whose title starts with ">" is right-aligned."""

    def __init__(self, *titles: str) -> None:
        self._titles = titles
        self._rows: list[Sequence[str]] = []

    def add_row(self, *cells: object) -> None:
        self._rows.append(list(map(str, cells)))

    def text(self, width: int) -> str:
        """Return the table. If it is too wide, split it, repeating the first column."""
        name, *others = (_aligned(*column) for column in zip_longest(self._titles, *self._rows, fillvalue=""))
        parts = [[name]]
        for column in others:
            if len(parts[-1]) > 1 and _width(_lines([*parts[-1], column])[0]) > width:
                parts.append([name])
            parts[-1].append(column)
        return "\n\n".join("\n".join(map(str.rstrip, _lines(part))) for part in parts)


def _aligned(title: str, *cells: str) -> _Column:
    texts = [click.style(title.removeprefix(">").upper(), bold=True), *cells]
    widths = list(map(_width, texts))
    widest = max(widths)
    spaces = (" " * (widest - width) for width in widths)
    return [space + text if title.startswith(">") else text + space for text, space in zip(texts, spaces, strict=True)]


def _lines(columns: Sequence[_Column]) -> list[str]:
    return [SPACE.join(row) for row in zip(*columns, strict=True)]


def _width(text: str) -> int:
    """The number of a terminal's columns that the text takes."""
    if text.isascii() and text.isprintable():
        return len(text)
    return sum(1 + (east_asian_width(letter) in "WF") for letter in click.unstyle(text) if not combining(letter))
