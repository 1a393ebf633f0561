"""The points of one submission, by lesson."""

from collections.abc import Iterable, Sequence

import msgspec

from raftlab.learning.lessons.explain import Result
from raftlab.learning.lessons.grade import Lesson


class LessonMarks(msgspec.Struct, frozen=True, kw_only=True):
    """The points of one lesson."""

    lesson: int
    title: str
    points: int
    possible: int
    failed: tuple[str, ...]  # names of the scenarios


def marks_of(results: Iterable[Result], lessons: Sequence[Lesson], only: str = "") -> list[LessonMarks]:
    """Count the points. A scenario without a result has none."""
    results = list(results)
    marks = []
    for lesson in lessons:
        left_out = {each.scenario for each in results if each.lesson == lesson.number and each.not_applicable}
        names = [scenario.name for scenario in lesson.scenarios(only=only) if scenario.name not in left_out]
        passed = {each.scenario for each in results if each.lesson == lesson.number and not each.failure}
        failed = tuple(name for name in names if name not in passed)
        points = len(names) - len(failed)
        marks.append(
            LessonMarks(lesson=lesson.number, title=lesson.title, points=points, possible=len(names), failed=failed)
        )
    return marks


def total(marks: Iterable[LessonMarks]) -> tuple[int, int]:
    """The points, and the possible ones."""
    marks = list(marks)
    return sum(each.points for each in marks), sum(each.possible for each in marks)
