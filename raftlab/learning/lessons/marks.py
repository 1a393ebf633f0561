"""The points of one submission, by lesson. The terminal, the table, the platforms and the web page all count here."""

import math
from collections.abc import Iterable, Sequence

import msgspec

from raftlab.learning.lessons.explain import Result
from raftlab.learning.lessons.grade import Lesson
from raftlab.texts import Text

UNSAFE_DIVISOR = 3  # a program that breaks a safety rule of a lesson keeps a third of its points there


class LessonMarks(msgspec.Struct, frozen=True, kw_only=True):
    """The points of one lesson."""

    lesson: int
    title: str
    points: int
    possible: int  # without the scenarios that are not applicable
    failed: tuple[str, ...]  # names of the scenarios
    attempted: bool = True
    unsafe: bool = False

    @property
    def remark(self) -> str:
        """Why the points are not the number of passed scenarios, or ""."""
        if not self.possible:
            return Text("not applicable")
        if not self.attempted:
            return Text("not attempted")
        return Text("breaks a safety rule, so a third of the points count") if self.unsafe else ""


def marks_of(results: Iterable[Result], lessons: Sequence[Lesson], only: str = "") -> list[LessonMarks]:
    """Count the points. A scenario without a result has none."""
    results = list(results)
    return [_count([each for each in results if each.lesson == lesson.number], lesson, only) for lesson in lessons]


def _count(results: Sequence[Result], lesson: Lesson, only: str) -> LessonMarks:
    left_out = {each.scenario for each in results if each.not_applicable}
    names = [scenario.name for scenario in lesson.scenarios(only=only) if scenario.name not in left_out]
    failures = [each.failure for each in results if each.failure]
    attempted, unsafe = all(each.attempted for each in failures), any(each.unsafe for each in failures)
    passed = {each.scenario for each in results if attempted and not each.failure}
    failed = tuple(name for name in names if name not in passed)
    return LessonMarks(
        lesson=lesson.number,
        title=lesson.title,
        points=math.ceil((len(names) - len(failed)) / (UNSAFE_DIVISOR if unsafe else 1)),
        possible=len(names),
        failed=failed,
        attempted=attempted,
        unsafe=unsafe and attempted,
    )


def total(marks: Iterable[LessonMarks]) -> tuple[int, int]:
    """The points, and the possible ones."""
    marks = list(marks)
    return sum(each.points for each in marks), sum(each.possible for each in marks)
