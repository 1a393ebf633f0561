"""The lessons of a course, and how their points are converted to a grade."""

import re
from collections.abc import Iterable, Sequence

import msgspec

from raftlab.learning.lessons.grade import ALL_LESSONS, LESSONS, Lesson
from raftlab.learning.lessons.marks import LessonMarks

RANGE = re.compile(r"([0-9]{1,3})(?:[-\N{EN DASH}]([0-9]{1,3}))?")


class Course(msgspec.Struct, frozen=True):
    """Without weights and a maximum, the grade is the sum of the points."""

    lessons: Sequence[Lesson] = LESSONS
    weights: dict[int, float] = {}  # by lesson number, for all lessons or none (default: possible points)
    maximum: float | None = None  # the default is the sum of the weights
    language: str = "en"  # feedback language

    def shares(self, marks: Sequence[LessonMarks]) -> list[tuple[float, float]]:
        """Each lesson's earned and possible share of the grade. Lessons that are not applicable get no share."""
        weights = [self.weights.get(each.lesson, each.possible) if each.possible else 0 for each in marks]
        factor = (self.maximum or sum(self.weights.values()) or sum(weights)) / (sum(weights) or 1)
        return [
            (factor * weight * each.points / (each.possible or 1), factor * weight)
            for each, weight in zip(marks, weights, strict=True)
        ]

    def mark(self, marks: Sequence[LessonMarks]) -> tuple[float, float]:
        """The grade and its maximum."""
        shares = self.shares(marks)
        return rounded(sum(earned for earned, _ in shares)), rounded(sum(possible for _, possible in shares))


def rounded(mark: float) -> float:
    """Round to two decimals. Whole numbers become `int`, so they print without a decimal point."""
    mark = round(mark, 2)
    return int(mark) if mark == int(mark) else mark


def select(ranges: Iterable[object]) -> tuple[Lesson, ...]:
    """Parse ranges such as 2, "1-4" or "1,3" into lessons, in lesson order. Raises ValueError."""
    numbers: set[int] = set()
    text = ",".join(map(str, ranges))
    for part in re.split(r"[,\s]+", re.sub(r"\s*([-\N{EN DASH}])\s*", r"\1", text).strip(", ")):
        found = RANGE.fullmatch(part)
        first, last = (int(found[1]), int(found[2] or found[1])) if found else (0, 0)
        if not 1 <= first <= last <= len(ALL_LESSONS):
            raise ValueError(f"expected lessons from 1 to {len(ALL_LESSONS)}, such as 2, 1-4 or 1,3; found {part!r}.")
        numbers.update(range(first, last + 1))
    return tuple(lesson for lesson in ALL_LESSONS if lesson.number in numbers)
