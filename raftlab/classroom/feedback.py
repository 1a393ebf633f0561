"""The feedback for a student: one paragraph with each lesson's score and first failure."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from raftlab.base.texts import Text, translate
from raftlab.learning.lessons.explain import HIDDEN, ScenarioResult
from raftlab.learning.lessons.marks import LessonMarks

TITLE = Text("Automated feedback:")
PART_CHARACTERS_MAX = 500  # the student's program controls the length of error messages


def feedback(
    marks: Sequence[LessonMarks], results: Sequence[ScenarioResult], notes: Sequence[str], language: str
) -> str:
    """Build the feedback. `notes` say which file was graded, or why grading did not finish."""
    parts = [TITLE, *notes]
    for each in marks if results else ():
        points = Text(t"Lesson {each.lesson} ({each.title}): {each.points} of {each.possible} points")
        parts += [Text(t"{points}; {each.remark}.") if each.remark else Text(t"{points}.")]
        parts += advice(each, results)
    return as_paragraph(parts, language)


def advice(marks: LessonMarks, results: Sequence[ScenarioResult]) -> Iterator[str]:
    """Describe the first safety violation in an attempted lesson, or otherwise its first failure."""
    yield marks.warning
    failed = [(each.scenario, each.failure) for each in results if each.lesson == marks.lesson and each.failure]
    if not failed or not marks.attempted:
        return
    scenario, failure = max(failed, key=lambda each: each[1].unsafe)
    yield Text(t"{scenario} failed.")
    yield failure.rule
    if failure.problem != HIDDEN:
        yield failure.problem
    if failure.line:
        line = f"{failure.line} ({Path(failure.file).name})" if failure.file else failure.line
        yield Text(t"Noticed in line {line}: `{failure.code}`.")
    if failure.hint:
        yield Text(t"Hint: {failure.hint}")


def as_paragraph(parts: Sequence[str], language: str) -> str:
    return " ".join(" ".join(translate(part, language).split())[:PART_CHARACTERS_MAX] for part in parts if part)
