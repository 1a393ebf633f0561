"""Run a student's class in separate processes, so that it cannot tamper with the results."""

import contextlib
import shlex
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.errors import InvariantError, SettingsError
from raftlab.learning.lessons.explain import scenario_of
from raftlab.learning.lessons.grade import LESSONS, Examine, examine, run_lesson
from raftlab.learning.lessons.lab import Lab
from raftlab.learning.lessons.mit.examine import examining
from raftlab.learning.lessons.scenarios import replication
from raftlab.learning.mit.solution import find_solution
from raftlab.learning.runtime.kinds import RAFT, ClassKind
from raftlab.learning.runtime.languages import built
from raftlab.learning.runtime.load import is_program
from raftlab.learning.runtime.other_interfaces import reject_other_interface, runs_as_server
from raftlab.learning.runtime.processes import ProgramHost


@contextlib.contextmanager
def in_child(
    file: Path, runs: Path | None = None, scratch: Path | None = None, kind: ClassKind = RAFT
) -> Iterator[Examine]:
    """Like `examine`, but run each server of the class in this file in its own process.

    If `scratch` is given, the servers use it as their working directory.
    """
    if solution := find_solution(file):
        with examining(solution) as examine_solution:
            yield examine_solution
        return
    reject_other_interface(file)
    program = built(file)
    host = ProgramHost(program, kind, is_class=not is_program(program), scratch=scratch, shows_import=runs is not None)
    with contextlib.closing(host):
        yield partial(examine, host.program, runs=runs)


def check_file(file: Path, *, only_follows: bool = False) -> None:
    """Raise SettingsError, naming the first missing rule, if this class cannot commit a command in a cluster."""
    if find_solution(file):
        raise runs_as_server(file, "mit", file)

    run = replication.follower_copies_log if only_follows else _agree
    scenario = msgspec.structs.replace(
        scenario_of(replication.follower_copies_log), run=partial(_tolerate, run), checked_lessons=()
    )
    with in_child(file) as examine:
        failure = examine(LESSONS[1], scenario).failure
        if not failure:
            return
        results = (result for lesson in LESSONS[:2] for result in run_lesson(examine, lesson))
        failure = next((result.failure for result in results if result.failure), failure)

    place = f"Line {failure.line}: " if failure.line else ""
    problem = f"The Raft in {file} is incomplete. {place}{failure.problem}"
    raise SettingsError(f"{problem} To see which rules are missing, run: raftlab grade {shlex.quote(str(file))}")


def _agree(lab: Lab) -> None:
    lab.cluster(3).some(4, servers=3)


def _tolerate(run: Callable[[Lab], None], lab: Lab) -> None:
    """Run a scenario, ignoring a violated invariant.

    A class may violate a rule on purpose, so that the checks on a real cluster can catch it.
    """
    with contextlib.suppress(InvariantError):
        run(lab)
