"""Capture what a student's class prints during one event."""

import sys
from collections.abc import Callable
from io import TextIOBase
from typing import Any, Self

from raftlab.learning.runtime.limits import CALL_CHARACTERS_MAX


class Printing(TextIOBase):
    """Forwards the class's output inside a `with` block, and drops what exceeds the limit."""

    def __init__(self, pass_on: Callable[[str], object]) -> None:
        self._pass_on = pass_on
        self._left = CALL_CHARACTERS_MAX

    def __enter__(self) -> Self:
        self._before = sys.stdout, sys.stderr
        sys.stdout = sys.stderr = self  # this runs for every event, and contextlib is much slower
        return self

    def __exit__(self, *_: object) -> None:
        sys.stdout, sys.stderr = self._before

    def __getattr__(self, name: str) -> Any:
        return getattr(self._before[0], name)  # such as `buffer`

    def write(self, text: str) -> int:
        if self._left >= 0:
            self._pass_on(text if len(text) <= self._left else f"{text[: self._left]}…\n")
            self._left -= len(text)
        return len(text)
