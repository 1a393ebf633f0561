"""The course file, in which a teacher selects the lessons, their weights and the maximum grade."""

from pathlib import Path
from typing import Annotated, Any

import msgspec

from raftlab.base.described_file import read_file
from raftlab.base.texts import LANGUAGES, language_of_terminal
from raftlab.learning.lessons.syllabus import Course, rounded, select

NAME = "raft-course.yaml"
MARK_MAX = 1_000_000


class CourseFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The fields of the file."""

    lessons: Annotated[int | str | list[int | str], msgspec.Meta(description="lessons such as 1-4 or [1, 3]")] = "1-7"
    weights: Any = None  # `__post_init__` gives better error messages than msgspec
    maximum: Annotated[
        float | None, msgspec.Meta(description=f"a number such as 10 or 7.5, greater than 0 and at most {MARK_MAX}")
    ] = None
    language: Annotated[str | None, msgspec.Meta(description=" or ".join(LANGUAGES))] = None

    def __post_init__(self) -> None:
        self.course()

    def course(self) -> Course:
        """Validate the fields, and build the course from them.

        Raises ValueError with a message that starts with the invalid field's name.
        """
        try:
            lessons = select(self.lessons if isinstance(self.lessons, list) else [self.lessons])
        except ValueError as error:
            raise ValueError(f"lessons: {error}") from None
        if self.maximum is not None and not 0 < self.maximum <= MARK_MAX:
            raise ValueError(
                f"maximum: expected a number greater than 0 and at most {MARK_MAX}, found {self.maximum:g}."
            )
        language = (self.language or language_of_terminal()).lower()
        if language not in LANGUAGES:
            raise ValueError(f"language: expected {' or '.join(LANGUAGES)}, found {self.language}.")
        weights = _weights(self.weights, [lesson.number for lesson in lessons])
        return Course(lessons, weights, self.maximum, language)


def _weights(given: Any, numbers: list[int]) -> dict[int, float]:
    if given is None:
        return {}
    try:
        weights = msgspec.convert(given, dict[int, float], strict=False)
    except msgspec.ValidationError:
        weights = {}
    values = weights.values()
    if sorted(weights) != numbers or not any(values) or not all(0 <= each <= MARK_MAX for each in values):
        example = dict.fromkeys(numbers, 1)
        raise ValueError(f"weights: expected a number for each lesson in the course, such as {example}; found {given}.")
    return weights


def read_course(file: Path | None) -> Course:
    """Read a course file. Without one, the course has lessons 1 to 7. Raises SettingsError."""
    found: CourseFile = (
        read_file(file, CourseFile, {"": CourseFile}, "raftlab course new example/") if file else CourseFile()
    )
    return found.course()


def course_in(folder: Path) -> Path | None:
    """The course file in this folder, if there is one."""
    return folder / NAME if (folder / NAME).exists() else None


def as_line(course: Course) -> str:
    """The course as one line of JSON, which is also YAML."""
    lessons = [lesson.number for lesson in course.lessons]
    return msgspec.json.encode(CourseFile([*lessons], course.weights or None, course.maximum, course.language)).decode()


def as_file(course: Course) -> str:
    """A course file for a teacher to edit, with the default weights as a comment."""
    weights = {lesson.number: lesson.points for lesson in course.lessons}
    maximum = f"maximum: {rounded(course.maximum)}" if course.maximum else "# maximum: 10"
    return (
        "# After editing, update the handout and autograders with: raftlab course new .\n"
        f"lessons: {list(weights)}\n"
        f"# weights: {weights}\n"
        f"{maximum}  # maximum grade (default: the sum of the weights)\n"
        f"language: {course.language}  # of the feedback in tables and on platforms: {' or '.join(LANGUAGES)}\n"
    )
