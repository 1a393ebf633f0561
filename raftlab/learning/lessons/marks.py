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
    not_run: tuple[str, ...] = ()  # names of the scenarios for which the program's RPCs were unreadable
    why_not_run: str = ""  # for the first of them

    @property
    def warning(self) -> str:
        """Why scenarios that have not failed earn no points, and what to do about it; or ""."""
        if not self.not_run:
            return ""
        return Text(
            "Scenarios that could not run earn no points ({0} in lesson {1}). {2} "
            "Make the RPCs work as in Figure 2, with its field names, or ask the teacher to review the mark.",
            len(self.not_run),
            self.lesson,
            self.why_not_run,
        )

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
    left_out = {each.scenario for each in results if each.not_applicable and not each.unreadable}
    names = [scenario.name for scenario in lesson.scenarios(only=only) if scenario.name not in left_out]
    failures = [each.failure for each in results if each.failure]
    attempted, unsafe = all(each.attempted for each in failures), any(each.unsafe for each in failures)
    not_failed = {each.scenario for each in results if attempted and not each.failure}
    failed = tuple(name for name in names if name not in not_failed)
    not_run = {each.scenario: each.not_applicable for each in results if attempted and each.unreadable}
    return LessonMarks(
        lesson=lesson.number,
        title=lesson.title,
        points=math.ceil((len(names) - len(failed) - len(not_run)) / (UNSAFE_DIVISOR if unsafe else 1)),
        possible=len(names),
        failed=failed,
        attempted=attempted,
        unsafe=unsafe and attempted,
        not_run=tuple(not_run),
        why_not_run=next(iter(not_run.values()), ""),
    )


def total(marks: Iterable[LessonMarks]) -> tuple[int, int]:
    """The points, and the possible ones."""
    marks = list(marks)
    return sum(each.points for each in marks), sum(each.possible for each in marks)
