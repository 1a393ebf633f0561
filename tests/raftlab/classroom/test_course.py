"""A teacher's course: its file selects lessons, weights and the maximum, and everything else follows it."""

import csv
import json
import multiprocessing
import re
import signal
import time
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.classroom.course import course
from raftlab.classroom.course_file import NAME, read_course
from raftlab.classroom.similarity import runs_of, similar
from raftlab.classroom.workers import in_order
from raftlab.cli.grade import grade
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.marks import LessonMarks
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.new import TEMPLATE, new
from tests.raftlab.learning.rafts.mistakes import SOLUTION
from tests.raftlab.learning.rafts.submissions import ELECTIONS, FIGURE_2, SOURCES
from tests.support.sampling import nightly
from tests.support.waiting import wait_until

EMPTY = TEMPLATE.read_text(encoding="utf-8")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LC_ALL", "C.UTF-8")


def write(name, text):
    Path(name).write_text(text, encoding="utf-8")
    return Path(name)


def read(name):
    return Path(name).read_text(encoding="utf-8-sig")


def run(command, *arguments, code=0):
    done = CliRunner().invoke(command, arguments)
    assert done.exit_code == code, (done.output, done.exception)
    return done.output


@pytest.mark.parametrize("lessons", ["1-3", "[1, 2, 3]", "1, 2 - 3", "[3, 1-2]", "\n  - 1-2\n  - 3"])
def test_lessons_can_be_written_in_several_ways(lessons):
    assert read_course(write(NAME, f"lessons: {lessons}")).lessons == LESSONS[:3]


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("lessons: 1-9", ":1: lessons: expected lessons from 1 to 8"),
        ("lessons: []", ":1: lessons: expected lessons from 1 to 8"),
        ("lessons: 1-2\nweights: {1: 4}", ":2: weights: expected a number for each lesson"),
        ("lessons: 1\nweights: {1: -4}", ":2: weights: expected a number for each lesson"),
        ("lessons: 1\nweights: {1: 40%}", ":2: weights: expected a number for each lesson"),
        ("maximum: 0", ":1: maximum: expected a number greater than 0"),
        ("maximum: .nan", ":1: maximum: expected a number greater than 0"),
        ("maximum: 10,00", ":1: maximum: expected a number such as 10 or 7.5"),
        ("language: fr", ":1: language: expected en or es"),
        ("max: 10", ":1: unknown field max"),
    ],
)
def test_mistake_in_the_course_file_is_named(text, problem):
    with pytest.raises(SettingsError) as raised:
        read_course(write(NAME, text))
    assert problem in str(raised.value)


@pytest.mark.parametrize(
    ("weights", "maximum", "second", "mark"),
    [
        ({}, None, 19, (27, 35)),
        ({}, 10, 19, (7.71, 10)),
        ({1: 4, 2: 6}, None, 19, (8, 10)),
        ({1: 3, 2: 1}, 20, 19, (12.5, 20)),
        ({1: 4, 2: 6}, None, 0, (5, 10)),  # lesson 2 is not applicable
    ],
)
def test_mark_follows_weights_and_maximum(weights, maximum, second, mark):
    marks = [
        LessonMarks(lesson=1, title="", points=8, possible=16, failed=()),
        LessonMarks(lesson=2, title="", points=second, possible=second, failed=()),
    ]
    assert Course(LESSONS[:2], weights, maximum).mark(marks) == mark


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [["--lesson", "2", "--lesson", "1"], nightly(["--lesson", "1-2"]), nightly(["--lesson", "1,2"])],
    ids=" ".join,
)
def test_several_lessons_can_be_chosen(options):
    write("my_raft.py", EMPTY)
    assert [each["lesson"] for each in json.loads(run(grade, "my_raft.py", "--json", *options, code=1))["lessons"]] == [
        1,
        2,
    ]
    run(grade, "my_raft.py", "--table", "marks.csv", *options)
    assert "possible,1. Leader election,2. Log replication,computed points" in read("marks.csv")


def test_files_of_the_course_follow_its_file():
    run(course, "new", ".", "--package", "raft-zmq", "--lesson", "1-2", "--maximum", "10")
    assert "| 19 | 5.43 |" in read("TASK.md")
    write("TASK.md", read("TASK.md") + "Due on Friday.\n")
    write(NAME, "lessons: [1, 3]\nweights: {1: 1, 3: 3}\nmaximum: 20\n")
    run(course, "new", ".")
    for sheet in map(read, ("TASK.md", "TAREA.md")):
        assert ("| 16 | 5 |" in sheet, "| 10 | 15 |" in sheet, "| 19 |" in sheet) == (True, True, False)
    assert read("TASK.md").endswith("Due on Friday.\n")
    assert run(grade, "my_raft.py", code=1).endswith("0 of 26 points\nGrade: 0 of 20\n")
    for script in ("gradescope/run_autograder", "classroom50/autograder.py"):
        embedded = "{" + read(script).partition("{")[2].rpartition("}")[0] + "}"
        assert read_course(write("embedded.yaml", embedded)) == read_course(Path(NAME))
    run(grade, "my_raft.py", "--platform", "gradescope", "--course", "embedded.yaml")
    assert [test["max_score"] for test in json.loads(read("results.json"))["tests"]] == [5, 15]


def linked_files(page):
    return {(page.parent / target).resolve() for target in re.findall(r"\]\((?!https:)([^)#]+)", read(page))}


@pytest.mark.parametrize(("handout", "rule"), [("TASK.md", "joint consensus"), ("TAREA.md", "consenso conjunto")])
def test_handout_leads_to_the_guide_and_the_protocol(handout, rule):
    run(course, "new", ".", "--package", "raft-zmq")

    (guide,) = linked_files(Path(handout))

    assert rule in " ".join(read(guide).split())
    assert "json-protocol.md" in {file.name for file in linked_files(guide)}
    assert [file for page in Path().rglob("*.md") for file in linked_files(page) if not file.exists()] == []


def test_update_brings_the_guide_of_this_version():
    old_part = f"<!-- begin: from {NAME} -->\nOld rules\n<!-- end: from {NAME} -->\nAsk in the forum.\n"
    write(NAME, "lessons: 1")
    write("TASK.md", old_part)
    Path("guide").mkdir()  # the teacher's own
    assert "Also hand out guide" in run(course, "new", ".", "--package", "raft-zmq")
    (guide,) = linked_files(Path("TASK.md"))
    current = read(guide)

    write(guide, old_part)
    assert "Also hand out" not in run(course, "new", ".", "--package", "raft-zmq")

    assert read(guide) == f"{current}Ask in the forum.\n"


@pytest.mark.parametrize("existing", [["guide"], ["guide", NAME], ["gradescope"]])
def test_file_in_the_place_of_a_folder_is_named_before_any_change(existing):
    for name in existing:
        write(name, "lessons: 1")

    done = CliRunner().invoke(course, ["new", ".", "--package", "raft-zmq"])

    assert f"these names: {existing[0]}." in str(done.exception)
    assert {file.name for file in Path().iterdir()} == set(existing)


@pytest.mark.parametrize(("file", "is_class"), [("my_raft.py", False), ("ana/my_raft.py", True)])
def test_only_a_folder_of_submissions_gets_the_advice_for_teachers(file, is_class):
    Path(file).parent.mkdir(exist_ok=True)
    write(file, f"{EMPTY}\ndef (")

    error = str(CliRunner().invoke(grade, ["."]).exception)

    assert "SyntaxError" in error
    assert ("--table" in error) == is_class


def test_missing_service_gets_no_advice_for_teachers():
    write("my_raft.py", EMPTY)

    error = str(CliRunner().invoke(grade, [".", "--lesson", "1", "--lesson", "8"]).exception)

    assert "the method apply" in error
    assert "--table" not in error


@pytest.mark.parametrize(("locale", "title"), [("fr_FR.UTF-8", "# Write your"), ("es_ES.UTF-8", "# Escriba su")])
def test_new_template_names_the_guide(monkeypatch, locale, title):
    monkeypatch.setenv("LC_ALL", locale)
    monkeypatch.delenv("LANGUAGE", raising=False)

    (guide,) = re.findall(r"(?m)^  (.+\.md)$", run(new, "my_raft.go"))

    assert read(guide).startswith(title)


def test_new_template_prefers_the_guide_of_the_course():
    run(course, "new", ".", "--package", "raft-zmq")
    assert "\n  guide/learn/write-your-own.md\n" in run(new, "my_raft.go")


@pytest.mark.slow
def test_student_cannot_choose_the_course_on_a_platform():
    write(NAME, "lessons: 1")
    write("my_raft.py", EMPTY)
    run(grade, ".", "--platform", "gradescope")
    assert len(json.loads(read("results.json"))["tests"]) == len(LESSONS)


def test_course_with_a_raft_and_a_service():
    Path("class/ana").mkdir(parents=True)
    write("class/ana/my_raft.py", "def on_message(): (")
    write("class/ana/my_service.py", read(SOLUTION.with_name("my_service.py")))
    write(NAME, "lessons: [1, 8]\nweights: {1: 7, 8: 3}")
    run(grade, "class", "--table", "marks.csv")
    (row,) = csv.DictReader(read("marks.csv").splitlines())
    assert (row["points"], row["possible"], row["similar to"]) == ("", "10", "the public example (100%)")
    assert row["first problem"].startswith("Review: Not graded. The scenarios that ran earn 3.")
    assert "SyntaxError" in row["automated feedback"]


@pytest.mark.nightly
@pytest.mark.timeout(600)
def test_two_lessons_from_moodle_and_back():
    write(NAME, "lessons: 1-2\nweights: {1: 4, 2: 6}\nlanguage: es\n")
    work = {"Ana": SOURCES["elections in milliseconds"], "Ben": EMPTY, "Cem": "def on_message(): ("}
    header = "Identificador,Nombre completo,Calificación,Calificación máxima,Comentarios de retroalimentación\n"
    write("Notas.csv", header + "".join(f'Participante{n},{name},,"10,00",\n' for n, name in enumerate(work, 1)))
    with zipfile.ZipFile("moodle.zip", "w") as export:
        for number, (name, text) in enumerate(work.items(), 1):
            export.writestr(f"{name}_{number}_assignsubmission_file/my_raft.py", text)
    for jobs in "12":
        output = run(grade, "moodle.zip", "--table", f"marks{jobs}.csv", "--secret", "s", "--jobs", jobs)
        assert max(map(len, output.splitlines())) <= 80
    assert read("marks1.csv") == read("marks2.csv")
    assert "16 points, worth 4" in read("marks2.html")
    run(course, "grades", "marks2.csv", "Notas.csv", "Calificación")
    _, ana, ben, cem = csv.reader(read("Notas-filled.csv").splitlines())
    assert [ana[2], ben[2], cem[2]] == ["3.75", "0", ""]
    assert "Lección 1 (Elección del líder): 15 de 16 puntos. Falló StartElection." in ana[-1]
    assert "0 de 16 puntos; no intentada." in ben[-1]
    assert "Cem/my_raft.py, línea 1: SyntaxError" in read("marks2.csv")


def test_copies_are_pointed_out():
    renamed = read(SOLUTION).replace("next_index", "siguiente").replace('"""', '"""Mi ', 1).replace("  # ", "  # otro ")
    sources = {
        "Ana": FIGURE_2,
        "Ben": FIGURE_2.replace("peer", "other").replace("\n\n", "\n\n# mine\n"),
        "Cem": renamed,
        "Dora": read(SOLUTION).partition("    # -- linearizable reads")[0],
        "Eva": EMPTY,
        "Finn": EMPTY,
    }
    found = similar([(name, runs_of(write("my_raft.py", text))) for name, text in sources.items()])
    assert found == ["Ben (100%)", "Ana (100%)", "the public example (100%)", "the public example (100%)", "", ""]
    assert similar([("Gil", runs_of(write("my_raft.py", ELECTIONS)))]) == [""]


def test_killed_worker_is_reported():
    with pytest.raises(SettingsError, match="A grading process was killed"):
        list(in_order(signal.raise_signal, [signal.SIGKILL] * 2, jobs=2))


def test_interruption_does_not_wait_for_the_workers():
    outcomes = in_order(time.sleep, [0, 3600, 3600, 3600], jobs=2)
    assert next(outcomes) is None
    outcomes.close()
    wait_until(lambda: not multiprocessing.active_children(), "the end of the workers")
