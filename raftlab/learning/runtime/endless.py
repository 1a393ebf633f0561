"""Interrupt infinite loops in a student's file in the browser, where signals are unavailable.

`host.py` uses a signal instead. This module cannot interrupt a loop in a library or a built-in function, such as
sum(iter(int, 1)). The page can, and `on_line` tells it the line.
"""

import sys
import time
import traceback
from collections import Counter
from time import monotonic
from types import CodeType
from typing import NoReturn, Self

from raftlab.base.texts import Text
from raftlab.learning.runtime.limits import CALL_S_MAX, FAILURES_MAX
from raftlab.learning.runtime.program import ProgramError
from raftlab.learning.runtime.watch import student_lines

TOOL = "raftlab"
STEP_S_MAX = CALL_S_MAX / 4  # most time counted per check, in case the machine slept or was busy
SIGN_OF_LIFE_S = 0.5
VISITS_REPORTED = 50  # per line; reporting every visit would take longer than the lessons


def on_line(line: int) -> None:
    """Called before a line runs, or with 0 if the running line is unknown. The page overrides it."""


class EndlessLoopError(ProgramError):
    """The student's code has exceeded its time limit."""


class _Interrupt(BaseException):
    """Unwinds the student's code. `except Exception` cannot catch this."""


class _Limit:
    """Limits the time of the watched code inside `with LIMIT.of(seconds)`, which raises EndlessLoopError."""

    def __init__(self) -> None:
        self._file = ""
        self._limit_s = self._used_s = 0.0
        self._checked_s = self._reported_s = 0.0  # clock readings
        self._is_active = self._has_slept = False
        self._error: EndlessLoopError | None = None
        self._visits: Counter[int] = Counter()  # by line
        self._line = 0  # as last reported
        self._real_sleep = time.sleep

    def watch(self, code: CodeType) -> None:
        """Apply the limit to this module and to all functions in it."""
        self._file = code.co_filename
        self._visits.clear()

        monitoring = sys.monitoring
        tool, events = monitoring.DEBUGGER_ID, monitoring.events
        if monitoring.get_tool(tool) is None:
            monitoring.use_tool_id(tool, TOOL)
        monitoring.register_callback(tool, events.JUMP, self._check)
        monitoring.register_callback(tool, events.PY_START, self._check)
        monitoring.register_callback(tool, events.LINE, self._visit)

        parts = [code]
        for part in parts:  # the list grows
            monitoring.set_local_events(tool, part, events.JUMP | events.PY_START | events.LINE)
            parts += [constant for constant in part.co_consts if isinstance(constant, CodeType)]

    def of(self, limit_s: float) -> Self:
        self._limit_s = limit_s
        return self

    def __enter__(self) -> None:
        self._used_s, self._checked_s = 0.0, monotonic()
        self._is_active, self._has_slept, self._error = True, False, None
        time.sleep = self._sleep  # type: ignore[assignment]

    def __exit__(self, *_: object) -> None:
        time.sleep = self._real_sleep
        self._is_active = False
        if self._line:
            self._report(0)
        if self._error:  # even if the class has caught the interrupt
            raise self._error from None

    def _visit(self, _code: CodeType, line: int) -> None:
        if self._is_active and self._visits[line] < VISITS_REPORTED:
            self._visits[line] += 1
            self._report(line)
        elif self._line:
            self._report(0)

    def _report(self, line: int) -> None:
        self._line = line
        on_line(line)

    def _check(self, *_: object) -> None:
        now_s = monotonic()
        self._used_s += min(now_s - self._checked_s, STEP_S_MAX)
        self._checked_s = now_s
        if now_s - self._reported_s > SIGN_OF_LIFE_S:  # the page kills an interpreter that stays silent too long
            self._reported_s = now_s
            on_line(self._line)
        if self._is_active and self._used_s > self._limit_s:
            self._interrupt()

    def _sleep(self, seconds: float) -> None:
        """Sleep, unless that would exceed the limit."""
        self._has_slept = True
        self._used_s += seconds
        self._check()
        self._real_sleep(seconds)
        self._checked_s = monotonic()

    def _interrupt(self) -> NoReturn:
        if self._error is None:
            stack = ((frame.f_code.co_filename, line) for frame, line in traceback.walk_stack(sys._getframe()))
            lines, _ = student_lines(stack, self._file)
            self._error = EndlessLoopError(did_not_return(self._limit_s, may_wait=self._has_slept), lines)
        raise _Interrupt


def did_not_return(limit_s: float, place: str = "", *, may_wait: bool) -> Text:
    """Describe an exceeded time limit. `place` is in another of the student's files."""
    problem = Text(t"Your class did not return within {limit_s} s{place}. Look for an infinite loop.")
    return Text(t"{problem} If it is waiting for something, use node.set_timer instead.") if may_wait else problem


def check_failures(failures: int, name: Text) -> None:
    """Raise ProgramError if the program has failed to respond too often to try another scenario."""
    if failures >= FAILURES_MAX:
        problem = Text(
            t"The scenario did not run because {name.lower()} has already failed to respond {FAILURES_MAX} times."
        )
        raise ProgramError(problem)


LIMIT = _Limit()  # one for the process, like the callbacks of sys.monitoring
