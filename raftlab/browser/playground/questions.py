"""The command `raftlab questions`."""

import zlib
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import Any

import click

from raft_zmq.errors import SettingsError
from raftlab.base.texts import LANGUAGES, Text, for_terminal, language_of_terminal, said
from raftlab.browser.playground.code_line import CodeLine
from raftlab.browser.playground.run import NoLeaderError, QuestionRun
from raftlab.browser.playground.sheet import sheet
from raftlab.browser.playground.situations import SHEET, QuizQuestion
from raftlab.learning.runtime.bootstrap import factory
from raftlab.learning.runtime.in_process import InProcessHost
from raftlab.learning.runtime.load import describe, extend_import_path, load
from raftlab.learning.runtime.program import ProgramError

QUESTIONS = 5
_CHECKSUM = b"\n<!-- checksum "  # invisible in rendered Markdown


@click.command()
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--seed", default=0, help="Seed for choosing the questions.")
@click.option(
    "--language",
    type=click.Choice(LANGUAGES),
    default=language_of_terminal,
    show_default="your locale",
    help="Language of the questions.",
)
def questions(file: Path, seed: int, language: str) -> None:
    """Generate five questions about a run of the Raft in FILE.

    The author of the code should be able to answer them. The answers go in a second file for the teacher.
    """
    try:
        drawn = [(question, question.answer()) for question in draw(file, seed)]
    except Exception as error:
        raise SettingsError(_explain(error, file)) from error
    paths = {False: file.with_name(f"{file.stem}-questions.md"), True: file.with_name(f"{file.stem}-answers.md")}
    for answers, path in paths.items():
        starts = tuple(sheet([], file.name, each, answers=answers).encode() for each in LANGUAGES)
        if path.exists():
            _check_unchanged(path, starts)
    for answers, path in paths.items():
        path.write_bytes(_with_checksum(sheet(drawn, file.name, language, answers=answers).encode()))
        click.echo(for_terminal(Text(t"Wrote {path}")))


def _explain(error: Exception, file: Path) -> str:
    """Why there are no questions for this file."""
    if isinstance(error.__cause__, ProgramError):  # the cluster's own message names the file of the web page
        problem = describe(error.__cause__, file)
    elif isinstance(error, SettingsError):
        return said(error)
    elif isinstance(error, NoLeaderError):
        problem = f"{file}: {str(error) or 'the servers do not agree on a command'}"
    else:
        problem = describe(error, file)
    return f"{problem.rstrip('.')}. Fix the bug first: raftlab grade {file}"


def _with_checksum(content: bytes) -> bytes:
    return b"%b%b%08x -->\n" % (content, _CHECKSUM, zlib.crc32(content))


def _check_unchanged(path: Path, starts: tuple[bytes, ...]) -> None:
    """Raise SettingsError if the file may contain a student's answers. Sheets from version 0.2.0 have no checksum."""
    found = path.read_bytes()
    if not found.startswith(starts):
        raise SettingsError(f"{path} already exists and was not written by this command. Rename it.")
    content, has_checksum, _ = found.partition(_CHECKSUM)
    if has_checksum and found != _with_checksum(content):
        raise SettingsError(f"{path} already exists and has been edited. Rename or delete it.")


def draw(file: Path, seed: int = 0) -> Iterator[QuizQuestion]:
    """Generate the questions. The same file and seed always produce the same questions."""
    has_lines = file.suffix.lower() == ".py"
    new_raft: Any = _load_class(file) if has_lines else load(file)
    make_raft = factory(new_raft)
    random = Random(f"{seed} {zlib.crc32(file.read_bytes())}")
    for question in random.sample(SHEET, QUESTIONS - has_lines):
        yield question(QuestionRun.start(random, make_raft))
    if has_lines:
        yield CodeLine(QuestionRun.start(random, factory(new_raft.with_record(watched=True))), file)


def _load_class(file: Path) -> Any:
    """Load a Python class whose servers share no variables. A process for each would be slow: answers replay runs."""
    if file.is_file():  # otherwise, the host reports the problem
        extend_import_path(file)
    return InProcessHost(file).program
