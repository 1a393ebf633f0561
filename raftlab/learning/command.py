"""The command `raftlab grade`."""

from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.class_table import RAFT, SERVICE, grade_class, page_of
from raftlab.learning.classroom.platforms import PLATFORMS
from raftlab.learning.classroom.submissions import are_services, is_service
from raftlab.learning.lessons.grade import SERVICE_LESSON
from raftlab.learning.output import JsonOutput, TextOutput
from raftlab.learning.single import grade_single


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
@click.option(
    "--lesson",
    type=click.IntRange(1, SERVICE_LESSON.number),
    help="Number of the only lesson to run. Lesson 8 is the service above Raft.",
)
@click.option("--only", metavar="SCENARIO", default="", show_default=False, help="Name of the only scenario to run.")
@click.option("--hint", is_flag=True, help="Add one hint to the explanation of a failure.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option(
    "--secret",
    metavar="TEXT",
    default="",
    show_default=False,
    envvar="RAFTLAB_SECRET",
    help="Text that decides all seeds and details. Learners cannot prepare for them.",
)
@click.option(
    "--table",
    type=click.Path(path_type=Path, dir_okay=False),
    help="CSV or Excel file for the points of a class. FILE is what a platform exports, or a folder of submissions.",
)
@click.option(
    "--platform",
    type=click.Choice(list(PLATFORMS)),
    help="Grading platform for which to write a result file to this folder. The exit code is then 0.",
)
def grade(
    file: Path,
    lesson: int | None,
    only: str,
    hint: bool,
    as_json: bool,
    secret: str,
    table: Path | None,
    platform: str | None,
) -> None:
    """Test the Raft in FILE, and explain the first broken rule.

    Each scenario is one point, and each lesson counts for itself. FILE can also be a service above Raft (lesson 8).
    Exit code 1: a scenario failed.
    """
    task = SERVICE if is_service(file) or lesson == SERVICE_LESSON.number else RAFT
    if table:
        if only or as_json or platform or lesson not in (None, SERVICE_LESSON.number):
            raise click.UsageError("--table grades whole submissions, without --only, --json and --lesson 1 to 7.")
        if not file.exists():
            raise SettingsError(
                f"Cannot read {file}: no such file. --table needs what a platform exports, or a folder."
            )
        if task is RAFT and are_services(file):
            number = SERVICE_LESSON.number
            raise SettingsError(f"The classes in {file} are services above Raft. Add: --lesson {number}")
        grade_class(file, table, secret, click.echo, task)
        click.echo(f"\nThe points are in {table}. Open {page_of(table)} to see which rules most submissions break.")
        return
    lessons = [each for each in task.lessons if lesson in (None, each.number) and any(each.scenarios(only=only))]
    if not lessons and only:
        raise SettingsError(f"There is no scenario {only!r}. `raftlab grade {file}` prints the names.")
    if not lessons:
        raise SettingsError(f"{file} is a service above Raft. Only lesson {SERVICE_LESSON.number} tests it.")
    output = JsonOutput(file, lessons) if as_json else TextOutput(lessons, hint, secret, only)
    if not grade_single(file, task, lessons, output, only=only, secret=secret, platform=platform):
        raise SystemExit(1)
