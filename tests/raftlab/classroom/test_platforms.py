"""The result files for grading platforms, checked against the fields that each platform documents.

Gradescope: https://gradescope-autograders.readthedocs.io/en/latest/specs/#output-format
Classroom 50: https://github.com/foundation50/classroom50/blob/main/schemas/result-v1.schema.json
"""

import re
import subprocess
import sys
from pathlib import Path
from typing import Annotated, Literal
from unittest.mock import Mock

import msgspec
import pytest
import yaml
from click.testing import CliRunner

from raftlab.classroom.course import course
from raftlab.cli.grade import grade
from raftlab.learning.lessons.grade import LESSONS
from tests.raftlab.learning.rafts.mistakes import SOLUTION

Text = Annotated[str, msgspec.Meta(min_length=1)]
Points = Annotated[int, msgspec.Meta(ge=0)]
Instant = Annotated[str, msgspec.Meta(pattern=r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")]
Visibility = Literal["hidden", "after_due_date", "after_published", "visible"]


class GradescopeTest(msgspec.Struct, forbid_unknown_fields=True):
    """One test. Gradescope ignores other fields, so a wrong name would go unnoticed there."""

    score: float
    max_score: float
    name: str
    number: str
    output: str
    status: Literal["passed", "failed"]
    visibility: Visibility = "visible"


class GradescopeResult(msgspec.Struct, forbid_unknown_fields=True):
    """results.json without `score`, so that the points of the tests count."""

    tests: list[GradescopeTest]
    output: str = ""
    visibility: Visibility = "visible"
    stdout_visibility: Visibility = "hidden"


class ClassroomTest(msgspec.Struct, rename="kebab"):
    """One test. It can have more fields."""

    test_name: Text
    passed: bool
    score: Points
    max_score: Points


class ClassroomResult(msgspec.Struct, forbid_unknown_fields=True):
    """result.json. The schema allows no other field."""

    schema: Literal["classroom50/result/v1"]
    classroom: Text
    assignment: Text
    assignment_type: Literal["individual", "group", "team"]
    owner: Text
    submission: Annotated[str, msgspec.Meta(pattern="^submit/")]
    commit: Text
    release: Text
    review: Text
    datetime: Instant
    score: Points
    max_score: Points = msgspec.field(name="max-score")
    tests: list[ClassroomTest]
    graded_at: Instant = ""


@pytest.fixture
def runner(tmp_path, monkeypatch):
    """The folder of a submission, with the variables that the runner of Classroom 50 sets."""
    commit = "https://github.com/school/raft-2026-raft-ana/commit/a1b2c3d"
    tag = "submit/2026-12-01T10-00-00Z-a1b2c3d"
    variables = {
        "CLASSROOM": "raft-2026",
        "ASSIGNMENT": "raft",
        "ASSIGNMENT_TYPE": "individual",
        "OWNER": "ana",
        "USERNAME": "ana",
        "SUBMISSION_TAG": tag,
        "COMMIT_URL": commit,
        "REVIEW_URL": commit,
        "RELEASE_URL": f"https://github.com/school/raft-2026-raft-ana/releases/tag/{tag}",
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(tmp_path)
    return tmp_path


FILES = {"gradescope": ("results.json", GradescopeResult), "classroom50": ("result.json", ClassroomResult)}


@pytest.mark.parametrize("platform", FILES)
@pytest.mark.parametrize("source", [SOLUTION.read_text(), "def (", "x = 1"], ids=["works", "no Python", "no Raft"])
def test_result_file_has_the_documented_fields(platform, source, runner):
    (runner / "my_raft.py").write_text(source)
    done = CliRunner().invoke(grade, [".", "--only", "StartElection", "--platform", platform])
    assert done.exit_code == 0, done.output
    name, kind = FILES[platform]
    result = msgspec.json.decode((runner / name).read_bytes(), type=kind)
    passed = source == SOLUTION.read_text()
    assert [(test.score, test.max_score) for test in result.tests] == [(passed, 1)]
    if platform == "classroom50":
        assert (result.score, result.max_score) == (passed, 1)
        assert result.tests[0].passed is passed
    elif not passed:
        assert "my_raft.py" in result.output


@pytest.mark.slow
def test_platform_grades_a_notebook(runner):
    cells = [{"cell_type": "code", "source": SOLUTION.read_text()}]
    (runner / "my_raft.ipynb").write_bytes(msgspec.json.encode({"cells": cells}))
    CliRunner().invoke(grade, [".", "--only", "StartElection", "--platform", "gradescope"])
    assert msgspec.json.decode((runner / "results.json").read_bytes(), type=GradescopeResult).tests[0].score == 1


def test_platform_names_the_file_of_the_student(runner):
    (runner / "my_raft.py").write_text(SOLUTION.read_text().replace("self.voted_for = candidate", "pass"))
    output = CliRunner().invoke(grade, [".", "--only", "OneVote", "--platform", "gradescope"]).output
    assert "raftlab grade my_raft.py --lesson 1" in output


def test_every_lesson_is_a_test(runner):
    (runner / "my_raft.py").write_text("def (")
    assert CliRunner().invoke(grade, [".", "--platform", "gradescope"]).exit_code == 0
    result = msgspec.json.decode((runner / "results.json").read_bytes(), type=GradescopeResult)
    assert [(test.score, test.max_score) for test in result.tests] == [(0, lesson.points) for lesson in LESSONS]


@pytest.fixture
def files(runner):
    """The files of a course."""
    assert CliRunner().invoke(course, ["new", "course", "--package", "raft-zmq"]).exit_code == 0
    return runner / "course"


def test_course_has_the_points_of_each_lesson(files):
    texts = {path.name: path.read_text() for path in files.rglob("*") if path.is_file()}
    assert not [name for name, text in texts.items() if re.search("@[A-Z]+@", text)]
    for method in ("on_read(read)", "on_snapshot(last)"):  # they are not in the template
        assert method in texts["TASK.md"]
        assert method in texts["TAREA.md"]
    for lesson in LESSONS:
        assert f"| {lesson.number}. {lesson.title} |" in texts["TASK.md"]
        assert texts["TAREA.md"].count(f"| {lesson.points} |") == texts["TASK.md"].count(f"| {lesson.points} |")


def test_course_in_a_repository_replaces_nothing(runner):
    """And its scripts run after a clone on Windows."""
    Path("README.md").write_text("Ours\n", encoding="utf-8")
    Path("LICENSE").touch()
    command = ["new", ".", "--package", "raft-zmq"]
    for _ in range(2):  # the second time, all files are there
        done = CliRunner().invoke(course, command)
        assert done.exit_code == 0, done.output
        assert "Start with COURSE.md" in done.output
    assert Path("README.md").read_text(encoding="utf-8") == "Ours\n"
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "core.autocrlf=true"]
    for arguments in (["init", "-q"], ["add", "."], ["commit", "-qm", "Add a course"], ["clone", "-q", ".", "clone"]):
        subprocess.run([*git, *arguments], check=True, capture_output=True)
    assert b"\r" in Path("clone", "TASK.md").read_bytes()
    assert b"\r" not in Path("clone", "gradescope", "run_autograder").read_bytes()
    Path("my_raft.py").write_text("x = 1\n", encoding="utf-8")
    assert CliRunner().invoke(course, command).exit_code == 0
    assert Path("my_raft.py").read_text(encoding="utf-8") == "x = 1\n"
    Path("raft-course.yaml").unlink()
    assert "already contains files with these names: my_raft.py" in str(CliRunner().invoke(course, command).exception)


@pytest.mark.parametrize(
    ("url", "is_found"), [("https://example.org/raft.git", True), ("file:///home/ana/raft", False)]
)
def test_course_names_no_path_of_its_teacher(url, is_found, runner, monkeypatch):
    source = msgspec.json.encode({"url": url, "vcs_info": {"vcs": "git", "commit_id": "a1b2"}}).decode()
    monkeypatch.setattr("raftlab.base.installed.distribution", lambda _: Mock(read_text=lambda _: source))
    done = CliRunner().invoke(course, ["new", "course"])
    assert (done.exit_code == 0) == is_found
    assert Path("course").exists() == is_found
    if not is_found:
        assert "--package" in str(done.exception)


@pytest.mark.slow
def test_autograder_of_classroom50_writes_the_result(files, runner):
    """The runner starts it in the checkout of the submission. pip finds the package installed."""
    (runner / "my_raft.py").write_text("def (")
    subprocess.run([sys.executable, files / "classroom50" / "autograder.py"], cwd=runner, check=True)
    assert msgspec.json.decode((runner / "result.json").read_bytes(), type=ClassroomResult).score == 0


@pytest.mark.slow
def test_workflow_of_github_grades_the_template(files):
    """Each step that runs a command, except for the installation."""
    workflow = yaml.safe_load((files / ".github" / "workflows" / "grade.yml").read_text())
    commands = [step["run"] for step in workflow["jobs"]["grade"]["steps"] if "run" in step]
    assert commands[0] == 'pip install "raft-zmq"'
    for command in commands[1:]:
        done = subprocess.run([sys.executable, "-m", *command.split()], cwd=files, capture_output=True, text=True)
        assert done.returncode == 1, done.stderr
        assert "FAILED" in done.stdout
