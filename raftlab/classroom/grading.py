"""Grade one submission in a class. Nothing that it contains may prevent the others from being graded."""

import contextlib
import re
import signal
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from pathlib import Path
from types import FrameType

import msgspec

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.base.texts import Text, changed, said
from raftlab.classroom import landlock
from raftlab.classroom.confinement import folder_for_submission
from raftlab.classroom.exports import Submission
from raftlab.classroom.refused_writes import refused_write
from raftlab.classroom.similarity import Runs, runs_of
from raftlab.classroom.submissions import find_raft, find_service, gather, guess_in, sources_beside
from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import ScenarioResult
from raftlab.learning.lessons.grade import Lesson, run_all
from raftlab.learning.mit.solution import defines_make, source_files
from raftlab.learning.own_copy import OwnCopy
from raftlab.learning.runtime.kinds import SERVICE
from raftlab.learning.runtime.limits import SUBMISSION_S_MAX

# Failures that say nothing about the student's rules. The machine can cause them.
NOT_MEASURED = re.compile("ModuleNotFoundError|The scenario did not run")


class Graded(msgspec.Struct):
    """The outcome of grading a submission."""

    results: list[ScenarioResult] = []
    problem: str = ""  # why some scenarios have no result
    doubts: list[str] = []  # a choice between edited files, or a refused write
    runs: Runs = frozenset()  # token runs for the similarity check

    def has_measured(self, lesson: Lesson) -> bool:
        """Whether the lesson's points count. If there is a problem, all its scenarios must have run without a crash."""
        results = [result for result in self.results if result.lesson == lesson.number]
        return not self.problem or (len(results) == lesson.points and not _crashes(results))


def _crashes(results: Iterable[ScenarioResult]) -> list[str]:
    """The problems of the failures that violate no rule: exceptions, exits and timeouts."""
    failures = (result.failure for result in results if result.failure)
    return [failure.problem for failure in failures if failure.attempted and not failure.rule]


def by_file(lessons: Sequence[Lesson]) -> list[list[Lesson]]:
    """Split the lessons into those for the Raft file and those for the service file."""
    return [list(some) for _, some in groupby(lessons, key=lambda lesson: lesson.kind)]


def find(folder: Path, lessons: Sequence[Lesson], missing: Sequence[str] = ()) -> Path:
    """The file that these lessons grade. `missing` explains any files that were left out. Raises SettingsError."""
    try:
        return find_service(folder) if lessons[0].kind == SERVICE else find_raft(folder)
    except SettingsError as error:
        if not missing:
            raise
        raise SettingsError(" ".join([str(error), *missing])) from error


def grade(submission: Submission, lessons: Sequence[Lesson], secret: str, *, only_reads: bool = False) -> Graded:
    """Run the lessons or, with `only_reads`, just read the sources."""
    graded = Graded()
    sources: list[Path] = []
    with folder_for_submission() as folder:
        copy = OwnCopy(folder, Path(submission.name))
        with _noting_problem(graded), _limit_time(SUBMISSION_S_MAX):
            missing = gather(submission.files, folder)
            for some in by_file(lessons):
                with _noting_problem(graded):
                    file = find(folder, some, missing)
                    graded.runs = graded.runs.union(*map(runs_of, _sources(file)))
                    if not only_reads:
                        sources += sources_beside(file)
                        graded.doubts += filter(None, [guess_in(folder, file)])
                        _measure(graded, map(copy.in_result, run(file, some, secret)))
        if sources and landlock.version():
            graded.doubts += filter(None, [refused_write(graded.results, graded.problem, sources)])
        graded.problem = changed(graded.problem, lambda part: part.replace(f"{folder}/{submission.name}", str(folder)))
        graded.problem = copy.in_text(graded.problem)
    return graded


def _measure(graded: Graded, results: Iterable[ScenarioResult]) -> None:
    """Add the results of one file. Raises SettingsError if they show that it did not run."""
    start = len(graded.results)
    graded.results += results  # which keeps those before a timeout
    crashes = _crashes(graded.results[start:])

    if crashes and len(crashes) == len(graded.results) - start:
        raise SettingsError(crashes[0])
    if unmeasured := next(filter(NOT_MEASURED.search, crashes), ""):
        raise SettingsError(unmeasured)


def _sources(file: Path) -> list[Path]:
    """The files for the similarity check: this one, or its whole package for an MIT solution.

    The main file of an MIT solution can be little more than the course's skeleton, which all students share.
    """
    return source_files(file.parent) if defines_make(file) else [file]


def run(file: Path, lessons: Sequence[Lesson], secret: str) -> Iterator[ScenarioResult]:
    """Run the lessons in the file's folder, which is a copy."""
    with (
        contextlib.chdir(tempfile.gettempdir()),  # builds go to the current directory
        in_child(file, scratch=file.parent, kind=lessons[0].kind) as examine,
    ):
        yield from run_all(examine, lessons, secret=secret, explain=False)


@contextlib.contextmanager
def _noting_problem(graded: Graded) -> Iterator[None]:
    try:
        yield
    except RaftLabError as error:
        graded.problem = graded.problem or said(error)
    except Exception as error:  # noqa: BLE001 - for example a file that cannot be read
        graded.problem = Text(t"The submission cannot be graded: {type(error).__name__}: {error}")


class TooLongError(BaseException):
    """A submission timed out. This is a BaseException so that handlers for student errors do not catch it."""


@contextlib.contextmanager
def _limit_time(limit_s: float) -> Iterator[None]:
    """Raise SettingsError after this time. The timer repeats, in case something catches TooLongError."""

    def stop(_signal: int, _frame: FrameType | None) -> None:
        raise TooLongError

    handler = signal.signal(signal.SIGALRM, stop)
    timer = signal.setitimer(signal.ITIMER_REAL, limit_s, 10)
    try:
        yield
    except TooLongError:
        raise SettingsError(Text(t"The lessons did not finish within {limit_s / 60} minutes.")) from None
    finally:
        signal.setitimer(signal.ITIMER_REAL, *timer)
        signal.signal(signal.SIGALRM, handler)
