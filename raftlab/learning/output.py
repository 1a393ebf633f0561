"""Text and JSON output for `raftlab grade`."""

import shlex
import textwrap
from collections.abc import Sequence
from pathlib import Path

import click
import msgspec

from raftlab.learning.lessons.explain import Failure, Result
from raftlab.learning.lessons.grade import SEEDS, SERVICE_LESSON
from raftlab.learning.lessons.marks import LessonMarks, total
from raftlab.learning.lessons.syllabus import Course
from raftlab.texts import Text
from raftlab.texts import for_terminal as say

WIDTH = 80
TITLE_WIDTH = 10
NAMES_MAX = 4
PASSED, FAILED = Text("passed"), Text("FAILED")


class TextOutput:
    """Prints results as they arrive: all up to the first failure, then each further failed rule, then the score."""

    def __init__(self, course: Course, hint: bool, secret: str, only: str) -> None:
        self._course = course
        self._lessons = {lesson.number: lesson for lesson in course.lessons}
        self._hint, self._secret, self._only = hint, secret, only
        self._lesson = 0
        self._random_runs = 0  # passed so far in this lesson
        self._failed: set[str] = set()  # the rules and exceptions explained so far
        self._left_out = (0, "")  # the lesson and the reason of the last scenario that was not applicable

    def show(self, result: Result, file: Path) -> None:
        """Print one line, and the explanation of the first failure."""
        if self._failed:
            failure = result.failure
            if failure and failure.attempted and (failure.rule or failure.problem) not in self._failed:
                self._failed.add(failure.rule or failure.problem)
                click.echo()
                _print_line(FAILED, result.scenario)
                _summarize(failure, file)
            return
        lesson = self._lessons[result.lesson]
        if result.lesson != self._lesson:
            self._lesson, self._random_runs = result.lesson, 0
            click.secho(
                "\n" + say(Text("Lesson {number}: {title}", number=lesson.number, title=lesson.title)), bold=True
            )
        if self._only:  # first, so that a long output does not push the result off the screen
            show_printed(result.printed)
            result = msgspec.structs.replace(result, printed=[])
        if result.failure:
            self._failed.add(result.failure.rule or result.failure.problem)
            _print_line(FAILED, f"{result.scenario}\n")
            _explain(result.failure, result, file, self._hint, self._secret)
            if not self._only:
                click.echo("\n" + say(Text("Computing the score …")))
            return
        if result.not_applicable:
            self._show_left_out(result)
        elif self._only or not result.scenario.startswith("Random"):
            _print_line(PASSED, result.scenario)
        else:
            self._random_runs += 1
            if self._random_runs == SEEDS:
                _print_line(PASSED, say(Text("{0} runs with random faults", SEEDS)))

    def _show_left_out(self, result: Result) -> None:
        """Print a reason only once if it applies to several scenarios."""
        before, self._left_out = self._left_out, (result.lesson, result.not_applicable)
        title = Text("not run") if result.unreadable else Text("N/A")
        if before != self._left_out:
            _paragraph(title, f"{result.scenario}: {say(result.not_applicable)}", width=7)
        elif not result.scenario.startswith("Random"):
            _paragraph(title, result.scenario, width=7)

    def end(self, marks: Sequence[LessonMarks], results: Sequence[Result]) -> None:  # noqa: ARG002 - for JSON
        """Print one line per lesson with its first failed scenarios, and then the total."""
        if self._only:
            return
        if self._failed:
            click.echo()
        for each in marks if self._failed else ():
            brief, explained = ("", each.remark) if each.unsafe or each.stalls else (each.remark, "")
            count = say(Text("{0} of {1}", f"{each.points:>3}", f"{each.possible:<2}"))
            click.echo(f"  {each.lesson}  {say(each.title):<35}{count}  {say(brief)}".rstrip())
            names = ", ".join(each.failed[:NAMES_MAX])
            if len(each.failed) > NAMES_MAX:
                names += ", …"
            for remark in (explained, Text("failed: {0}", names) if names and each.attempted else ""):
                for line in _wrap(say(remark), WIDTH - 7):
                    click.echo(f"       {line}")
        for warning in filter(None, (each.warning for each in marks)):
            click.echo("\n".join(["", *_wrap(say(warning), WIDTH)]))
        points, possible = total(marks)
        click.echo("\n" + say(Text("{points} of {possible} points", points=points, possible=possible)))
        if self._course.mark(marks) != (points, possible):
            click.echo(say(Text("Grade: {0} of {1}", *self._course.mark(marks))))


class JsonOutput:
    """Prints one object at the end."""

    def __init__(self, submission: Path, course: Course) -> None:
        self._submission, self._course = submission, course

    def show(self, result: Result, file: Path) -> None:
        """Print nothing yet."""

    def end(self, marks: Sequence[LessonMarks], results: Sequence[Result]) -> None:
        shown = _as_released(results) if list(self._course.lessons) == [SERVICE_LESSON] else results
        points, possible = total(marks)
        mark, maximum = self._course.mark(marks)
        report = {
            "file": str(self._submission),
            "points": points,
            "possible": possible,
            "mark": mark,
            "maximum": maximum,
            "lessons": marks,
            "results": shown,
        }
        click.echo(msgspec.json.format(msgspec.json.encode(report, enc_hook=str)).decode())


Output = TextOutput | JsonOutput


def _as_released(results: Sequence[Result]) -> list[dict[str, object]]:
    """All lesson 8 results, with the failure fields also at the top level, as in version 0.2.0."""
    rules = {each.name: Failure(problem="", rule=each.rule, hint=each.hint) for each in SERVICE_LESSON.scenarios()}
    as_dict = msgspec.structs.asdict
    return [{**as_dict(each.failure or rules[each.scenario]), **as_dict(each)} for each in results]


def _print_line(outcome: str, scenario: str) -> None:
    click.echo(f"  {click.style(say(outcome).ljust(6), fg='green' if outcome is PASSED else 'red')}  {scenario}")


def _summarize(failure: Failure, file: Path) -> None:
    if failure.rule:
        _paragraph(Text("Rule"), say(failure.rule))
    _paragraph(Text("Problem"), say(failure.problem))
    if failure.line:
        called = "".join("\n" + say(Text("called from {0}", caller)) for caller in failure.callers)
        _paragraph(Text("Noticed in"), f"{failure.file or file}:{failure.line}\n  {failure.code}{called}")


def _explain(failure: Failure, result: Result, file: Path, hint: bool, secret: str) -> None:
    _summarize(failure, file)
    if failure.events:
        _paragraph(Text("Events"), "\n".join(map(say, failure.events)))
    show_printed(result.printed)
    show_page(failure.page)
    if hint:
        _paragraph(Text("Hint"), say(failure.hint))
    if secret:
        return
    command = f"raftlab grade {shlex.quote(str(file))} --lesson {result.lesson} --only {result.scenario}"
    command += " --hint" if failure.hint and not hint else ""
    click.echo(f"  {click.style(say(Text('Repeat')).ljust(TITLE_WIDTH), bold=True)} {_continued(command)}")


def show_printed(lines: Sequence[str]) -> None:
    """Print the output of the student's class, if there is any."""
    _paragraph(Text("Printed"), "\n".join(lines))


def show_page(page: str) -> None:
    """Print the path of a run's report, if there is one."""
    _paragraph(Text("Whole run"), page)


def _paragraph(title: str, text: str, width: int = TITLE_WIDTH) -> None:
    """Print a title and its text with a hanging indent."""
    lines = [wrapped for line in text.splitlines() for wrapped in _wrap(line, WIDTH - width - 3)]
    for number, line in enumerate(lines):
        click.echo(f"  {click.style((say(title) if number == 0 else '').ljust(width), bold=True)} {line}")


def _wrap(line: str, width: int) -> list[str]:
    indent = " " * (len(line) - len(line.lstrip()) + 2)
    return textwrap.wrap(line, width, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False)


def _continued(command: str) -> str:
    """Split a long command across two lines with a shell line continuation."""
    indent = " " * (TITLE_WIDTH + 3)
    first, option, rest = command.rpartition(" --lesson")
    return command if len(indent + command) <= WIDTH else f"{first} \\\n{indent} {option}{rest}"
