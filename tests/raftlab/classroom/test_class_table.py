"""The table of a class: a teacher edits it in any spreadsheet program, and no submission spoils it for the others."""

import csv
import io
import shutil
import signal
import time
from unittest.mock import patch

import msgspec
import openpyxl
import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.classroom import class_table, grading
from raftlab.classroom.class_table import grade_class
from raftlab.cli.grade import grade
from raftlab.learning.lessons.explain import Failure, ScenarioResult
from raftlab.learning.lessons.grade import LESSONS
from raftlab.learning.lessons.scenarios.election import start_election
from raftlab.learning.lessons.syllabus import Course
from raftlab.learning.new import TEMPLATE
from raftlab.learning.runtime.languages import built
from tests.raftlab.learning.rafts.mistakes import SOLUTION
from tests.support.sampling import nightly

LESSON = LESSONS[0]
FULL = str(LESSON.points)
NAMES = ("00123456", "3-1", "=1+1", "José Núñez")


def in_this_process(function, items, _jobs):
    """Stands in for the workers, which would not see a test's patches."""
    yield from map(function, items)


class Class:
    """Submissions whose lessons take no time, and the table with their marks."""

    def __init__(self, folder):
        self.folder = folder / "class"
        self.table = folder / "marks.csv"
        self.course = Course([LESSON])
        self.graded = []
        self.reports = []

    def write(self, name, text="def on_message"):
        (self.folder / name).mkdir(parents=True, exist_ok=True)
        (self.folder / name / "my_raft.py").write_text(text)

    def run(self, file, _lessons, _secret):
        built(file)
        self.graded.append(file.read_text())
        yield from (ScenarioResult(lesson=1, scenario=each.name) for each in LESSON.scenarios())

    def grade(self, secret="", encoding=""):
        self.reports.clear()
        with patch.object(grading, "run", self.run), patch.object(class_table, "in_order", in_this_process):
            grade_class(self.folder, self.table, self.course, secret, self.reports.append, encoding=encoding)

    def rows(self, file=None, encoding="utf-8-sig", delimiter=","):
        text = (file or self.table).read_text(encoding)
        return list(csv.DictReader(io.StringIO(text), delimiter=delimiter))


@pytest.fixture
def school(tmp_path):
    school = Class(tmp_path)
    for name in NAMES:
        school.write(name)
    school.grade()
    return school


def test_names_are_texts(school):
    assert [row["submission"] for row in school.rows()] == ["00123456", "3-1", "'=1+1", "José Núñez"]
    assert {row["points"] for row in school.rows()} == {FULL}


def as_saved(cell):
    """What Excel makes of these names when it opens the file."""
    return {"00123456": "123456", "3-1": "03. Jan", "José Núñez": "José Núñez"}.get(cell, cell)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("delimiter", "encoding", "line_end", "title"),
    [
        (";", "utf-8-sig", "\r\n", ""),
        nightly(",", "utf-8", "\n", ""),
        nightly("\t", "utf-16", "\r\n", ""),
        nightly(";", "cp1252", "\r\n", "sep=;\r\n"),
        nightly(",", "mac_roman", "\n", "Raft course 2026,,\n,,\n"),
    ],
    ids=["Excel with semicolons", "Google", "Unicode text", "Excel in the code page of Windows", "Mac, with a title"],
)
def test_correction_survives_spreadsheets(delimiter, encoding, line_end, title, school):
    rows = [[as_saved(cell) for cell in row] for row in csv.reader(school.table.read_text("utf-8-sig").splitlines())]
    rows[0] = ["Submission", "POINTS ", *rows[0][2:], "note", ""]  # and a remark without a header
    rows[1] = [*rows[1], "señal", "late"]
    rows[1][1] = "28,5"
    output = io.StringIO()
    csv.writer(output, delimiter=delimiter, lineterminator=line_end).writerows(rows)
    school.table.write_bytes((title + output.getvalue()).encode(encoding))
    school.grade(encoding=encoding)
    assert len(school.graded) == len(NAMES), "all submissions are unchanged"
    text = school.table.read_bytes().decode(encoding)
    assert text.startswith(title)
    first, *others = list(csv.reader(io.StringIO(text.removeprefix(title)), delimiter=delimiter))[1:]
    assert [first[0], first[1], *first[-2:]] == ["00123456", "28,5", "señal", "late"]
    assert [row[0] for row in others] == ["3-1", "'=1+1", "José Núñez"]
    assert (line_end == "\r\n") == ("\r\n" in text)


def test_student_id_keeps_its_zeros(tmp_path):
    school = Class(tmp_path)
    school.write("Ana_0042_assignsubmission_file_")
    school.grade()
    school.table.write_text(school.table.read_text("utf-8-sig").replace("id\n", "ID\n").replace(",0042", ",42"))
    school.grade()
    assert [(row["ID"], len(row)) for row in school.rows(encoding="utf-8")] == [("0042", 11)]


@pytest.mark.slow
def test_excel_workbook_keeps_formulas(school):
    school.table = school.table.with_suffix(".xlsx")
    school.grade()
    book = openpyxl.load_workbook(school.table)
    sheet = book.active
    last = sheet.max_column + 1
    sheet.cell(1, last, "final")
    sheet.cell(2, last, "=B2*0.9")
    sheet.cell(2, 2, 28.5)
    sheet.cell(2, 2).font = openpyxl.styles.Font(bold=True)
    book.save(school.table)
    school.write("late")
    school.grade()
    sheet = openpyxl.load_workbook(school.table).active
    assert [sheet.cell(row, 1).value for row in range(2, 7)] == ["00123456", "3-1", "'=1+1", "José Núñez", "late"]
    assert [sheet.cell(2, 2).value, sheet.cell(3, 2).value, sheet.cell(2, last).value] == [
        28.5,
        LESSON.points,
        "=B2*0.9",
    ]
    assert sheet.cell(2, 2).font.bold


@pytest.mark.slow
def test_marks_are_found_in_any_sheet(school):
    """A workbook opens with the sheet that its teacher has seen last."""
    school.table = school.table.with_suffix(".xlsx")
    school.grade()
    book = openpyxl.load_workbook(school.table)
    book.active.cell(2, 2, 7)
    book.active = book.create_sheet("notes", 0)
    book.save(school.table)
    saved = school.table.read_bytes()
    school.grade()
    assert school.table.read_bytes() == saved, "another program would drop the values of formulas"
    school.write("late")
    school.grade()
    notes, marks = openpyxl.load_workbook(school.table)
    assert (notes.max_row, marks.max_row, marks.cell(2, 2).value) == (1, 6, 7)


def test_correction_stays_with_the_same_result(school):
    """For example after an update of the grader."""
    school.table.write_text(school.table.read_text("utf-8-sig").replace(f"3-1,{FULL}", "3-1,7"))
    school.grade(secret="other")
    assert len(school.graded) == 2 * len(NAMES)
    assert [row["points"] for row in school.rows()] == [FULL, "7", FULL, FULL]
    assert any(
        line.startswith("Your corrections were kept") and line.endswith(": 3-1 7 (computed: 16)")
        for line in school.reports
    )


@pytest.mark.slow
def test_new_compiler_gives_another_try(school, monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    (school.folder / "raft.go").write_text("package main; func main() {}")
    school.grade()
    assert "`go` is not on PATH" in school.rows()[-1]["first problem"]
    (tmp_path / "go").write_text('#!/bin/sh\n: > "$3"\n')
    (tmp_path / "go").chmod(0o755)
    school.grade()
    assert [row["points"] for row in school.rows()] == [FULL] * 5
    assert len(school.graded) == len(NAMES) + 1


def test_table_keeps_its_link_and_rights(school):
    shared = school.table.rename(school.table.with_name("shared.csv"))
    shared.chmod(0o600)
    school.table.symlink_to(shared)
    school.write("late")
    school.grade()
    assert (school.rows(shared)[-1]["submission"], shared.stat().st_mode & 0o777) == ("late", 0o600)


def test_other_page_is_kept(school):
    page = school.table.with_suffix(".html")
    page.write_text("<!doctype html>\n<title>My course</title>")
    with pytest.raises(SettingsError, match=r"marks\.html exists and is not a grade table's HTML summary"):
        school.grade()
    assert "My course" in page.read_text()


def test_remarks_follow_a_changed_submission(school):
    """Also if a spreadsheet has changed the name, or if its teacher did."""
    text = school.table.read_text("utf-8-sig").replace("3-1", "1-Mar").replace("José Núñez", "Pepe")
    lines = text.splitlines()
    school.table.write_text("\n".join(f"{line},{note}" for line, note in zip(lines, "nabcd", strict=True)))
    for name in NAMES:
        school.write(name, "def on_message(): pass")
    school.grade()
    assert [(row["submission"], row["n"]) for row in school.rows()] == [
        ("00123456", "a"),
        ("3-1", "b"),
        ("'=1+1", "c"),
        ("Pepe", "d"),
    ]
    earlier = school.table.with_name("marks-earlier.csv")
    assert [row["n"] for row in school.rows(earlier)] == list("abcd")


def test_released_table_keeps_its_corrections_and_remarks(school):
    """Its digests have no part for the student."""
    header = ",".join(["submission", "points", "possible", "1. Leader election", "first problem", "broken rules"])
    school.table.write_text(
        f"{header},digest,remark\n123456,2,16,2,,,c0c2f4b4b08b5007,kind\nJosé Núñez,12,16,16,,,1234567890123456,good\n"
        "Ana,40,,,,,,on paper\n"
    )
    school.grade()
    assert {(row["submission"], row["points"], row["remark"]) for row in school.rows()} == {
        ("00123456", FULL, "kind"),
        ("José Núñez", "12", "good"),
        ("Ana", "40", "on paper"),
        ("3-1", FULL, ""),
        ("'=1+1", FULL, ""),
    }
    earlier = school.table.with_name("marks-earlier.csv")
    assert [row["points"] for row in school.rows(earlier)] == ["2", "12"]
    assert [row["previous scale"] for row in school.rows()] == ["2 of 16", "12 of 16", "", "", ""]
    assert school.reports[-3].startswith("The scale has changed")
    assert school.reports[-1].endswith("José Núñez 12 (computed: 16)")
    assert "previous scale: 12 of 16" in school.table.with_suffix(".html").read_text()


def correct(school, name, old, new):
    text = school.table.read_text("utf-8-sig")
    assert f"{name},{old}," in text
    school.table.write_text(text.replace(f"{name},{old},", f"{name},{new},"))


def fail_one(file, *_):
    failure = Failure(problem="too slow", rule="§5.2", hint="", alone=True)
    yield ScenarioResult(lesson=1, scenario="NewerTerm", failure=failure)
    yield from (ScenarioResult(lesson=1, scenario=each.name) for each in list(LESSON.scenarios())[1:])


def test_correction_follows_a_new_maximum(school):
    correct(school, "3-1", FULL, "12")
    school.course, school.run = Course([LESSON], maximum=10), fail_one
    school.grade()
    first, second = school.rows()[:2]
    assert (first["points"], first["possible"], first["previous scale"]) == ("9.38", "10", "16 of 16")
    assert (second["points"], second["computed points"], second["previous scale"]) == ("7.5", "9.38", "12 of 16")
    assert any(line.startswith("The scale has changed") for line in school.reports)


@pytest.mark.parametrize("points", ["0", ""])
def test_correction_survives_other_work_and_is_flagged(points, school):
    correct(school, "3-1", FULL, points)
    school.write("3-1", "def on_message(): pass")
    school.run = fail_one

    for secret in ("", "", "other"):
        school.grade(secret)
        row = school.rows()[1]
        assert (row["points"], row["computed points"]) == (points, str(LESSON.points - 1))
        assert row["first problem"].startswith("Review: The student has submitted other work")
        assert any(": 3-1. The" in line for line in school.reports)


def missing_module(*_):
    raise SettingsError("Cannot import my_raft.py")


def crashes_everywhere(*_):
    yield ScenarioResult(lesson=1, scenario="NewerTerm", failure=Failure(problem="FileNotFoundError", rule="", hint=""))


def imports_late(*_):
    yield ScenarioResult(lesson=1, scenario="OneVote")
    yield ScenarioResult(
        lesson=1, scenario="NewerTerm", failure=Failure(problem="ModuleNotFoundError", rule="", hint="")
    )


@pytest.mark.parametrize("run", [missing_module, crashes_everywhere, imports_late])
def test_work_that_did_not_run_has_no_grade_and_runs_again(run, school):
    for name in ("waits", "zero"):
        school.write(name)
    school.run = run
    school.grade()
    assert [(row["points"], row["first problem"][:18]) for row in school.rows()[-2:]] == [
        ("", "Review: Not graded")
    ] * 2
    assert school.rows()[-1]["1. Leader election"] == ""
    assert "marks.csv: waits, zero." in school.reports[-1]

    correct(school, "zero", "", "0")
    del school.run
    school.grade()
    assert [(row["points"], row["computed points"]) for row in school.rows()[-2:]] == [(FULL, FULL), ("0", FULL)]
    assert "previous scale" not in school.rows()[0]


RAFT = "class Raft:\n    def on_message(self): self.node.send(1)\n"


@pytest.mark.parametrize(
    ("name", "text", "is_guess"),
    [
        ("my_raft (1).py", f"{RAFT}fixed = 1", True),
        ("my_raft.py.txt", f"{RAFT}fixed = 1", True),
        ("new/my_raft.py", f"{RAFT}fixed = 1", True),
        ("raft.go", "package main\nfunc main() {}", True),
        ("backup.py", f"import base\n{RAFT}\n".replace("\n", "\r\n"), False),
        ("base.py", RAFT, False),
        ("tests/fake.py", RAFT, False),
        ("template.py", TEMPLATE.read_text(), False),
    ],
    ids=lambda value: str(value)[:14],
)
def test_guess_between_edited_files_is_flagged(name, text, is_guess, tmp_path):
    school = Class(tmp_path)
    school.write("ana", f"import base\n{RAFT}")
    (school.folder / "ana" / name).parent.mkdir(exist_ok=True)
    (school.folder / "ana" / name).write_text(text)
    school.write("ben")

    school.grade()

    row = school.rows()[0]
    guess = f"my_raft.py was graded, but the submission also contains {name}"
    assert (row["first problem"].startswith(f"Review: {guess}"), guess in row["automated feedback"]) == (is_guess,) * 2


@pytest.mark.slow
def test_marks_have_the_decimal_sign_of_the_table(school):
    school.table.write_text("submission;points;digest\n")
    school.course, school.run = Course([LESSON], maximum=10), fail_one
    school.grade()
    assert {row["points"] for row in school.rows(delimiter=";")} == {"9,38"}
    school.table = school.table.with_suffix(".xlsx")
    school.grade()
    assert openpyxl.load_workbook(school.table).active.cell(2, 2).value == 9.38


@pytest.mark.slow
@pytest.mark.parametrize(("encoding", "comment"), [("cp1252", "solo mayúsculas"), nightly("cp932", "よくできました")])
def test_comment_in_a_code_page_stays(encoding, comment, tmp_path):
    """The code page lacks the new name, so the table becomes UTF-8 in the middle of the run."""
    school = Class(tmp_path)
    school.run = fail_one
    school.write("ana")
    school.grade("secret")
    header, row = school.table.read_text("utf-8-sig").splitlines()
    school.table.write_bytes(f"{header},remark\r\n{row},{comment}\r\n".encode(encoding))
    school.write("한")
    saved = school.table.read_bytes()
    with pytest.raises(SettingsError, match=r"csv:2: expected UTF-8 text, .* --encoding"):
        school.grade("secret")
    assert school.table.read_bytes() == saved

    school.grade("secret", encoding)
    assert (school.rows()[0]["remark"], school.rows()[0]["first problem"]) == (comment, "NewerTerm: §5.2")


def test_lesson_that_was_not_attempted_is_no_common_mistake(school):
    def run(file, *_):
        failure = Failure(problem="no reply", rule="§5.1", hint="", alone=True, attempted="begun" in file.read_text())
        yield ScenarioResult(lesson=1, scenario="NewerTerm", failure=failure)

    school.run = run
    school.write("3-1", "def on_message(): begun")
    school.grade("other")
    assert [row["broken rules"] for row in school.rows()] == ["", "1.NewerTerm", "", ""]
    assert school.rows()[0]["first problem"] == "Lessons not attempted: 1"
    assert "1 of 1</td><td>1.NewerTerm" in school.table.with_suffix(".html").read_text()


def test_edits_during_a_run_stay(school):
    """A teacher opens the table while the last submission is graded."""

    def run(file, *_):
        school.table.write_text(school.table.read_text("utf-8-sig").replace(f"3-1,{FULL}", "3-1,7"))
        return Class.run(school, file, *_)

    school.run = run
    school.write("new")
    school.grade()
    assert [row["points"] for row in school.rows()] == [FULL, "7", FULL, FULL, FULL]


@pytest.mark.slow
@pytest.mark.parametrize(
    "text", ["name;street\nAna;Calle 1\n", "submission,points,8. The service above Raft,digest\n", "\0\0\0\0"]
)
def test_other_table_is_kept(text, school):
    school.table.write_text(text)
    with pytest.raises(SettingsError, match=r"Choose another name|expected UTF-8 text"):
        school.grade()
    assert school.table.read_text() == text


@pytest.mark.slow
def test_two_submissions_of_a_student_have_two_rows(school):
    """The folder has the exports of two courses."""
    for course in "ab":
        name = f"{course}/Ana García_101_assignsubmission_file_"
        school.write(name, f"def on_message(): {course}")
    for name in NAMES:
        shutil.rmtree(school.folder / name)
    school.table.unlink()
    for _ in range(2):
        school.grade()
        assert [row["submission"] for row in school.rows()] == ["Ana García 101"] * 2
    assert len(school.graded) == len(NAMES) + 2


@pytest.mark.parametrize("lock", [".~lock.marks.csv#", "~$marks.csv"])
def test_open_table_is_not_replaced(lock, school):
    (school.table.parent / lock).touch()
    with pytest.raises(SettingsError, match=r"open in another program\. Close it"):
        school.grade()


@pytest.mark.slow
def test_table_opened_in_a_run_loses_nothing(school, monkeypatch):
    """Excel on Windows lets no other program write the file."""

    def refuse(file, content):
        if file == school.table:
            raise SettingsError(f"Cannot write {file}: Permission denied. Close it if it is open in Excel.")
        file.write_bytes(content)

    school.write("new")
    with monkeypatch.context() as locked:
        locked.setattr("raftlab.classroom.mark_table.write", refuse)
        with pytest.raises(SettingsError, match=r"marks-unsaved\.csv"):
            school.grade()
    graded = len(school.graded)
    school.grade()
    assert len(school.graded) == graded
    assert [row["submission"] for row in school.rows()][-1] == "new"
    assert not school.table.with_name("marks-unsaved.csv").exists()


def test_no_submission_stops_the_others(school, monkeypatch):
    monkeypatch.setattr(grading, "SUBMISSION_S_MAX", 60.0)

    def run(file, *_):
        text = file.read_text()
        yield ScenarioResult(lesson=1, scenario="OneVote")
        if "endless" in text:
            assert 0 < signal.getitimer(signal.ITIMER_REAL)[0] <= 60
            signal.setitimer(signal.ITIMER_REAL, 0.01)  # a short limit for all could also end the others
            time.sleep(100)
        if "broken" in text:
            raise RecursionError("maximum depth")
        yield ScenarioResult(lesson=1, scenario="NewerTerm", failure=Failure(problem="x", rule="§5.1", hint=""))

    school.run = run
    for name in ("broken", "endless", "last"):
        school.write(name, f"def on_message(): {name}")
    school.grade()
    rows = {row["submission"]: row for row in school.rows()}
    assert [rows[name]["points"] for name in ("broken", "endless", "last")] == ["", "", "1"]
    assert "RecursionError: maximum depth" in rows["broken"]["first problem"]
    assert "did not finish within" in rows["endless"]["first problem"]
    assert rows["last"]["first problem"] == "NewerTerm: x"


def test_later_clusters_break_no_further_rule(school):
    """They mostly fail because of an earlier mistake, and the page must not blame the rule that they test."""
    failures = {"OneVote": True, "NewerTerm": True, "InitialElection": False}  # whether a single server failed

    def run(*_):
        for name, alone in failures.items():
            failure = Failure(problem="votes twice", rule="§5.2", hint="", alone=alone)
            yield ScenarioResult(lesson=1, scenario=name, failure=failure)

    school.run = run
    school.grade(secret="other")
    assert {row["broken rules"] for row in school.rows()} == {"1.OneVote 1.NewerTerm"}
    assert {row["first problem"] for row in school.rows()} == {"OneVote: §5.2"}


@pytest.mark.slow
def test_whole_class_in_real_lessons(tmp_path, monkeypatch):
    # This scenario needs few servers, each of which is a new process.
    short = msgspec.structs.replace(LESSON, functions=(start_election,))
    monkeypatch.setattr("raftlab.learning.lessons.grade.SEEDS", 0)
    monkeypatch.setattr("raftlab.cli.grade.read_course", lambda _: Course([short]))
    monkeypatch.setattr(class_table, "in_order", in_this_process)
    solution = SOLUTION.read_text()
    files = {
        "Ana García_1_file_/src/raft (2).py": solution,
        "=1+1.py": "def (",
        "random.py": f"import random\n{solution}\nrandom.random()",
        "packed/homework.zip": "PK",
        "late.zip": "PK",
        "notes.txt": "",
        "pair/raft.py": f"from .terms import FIRST\n{solution}",
        "pair/terms.py": "FIRST = 0\n",
        "package/raft/raft.py": f"from raft import terms\n{solution}",
        "package/raft/terms.py": "from raft.more import FIRST\n",
        "package/raft/more.py": "FIRST = 0\n",
        "package/raft/__init__.py": "",
        "plain folder/lab/node.py": f"import lab.terms\n{solution}",
        "plain folder/lab/terms.py": "",
    }
    for name, text in files.items():
        (tmp_path / "class" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "class" / name).write_text(text)
    (tmp_path / "class" / "empty").mkdir()
    monkeypatch.chdir(tmp_path)
    shutil.make_archive("class", "zip", "class")
    packed = CliRunner().invoke(grade, ["class.zip", "--table", "packed.csv"])
    assert packed.output.count(f" {short.points} points ") == 5, packed.output
    first = CliRunner().invoke(grade, ["class", "--table", "marks.csv"])
    assert first.exit_code == 0, first.output
    table = tmp_path / "marks.csv"
    rows = {row["submission"]: row for row in csv.DictReader(table.read_text("utf-8-sig").splitlines())}
    assert {name: row["points"] for name, row in rows.items()} == {
        "'=1+1.py": "",
        "Ana García_1_file_": str(short.points),
        "empty": "",
        "late.zip": "",
        "package": str(short.points),
        "packed": "",
        "plain folder": str(short.points),
        "pair": str(short.points),
        "random.py": str(short.points),
    }
    assert "Cannot import =1+1.py, line 1: SyntaxError" in rows["'=1+1.py"]["first problem"]
    assert "found only homework.zip" in rows["packed"]["first problem"]
    assert "Cannot unpack late.zip" in rows["late.zip"]["first problem"]
    assert "not source files: notes.txt\n" in first.output
    assert f"{short.points} of {short.points}" in table.with_suffix(".html").read_text()

    content = table.read_text()
    table.write_text("\n".join(content.splitlines()[:3]) + "\n")  # as after an interruption
    second = CliRunner().invoke(grade, ["class", "--table", "marks.csv"])
    assert second.output.count("unchanged") == 1
    assert table.read_text() == content
