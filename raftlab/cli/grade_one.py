"""Grade one submission."""

import contextlib
from collections.abc import Iterator, Sequence
from pathlib import Path

import click

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.base.texts import Text, for_terminal
from raftlab.classroom.grading import by_file, find
from raftlab.classroom.platforms import StudentReport, write_result
from raftlab.classroom.submissions import gather, guess_in
from raftlab.learning.archives import is_archive
from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import Failure, ScenarioResult
from raftlab.learning.lessons.grade import Lesson, run_all
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.mit.solution import defines_make
from raftlab.learning.output import Output
from raftlab.learning.own_copy import OwnCopy, copy_around, empty_copy

RUNS = Path("artifacts") / "lessons"


def grade_single(
    submission: Path, course: Course, output: Output, *, only: str = "", secret: str = "", platform: str | None = None
) -> bool:
    """Run the scenarios, and print the results. Raises RaftLabError if the submission cannot run.

    With a platform, write the results to its file and return True. Otherwise, return whether all scenarios passed.
    """
    results: list[ScenarioResult] = []
    problem = ""
    guesses: list[str] = []
    for lessons in by_file(course.lessons):
        file = None
        try:
            with _found(submission, lessons, as_handed_in=bool(platform)) as (file, folder, gathered):
                guesses += filter(None, [guess_in(folder, file)])
                for result in _run(file, folder, lessons, only, secret):
                    results.append(gathered.in_result(result) if gathered else result)
                    output.show(results[-1], submission / file.relative_to(folder))
        except RaftLabError as error:
            if not platform and not results and _may_be_a_class(submission, file):
                raise SettingsError(f"{error}\nTo grade the submissions in it, add: --table marks.csv") from error
            if not platform:
                raise
            problem = problem or str(error)
    marks = marks_of(results, course.lessons, only)
    failures = [result.failure for result in results if result.failure]
    if not problem:
        output.end(marks, results)
    for guess in guesses:
        click.echo("\n" + for_terminal(guess), err=True)
    if platform:
        parts = [*guesses, problem or (_summary(failures[0]) if failures else "")]
        summary = "\n".join(filter(None, parts))
        written = write_result(platform, StudentReport(course, marks, results, summary))
        click.echo("\n" + for_terminal(Text(t"Wrote {written}.")), err=True)
    has_passed = not failures and not any(result.unreadable for result in results)
    return bool(platform) or has_passed


def _may_be_a_class(submission: Path, file: Path | None) -> bool:
    """Whether a submission that cannot run may hold those of several students. `file` is the one that was chosen."""
    if file is not None and (file.parent == submission or defines_make(file)):  # an MIT solution is always a folder
        return False
    return (submission.is_dir() and not (submission / "go.mod").exists()) or is_archive(submission)


@contextlib.contextmanager
def _found(
    submission: Path, lessons: Sequence[Lesson], *, as_handed_in: bool
) -> Iterator[tuple[Path, Path, OwnCopy | None]]:
    """Yield the file to grade, the path that it was found in, and the copy if that path is one.

    On a platform, notebooks and archives score the same as they do with --table.
    """
    if not as_handed_in or not submission.is_dir():
        yield find(submission, lessons), submission, None
        return
    with empty_copy(submission) as copy:
        yield find(copy.folder, lessons, gather([("", submission)], copy.folder)), copy.folder, copy


def _run(file: Path, submission: Path, lessons: Sequence[Lesson], only: str, secret: str) -> Iterator[ScenarioResult]:
    """Run the scenarios in a copy of the file's folder."""
    with (
        copy_around(file, submission) as (copy, program, folder),
        in_child(program, RUNS / file.stem, folder, lessons[0].kind) as examine,
    ):
        yield from map(copy.in_result, run_all(examine, lessons, only, secret))


def _summary(failure: Failure) -> str:
    """The first violated rule, for a page that shows plain text."""
    place = f" Line {failure.line}: {failure.code}" if failure.line else ""
    return "\n".join(filter(None, [failure.rule, failure.problem + place]))
