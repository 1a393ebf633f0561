"""Grade the submissions of a class: a table for a spreadsheet, and a page beside it."""

import contextlib
import shutil
import signal
import tempfile
import time
import zlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from types import FrameType

import msgspec

import raft_zmq
import raftlab
from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.own_files import check_target
from raftlab.learning.classroom.archives import CONVERTER
from raftlab.learning.classroom.class_rows import ClassRows, earlier_of, learner_of, unsaved_of
from raftlab.learning.classroom.exports import Submission, read_export
from raftlab.learning.classroom.mark_table import DIGEST, ID, NAME, POINTS, Row, printable, text_cell
from raftlab.learning.classroom.spreadsheet import check_closed, newer_copies, write
from raftlab.learning.classroom.submissions import Files, find_raft, find_service, fingerprint, gather
from raftlab.learning.lessons.child import in_child
from raftlab.learning.lessons.explain import Result
from raftlab.learning.lessons.grade import LESSONS, SERVICE_LESSON, Lesson, run_all
from raftlab.learning.lessons.marks import marks_of, total
from raftlab.learning.runtime.languages import LANGUAGES, PROGRAMS, built
from raftlab.learning.runtime.limits import SUBMISSION_S_MAX
from raftlab.report.page import fill

FIRST_COLUMNS = (NAME, POINTS, "possible")
LAST_COLUMNS = ("first problem", "broken rules", DIGEST)
PAGE = Path(__file__).with_name("class_table.html")
RULES_MAX = 10
PROBLEM_CHARACTERS_MAX = 1000
# The code that decides the points. It can differ between two commits with the same version number.
GRADERS = (Path(raftlab.__file__).parent, Path(raft_zmq.__file__).parent)


class Task(msgspec.Struct, frozen=True):
    """What learners write: a Raft, or the service above it."""

    lessons: Sequence[Lesson]
    find: Callable[[Path], Path]  # the file in a submission

    def gather(self, files: Files, folder: Path) -> Path:
        """Unpack a submission to this folder, and return the file that counts. Raises SettingsError."""
        problems = gather(files, folder)
        try:
            return self.find(folder)
        except SettingsError as error:
            raise SettingsError(" ".join([str(error), *problems])) from error

    def run(self, file: Path, scratch: Path, secret: str) -> Iterable[Result]:
        with in_child(file, scratch=scratch, kind=self.lessons[0].kind) as examine:
            yield from run_all(examine, self.lessons, secret=secret, explain=False)

    @property
    def columns(self) -> tuple[str, ...]:
        return (*FIRST_COLUMNS, *map(column, self.lessons), *LAST_COLUMNS)


def column(lesson: Lesson) -> str:
    return f"{lesson.number}. {lesson.title}"


RAFT = Task(LESSONS, find_raft)
SERVICE = Task([SERVICE_LESSON], find_service)


def grade_class(export: Path, table: Path, secret: str, report: Callable[[str], None], task: Task = RAFT) -> None:
    """Grade all submissions in a folder or an archive. Rows of unchanged submissions stay. Raises SettingsError."""
    own = (table, page_of(table), earlier_of(table), unsaved_of(table), PROGRAMS.parent)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        found = read_export(export, Path(scratch), own)
        if not found.submissions:
            raise SettingsError(f"{export} has no submissions. Expected Python files, programs or folders with them.")
        check_closed(table)
        check_target(page_of(table), PAGE.read_bytes().partition(b"{{")[0], "the page of a table")
        for warning in newer_copies(table):
            report(warning)
        rows = ClassRows(table, task.columns, found.submissions, report)
        grader = "".join(fingerprint([("", folder)]) for folder in GRADERS)
        for number, submission in enumerate(found.submissions, 1):
            began_s = time.monotonic()
            digest = f"{learner_of(submission)}-{fingerprint(submission.files, grader, secret)}"
            took = "unchanged"
            if known := next((each for each in (digest, digest + _tools()) if rows.knows(each, submission)), ""):
                digest = known
            else:
                row = _grade(submission, secret, digest, task)
                digest = row[DIGEST]
                rows.add(digest, submission, row)
                took = f"{time.monotonic() - began_s:.0f} s"
            points = rows.by_digest[digest][POINTS]
            report(f"{number} of {len(found.submissions)}  {points:>4} points  {printable(submission.name)}  ({took})")
    rows.finish()
    for reason, names in found.left_out.items():
        report(f"Not graded, because {reason}: {', '.join(map(printable, names))}")
    write(page_of(table), _page(export, list(rows.by_digest.values()), task).encode())


def _tools() -> str:
    """The end of the digest of a submission that has not run: another compiler or unpacker may change that."""
    programs = filter(None, map(shutil.which, [CONVERTER, *(language.compiler for language in LANGUAGES.values())]))
    versions = [(Path(program).name, Path(program).stat().st_size) for program in programs]
    return f"{zlib.crc32(str(versions).encode()):08x}"


def page_of(table: Path) -> Path:
    return table.with_suffix(".html")


# -- one submission ----------------------------------------------------------------------------------------------------


class TooLongError(BaseException):
    """A submission takes too long. Nothing that handles the errors of learners may catch it."""


@contextlib.contextmanager
def _limit_time(limit_s: float) -> Iterator[None]:
    """Raise TooLongError after this time, and again if something has caught it."""

    def stop(_signal: int, _frame: FrameType | None) -> None:
        raise TooLongError

    handler = signal.signal(signal.SIGALRM, stop)
    timer = signal.setitimer(signal.ITIMER_REAL, limit_s, 10)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, *timer)
        signal.signal(signal.SIGALRM, handler)


def _grade(submission: Submission, secret: str, digest: str, task: Task) -> Row:
    """The row of a submission. Whatever it contains, the others must be graded too."""
    results: list[Result] = []
    problem = ""
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch,
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder,
    ):
        try:
            with _limit_time(SUBMISSION_S_MAX):
                _run(submission, Path(folder), Path(scratch), secret, task, results)
        except TooLongError:
            problem = f"The lessons did not end within {SUBMISSION_S_MAX / 60:g} minutes."
        except RaftLabError as error:
            problem = str(error)
        except Exception as error:  # noqa: BLE001 - for example a file that cannot be read
            problem = f"The submission cannot be graded: {type(error).__name__}: {error}"
        problem = problem.replace(f"{folder}/{submission.name}", folder).replace(folder, submission.name)
    failures = [(result, result.failure) for result in results if result.failure]
    if failures and not problem:
        result, failure = failures[0]
        reason = (failure.rule if secret else "") or failure.problem  # a secret hides the problem
        problem = f"{result.scenario}: {reason}"
    broken = " ".join(
        f"{result.lesson}.{result.scenario}"
        for place, (result, failure) in enumerate(failures)
        if failure.rule and (failure.alone or place == 0)  # later, a cluster mostly fails for the same reason
    )
    marks = marks_of(results, task.lessons)
    numbers = [str(number) for number in (*total(marks), *(each.points for each in marks))]
    problem = text_cell(printable(problem)[:PROBLEM_CHARACTERS_MAX])
    digest += "" if results else _tools()
    row = dict(
        zip(task.columns, (text_cell(printable(submission.name)), *numbers, problem, broken, digest), strict=True)
    )
    return row | ({ID: text_cell(printable(submission.id))} if submission.id else {})


def _run(submission: Submission, folder: Path, scratch: Path, secret: str, task: Task, results: list[Result]) -> None:
    file = task.gather(submission.files, folder)
    program = built(file)
    try:
        for result in task.run(file, scratch, secret):
            results.append(result)
    finally:
        if program != file:
            shutil.rmtree(program.parent, ignore_errors=True)


# -- the page ----------------------------------------------------------------------------------------------------------


def _page(folder: Path, rows: Sequence[Row], task: Task) -> str:
    """The points as HTML, and the rules that most submissions break."""
    broken = []
    for lesson in task.lessons:
        begun = [row for row in rows if row[column(lesson)] != "0"]  # others have not written it yet
        for scenario in lesson.scenarios():
            name = f"{lesson.number}.{scenario.name}"
            count = sum(name in row["broken rules"].split() for row in begun)
            if count and not scenario.seed:
                broken.append((count, len(begun), name, scenario.rule))
    broken.sort(key=lambda each: -each[0])
    return fill(
        PAGE,
        title=printable(folder.resolve().name),
        lessons=task.lessons,
        rows=[{**row, NAME: row[NAME].removeprefix("'")} for row in rows],
        columns=task.columns,
        broken=broken[:RULES_MAX],
    )
