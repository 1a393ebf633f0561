"""Detect which optional features a student's Raft implements. The experiments omit the others."""

import contextlib
from pathlib import Path
from typing import Any

from raftlab.learning.lessons import attempts
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.timeouts import with_usual_timeouts
from raftlab.learning.runtime.failure import RuleBrokenError
from raftlab.learning.runtime.languages import built
from raftlab.learning.runtime.load import is_program
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError
from raftlab.simulation.core.checker import ViolationError

READS, SNAPSHOTS, MEMBERSHIP = 5, 6, 7  # the lessons about optional features
FEATURES = {READS: "reads that bypass the log", SNAPSHOTS: "snapshots", MEMBERSHIP: "membership changes"}


def absent_in_file(file: Path, scratch: Path) -> list[int]:
    """Return the lessons whose features the Raft in the file lacks. `scratch` is its working directory."""
    executable = built(file)
    with contextlib.closing(ProgramHost(executable, is_class=not is_program(executable), scratch=scratch)) as host:
        return _absent_in(with_usual_timeouts(host.program))


def _absent_in(program: Any) -> list[int]:
    """Return the lessons whose features the program lacks. It must have the usual timeouts."""
    has = {
        READS: hasattr(program, "on_read"),
        SNAPSHOTS: hasattr(program, "on_snapshot"),
        MEMBERSHIP: _changes_members(program),
    }
    return [lesson for lesson in FEATURES if not has[lesson]]


def _changes_members(program: Any) -> bool:
    fixtures = Lab(program, MEMBERSHIP, LESSONS[MEMBERSHIP - 1].probe())
    with contextlib.suppress(ProgramError, RuleBrokenError, ViolationError):
        return attempts.reconfigures(fixtures)
    return False
