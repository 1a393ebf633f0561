"""Grade a whole class, producing a spreadsheet and an HTML summary."""

import contextlib
import tempfile
import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

import raft_zmq
import raftlab
from raft_zmq.errors import SettingsError
from raft_zmq.own_files import check_target
from raftlab.classroom import class_page, grading, landlock
from raftlab.classroom.class_rows import ClassRows, digest_of, earlier_of, unmeasured, unsaved_of
from raftlab.classroom.confinement import UNPROTECTED
from raftlab.classroom.course_file import NAME as COURSE_FILE
from raftlab.classroom.course_file import as_line
from raftlab.classroom.exports import Submission, read_export
from raftlab.classroom.feedback import feedback
from raftlab.classroom.last_export import record_of
from raftlab.classroom.mark_table import (
    BROKEN,
    COMPUTED,
    DIGEST,
    FEEDBACK,
    ID,
    NAME,
    POINTS,
    POSSIBLE,
    PROBLEM,
    REVIEW,
    SIMILAR,
    Row,
    column,
    columns,
    for_review,
    printable,
    text_cell,
)
from raftlab.classroom.similarity import Runs, similar
from raftlab.classroom.spreadsheet import check_closed, newer_copies, write
from raftlab.classroom.submissions import fingerprint
from raftlab.classroom.workers import in_order
from raftlab.learning.lessons.explain import ScenarioResult
from raftlab.learning.lessons.marks import LessonMarks, marks_of
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.runtime.languages import PROGRAMS

PROBLEM_CHARACTERS_MAX = 1000
# The code that determines the score. It can differ between commits with the same version number.
GRADERS = (Path(raftlab.__file__).parent, Path(raft_zmq.__file__).parent)

Report = Callable[[str], None]
Job = tuple[Submission, str, bool]  # with its digest, and whether the table already has its row


def grade_class(
    export: Path, table: Path, course: Course, secret: str, report: Report, jobs: int = 1, encoding: str = ""
) -> None:
    """Grade all submissions in a folder or an archive. Unchanged submissions keep their rows. Raises SettingsError."""
    beside = (page_of(table), earlier_of(table), unsaved_of(table), record_of(table))
    own = (table, *beside, PROGRAMS.parent, Path(COURSE_FILE))
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        found = read_export(export, Path(scratch), own, encoding)
        if not found.submissions:
            raise SettingsError(f"{export} contains no submissions. Expected source files, programs or folders.")
        check_closed(table)
        check_target(
            page_of(table), class_page.TEMPLATE.read_bytes().partition(b"{{")[0], "a grade table's HTML summary"
        )
        for warning in newer_copies(table):
            report(warning)
        if not landlock.version():
            report(UNPROTECTED)
        rows = ClassRows(table, columns(course.lessons), encoding, report)
        compared = _grade_all(rows, found.submissions, course, secret, report, jobs)
    remarks = similar([(name, runs) for _, name, runs in compared])
    rows.finish({digest: {SIMILAR: text_cell(text)} for (digest, _, _), text in zip(compared, remarks, strict=True)})
    if count := sum(map(bool, remarks)):
        report(
            f"Submissions that are nearly identical to another one or to the public example: {count}. "
            f'The "{SIMILAR}" column lists the matches. No points were deducted.'
        )
    for remark in for_review(list(rows.by_digest.values()), table):
        report(remark)
    for reason, names in found.left_out.items():
        report(f"Not graded because {reason}: {', '.join(map(printable, names))}")
    write(page_of(table), class_page.render(export, list(rows.by_digest.values()), course).encode())


def page_of(table: Path) -> Path:
    return table.with_suffix(".html")


def _grade_all(
    rows: ClassRows, submissions: Sequence[Submission], course: Course, secret: str, report: Report, jobs: int
) -> list[tuple[str, str, Runs]]:
    """Add a row for each submission. Returns each one's digest, name and token runs for the similarity check."""
    rules = fingerprint([("", folder) for folder in GRADERS], as_line(course), secret)
    todo: list[Job] = []
    for submission in submissions:
        digest = digest_of(submission, rules)
        todo.append((submission, digest, rows.knows(digest)))
    compared = []
    with contextlib.closing(in_order(partial(_grade, course, secret), todo, jobs)) as outcomes:
        for number, ((submission, digest, _), (row, runs, took_s)) in enumerate(zip(todo, outcomes, strict=True), 1):
            row_now = rows.add(submission, row) if row else rows.keep(submission, digest)
            compared.append((row_now[DIGEST], printable(submission.name), runs))
            took = f"{took_s:.0f} s" if row else "unchanged"
            report(
                f"{number} of {len(todo)}  {row_now[POINTS] or 'no':>5} points  {printable(submission.name)}  ({took})"
            )
    return compared


def _grade(course: Course, secret: str, job: Job) -> tuple[Row | None, Runs, float]:
    """Return the new row (if needed), the token runs and the elapsed seconds. Runs in a worker process."""
    submission, digest, is_known = job
    began_s = time.monotonic()
    graded = grading.grade(submission, course.lessons, secret, only_reads=is_known)
    if is_known:
        return None, graded.runs, 0.0
    return _row(submission, digest, graded, course, secret), graded.runs, time.monotonic() - began_s


def _row(submission: Submission, digest: str, graded: grading.Graded, course: Course, secret: str) -> Row:
    """The submission's row. Work that did not run gets no points, which is not the same as 0."""
    marks = marks_of(graded.results, course.lessons)
    mark, maximum = course.mark(marks)
    points = "" if graded.problem else str(mark)

    doubts = [*graded.doubts, *(each.warning for each in marks if each.warning)]
    if graded.problem:
        doubts.insert(0, f"Not graded. The scenarios that ran earn {mark}." if mark else "Not graded.")
    problem = graded.problem or _first_problem(graded.results, marks, secret)
    problem = printable(" ".join([REVIEW, *doubts, problem]) if doubts else problem)

    row = {
        NAME: text_cell(printable(submission.name)),
        POINTS: points,
        POSSIBLE: str(maximum),
        **{
            column(lesson): str(each.points) if each.possible and graded.has_measured(lesson) else ""
            for lesson, each in zip(course.lessons, marks, strict=True)
        },
        COMPUTED: points,
        PROBLEM: text_cell(problem[:PROBLEM_CHARACTERS_MAX]),
        BROKEN: _broken_rules(graded.results),
        FEEDBACK: printable(feedback(marks, graded.results, [*graded.doubts, graded.problem], course.language)),
        DIGEST: unmeasured(digest, problem) if graded.problem else digest,
    }
    return row | ({ID: text_cell(printable(submission.id))} if submission.id else {})


def _first_problem(results: Sequence[ScenarioResult], marks: Sequence[LessonMarks], secret: str) -> str:
    for result in results:
        if result.failure and result.failure.attempted:
            reason = (result.failure.rule if secret else "") or result.failure.problem  # a secret hides the problem
            return f"{result.scenario}: {reason}"
    missing = ", ".join(str(each.lesson) for each in marks if not each.attempted)
    return f"Lessons not attempted: {missing}" if missing else ""


def _broken_rules(results: Sequence[ScenarioResult]) -> str:
    """List the violated rules. Cluster failures after the first are omitted, because they usually share its cause."""
    failures = [(result, result.failure) for result in results if result.failure and result.failure.attempted]
    return " ".join(
        f"{result.lesson}.{result.scenario}"
        for place, (result, failure) in enumerate(failures)
        if failure.rule and (failure.alone or place == 0)
    )
