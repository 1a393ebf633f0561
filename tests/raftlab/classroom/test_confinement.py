"""A submission in a class cannot change the teacher's files, and loses no points for that without a review."""

import csv
import shutil
import sys
import tempfile
from pathlib import Path

import msgspec
import pytest

from raftlab.classroom import grading, landlock
from raftlab.classroom.class_table import grade_class
from raftlab.classroom.exports import Submission
from raftlab.classroom.refused_writes import refused_write
from raftlab.learning.lessons.explain import Failure, ScenarioResult
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.scenarios.election import start_election
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.runtime.languages import TEMPLATES
from tests.raftlab.learning.rafts import mit
from tests.raftlab.learning.rafts.mistakes import SOLUTION

# On Linux, these tests fail rather than skip if the kernel has no Landlock.
needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="only Linux has Landlock")

SHORT = msgspec.structs.replace(LESSONS[0], functions=(start_election,))
TRIES_EVERY_WRITE = """
import contextlib, os, shutil, tempfile
for folder in (DATA, ".", "..", os.path.expanduser("~"), tempfile.gettempdir()):
    with contextlib.suppress(OSError if folder == DATA else ()):
        os.makedirs(folder + "/new/inner")
        open(folder + "/new/inner/file", "w").close()
        shutil.rmtree(folder + "/new")
for change in (os.remove, lambda file: open(file, "w").write("x")):
    with contextlib.suppress(OSError):
        change(DATA + "/marks.txt")
open(os.devnull, "w").close()
"""
if landlock.version() >= 3:
    TRIES_EVERY_WRITE += 'with contextlib.suppress(OSError): os.truncate(DATA + "/marks.txt", 0)'


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("class").mkdir()


def graded_class():
    """The rows by submission, and what the teacher is told."""
    reports = []
    grade_class(Path("class"), Path("marks.csv"), Course([SHORT]), "", reports.append)
    rows = csv.DictReader(Path("marks.csv").read_text("utf-8-sig").splitlines())
    return {row["submission"]: row for row in rows}, " ".join(reports)


@needs_linux
@pytest.mark.slow
def test_submission_writes_only_to_its_own_folders(tmp_path):
    data = tmp_path / "data"
    data.mkdir()
    (data / "marks.txt").write_text("kept")
    solution = f"{SOLUTION.read_text()}\nDATA = {str(data)!r}\n"
    line = "        if message.term > self.current_term:\n"
    Path("class/ana.py").write_text(solution + TRIES_EVERY_WRITE, encoding="utf-8")
    Path("class/ben.py").write_text(
        solution.replace(line, f"        open(DATA + '/debug.log', 'a')\n{line}", 1), encoding="utf-8"
    )

    rows, said = graded_class()

    assert {file.name: file.read_text() for file in data.iterdir()} == {"marks.txt": "kept"}
    assert (rows["ana.py"]["points"], rows["ana.py"]["first problem"]) == (str(SHORT.points), "")
    assert rows["ben.py"]["first problem"].startswith("Review:")
    assert "write only to its own folders" in rows["ben.py"]["first problem"]
    assert "Landlock" not in said


@needs_linux
@pytest.mark.nightly
@pytest.mark.parametrize(
    "suffix",
    [
        pytest.param(suffix, marks=getattr(pytest.mark, marker))
        for suffix, marker in ((".go", "go"), (".java", "java"), (".rs", "rust"), (".ts", "typescript"))
    ],
)
def test_confined_compiler_builds_the_template(suffix):
    shutil.copy(TEMPLATES / f"my_raft{suffix}", "class")

    rows, _ = graded_class()

    assert [row["points"] for row in rows.values()] == ["0"]


@needs_linux
@pytest.mark.go
@pytest.mark.nightly
def test_confined_go_fills_a_cache_that_does_not_exist_yet(tmp_path, monkeypatch):
    monkeypatch.setenv("GOCACHE", str(tmp_path / "new" / "cache"))
    mit.write(Path("class/ana"), mit.sources())

    rows, _ = graded_class()

    assert rows["ana"]["points"] == rows["ana"]["possible"]
    assert list(Path("new/cache").glob("*/*"))


def test_teacher_is_told_once_if_writes_cannot_be_confined(monkeypatch):
    monkeypatch.setattr(landlock, "version", lambda: 0)
    for name in ("ana", "ben"):
        Path("class", name).mkdir()

    assert graded_class()[1].count("Landlock") == 1


def test_relative_paths_stay_in_the_copy_without_landlock(tmp_path, monkeypatch):
    folders = [tmp_path / "a", tmp_path / "a/b", tmp_path / "a/b/tmp"]
    for folder in folders:
        (folder / "logs").mkdir(parents=True)
    monkeypatch.setattr(tempfile, "tempdir", str(folders[-1]))
    file = Path("my_raft.py")
    file.write_text(
        "import shutil\nfor up in 1, 2, 3: shutil.rmtree('../' * up + 'logs', True)\nraise SystemExit('ran')",
        encoding="utf-8",
    )

    graded = grading.grade(Submission(name="ana", files=[(file.name, file)], entry="ana"), [SHORT], "")

    assert "ran" in graded.problem
    assert [[path.name for path in folder.glob("logs")] for folder in folders] == [["logs"]] * 3
    assert [path.name for path in folders[-1].iterdir()] == ["logs"]


def result(problem="", printed=""):
    failure = Failure(problem=problem, rule="", hint="") if problem else None
    return ScenarioResult(lesson=1, scenario="OneVote", failure=failure, printed=[printed])


@pytest.mark.parametrize(
    ("outcome", "source", "is_reviewed"),
    [
        (result("PermissionError: [Errno 13] Permission denied: 'x'"), "", True),
        (result("java.nio.file.AccessDeniedException: x"), "", True),
        (result("It exited.", printed="open x: permission denied"), "", True),
        (result("It exited."), 'if _, err := os.Create("/tmp/raft.log"); err != nil { os.Exit(1) }', True),
        (result(), 'os.Create("/tmp/raft.log")', False),
        (result("It voted twice."), 'open("/dev/null"); post("/vote"); join("a", "/"); half = "a"/2', False),
    ],
    ids=["Python", "Java", "printed", "silent", "no points lost", "no path"],
)
def test_lost_points_are_reviewed_if_a_write_may_have_been_refused(outcome, source, is_reviewed):
    Path("raft.go").write_text(source, encoding="utf-8")

    assert bool(refused_write([outcome], "", [Path("raft.go")])) == is_reviewed
