"""The `raftlab course` command: create files for students and autograders, and export grades to an LMS."""

import re
from pathlib import Path

import click

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.base.installed import address
from raftlab.base.texts import Text, translate
from raftlab.classroom.course_file import NAME, CourseFile, as_file, as_line, course_in, read_course
from raftlab.classroom.encoding_option import encoding_option
from raftlab.classroom.gradebook import fill
from raftlab.classroom.terminal import say
from raftlab.learning.guide import IN_COURSE, PAGES, standalone_page
from raftlab.learning.lessons.grade import SERVICE_LESSON
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course, rounded
from raftlab.learning.new import SERVICE_TEMPLATE, TEMPLATE

FILES = Path(__file__).with_name("course_files")
PLACES = {  # destinations in the course folder
    "README.md": "README.md",
    "TASK.md": "TASK.md",
    "TAREA.md": "TAREA.md",
    "github/grade.yml": ".github/workflows/grade.yml",
    "classroom50/autograder.py": "classroom50/autograder.py",
    "gradescope/setup.sh": "gradescope/setup.sh",
    "gradescope/run_autograder": "gradescope/run_autograder",
    "gradescope/gitattributes": "gradescope/.gitattributes",
}
SECOND_README = "COURSE.md"  # used if the repository already has a README.md
SECTIONS = ("5.1, 5.2", "5.3, 5.4.1", "Figure 2", "5.4.2, Figure 8", "8", "7, Figure 13", "6", "8")
NEW = (  # what each lesson adds to the student's class
    "`on_timer`, `on_message`",
    "`on_command`",
    "`node.save()`",
    "",
    "`on_read(read)`, `node.answer_read(read)`, `round`",
    "`on_snapshot(last)`, `node.snapshot(to)`",
    "`Configuration`",
    "`my_service.py`",
)
# The part of a file that depends on the course or on this version. The teacher can edit everything else.
GENERATED = re.compile(rf"^[^\n]*begin: from {re.escape(NAME)}.*?end: from {re.escape(NAME)}[^\n]*", re.M | re.S)


@click.group()
def course() -> None:
    """Set up a Raft course and return grades to students."""


@course.command()
@click.argument("folder", type=click.Path(path_type=Path, file_okay=False))
@click.option(
    "--package",
    metavar="URL",
    default="",
    show_default=False,
    help="URL that pip can install this package from, such as git+https://… (default: where this copy came from).",
)
@click.option("--lesson", "lessons", metavar="LESSONS", multiple=True, help="Lessons to include (default: 1-7).")
@click.option("--maximum", type=float, metavar="GRADE", help="Maximum grade (default: the sum of the points).")
def new(folder: Path, package: str, lessons: tuple[str, ...], maximum: float | None) -> None:
    """Create or update the files for a course in FOLDER.

    This generates the course file, handouts, guide, starter code and autograders. FOLDER may be an existing repository.
    Instructions go to README.md, or to COURSE.md if a README.md already exists. After you edit raft-course.yaml, rerun
    the command to update only the guide and the parts that depend on that file.
    """
    chosen = _course(folder, lessons, maximum)
    is_update = course_in(folder) is not None
    package = package or (_package_of(folder) if is_update else "") or address()
    if not package:
        raise SettingsError(
            "This copy was installed from a local path that students cannot access. Specify a URL for pip: --package "
            "git+https://…"
        )
    gains_guide = is_update and (folder / "TASK.md").exists() and not (folder / IN_COURSE / PAGES[0]).exists()
    contents = _contents(chosen, package)
    readme = "README.md"
    if (folder / SECOND_README).exists() or (not is_update and _is_other(folder / readme, contents[readme])):
        contents[SECOND_README] = contents.pop(readme)
        readme = SECOND_README

    if others := _in_the_way(folder, contents, is_update=is_update):
        raise SettingsError(
            f"{folder} already contains files with these names: {', '.join(others)}. Move or delete them first."
        )

    if is_update:
        contents = {place: _updated(folder / place, text) for place, text in contents.items()}
    else:
        contents[NAME] = as_file(chosen)
    for place, text in contents.items():
        _write(folder / place, text)
    say(f"{'Updated' if is_update else 'Wrote'} the course files. Start with {folder / readme}.")
    if gains_guide:
        say(
            f"Also hand out {folder / IN_COURSE}, which has the rules of this version. Delete any older rules from "
            "TASK.md and TAREA.md, and check that they and the autograders install this version."
        )


def _course(folder: Path, lessons: tuple[str, ...], maximum: float | None) -> Course:
    if file := course_in(folder):
        if lessons or maximum is not None:
            raise SettingsError(
                f"{file} already exists. Edit it, and rerun the command without --lesson and --maximum."
            )
        return read_course(file)
    try:
        return CourseFile(list(lessons) or "1-7", maximum=maximum).course()
    except ValueError as error:
        raise click.UsageError(str(error)) from None


def _package_of(folder: Path) -> str:
    """The pip URL from an existing handout, or ""."""
    sheet = folder / "TASK.md"
    found = re.search('pip install "(.+)"', read_text(sheet)) if sheet.is_file() else None
    return found[1] if found else ""


def _contents(chosen: Course, package: str) -> dict[str, str]:
    """The contents of a new course's files, by relative path."""
    texts = {
        "@PACKAGE@": package,
        "@COURSE@": as_line(chosen),
        "@LESSONS@": _table(chosen, "en"),
        "@LECCIONES@": _table(chosen, "es").replace("Figure", "figura"),
    }
    contents = {"my_raft.py": TEMPLATE.read_text(encoding="utf-8")}
    if SERVICE_LESSON in chosen.lessons:
        contents["my_service.py"] = SERVICE_TEMPLATE.read_text(encoding="utf-8")
    for name, place in PLACES.items():
        text = (FILES / name).read_text(encoding="utf-8")
        contents[place] = re.sub("|".join(texts), lambda found: texts[found[0]], text)

    for page in PAGES:
        text = standalone_page(page)
        contents[f"{IN_COURSE}/{page}"] = f"<!-- begin: from {NAME} -->\n{text}\n<!-- end: from {NAME} -->\n"
    return contents


def _updated(file: Path, new: str) -> str:
    """The file's text with its generated part refreshed, or "" if it has none. Raises SettingsError."""
    if not file.exists():
        return new
    part = GENERATED.search(new)
    if not part:
        return ""
    text, count = GENERATED.subn(lambda _: part[0], read_text(file))
    if not count:
        raise SettingsError(f'Cannot update {file}: the line "begin: from {NAME}" is missing. Move or delete it first.')
    return text


def _write(file: Path, text: str) -> None:
    if not text:
        return
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(text.encode())
    if text.startswith("#!"):
        file.chmod(0o755)


@course.command()
@click.argument("marks", type=click.Path(path_type=Path, dir_okay=False))
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
@click.argument("column")
@click.option(
    "--feedback",
    metavar="COLUMN",
    default="",
    show_default=False,
    help="Column to write the feedback to (default: the LMS's feedback column).",
)
@click.option(
    "--maximum",
    type=click.FloatRange(min=0, min_open=True),
    metavar="GRADE",
    help="Maximum grade of the assignment in your LMS (default: the one given in FILE).",
)
@click.option("--replace", is_flag=True, help="Overwrite the grades and feedback that you have changed in FILE.")
@encoding_option
def grades(
    marks: Path, file: Path, column: str, feedback: str, maximum: float | None, replace: bool, encoding: str
) -> None:
    """Copy the grades in MARKS to COLUMN of the gradebook FILE.

    MARKS is the table written by `raftlab grade --table`, including your corrections. FILE is the gradebook exported
    from Moodle, Canvas or Blackboard. The result is written to a new file next to it, ready for import, with the grades
    scaled to the assignment's maximum. Cells that differ from what this command last wrote are kept.
    """
    filled, remarks = fill(marks, file, column, feedback, encoding, maximum=maximum, replace=replace)
    for remark in remarks:
        say(remark)
    say(f"Wrote {filled}. Import it into your LMS.")


def _in_the_way(folder: Path, contents: dict[str, str], *, is_update: bool) -> list[str]:
    """The files that have the name of a needed folder and, for a new course, those that it would overwrite."""
    needed_folders = {parent.as_posix() for place in contents for parent in Path(place).parents}
    blocking = sorted(name for name in needed_folders if (folder / name).is_file())
    if is_update:
        return blocking
    return blocking + [place for place, text in contents.items() if _is_other(folder / place, text)]


def _is_other(file: Path, text: str) -> bool:
    """Whether writing this text would overwrite someone's work."""
    if not file.is_file():
        return file.exists()
    content = file.read_bytes().replace(b"\r\n", b"\n")
    return content != text.encode()


def _table(chosen: Course, language: str) -> str:
    """The lessons for the handout, in Markdown."""
    marks = marks_of([], chosen.lessons)
    rows = [
        translate(Text("| Lesson | Paper section | New in your class | Points | Worth |"), language),
        "|---" * 5 + "|",
    ]
    for lesson, (_, share) in zip(chosen.lessons, chosen.shares(marks), strict=True):
        name, place = f"{lesson.number}. {translate(lesson.title, language)}", lesson.number - 1
        rows.append(f"| {name} | {SECTIONS[place]} | {NEW[place]} | {lesson.points} | {rounded(share)} |")
    return "\n".join([*rows, "", translate(Text(t"The maximum grade is {chosen.mark(marks)[1]}."), language)])
