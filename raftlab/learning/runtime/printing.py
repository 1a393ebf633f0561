"""Capture what a student's class prints during one event."""

import sys
from collections.abc import Callable
from io import TextIOBase
from typing import Self

from raftlab.learning.runtime.failure import EndlessLoopError
from raftlab.learning.runtime.limits import CALL_CHARACTERS_MAX
from raftlab.texts import Text


class Printing(TextIOBase):
    """Forwards the class's output inside a `with` block.

    Raises EndlessLoopError in a class that prints too much, which ends a loop long before it would time out.
    """

    def __init__(self, pass_on: Callable[[str], object]) -> None:
        self._pass_on = pass_on
        self._left = CALL_CHARACTERS_MAX

    def __enter__(self) -> Self:
        self._before = sys.stdout, sys.stderr
        sys.stdout = sys.stderr = self  # this runs for every event, and contextlib is much slower
        return self

    def __exit__(self, *_: object) -> None:
        sys.stdout, sys.stderr = self._before

    def write(self, text: str) -> int:
        self._left -= len(text)
        if self._left < 0:
            raise EndlessLoopError(
                Text(
                    "Your class printed more than {0} characters in one call. Print less, or look for an infinite "
                    "loop.",
                    f"{CALL_CHARACTERS_MAX:,}",
                )
            )
        self._pass_on(text)
        return len(text)
