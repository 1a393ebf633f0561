"""Capture what a student's class prints during one event."""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from io import TextIOBase

from raftlab.learning.runtime.failure import EndlessLoopError
from raftlab.learning.runtime.limits import CALL_CHARACTERS_MAX
from raftlab.texts import Text


class _Output(TextIOBase):
    """Forwards output up to a limit, which catches a loop that prints long before it would time out."""

    def __init__(self, pass_on: Callable[[str], object]) -> None:
        self._pass_on = pass_on
        self._left = CALL_CHARACTERS_MAX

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


@contextmanager
def printing(pass_on: Callable[[str], object]) -> Iterator[None]:
    """Forward the class's output. Raises EndlessLoopError inside the class if it prints too much."""
    before = sys.stdout, sys.stderr
    sys.stdout = sys.stderr = _Output(pass_on)  # this runs for every event, and redirect_stdout is much slower
    try:
        yield
    finally:
        sys.stdout, sys.stderr = before
