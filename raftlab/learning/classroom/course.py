"""The command `raftlab course`: the files for a course, for learners and for grading platforms."""

from collections.abc import Iterable
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raftlab.installed import address
from raftlab.learning.classroom.gradebook import fill
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.new import TEMPLATE
from raftlab.texts import translate

FILES = Path(__file__).with_name("course_files")
PLACES = {  # in the folder of the course
    "README.md": "README.md",
    "TASK.md": "TASK.md",
    "TAREA.md": "TAREA.md",
    "github/grade.yml": ".github/workflows/grade.yml",
    "classroom50/autograder.py": "classroom50/autograder.py",
    "gradescope/setup.sh": "gradescope/setup.sh",
    "gradescope/run_autograder": "gradescope/run_autograder",
    "gradescope/gitattributes": "gradescope/.gitattributes",
}
SECOND_README = "COURSE.md"  # in a repository that has one
SECTIONS = ("5.1, 5.2", "5.3, 5.4.1", "Figure 2", "5.4.2, Figure 8", "8", "7, Figure 13", "6")
NEW = (  # for the class
    "`on_timer`, `on_message`",
    "`on_command`",
    "`node.save()`",
    "",
    "`on_read(read)`, `node.answer_read(read)`, `round`",
    "`on_snapshot(last)`, `node.snapshot(to)`",
    "`Configuration`",
)


@click.group()
def course() -> None:
    """Prepare a course in which people write their own Raft."""


@course.command()
@click.argument("folder", type=click.Path(path_type=Path, file_okay=False))
@click.option(
    "--package",
    metavar="ADDRESS",
    default="",
    show_default=False,
    help="What learners and platforms give to pip, such as git+https://… (default: as it was installed here).",
)
def new(folder: Path, package: str) -> None:
    """Write the task sheet, the template and the files for grading platforms to FOLDER, also in a repository.

    README.md there says how to use them, or COURSE.md if there is another README.md.
    """
    package = package or address()
    if not package:
        raise SettingsError(
            "This copy was installed from this machine, where learners cannot get it. Add the address for pip: "
            "--package git+https://…"
        )
    texts = {
        "@PACKAGE@": package,
        "@LESSONS@": _rows(lesson.title for lesson in LESSONS),
        "@LECCIONES@": _rows(translate(lesson.title, "es") for lesson in LESSONS).replace("Figure", "figura"),
    }
    contents = {"my_raft.py": TEMPLATE.read_text(encoding="utf-8")}
    for name, place in PLACES.items():
        text = (FILES / name).read_text(encoding="utf-8")
        for mark, value in texts.items():
            text = text.replace(mark, value)
        contents[place] = text
    readme = "README.md"
    if _is_other(folder / readme, contents[readme]):
        contents[SECOND_README] = contents.pop(readme)
        readme = SECOND_README
    if others := [place for place, text in contents.items() if _is_other(folder / place, text)]:
        raise SettingsError(
            f"{folder} has other files with these names: {', '.join(others)}. Move or delete them first."
        )
    for place, text in contents.items():
        file = folder / place
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(text.encode())
        if text.startswith("#!"):
            file.chmod(0o755)
    click.echo(f"Wrote the files of a course. Start with {folder / readme}.")


@course.command()
@click.argument("marks", type=click.Path(path_type=Path, dir_okay=False))
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
@click.argument("column")
def grades(marks: Path, file: Path, column: str) -> None:
    """Copy the points of MARKS into COLUMN of FILE, for the import into a learning platform.

    MARKS is the table of `raftlab grade --table`, with your corrections. FILE is the file of grades that Moodle, Canvas
    or Blackboard exports. It stays as it is, and the result is a new file beside it.
    """
    filled, remarks = fill(marks, file, column)
    for remark in remarks:
        click.echo(remark)
    click.echo(f"Wrote {filled}. Import it into the platform.")


def _is_other(file: Path, text: str) -> bool:
    """Whether this would replace a file that somebody has written."""
    return file.exists() and (not file.is_file() or file.read_bytes().replace(b"\r\n", b"\n") != text.encode())


def _rows(titles: Iterable[str]) -> str:
    rows = zip(LESSONS, titles, SECTIONS, NEW, strict=True)
    return "\n".join(
        f"| {each.number}. {title} | {section} | {new} | {each.points} |" for each, title, section, new in rows
    )
