"""The `raftlab grade` command."""

import shlex
from collections.abc import Sequence
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.classroom.class_table import grade_class, page_of
from raftlab.classroom.course_file import NAME, course_in, read_course
from raftlab.classroom.encoding_option import encoding_option
from raftlab.classroom.platforms import PLATFORMS
from raftlab.classroom.submissions import are_services, is_service
from raftlab.classroom.terminal import say
from raftlab.classroom.workers import cores
from raftlab.cli.grade_one import grade_single
from raftlab.learning.archives import is_archive
from raftlab.learning.lessons.grade import SERVICE_LESSON, Lesson
from raftlab.learning.lessons.syllabus import Course, select
from raftlab.learning.output import JsonOutput, TextOutput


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
    help=(
        "Lessons to run instead of those in the course file, such as 2, 1-4 or 1,3. Lesson 8 is the service on top of "
        "Raft."
    ),
)
@click.option("--only", metavar="SCENARIO", default="", show_default=False, help="Run only this scenario.")
@click.option("--hint", is_flag=True, help="Add a hint to the explanation of a failure.")
@click.option("--json", "as_json", is_flag=True, help="Print the results as a JSON object.")
@click.option(
    "--course",
    "course_file",
    type=click.Path(path_type=Path, dir_okay=False),
    help=f"Course file with the lessons, their weights and the maximum grade (default: {NAME}, if it exists).",
)
@click.option(
    "--secret",
    metavar="TEXT",
    default="",
    show_default=False,
    envvar="RAFTLAB_SECRET",
    help="Secret seed that varies the scenarios, so that students cannot hard-code the answers.",
)
@click.option(
    "--table",
    metavar="TABLE",
    type=click.Path(path_type=Path, dir_okay=False),
    help=(
        "CSV or Excel file to write a whole class's grades to. FILE must then be an LMS export or a folder of "
        "submissions."
    ),
)
@encoding_option
@click.option(
    "--jobs", type=click.IntRange(min=1), help="Number of submissions to grade in parallel (default: one per core)."
)
@click.option(
    "--platform",
    type=click.Choice(list(PLATFORMS)),
    help="Write this grading platform's result file to the current directory, and exit with 0 even if scenarios fail.",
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
    encoding: str,
    jobs: int | None,
    platform: str | None,
) -> None:
    """Test the Raft in FILE and explain the first violated rule.

    Each scenario is worth one point. A lesson that was not attempted earns no points, and violating a safety rule costs
    two thirds of the lesson's points. FILE can also be a service on top of Raft (lesson 8). The exit code is 1 if a
    scenario fails.
    """
    # On a grading platform, the student may control the current directory.
    course = read_course(course_file or (None if platform else course_in(Path())))
    if lessons:
        course = Course(lessons, language=course.language)
    course = _for_file(course, file, is_chosen=bool(lessons))
    if table:
        if only or as_json or platform:
            raise click.UsageError("--table cannot be combined with --only, --json or --platform.")
        _grade_class(file, table, course, secret, jobs or cores(), encoding)
        return
    if only:
        course = Course([each for each in course.lessons if any(each.scenarios(only=only))], language=course.language)
    if not course.lessons:
        raise SettingsError(
            f"Unknown scenario {only!r}. Run `raftlab grade {shlex.quote(str(file))}` to see the names."
        )
    output = JsonOutput(file, course) if as_json else TextOutput(course, hint, secret, only)
    if not grade_single(file, course, output, only=only, secret=secret, platform=platform):
        raise SystemExit(1)


def _for_file(course: Course, file: Path, *, is_chosen: bool) -> Course:
    """Reduce the course to the lessons that apply to this file, which is either a Raft or a service."""
    if is_service(file):
        if is_chosen and SERVICE_LESSON not in course.lessons:
            raise SettingsError(f"{file} is a service, which only lesson {SERVICE_LESSON.number} tests.")
        lessons = [SERVICE_LESSON]
    elif file.is_file() and not is_archive(file):
        lessons = [each for each in course.lessons if each != SERVICE_LESSON] or [SERVICE_LESSON]
    else:
        return course
    return course if lessons == list(course.lessons) else Course(lessons, language=course.language)


def _grade_class(export: Path, table: Path, course: Course, secret: str, jobs: int, encoding: str) -> None:
    if not export.exists():
        raise SettingsError(f"Cannot read {export}: no such file. --table requires an LMS export or a folder.")
    if SERVICE_LESSON not in course.lessons and are_services(export):
        raise SettingsError(f"The submissions in {export} are services. Add: --lesson {SERVICE_LESSON.number}")
    grade_class(export, table, course, secret, say, jobs, encoding)
    say(f"\nThe grades are in {table}. Open {page_of(table)} to see the most common mistakes.")
