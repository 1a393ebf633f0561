"""Detect which optional features a student's Raft implements. The safety tests and experiments omit the others."""

import contextlib
import math
from pathlib import Path
from typing import Any

from raftlab.learning.lessons import attempts
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.solo import Solo
from raftlab.learning.runtime.failure import RuleBrokenError
from raftlab.learning.runtime.languages import built
from raftlab.learning.runtime.load import is_program
from raftlab.learning.runtime.processes import ProgramHost
from raftlab.learning.runtime.program import ProgramError
from raftlab.simulation.core.checker import ViolationError

USUAL_TIMEOUT_S = 0.375  # the scenarios are written for election timeouts of 0.25 to 0.5 s
TIMEOUT_S_MAX = 60.0
TIMEOUT_SAMPLES = 4

READS, SNAPSHOTS, MEMBERSHIP = 5, 6, 7  # the lessons about optional features
FEATURES = {READS: "reads that bypass the log", SNAPSHOTS: "snapshots", MEMBERSHIP: "membership changes"}


def absent_in_file(file: Path, scratch: Path) -> list[int]:
    """Return the lessons whose features the Raft in the file lacks. `scratch` is its working directory."""
    executable = built(file)
    with contextlib.closing(ProgramHost(executable, is_class=not is_program(executable), scratch=scratch)) as host:
        return absent_in(with_usual_timeouts(host.program))


def absent_in(program: Any) -> list[int]:
    """Return the lessons whose features the program lacks. It must have the usual timeouts."""
    has = {
        READS: hasattr(program, "on_read"),
        SNAPSHOTS: hasattr(program, "on_snapshot"),
        MEMBERSHIP: _changes_members(program),
    }
    return [lesson for lesson in FEATURES if not has[lesson]]


def with_usual_timeouts(program: Any) -> Any:
    """Return the program with its timers scaled to the election timeout that the scenarios expect."""
    return type("Scaled", (program,), {"timer_scale": USUAL_TIMEOUT_S / _election_timeout_s(program)})


def _changes_members(program: Any) -> bool:
    fixtures = Lab(program, MEMBERSHIP, LESSONS[MEMBERSHIP - 1].probe())
    with contextlib.suppress(ProgramError, RuleBrokenError, ViolationError):
        return attempts.reconfigures(fixtures)
    return False


def _election_timeout_s(program: Any) -> float:
    """The average time until a lone server first sends something; the usual timeout if it never does."""
    server = Solo(program.with_record(), save_always=True, starts_timer=False)
    times_s = []
    with contextlib.suppress(ProgramError, RuleBrokenError):  # the scenarios report these
        for _ in range(TIMEOUT_SAMPLES):
            server.sent = []
            began_s = server.now_s
            server.start()
            if server.wait(TIMEOUT_S_MAX, lambda: server.sent):
                times_s.append(server.now_s - began_s)
    return math.fsum(times_s) / len(times_s) if any(times_s) else USUAL_TIMEOUT_S
