"""Find the line in the student's file that is responsible for a state change."""

import sys
from collections.abc import Iterable
from pathlib import Path
from types import FrameType
from typing import Any

from raftlab.base.texts import Text

LINES_MAX = 10
STATE = ("role", "current_term", "voted_for", "commit_index", "peers", "log")


class LineTracer:
    """Traces the student's file inside a `with` block to record which line last changed each attribute.

    Tracing makes the class several times slower.
    """

    def __init__(self, file: str, raft: object) -> None:
        self._file = file
        self._raft = raft
        self._line = 0  # the line that is being executed
        self._state = self._read()
        self._before: Any = None
        self.lines: dict[str, list[int]] = {}  # by attribute: the line that changed it last, and its callers

    def __enter__(self) -> None:
        self._before = sys.gettrace()
        sys.settrace(self._begin)

    def __exit__(self, *_: object) -> None:
        sys.settrace(self._before)

    def _read(self) -> list[Any]:
        state = [getattr(self._raft, name, None) for name in STATE]
        return [list(value) if isinstance(value, list) else value for value in state]

    def _begin(self, frame: FrameType, _event: str, _argument: Any) -> Any:
        return self._in_class if frame.f_code.co_filename == self._file else None

    def _in_class(self, frame: FrameType, event: str, _argument: Any) -> Any:
        """On each line and on return, check whether the previous line changed the state."""
        state, caller = self._read(), frame.f_back
        for name, old, new in zip(STATE, self._state, state, strict=True):
            if old != new:
                self.lines[name] = [self._line, *lines_of(caller, self._file)]
        self._state = state
        returns = event == "return" and caller is not None and caller.f_code.co_filename == self._file
        self._line = caller.f_lineno if returns and caller is not None else frame.f_lineno
        return self._in_class


def lines_of(frame: FrameType | None, file: str) -> list[int]:
    """The lines of this file that are being executed, the innermost first."""
    lines = []
    while frame is not None and frame.f_code.co_filename == file:
        lines.append(frame.f_lineno)
        frame = frame.f_back
    return lines


def student_lines(trace: Iterable[tuple[str, int]], file: str) -> tuple[list[int], str]:
    """The trace's lines in this file, and the location they called in another of the student's files, or "".

    `trace` lists (path, line) pairs, innermost first.
    """
    lines: list[int] = []
    place = ""
    for path, line in trace:
        if path == file:
            lines.append(line)
        elif not lines and not place and Path(path).is_relative_to(Path(file).parent) and "site-packages" not in path:
            place = Text(t" ({Path(path).name}, line {line})")
    return lines[:LINES_MAX], place
