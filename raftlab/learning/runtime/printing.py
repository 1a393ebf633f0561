"""Capture what a student's class prints during one event."""

import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from io import TextIOBase
from typing import Self

from raftlab.learning.runtime.failure import EndlessLoopError
from raftlab.learning.runtime.limits import CALL_CHARACTERS_MAX
from raftlab.texts import Text


class _Output(TextIOBase):
    """Forwards output up to a limit, which catches a loop that prints long before it would time out.

    It replaces the streams itself, because contextlib's functions take a tenth of a lesson's time.
    """

    def __init__(self, pass_on: Callable[[str], object]) -> None:
        self._pass_on = pass_on
        self._left = CALL_CHARACTERS_MAX

    def __enter__(self) -> Self:
        self._streams = sys.stdout, sys.stderr
        sys.stdout = sys.stderr = self
        return self

    def __exit__(self, *_: object) -> None:
        sys.stdout, sys.stderr = self._streams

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


def printing(pass_on: Callable[[str], object]) -> AbstractContextManager[object]:
    """Forward the class's output. Raises EndlessLoopError inside the class if it prints too much."""
    return _Output(pass_on)
