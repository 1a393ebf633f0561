"""Result files for grading platforms.

Gradescope: https://gradescope-autograders.readthedocs.io/en/latest/specs/
Classroom 50: https://github.com/foundation50/classroom50/wiki/Advanced-Autograding
"""

import os
import subprocess
from collections.abc import Callable, Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.base.texts import Text
from raftlab.classroom.feedback import advice, as_paragraph
from raftlab.learning.lessons.explain import ScenarioResult
from raftlab.learning.lessons.marks import LessonMarks
from raftlab.learning.lessons.syllabus import Course


class StudentReport(msgspec.Struct, frozen=True):
    """What a platform shows to a student."""

    course: Course
    marks: Sequence[LessonMarks]
    results: Sequence[ScenarioResult]
    summary: str

    def lessons(self) -> Iterator[tuple[LessonMarks, tuple[float, float], str]]:
        """Each applicable lesson, with its share of the grade and its feedback."""
        for each, share in zip(self.marks, self.course.shares(self.marks), strict=True):
            remark = Text(t"Lesson {each.lesson}: {each.remark}.") if each.remark else ""
            failed = Text(t"Failed: {', '.join(each.failed)}.") if each.failed and each.attempted else ""
            if each.possible:
                yield each, share, as_paragraph([remark, *advice(each, self.results), failed], self.course.language)


def write_result(platform: str, outcome: StudentReport) -> Path:
    """Write the file that this platform reads to the current directory."""
    name, convert = PLATFORMS[platform]
    Path(name).write_bytes(msgspec.json.format(msgspec.json.encode(convert(outcome))))
    return Path(name)


def _gradescope(outcome: StudentReport) -> dict[str, Any]:
    return {
        "output": outcome.summary,
        "tests": [
            {
                "number": str(each.lesson),
                "name": each.title,
                "score": round(earned, 4),
                "max_score": round(possible, 4),
                "status": "passed" if each.points == each.possible else "failed",
                "output": text,
            }
            for each, (earned, possible), text in outcome.lessons()
        ],
    }


def _classroom50(outcome: StudentReport) -> dict[str, Any]:
    """The result for Classroom 50, with details from the environment variables that its runner sets.

    The schema allows only integer scores, so tests report unweighted points.
    """
    points, possible = (int(each + 0.5) for each in outcome.course.mark(outcome.marks))
    graded_at = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    commit = _variable("COMMIT_URL")
    return {
        "schema": "classroom50/result/v1",
        "classroom": _variable("CLASSROOM"),
        "assignment": _variable("ASSIGNMENT"),
        "assignment_type": os.environ.get("ASSIGNMENT_TYPE") or "individual",
        "owner": os.environ.get("OWNER") or _variable("USERNAME"),
        "submission": _variable("SUBMISSION_TAG"),
        "commit": commit,
        "release": _variable("RELEASE_URL"),
        "review": os.environ.get("REVIEW_URL") or commit,
        "datetime": _committed_at() or graded_at,
        "graded_at": graded_at,
        "score": points,
        "max-score": possible,
        "tests": [
            {
                "test-name": f"{each.lesson}. {each.title}",
                "passed": each.points == each.possible,
                "score": each.points,
                "max-score": each.possible,
                "output": text,
            }
            for each, _, text in outcome.lessons()
        ],
    }


def _committed_at() -> str:
    """When the submission was committed, which is the same on every run."""
    command = ["git", "show", "--no-patch", "--format=%cd", "--date=format-local:%Y-%m-%dT%H:%M:%SZ", "HEAD"]
    try:
        done = subprocess.run(command, capture_output=True, text=True, env={**os.environ, "TZ": "UTC"})
    except OSError:
        return ""
    return done.stdout.strip()


def _variable(name: str) -> str:
    value = os.environ.get(name, "")
    if not value:
        raise SettingsError(f"The environment variable {name} is not set. The Classroom 50 runner normally sets it.")
    return value


PLATFORMS: dict[str, tuple[str, Callable[[StudentReport], dict[str, Any]]]] = {
    "gradescope": ("results.json", _gradescope),
    "classroom50": ("result.json", _classroom50),
}
