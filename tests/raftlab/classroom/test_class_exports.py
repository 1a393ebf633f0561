"""Each form in which platforms and students save a submission leads to the student and to the file with the Raft."""

import io
import tarfile
import unicodedata
import zipfile
from pathlib import Path

import msgspec
import pytest

from raft_zmq.errors import SettingsError
from raftlab.classroom.exports import read_export
from raftlab.classroom.submissions import find_raft, fingerprint, gather
from raftlab.learning import archives
from raftlab.learning.archives import Space, unpack
from raftlab.learning.new import TEMPLATE
from tests.raftlab.classroom.archives import zipped

RAFT = "class MyRaft:\n    def on_message(self, sender, message):\n        self.node.send(sender, message)\n"
HELPER = "FIRST = 0\n"
GO = "package main\n\nfunc main() {}\n"
NOTEBOOK = msgspec.json.encode(
    {
        "cells": [
            {"cell_type": "markdown", "source": "def"},
            {"cell_type": "code", "source": ["%%bash\n", "ls"]},
            {"cell_type": "code", "source": ["!pip install raft\n", RAFT]},
        ]
    }
)
CELLS = ("%%writefile /content/my_raft.py\nx = 1\n", f"%%writefile -a my_raft.py\n{RAFT}", "!raftlab grade my_raft.py")
COLAB = msgspec.json.encode({"cells": [{"cell_type": "code", "source": cell} for cell in CELLS]})


def write(folder, files):
    for name, content in files.items():
        file = folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content if isinstance(content, bytes) else content.encode())


def tarred(files, mode="w:gz"):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode=mode) as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content.encode()))
    return data.getvalue()


def chosen(submission, folder):
    """The file that counts, or why there is none."""
    folder.mkdir()
    problems = gather(submission.files, folder)
    try:
        return find_raft(folder).name
    except SettingsError as error:
        return " ".join([str(error).replace(str(folder), "…"), *problems])


def read(files, tmp_path, encoding=""):
    """The students with their IDs, and the file of each."""
    write(tmp_path / "export", files)
    export = read_export(tmp_path / "export", tmp_path / "scratch", encoding=encoding)
    return {
        (each.name, each.id): chosen(each, tmp_path / f"submission {number}")
        for number, each in enumerate(export.submissions)
    }, export.left_out


MOODLE = {
    "Peña Íñigo_48213_assignsubmission_file_/my_raft.zip": zipped({"raft/my_raft.py": RAFT, "__MACOSX/x.py": RAFT}),
    "Peña Íñigo_48213_assignsubmission_onlinetext_/onlinetext.html": "<p>See the file</p>",
    "Nowak Ewa_48214_assignsubmission_file/my_raft.py": RAFT,
    "Smith John_48215_assignsubmission_file_my_raft.py": RAFT,
}
CANVAS = {
    "doejane_55_991_my_raft-1.py": RAFT,
    "doejane_55_992_helper-2.py": HELPER,
    "nowakewa_LATE_56_993_my_raft.ipynb": NOTEBOOK,
    "peñaíñigo_57_994_my_raft.py.txt": RAFT,
    "anon_x7Yz9_995_my_raft.txt": RAFT,
    "smithjohn_58_text.html": "<p>I was ill</p>",
}
BLACKBOARD = {
    "My_task_doe_j_attempt_2026-01-30-10-00-00.txt": "Name: Jane Doe (doe_j)\nAssignment: My task\n",
    "My_task_doe_j_attempt_2026-01-30-10-00-00_my_raft.py": "too early",
    "My_task_doe_j_attempt_2026-01-31-10-00-00.txt": "Name: Jane Doe (doe_j)\nAssignment: My task\n",
    "My_task_doe_j_attempt_2026-01-31-10-00-00_my_raft.py": RAFT,
    "My_task_doe_j_attempt_2026-01-31-10-00-00_helper.py": HELPER,
}
GRADESCOPE = {
    "assignment_7_export/submission_metadata.yml": "submission_311:\n  :submitters:\n  - :name: Ewa Nowak\n"
    "    :sid: '00123'\n  - :name: Jane Doe\n    :sid: '00124'\n...\nsubmission_312:\n  :submitters:\n"
    "  - :name: John Smith\n    :email: john@example.org\n  :results:\n    output: |\n      ...\n",
    "assignment_7_export/submission_311/my_raft.py": RAFT,
    "assignment_7_export/submission_312/my_raft.py": RAFT,
}
GITHUB = {
    "classroom_roster.csv": "identifier,github_username,github_id,name\n00123,Nowak-E,1,Ewa Nowak\n00124,e,2,\n",
    "task-nowak-e/my_raft.py": RAFT,
    "task-nowak-e/.git/HEAD": "x",
    "task-e/my_raft.py": RAFT,
}
GITHUB_GROUPS = {  # the roster is beside the folder that `gh classroom clone` writes
    "classroom_roster.csv": "identifier,github_username,github_id,name,group_name\n"
    "00123,ewa,1,Ewa,Team One\n00124,jo,2,Jo,Team One\n00125,al,3,Al,one\n00126,,,,\n",
    "task-submissions/task-team-one/my_raft.py": RAFT,
    "task-submissions/task-one/my_raft.py": RAFT,
}
GRADESCOPE_WITHOUT_IDS = {  # Ruby has a tag of its own for output that is no text
    "submission_metadata.yml": "submission_1:\n  :submitters:\n  - {':name': Ewa, ':sid': '0'}\n"
    "  :results:\n    output: !binary |-\n      /w==\nsubmission_2:\n  :submitters:\n  - {':name': Jo, ':sid': '0'}\n",
    "submission_1/my_raft.py": RAFT,
    "submission_2/my_raft.py": RAFT,
}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (MOODLE, {("Nowak Ewa", "48214"): 1, ("Peña Íñigo", "48213"): 1, ("Smith John", "48215"): 1}),
        (
            CANVAS,
            {
                ("anon_x7Yz9", ""): 1,
                ("doejane", "55"): 1,
                ("nowakewa", "56"): 1,
                ("peñaíñigo", "57"): 1,
                ("smithjohn", "58"): 0,
            },
        ),
        (BLACKBOARD, {("Jane Doe", "doe_j"): 1}),
        (GRADESCOPE, {("Ewa Nowak, Jane Doe", "00123, 00124"): 1, ("John Smith", "john@example.org"): 1}),
        (GITHUB, {("Ewa Nowak", "00123"): 1, ("00124", "00124"): 1}),
        (GITHUB_GROUPS, {("Ewa, Jo", "00123, 00124"): 1, ("Al", "00125"): 1}),
        (GRADESCOPE_WITHOUT_IDS, {("Ewa", ""): 1, ("Jo", ""): 1}),
    ],
    ids=["Moodle", "Canvas", "Blackboard", "Gradescope", "GitHub Classroom", "groups", "the same ID"],
)
def test_platform_names_the_students(files, expected, tmp_path):
    found, _ = read(files, tmp_path)
    assert {student: int(file.endswith("my_raft.py")) for student, file in found.items()} == expected


@pytest.mark.parametrize(
    ("delimiter", "encoding", "first_line"),
    [(";", "utf-8", ""), ("\t", "utf-16", ""), (",", "cp1252", ""), (";", "utf-8-sig", "classroom_roster\r\n")],
)
def test_roster_that_a_spreadsheet_has_saved_names_the_students(delimiter, encoding, first_line, tmp_path):
    rows = "identifier,github_username,github_id,name\r\n00123,Nowak-E,1,Ewa Peña\r\n\r\n00124,e\r\n"
    roster = (first_line + rows.replace(",", delimiter)).encode(encoding)

    found, _ = read(GITHUB | {"classroom_roster.csv": roster, "empty.csv": ""}, tmp_path, encoding)

    assert found.keys() == {("Ewa Peña", "00123"), ("00124", "00124")}


def test_roster_in_a_code_page_is_not_skipped(tmp_path):
    with pytest.raises(SettingsError, match=r"classroom_roster\.csv:2: expected UTF-8 text, .* --encoding"):
        read(GITHUB | {"classroom_roster.csv": "github_username,name\nNowak-E,Peña".encode("cp1252")}, tmp_path)


def test_files_of_a_student_stay_together(tmp_path):
    write(tmp_path / "export", CANVAS)
    (jane,) = [each for each in read_export(tmp_path / "export", tmp_path).submissions if each.name == "doejane"]
    assert [name for name, _ in jane.files] == ["my_raft.py", "helper.py"]


def test_numbered_files_of_canvas_stay_apart(tmp_path):
    write(tmp_path / "export", {"li_57_994_part-1.py": RAFT, "li_57_995_part-2.py": HELPER})
    (submission,) = read_export(tmp_path / "export", tmp_path).submissions
    assert [name for name, _ in submission.files] == ["part-1.py", "part-2.py"]


def test_numbers_in_names_are_no_export(tmp_path):
    """Canvas gives each file a number of its own."""
    names = ["lab_3_2026_ana.py", "lab_3_2026_ben.py"]
    assert [name for name, _ in read(dict.fromkeys(names, RAFT), tmp_path)[0]] == names


def test_copy_of_one_file_keeps_the_export(tmp_path):
    """The teacher has converted a notebook."""
    found, _ = read({**CANVAS, "nowakewa_LATE_56_993_my_raft.py": RAFT}, tmp_path)
    assert (len(found), found["doejane", "55"], found["nowakewa", "56"]) == (5, "my_raft.py", "my_raft.py")


def test_student_outside_the_roster_is_nobody_else(tmp_path):
    """Students can skip the roster, and their account can end like that of another one."""
    found, _ = read({**GITHUB, "task-maria-e/my_raft.py": RAFT}, tmp_path)
    assert set(found) == {("Ewa Nowak", "00123"), ("00124", "00124"), ("task-maria-e", "")}


def test_long_name_does_not_stop_the_others(tmp_path):
    """Windows counts characters, and Linux bytes."""
    long = {f"My_task_li_attempt_2026-01-31-10-00-00_{'я' * 150}.py": RAFT}
    found, _ = read({"gradebook.zip": zipped(BLACKBOARD | long)}, tmp_path)
    assert {name: file[-3:] for (name, _), file in found.items()} == {"Jane Doe": ".py", "li": ".py"}


def test_earlier_attempts_are_named(tmp_path):
    _, left_out = read(BLACKBOARD, tmp_path)
    assert [len(names) for names in left_out.values()] == [2]


def test_downloaded_archive_is_a_class(tmp_path, tmp_path_factory):
    write(tmp_path, {"Raft-task-7.zip": zipped({f"outer/{name}": content for name, content in MOODLE.items()})})
    for export in (tmp_path / "Raft-task-7.zip", tmp_path):  # or the folder that it is in
        names = [each.name for each in read_export(export, tmp_path_factory.mktemp("scratch")).submissions]
        assert names == ["Nowak Ewa", "Peña Íñigo", "Smith John"]


def test_exports_beside_each_other(tmp_path):
    """A teacher has several courses, and one student sent an email."""
    found, _ = read({"a.zip": zipped(MOODLE), "b.zip": zipped(CANVAS), "late/my_raft.py": RAFT}, tmp_path)
    assert {"Nowak Ewa", "doejane", "late"} < {name for name, _ in found}


@pytest.mark.parametrize(("names", "count"), [("ana.py ben.py", 2), ("my_raft.py old.py", 1), ("a/x.py b/x.py", 2)])
def test_one_folder_around_all(names, count, tmp_path):
    found, _ = read({f"outer/{name}": RAFT for name in names.split()}, tmp_path)
    assert len(found) == count


def test_single_file_is_a_submission(tmp_path):
    """Somebody sent it later than the others."""
    write(tmp_path, {"late.py": RAFT, "other.py": RAFT})
    assert [each.name for each in read_export(tmp_path / "late.py", tmp_path).submissions] == ["late.py"]


def test_any_folder_has_all_students(tmp_path):
    mac = unicodedata.normalize("NFD", "José Núñez")
    files = {"test/my_raft.py": RAFT, "env/tests/my_raft.py": RAFT, f"{mac}/a.py": RAFT, "b.py": RAFT, "notes.pdf": ""}
    found, left_out = read(files, tmp_path)
    assert [name for name, _ in found] == ["b.py", "env", "José Núñez", "test"]
    assert "found" not in " ".join(found.values())
    assert left_out == {"they are not source files": ["notes.pdf"]}


def test_equal_names_are_distinguished(tmp_path):
    files = {f"Participant_{number}_assignsubmission_file_/my_raft.py": RAFT for number in (48213, 48214)}
    assert [name for name, _ in read(files, tmp_path)[0]] == ["Participant 48213", "Participant 48214"]


@pytest.mark.parametrize(
    "files",
    [
        {"a.zip": zipped({"my_raft.zip": zipped({"my_raft.py": RAFT})})},
        {"a.zip": zipped({"raft\\": "", "raft\\my_raft.py": RAFT, "raft\\helper.py": HELPER})},
        {"a.tar.gz": tarred({"raft/my_raft.py": RAFT, "raft/link": ""})},
        {"a/my_raft.py": RAFT, "a/copy.zip": zipped({"my_raft.py": RAFT}), "a/tests/test_raft.py": RAFT + "x = 1\n"},
        {"a/my_raft.py": RAFT, "a/venv/pyvenv.cfg": "", "a/venv/lib/other.py": RAFT + "x = 1\n"},
        {"a/my_raft.ipynb": NOTEBOOK, "a/report.docx": zipped({"my_raft.py": "x"})},
        {"a/Colab.ipynb": COLAB},
        {"a/gradescope/my_raft.py": RAFT, "a/report.pdf": ""},
        {"a.zip": zipped({"examples/my_raft.py": RAFT, "README.md": ""})},
    ],
    ids=["zip in zip", "Windows", "tar", "copies and tests", "environment", "notebook", "cells", "upload", "examples"],
)
def test_submission_has_one_raft(files, tmp_path):
    assert list(read(files, tmp_path)[0].values()) == ["my_raft.py"]


@pytest.mark.parametrize(
    "other",
    [{"my_raft": b"\x7fELF"}, {"my_raft.py": TEMPLATE.read_bytes()}, {"votes.go": "package main\n"}],
    ids=["compiled program", "template", "second file"],
)
def test_source_in_go_counts(other, tmp_path):
    found, _ = read({f"a/{name}": content for name, content in {"raft.go": GO, **other}.items()}, tmp_path)
    assert list(found.values()) == ["raft.go"]


@pytest.mark.parametrize(
    ("own", "text", "other"),
    [
        ("my_raft.py", RAFT, "old/my_raft.py"),
        ("my_raft.py", TEMPLATE.read_text(encoding="utf-8"), "examples/my_raft.py"),
        ("raft.py", RAFT, "examples/my_raft.py"),
        ("raft.py", RAFT, "test_raft.py"),
        ("Raft.java", "void main(", "artifacts/programs/Raft-1/Raft.java"),
    ],
    ids=["older version", "template and solution", "solution", "test", "copy of a build"],
)
def test_other_files_of_a_project_do_not_count(own, text, other, tmp_path):
    write(tmp_path, {own: text, other: f"{RAFT}# void main("})
    assert find_raft(tmp_path) == tmp_path / own


@pytest.mark.parametrize("is_packed", [False, True])
def test_large_file_takes_no_points(is_packed, tmp_path, monkeypatch):
    monkeypatch.setattr("raftlab.classroom.submissions.Space", lambda: Space(9, 5000))
    files = {"a/demo.mp4": "x" * 5001, "a/my_raft.py": RAFT}
    if is_packed:
        files = {"a.zip": zipped(files, zipfile.ZIP_DEFLATED)}
    assert list(read(files, tmp_path)[0].values()) == ["my_raft.py"]


def test_link_in_a_submission_is_named(tmp_path):
    write(tmp_path / "export", {"ana/my_raft.py": RAFT, "ben/notes.md": ""})
    (tmp_path / "export/ben/my_raft.py").symlink_to("../ana/my_raft.py")
    assert "Symlinks are ignored" in read({}, tmp_path)[0]["ben", ""]
    with pytest.raises(SettingsError, match=r"Symlinks are ignored.*: my_raft\.py"):
        find_raft(tmp_path / "export/ben")


def test_archive_stays_in_its_folder(tmp_path):
    write(tmp_path, {"a.zip": zipped({"../out.py": "x", "/etc/out.py": "x", "C:\\out.py": "x", "..\\..\\out.py": "x"})})
    unpack(tmp_path / "a.zip", tmp_path / "unpacked", Space())
    assert sorted(path.name for path in tmp_path.iterdir()) == ["a.zip", "unpacked"]


def test_names_from_mac_archives(tmp_path):
    """They are UTF-8, but do not say so."""
    content = zipped({"José.py": RAFT})
    flag = content.index(b"PK\x01\x02") + 8
    old = bytearray(content)
    old[6:8] = old[flag : flag + 2] = b"\0\0"
    write(tmp_path, {"a.zip": bytes(old)})
    unpack(tmp_path / "a.zip", tmp_path / "unpacked", Space())
    assert [path.name for path in (tmp_path / "unpacked").iterdir()] == ["José.py"]


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (b"PK", "it is damaged"),
        (zipped({"my_raft.py": RAFT})[:-30], "it is damaged"),
        (zipped({f"{number}.py": "" for number in range(5)}), "more than 4 files"),
        (zipped({"a.py": "x" * 1001}), "1,000 bytes"),
    ],
)
def test_unusable_archive_is_one_problem(content, reason, tmp_path, monkeypatch):
    monkeypatch.setattr(archives, "Space", lambda: Space(4, 1000))
    write(tmp_path, {"a.zip": content})
    with pytest.raises(SettingsError, match=rf"Cannot unpack a\.zip: .*{reason}"):
        unpack(tmp_path / "a.zip", tmp_path / "unpacked", Space(4, 1000))


@pytest.mark.slow
def test_libarchive_converts_other_archives(tmp_path, monkeypatch):
    """Python reads no RAR and 7-Zip files. The program writes them to its output as a tar file."""
    files = {"a.rar": b"Rar!\x1a\x07\x01\x00", "b.7z": b"7z\xbc\xaf\x27\x1c"}
    monkeypatch.setenv("PATH", str(tmp_path))
    for reason in read(files, tmp_path / "without")[0].values():
        assert "requires bsdtar" in reason
    program = f"#!/bin/sh\nexec /bin/cat {tmp_path}/tar\n"
    write(tmp_path, {"tar": tarred({"raft/my_raft.py": RAFT}, "w"), "bsdtar": program})
    (tmp_path / "bsdtar").chmod(0o755)
    assert list(read(files, tmp_path / "with")[0].values()) == ["my_raft.py"] * 2
    write(tmp_path, {"bsdtar": "#!/bin/sh\nexit 1\n"})
    for reason in read(files, tmp_path / "damaged")[0].values():
        assert "it is damaged" in reason


def test_unreadable_submission_does_not_stop_the_others(tmp_path, monkeypatch):
    read_bytes = Path.read_bytes

    def refuse(path):
        if path.name == "secret.txt":
            raise PermissionError(13, "Permission denied", str(path))
        return read_bytes(path)

    monkeypatch.setattr(Path, "read_bytes", refuse)
    write(tmp_path, {"a/my_raft.py": RAFT, "secret.txt": ""})
    first, second = read_export(tmp_path, tmp_path).submissions
    assert [first.name, second.name] == ["a", "secret.txt"]
    assert fingerprint(second.files) != fingerprint(first.files)
