"""The HTML summary written next to the grade table: the most common mistakes and the grades."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from raftlab.classroom.mark_table import BROKEN, NAME, Row, column, printable
from raftlab.learning.lessons.grade import Lesson
from raftlab.learning.lessons.marks import marks_of
from raftlab.learning.lessons.syllabus import Course, rounded
from raftlab.verdict.report.page import fill

TEMPLATE = Path(__file__).with_name("class_page.html")
RULES_MAX = 10


def render(export: Path, rows: Sequence[Row], course: Course) -> str:
    mistakes = [each for lesson in course.lessons for each in _mistakes(lesson, rows)]
    shares = course.shares(marks_of([], course.lessons))
    return fill(
        TEMPLATE,
        title=printable(export.resolve().name),
        lessons=[
            (column(lesson), lesson.points, rounded(share))
            for lesson, (_, share) in zip(course.lessons, shares, strict=True)
        ],
        rows=[{**row, NAME: row[NAME].removeprefix("'")} for row in rows],
        mistakes=sorted(mistakes, key=lambda each: -each[0])[:RULES_MAX],
    )


def _mistakes(lesson: Lesson, rows: Sequence[Row]) -> Iterator[tuple[int, int, str, str]]:
    """For each violated rule, yield the number of violations and attempts, and the scenario's name and rule."""
    prefix = f"{lesson.number}."
    attempted = [row for row in rows if row[column(lesson)] not in ("", "0") or f" {prefix}" in f" {row[BROKEN]}"]
    for scenario in lesson.scenarios():
        count = sum(prefix + scenario.name in row[BROKEN].split() for row in attempted)
        if count and not scenario.seed:
            yield count, len(attempted), prefix + scenario.name, scenario.rule
