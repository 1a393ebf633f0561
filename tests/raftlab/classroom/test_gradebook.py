"""The points of a class go back to the platform, in the file that it exports for grades."""

import os
import re
import zipfile

import openpyxl
import pytest
from click.testing import CliRunner

from raft_zmq.errors import SettingsError
from raftlab.classroom.course import course
from raftlab.classroom.gradebook import fill
from tests.raftlab.classroom.archives import zipped

MARKS = "submission,points,possible,digest,id\n"
MOODLE = """Identifier,"Full name",Status,Grade,"Maximum Grade"
"Participant 48213","Ana García",Submitted,,83.00
"Participant 213","Ben Li",Submitted,,83.00
"Participant 48215","Cem Ak","No submission",,83.00
"""
# Moodle appends the number to the string `hiddenuser` of its language pack, which ends in a space in English.
GERMAN_MOODLE = """ID,"Vollständiger Name",Status,Bewertung,Bestwertung
Teilnehmer/in48213,"Ana García","Zur Bewertung abgegeben",,"10,00"
Teilnehmer/in213,"Ben Li","Zur Bewertung abgegeben",,"10,00"
"""
GROUPS = """Identifier,"Full name",Status,Group,Grade
"Participant 7",Ana,Submitted,R&D_2,
"Participant 8",Ben,Submitted,Team A,
"Participant 9",Cem,Submitted,Team A,
"""
CANVAS = """Student,ID,SIS User ID,SIS Login ID,Section,Homework (12),Raft (13),Current Score
,,,,,Manual Posting,,
    Points Possible,,,,,60,83,(read only)
"García, Ana",55,00123,ana1,A,56,,90
"Li, Ben",56,00124,ben55,A,55,,55
"""
BLACKBOARD = """"Last Name","First Name","Username","Raft [Total Pts: 83 Score] |12345"
"García","Ana","0042","Needs Grading"
"Li","Ben","li_b",""
"""


def copied(folder, marks, file, column, *options):
    (folder / "marks.csv").write_text(MARKS + marks, encoding="utf-8")
    (folder / "Grades.csv").write_text(file, encoding="utf-8")
    command = ["grades", str(folder / "marks.csv"), str(folder / "Grades.csv"), column, *options]
    done = CliRunner().invoke(course, command)
    if done.exception:
        raise done.exception
    assert (folder / "Grades.csv").read_text(encoding="utf-8-sig") == file
    return (folder / "Grades-filled.csv").read_text(encoding="utf-8-sig").splitlines(), " ".join(done.output.split())


@pytest.mark.parametrize(("of_marks", "of_gradebook"), [("cp1250", "utf-8"), ("utf-8-sig", "cp1250")])
def test_encoding_applies_only_to_the_table_that_is_not_utf_8(of_marks, of_gradebook, tmp_path):
    (tmp_path / "marks.csv").write_text(f"{MARKS}Łucja,80,83,x,\n", encoding=of_marks)
    (tmp_path / "Grades.csv").write_text("Name,Grade\nŁucja,\n", encoding=of_gradebook)
    command = ["grades", str(tmp_path / "marks.csv"), str(tmp_path / "Grades.csv"), "Grade", "--maximum=83"]

    assert "--encoding" in str(CliRunner().invoke(course, command).exception)
    assert "found 'excel'" in CliRunner().invoke(course, [*command, "--encoding", "excel"]).output
    assert not (tmp_path / "Grades-filled.csv").exists()

    CliRunner().invoke(course, [*command, "--encoding", "cp1250"])
    assert (tmp_path / "Grades-filled.csv").read_text(encoding=of_gradebook) == "Name,Grade\nŁucja,80\n"


# `marks` has the columns of MARKS: "Ana,80,83,x,55" gives 80 of 83 points to the student with the ID 55.
# `rows` has the end of each row of the filled file. To provoke a wrong match, the ID 213 is also the end of 48213, and
# the IDs 55 and 56 also occur as points.
@pytest.mark.parametrize(
    ("marks", "file", "column", "rows"),
    [
        (
            'García Ana,80,83,x,48213\nLi Ben,"28,5",83,x,213\n',
            MOODLE,
            "grade",
            ["Submitted,80,83.00", "Submitted,28.5,83.00", "No submission,,83.00"],
        ),
        (
            "garciaana,80,83,x,55\nliben,7,83,x,56\n",
            CANVAS,
            "Raft",
            [",,", ",60,83,(read only)", "56,80,90", "55,7,55"],
        ),
        ("Ana García,80,83,x,42\nBen Li,7,83,x,li_b\n", BLACKBOARD, "Raft", ["0042,80", "li_b,7"]),
        ('"Ana, Ben",80,83,x,"0042, li_b"\n', BLACKBOARD, "Raft", ["0042,80", "li_b,80"]),  # a group
        ("li_b,7,83,x,\n", BLACKBOARD, "Raft", ["0042,Needs Grading", "li_b,7"]),  # a folder with this name
        ("Team A,80,83,x,7\nRD 2,5,83,x,8\n", f"{GROUPS}\n", "Grade", ["R&D_2,5", "Team A,80", "Team A,80", ",,"]),
        ("Ana,80,83,x,55\n", "Name,ID,Quiz,Raft\nAna,55,3,\nBen,56,55,\nCem,57,55,\n", "Raft", ["3,80", "55,", "55,"]),
        ("Ana,80,83,x,55\nBen,7,83,x,56\n", "Name,Quiz,Raft\nAna,3,\nBen,55,\n", "Raft", ["3,80", "55,7"]),
        ("ana-g,80,83,x,s12\nben-l,7,83,x,s13\n", "ID,Raft\ns12,\ns13,\n", "Raft", ["s12,80", "s13,7"]),
        ("Li,80,83,x,s12\n", "ID,Room,Name,Raft\ns12,1,Li,\ns13,1,Li,\n", "Raft", ["Li,80", "Li,"]),
        (
            "Ana,80,83,x,7\nBen,7,83,x,8\nCem,5,83,x,9\n",
            GROUPS.replace("Team A", "Ben"),
            "Grade",
            ["R&D_2,80", "Ben,7", "Ben,5"],
        ),
        ("Team A,80,83,x,1\nB,5,83,x,7\nC,6,83,x,8\n", GROUPS, "Grade", ["R&D_2,", "Team A,80", "Team A,80"]),
    ],
    ids=[
        "Moodle",
        "Canvas",
        "Blackboard",
        "group",
        "folder",
        "numbers of groups",
        "points that look like an ID",
        "such points, and no IDs",
        "IDs that look like participants",
        "such IDs, and one name twice",
        "group with the name of a student",
        "few of the groups",
    ],
)
def test_points_get_into_the_file_of_a_platform(marks, file, column, rows, tmp_path):
    lines, _ = copied(tmp_path, marks, file, column, "--maximum=83")
    assert [line.endswith(row) for line, row in zip(lines[1:], rows, strict=True)] == [True] * len(rows), lines


@pytest.mark.parametrize(("ours", "theirs"), [("101", "101.0"), ("101", "101,00"), ("101.0", "101")])
def test_id_that_a_spreadsheet_has_changed_is_named(ours, theirs, tmp_path):
    with pytest.raises(SettingsError, match=f"If {theirs} is the ID {ours}, a spreadsheet"):
        copied(tmp_path, f"Ana,80,83,x,{ours}\n", f'ID,Raft\n"{theirs}",\n', "Raft")


def test_points_with_decimals_are_not_taken_for_ids(tmp_path):
    lines, _ = copied(tmp_path, "ana-g,80,83,x,55\n", "Quiz,ID,Raft\n3.00,55,\n55.00,56,\n", "Raft", "--maximum=83")
    assert lines[1:] == ["3.00,55,80", "55.00,56,"]


def test_students_without_one_result_are_named(tmp_path):
    marks = "Ana,80,83,x,0042\nAna,7,83,x,0042\nBen,7,83,x,li_b\nEva,7,83,x,eva\n"
    lines, output = copied(tmp_path, marks, BLACKBOARD, "Raft")
    assert [line.rpartition(",")[2] for line in lines[1:]] == ["Needs Grading", "7"]
    assert "0042 has several submissions with different grades." in output
    assert "Grades.csv: Eva " in output


def test_students_who_submitted_but_get_no_grade_are_named(tmp_path):
    _, without_row = copied(tmp_path, "García Ana,80,83,x,48213\n", MOODLE, "Grade")
    _, without_points = copied(tmp_path, "garciaana,80,83,x,55\nliben,,83,x,56\n", CANVAS, "Raft")

    assert re.search(r"but not graded in \S+: Ben Li 1 of 3", without_row)
    assert re.search(r"without points in \S+: liben\. .* 1 of 2", without_points)


def test_only_numbers_are_points(tmp_path):
    lines, output = copied(tmp_path, "Ana,80 (late),83,x,0042\nBen,7,83,x,li_b\n", BLACKBOARD, "Raft")
    assert [line.rpartition(",")[2] for line in lines[1:]] == ["Needs Grading", "7"]
    assert "Ana has '80 (late)' points, which is not a number." in output
    assert "1 of 2 students" in output


def test_formula_gives_its_value(tmp_path):
    """A spreadsheet program saves the value beside the formula."""
    book = openpyxl.Workbook()
    for row in (["submission", "points", "id"], ["Ana", "=80/2", "0042"], ["Ben", "=7*2", "li_b"]):
        book.active.append(row)
    book.save(tmp_path / "new.xlsx")
    with zipfile.ZipFile(tmp_path / "new.xlsx") as new:
        parts = {
            name: re.sub(rb"80/2</f><v ?(/|></v)>", b"80/2</f><v>40</v>", new.read(name)) for name in new.namelist()
        }
    (tmp_path / "marks.xlsx").write_bytes(zipped(parts))
    (tmp_path / "gc.xls").write_text(BLACKBOARD.replace(",", "\t"), encoding="utf-16")  # the default of Blackboard
    filled, problems = fill(tmp_path / "marks.xlsx", tmp_path / "gc.xls", "Raft")
    assert [line.split("\t")[-1] for line in filled.read_text(encoding="utf-16").splitlines()[1:]] == ["40", ""]
    assert "Ben has '=7*2' points" in problems[0]


def test_corrections_in_another_format_are_named(tmp_path):
    """Spreadsheet programs recommend their own one."""
    (tmp_path / "marks.ods").touch()
    os.utime(tmp_path / "marks.ods", (4e9, 4e9))
    assert "marks.ods is newer than" in copied(tmp_path, "Ben,7,83,x,li_b\n", BLACKBOARD, "Raft")[1]


def test_first_name_of_two_students_gets_no_points(tmp_path):
    lines, output = copied(tmp_path, "Ana,80,83,x,\nBen,7,83,x,\n", f"{BLACKBOARD}Ruiz,Ana,ruiz,\n", "Raft")
    assert [line.rpartition(",")[2] for line in lines[1:]] == ["Needs Grading", "7", ""]
    assert "Ana appears in several rows of" in output


@pytest.mark.parametrize(
    ("marks", "column", "problem"),
    [
        ("Ana,7,83,x,55\n", "Lab", r"expected one column 'Lab', found 0\. Columns: Student, ID"),
        ("Ana,7,83,x,eva\n", "Raft", r"lists none of the students in .*marks\.csv"),
        ("", "Raft", r"marks\.csv does not exist or is empty"),
    ],
)
def test_unusable_request_changes_nothing(marks, column, problem, tmp_path):
    with pytest.raises(SettingsError, match=problem):
        copied(tmp_path, marks, CANVAS, column)
    assert len(list(tmp_path.iterdir())) == 2


@pytest.mark.parametrize(
    ("file", "column", "line"),
    [
        (MOODLE.replace("83.00", '"10,00"'), "Grade", ',8.31,"10,00"'),
        (GERMAN_MOODLE, "Bewertung", ',8.31,"10,00"'),
        (GERMAN_MOODLE.replace("Teilnehmer/in", "Participant"), "Bewertung", ',8.31,"10,00"'),
        (CANVAS.replace(",83,", ",10.00,"), "Raft", ",56,8.31,90"),
        (BLACKBOARD.replace("83", "10"), "Raft", ",0042,8.31"),
        ("Maximum Grade,Identifier,Grade\n10,48213,\n,Average,\n", "Grade", ",48213,8.31"),
    ],
    ids=["Moodle", "German Moodle", "French participants", "Canvas", "Blackboard", "Moodle, rearranged"],
)
def test_mark_is_converted_to_the_maximum_of_the_platform(file, column, line, tmp_path):
    lines, output = copied(tmp_path, 'Ana,69,83,x,"48213, 55, 0042"\n', file, column)
    assert sum(each.endswith(line) for each in lines) == 1, lines
    assert "Grades out of 83 were scaled to the gradebook's maximum of 10." in output


@pytest.mark.parametrize(
    ("file", "options"),
    [
        ("User,Raft,Attendance\nStudent01,,5.00\n", []),
        ("User,First,Last,Raft,Attendance\nstudent01,Ana,Li,,5.00\n", []),
        ("User,Raft\nstudent01,\n", ["--maximum=nan"]),
        ("User,Raft\nstudent01,\n", ["--maximum=inf"]),
    ],
)
def test_what_only_resembles_a_maximum_scales_no_grade(file, options, tmp_path):
    with pytest.raises(SettingsError, match="pass it with --maximum"):
        copied(tmp_path, "Ana,80,83,x,student01\n", file, "Raft", *options)


def test_mark_above_the_maximum_is_named(tmp_path):
    assert "Ana gets 90, which exceeds the maximum" in copied(tmp_path, "Ana,90,83,x,48213\n", MOODLE, "Grade")[1]


@pytest.mark.parametrize("title", ["sep=,\n", "Grades of the Raft lab\n\n", "Grade,autumn 2026,,,\n"])
@pytest.mark.parametrize("delimiter", ",;")
def test_lines_above_the_header_are_left_out(title, delimiter, tmp_path):
    lines, _ = copied(tmp_path, "Ana,80,83,x,48213\n", (title + MOODLE).replace(",", delimiter), "Grade")
    assert lines[0].startswith("Identifier")
    assert lines[1].endswith("Submitted,80,83.00".replace(",", delimiter))


@pytest.mark.parametrize(("header", "option"), [("Feedback comments", ""), ("Kommentar", "Kommentar")])
def test_feedback_follows_the_comment_of_the_teacher(header, option, tmp_path):
    """The platform shows it as text."""
    marks, grades = tmp_path / "marks.csv", tmp_path / "Grades.csv"
    marks.write_text("submission,points,id,automated feedback\nAna,7,1,Automated feedback: <b> & more\n")
    grades.write_text(f"Identifier,Grade,{header}\nParticipant 1,,Good.\n")
    filled, _ = fill(marks, grades, "Grade", option)
    assert filled.read_text("utf-8-sig").endswith(",7,Good. Automated feedback: &lt;b&gt; &amp; more\n")
    assert ("only in" in fill(marks, grades, "Grade")[1][-1]) == bool(option)


def with_maxima(row):
    return CANVAS.replace("Points Possible,,,,,60,83,(read only)", row)


@pytest.mark.parametrize("label", ["Puntos posibles", ""])
def test_row_of_maxima_is_found_under_another_label(label, tmp_path):
    lines, _ = copied(tmp_path, "garciaana,83,83,x,55\n", with_maxima(f"{label},,,,,60,10,(read only)"), "Raft")

    assert lines[-2].endswith(",56,10,90")


@pytest.mark.parametrize(
    "file",
    [
        with_maxima("Points Possible,,,,,60,10 pts,(read only)"),
        with_maxima("Points Possible,,,,,60,0,(read only)"),
        with_maxima("Average,,,,,60,10,"),
        with_maxima(""),
        "ID,Raft,Skala\nTeilnehmer/in55,,bestanden\n",
        "ID,Raft,Quiz\ns55,,5.00\n",
        "ID,Raft,Year\nstudent55,,2\n",
        "ID,Raft,Quiz\ngarcia55,,5.00\nruiz56,,5.00\n",
    ],
    ids=["unit", "zero", "average", "no row", "custom scale", "short IDs", "not a grade", "user names"],
)
def test_nothing_is_written_until_the_maximum_is_known(file, tmp_path):
    with pytest.raises(SettingsError, match="--maximum"):
        copied(tmp_path, "Ana,83,83,x,55\n", file, "Raft")
    assert len(list(tmp_path.iterdir())) == 2

    lines, _ = copied(tmp_path, "Ana,83,83,x,55\n", file, "Raft", "--maximum=20")
    assert sum(",20," in line for line in lines) == 1


class Moodle:
    """A gradebook that imports each filled file, and that a teacher edits between exports."""

    def __init__(self, folder):
        self.marks, self.file = folder / "marks.csv", folder / "Grades.csv"
        self.file.write_text("Identifier,Full name,Grade,Feedback comments\nP 1,Ana,,\nP 2,Ben,,\n")

    def export(self, ana, ben, *, imports=True, replace=False):
        """Return the grade and feedback of both students in the filled file."""
        rows = [f"{name},{points},Automated feedback: {points} <ok>." for name, points in (("Ana", ana), ("Ben", ben))]
        self.marks.write_text("\n".join(["submission,points,automated feedback", *rows]))
        self.filled, remarks = fill(self.marks, self.file, "Grade", replace=replace)
        self.said, text = " ".join(remarks), self.filled.read_text("utf-8-sig")
        if imports:
            self.file.write_text(re.sub(r",(\d),", r",\1.00,", text))
        return [line.split(",", 2)[2].replace("Automated feedback: ", "") for line in text.splitlines()[1:]]

    def edit(self, old, new):
        assert old in self.file.read_text()
        self.file.write_text(self.file.read_text().replace(old, new, 1))


@pytest.mark.parametrize("cell", ["8.00", "EX", ""])
def test_second_export_replaces_only_its_own_grades(cell, tmp_path):
    moodle = Moodle(tmp_path)
    moodle.export(6, 5)
    moodle.edit("6.00", cell)

    for _ in range(2):
        assert moodle.export(7, 9) == [f"{cell},6 &lt;ok&gt;.", "9,9 &lt;ok&gt;."]
        assert f"did not write them: Ana {cell or 'no grade'} (table: 7)" in moodle.said
    assert moodle.export(7, 9, replace=True)[0] == "7,7 &lt;ok&gt;."


def test_second_export_keeps_the_comments_of_the_teacher(tmp_path):
    moodle = Moodle(tmp_path)
    moodle.export(6, 5)
    moodle.edit("6 &lt;ok&gt;.", "6 <ok>. See me.")
    moodle.edit("5 &lt;ok&gt;", "unfair")

    assert moodle.export(7, 9) == ["7,7 &lt;ok&gt;. See me.", "9,unfair."]
    assert "the feedback for Ben" in moodle.said


def test_export_that_was_not_imported_is_not_taken_for_an_edit(tmp_path):
    moodle = Moodle(tmp_path)
    moodle.export(6, 5)
    moodle.export(7, 5, imports=False)

    assert [row[0] for row in moodle.export(8, 4)] == ["8", "4"]
    assert "lacks the grades of the last export" in moodle.said


def test_edited_result_is_not_overwritten(tmp_path):
    moodle = Moodle(tmp_path)
    moodle.export(6, 5)
    moodle.filled.write_text("my changes")

    with pytest.raises(SettingsError, match="has been edited"):
        moodle.export(6, 5)
    assert moodle.filled.read_text() == "my changes"


@pytest.mark.parametrize("other", ["Lab 10 (12)", "Lab 1 (resit) (12)", "Lab 1.5 [Total Pts: 5 Score] |12"])
def test_column_is_matched_by_its_whole_name(other, tmp_path):
    with pytest.raises(SettingsError, match="found 0"):
        copied(tmp_path, "Ana,7,83,x,55\n", f"ID,{other}\n55,\n", "Lab 1")

    lines, output = copied(tmp_path, "Ana,7,83,x,55\n", f"ID,{other},Lab 1 (13)\n55,,\n", "Lab 1", "--maximum=83")
    assert (lines[1], 'the column "Lab 1 (13)"' in output) == ("55,,7", True)


@pytest.mark.parametrize("unit", ["Percentage", "Letter", "Complete/Incomplete", "Porcentaje"])
def test_column_with_another_unit_is_refused(unit, tmp_path):
    with pytest.raises(SettingsError, match=f'holds "{unit}", not points'):
        copied(tmp_path, "Ben,7,83,x,li_b\n", BLACKBOARD.replace("Score", unit), "Raft")


def test_rows_to_review_are_named(tmp_path):
    marks, grades = tmp_path / "marks.csv", tmp_path / "Grades.csv"
    marks.write_text("submission,points,first problem\nAna,7,Review: two files\nBen,,Review: Not graded.\n")
    grades.write_text("Name,Grade\nAna,\nBen,\n")

    filled, remarks = fill(marks, grades, "Grade")

    assert filled.read_text("utf-8-sig") == "Name,Grade\nAna,7\nBen,\n"
    assert re.search(r"without points in \S+: Ben\. .* Review these grades: Ana\.", " ".join(remarks))
