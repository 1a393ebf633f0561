"""The command `raftlab grade`."""

from collections.abc import Sequence
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.archives import is_archive
from raftlab.learning.classroom.class_table import grade_class, page_of
from raftlab.learning.classroom.course_file import NAME, course_in, read_course
from raftlab.learning.classroom.platforms import PLATFORMS
from raftlab.learning.classroom.submissions import are_services, is_service
from raftlab.learning.classroom.terminal import say
from raftlab.learning.classroom.workers import cores
from raftlab.learning.lessons.grade import SERVICE_LESSON, Lesson
from raftlab.learning.lessons.syllabus import Course, select
from raftlab.learning.output import JsonOutput, TextOutput
from raftlab.learning.single import grade_single


def _lessons(_context: click.Context, _option: click.Parameter, ranges: Sequence[str]) -> Sequence[Lesson]:
    try:
        return select(ranges) if ranges else ()
    except ValueError as error:
        raise click.BadParameter(str(error)) from None


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
@click.option(
    "--lesson",
    "lessons",
    metavar="LESSONS",
    multiple=True,
    callback=_lessons,
    help="Lessons to run instead of the course, such as 2, 1-4 or 1,3. Lesson 8 is the service above Raft.",
)
@click.option("--only", metavar="SCENARIO", default="", show_default=False, help="Name of the only scenario to run.")
@click.option("--hint", is_flag=True, help="Add a hint to the explanation of a failure.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option(
    "--course",
    "course_file",
    type=click.Path(path_type=Path, dir_okay=False),
    help=f"File with the lessons, their weights and the maximum mark (default: {NAME}, if it exists).",
)
@click.option(
    "--secret",
    metavar="TEXT",
    default="",
    show_default=False,
    envvar="RAFTLAB_SECRET",
    help="Seed for all details of the scenarios, so that students cannot prepare for them.",
)
@click.option(
    "--table",
    type=click.Path(path_type=Path, dir_okay=False),
    help="CSV or Excel file for the marks of a class. FILE is then a platform's export, or a folder of submissions.",
)
@click.option(
    "--jobs", type=click.IntRange(min=1), help="Number of submissions to grade in parallel (default: one per core)."
)
@click.option(
    "--platform",
    type=click.Choice(list(PLATFORMS)),
    help="Grading platform whose result file to write to the current directory. The exit code is then 0.",
)
def grade(
    file: Path,
    lessons: Sequence[Lesson],
    only: str,
    hint: bool,
    as_json: bool,
    course_file: Path | None,
    secret: str,
    table: Path | None,
    jobs: int | None,
    platform: str | None,
) -> None:
    """Test the Raft in FILE, and explain the first broken rule.

    Each scenario is one point. A lesson that was not attempted gets none, and breaking a safety rule costs two thirds
    of the lesson. FILE can also be a service above Raft (lesson 8). Exit code 1: a scenario failed.
    """
    # On a platform, the current directory can be the student's.
    course = read_course(course_file or (None if platform else course_in(Path())))
    if lessons:
        course = Course(lessons, language=course.language)
    course = _for_file(course, file, is_chosen=bool(lessons))
    if table:
        if only or as_json or platform:
            raise click.UsageError("--table cannot be combined with --only, --json or --platform.")
        _grade_class(file, table, course, secret, jobs or cores())
        return
    if only:
        course = Course([each for each in course.lessons if any(each.scenarios(only=only))], language=course.language)
    if not course.lessons:
        raise SettingsError(f"There is no scenario {only!r}. `raftlab grade {file}` prints the names.")
    output = JsonOutput(file, course) if as_json else TextOutput(course, hint, secret, only)
    if not grade_single(file, course, output, only=only, secret=secret, platform=platform):
        raise SystemExit(1)


def _for_file(course: Course, file: Path, *, is_chosen: bool) -> Course:
    """A single file is either a Raft or a service, so it gets only its part of the course."""
    if is_service(file):
        if is_chosen and SERVICE_LESSON not in course.lessons:
            raise SettingsError(f"{file} is a service above Raft. Only lesson {SERVICE_LESSON.number} tests it.")
        lessons = [SERVICE_LESSON]
    elif file.is_file() and not is_archive(file):
        lessons = [each for each in course.lessons if each != SERVICE_LESSON] or [SERVICE_LESSON]
    else:
        return course
    return course if lessons == list(course.lessons) else Course(lessons, language=course.language)


def _grade_class(export: Path, table: Path, course: Course, secret: str, jobs: int) -> None:
    if not export.exists():
        raise SettingsError(f"Cannot read {export}: no such file. --table needs a platform's export, or a folder.")
    if SERVICE_LESSON not in course.lessons and are_services(export):
        raise SettingsError(f"The classes in {export} are services above Raft. Add: --lesson {SERVICE_LESSON.number}")
    grade_class(export, table, course, secret, say, jobs)
    say(f"\nThe marks are in {table}. Open {page_of(table)} to see the most common mistakes.")
