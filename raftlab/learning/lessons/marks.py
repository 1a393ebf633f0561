"""Scoring by lesson, shared by the terminal, the grade table, the grading platforms and the web page."""

import math
from collections.abc import Iterable, Iterator, Sequence

import msgspec

from raftlab.base.texts import Text
from raftlab.learning.lessons.explain import ScenarioResult
from raftlab.learning.lessons.grade import Lesson

UNSAFE_DIVISOR = 3  # violating one of a lesson's safety rules leaves a third of its points


class LessonMarks(msgspec.Struct, frozen=True, kw_only=True):
    """The score for one lesson."""

    lesson: int
    title: str
    points: int
    possible: int  # excluding the scenarios that are not applicable
    failed: tuple[str, ...]  # names of the scenarios
    attempted: bool = True
    unsafe: bool = False
    not_run: tuple[str, ...] = ()  # scenarios that apply, but could not run
    why_not_run: str = ""  # the reason for the first of them
    stalls: bool = False  # whether it fails all of the lesson's `basics`
    excused: tuple[str, ...] = ()  # scenarios that this program's design rules out
    incomplete: tuple[str, ...] = ()  # scenarios that passed without running all their cases
    why_incomplete: str = ""  # the reason for the first of them

    @property
    def warning(self) -> str:
        """Why a teacher should review this score, or ""."""
        joined = ""
        for warning in self._warnings():
            joined = Text(t"{joined} {warning}") if joined else warning
        return joined

    def _warnings(self) -> Iterator[str]:
        if self.not_run:
            yield Text(
                t"Scenarios that could not run earn no points ({len(self.not_run)} in lesson {self.lesson}). "
                t"{self.why_not_run} If they still do not run, ask your teacher to review the grade."
            )
        if self.excused:
            yield Text(
                t"These scenarios of lesson {self.lesson} do not apply to this solution's design, "
                t"so they are excluded from the maximum and their rules are unchecked: {', '.join(self.excused)}."
            )
        if self.incomplete:
            yield Text(
                t"These scenarios of lesson {self.lesson} earned their points, but some of their cases could not run: "
                t"{', '.join(self.incomplete)}. {self.why_incomplete}"
            )

    @property
    def remark(self) -> str:
        """Why the score differs from the number of passed scenarios, or ""."""
        if not self.possible:
            return Text("not applicable")
        if not self.attempted:
            return Text("not attempted")
        if self.stalls and not self.unsafe:
            return Text("fails even in a cluster without faults, so only a third of the points count")
        return Text("violates a safety rule, so only a third of the points count") if self.unsafe else ""


def marks_of(results: Iterable[ScenarioResult], lessons: Sequence[Lesson], only: str = "") -> list[LessonMarks]:
    """Count the points. A scenario without a result earns none."""
    results = list(results)
    return [_count([each for each in results if each.lesson == lesson.number], lesson, only) for lesson in lessons]


def _count(results: Sequence[ScenarioResult], lesson: Lesson, only: str) -> LessonMarks:
    left_out = {each.scenario for each in results if each.not_applicable and not each.unreadable}
    names = [scenario.name for scenario in lesson.scenarios(only=only) if scenario.name not in left_out]

    failures = [each.failure for each in results if each.failure]
    attempted = all(each.attempted for each in failures)
    unsafe = any(each.unsafe for each in failures)

    not_failed = {each.scenario for each in results if attempted and not each.failure}
    failed = tuple(name for name in names if name not in not_failed)
    not_run = {each.scenario: each.not_applicable for each in results if attempted and each.unreadable}
    incomplete = {each.scenario: each.incomplete for each in results if attempted and each.incomplete}

    with_failure = {each.scenario for each in results if each.failure}
    stalls = attempted and bool(lesson.basics) and with_failure.issuperset(lesson.basics)
    passed = len(names) - len(failed) - len(not_run)
    divisor = UNSAFE_DIVISOR if unsafe or stalls else 1

    return LessonMarks(
        lesson=lesson.number,
        title=lesson.title,
        points=math.ceil(passed / divisor),
        possible=len(names),
        failed=failed,
        attempted=attempted,
        unsafe=unsafe and attempted,
        stalls=stalls,
        excused=tuple(each.scenario for each in results if attempted and each.excused),
        not_run=tuple(not_run),
        why_not_run=next(iter(not_run.values()), ""),
        incomplete=tuple(incomplete),
        why_incomplete=next(iter(incomplete.values()), ""),
    )


def total(marks: Iterable[LessonMarks]) -> tuple[int, int]:
    """Return the points earned and the points possible."""
    marks = list(marks)
    return sum(each.points for each in marks), sum(each.possible for each in marks)
