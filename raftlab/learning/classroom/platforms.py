"""Result files of grading platforms.

Gradescope: https://gradescope-autograders.readthedocs.io/en/latest/specs/
Classroom 50: https://github.com/foundation50/classroom50/wiki/Advanced-Autograding
"""

import os
import subprocess
from collections.abc import Callable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.learning.lessons.marks import LessonMarks, total


def write_result(platform: str, marks: Sequence[LessonMarks], explanation: str) -> Path:
    """Write the file that this platform reads to the present folder."""
    name, convert = PLATFORMS[platform]
    Path(name).write_bytes(msgspec.json.format(msgspec.json.encode(convert(marks, explanation))))
    return Path(name)


def _gradescope(marks: Sequence[LessonMarks], explanation: str) -> dict[str, Any]:
    return {
        "output": explanation,
        "tests": [
            {
                "number": str(each.lesson),
                "name": each.title,
                "score": each.points,
                "max_score": each.possible,
                "status": "passed" if each.points == each.possible else "failed",
                "output": f"Failed: {', '.join(each.failed)}" if each.failed else "",
            }
            for each in marks
        ],
    }


def _classroom50(marks: Sequence[LessonMarks], _explanation: str) -> dict[str, Any]:
    """The runner of Classroom 50 sets the variables."""
    points, possible = total(marks)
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
                "output": ", ".join(each.failed),
            }
            for each in marks
        ],
    }


def _committed_at() -> str:
    """When the submission was committed, which is the same in each run."""
    command = ["git", "show", "--no-patch", "--format=%cd", "--date=format-local:%Y-%m-%dT%H:%M:%SZ", "HEAD"]
    try:
        done = subprocess.run(command, capture_output=True, text=True, env={**os.environ, "TZ": "UTC"})
    except OSError:
        return ""
    return done.stdout.strip()


def _variable(name: str) -> str:
    value = os.environ.get(name, "")
    if not value:
        raise SettingsError(f"The environment variable {name} is missing. The runner of Classroom 50 sets it.")
    return value


PLATFORMS: dict[str, tuple[str, Callable[[Sequence[LessonMarks], str], dict[str, Any]]]] = {
    "gradescope": ("results.json", _gradescope),
    "classroom50": ("result.json", _classroom50),
}
