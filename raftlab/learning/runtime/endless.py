"""Interrupt infinite loops in a student's class in the browser, where signals are unavailable.

`host.py` uses a signal instead. This needs Python 3.12 or newer (sys.monitoring). This module cannot interrupt a loop
inside a built-in function, such as sum(iter(int, 1)). The page can, and `on_builtin` tells it the line.
"""

import sys
import time
from types import CodeType, FrameType, FunctionType, MethodType
from typing import Any

from raftlab.learning.runtime.failure import EndlessLoopError
from raftlab.learning.runtime.limits import CALL_S_MAX
from raftlab.texts import Text

TOOL = "raftlab"
CHECK_EVERY = 1000  # loops and function calls between clock checks
STEP_S_MAX = CALL_S_MAX / 4  # most time counted per check, in case the machine slept or was busy


def on_builtin(line: int) -> None:
    """Called before a line first calls a built-in function, or with 0 as a sign of life. The page overrides it."""


class Limit:
    """Enforces the time limit on the code in one file."""

    stopped_calls = 0  # in this interpreter

    def __init__(self, file: str) -> None:
        self._file = file
        self._events = 0
        self._outermost: FrameType | None = None
        self._used_s = self._looked_s = 0.0  # time used by this call; time of the last check
        self._returned: set[tuple[CodeType, int]] = set()  # built-in calls that have returned at least once

    def start(self) -> None:
        """From now on, raise EndlessLoopError inside a call that takes too long."""
        monitoring: Any = sys.monitoring  # type: ignore[attr-defined]  # Python 3.11 lacks it
        if monitoring.get_tool(monitoring.DEBUGGER_ID) is None:
            monitoring.use_tool_id(monitoring.DEBUGGER_ID, TOOL)
        self._ignore = monitoring.DISABLE
        events = monitoring.events
        callbacks = {
            events.JUMP: self._event,
            events.PY_START: self._event,
            events.CALL: self._call,
            events.C_RETURN: self._return,
            events.C_RAISE: self._return,
        }
        for event, callback in callbacks.items():
            monitoring.register_callback(monitoring.DEBUGGER_ID, event, callback)
        monitoring.set_events(monitoring.DEBUGGER_ID, events.JUMP | events.PY_START | events.CALL)

    def _call(self, code: CodeType, offset: int, called: object, _: object) -> Any:
        is_seen = isinstance(called, FunctionType | MethodType) or (code, offset) in self._returned
        if code.co_filename != self._file or is_seen:
            return self._ignore
        on_builtin(sys._getframe(1).f_lineno)
        return None

    def _return(self, code: CodeType, offset: int, *_: object) -> None:
        if code.co_filename == self._file and (code, offset) not in self._returned:
            self._returned.add((code, offset))
            on_builtin(0)

    def _event(self, code: CodeType, *_: int) -> Any:
        if code.co_filename != self._file:
            return self._ignore
        self._events += 1
        if self._events % CHECK_EVERY:
            return None
        on_builtin(0)  # the page kills an interpreter that stays silent too long
        outermost, frame = None, sys._getframe(1)
        while frame is not None:
            if frame.f_code.co_filename == self._file:
                outermost = frame
            frame = frame.f_back  # type: ignore[assignment]
        now_s = time.monotonic()
        self._used_s += min(now_s - self._looked_s, STEP_S_MAX)
        self._looked_s = now_s
        if outermost is not self._outermost:
            self._outermost, self._used_s = outermost, 0.0
        elif self._used_s > CALL_S_MAX:
            Limit.stopped_calls += 1
            raise EndlessLoopError(
                Text("Your class did not return within {0} s. Look for an infinite loop.", f"{CALL_S_MAX:g}")
            )
        return None
