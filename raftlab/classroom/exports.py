"""Split an LMS export into submissions, one per student.

| Platform | Names in its export | Source |
|---|---|---|
| Moodle | `Ana García_48213_assignsubmission_file/my_raft.py`, with the number of the participant or of a group; before version 4 with `_` before the slash, or without folders | `mod/assign/classes/downloader.php` of moodle/moodle |
| Canvas | `garciaana_LATE_55_991_my_raft.py`: user and file. A file that replaced another one is `my_raft-1.py` | `lib/content_zipper.rb` of instructure/canvas-lms |
| Blackboard | `Task_ana_attempt_2026-01-31-10-00-00_my_raft.py`, plus a text file that describes the attempt, named without the last part | the README of kwurst/bb-file-cleanup |
| Gradescope | `submission_311/my_raft.py`; `submission_metadata.yml` lists the students | `otter/grade/metadata.py` of ucbds-infra/otter-grader |
| GitHub Classroom | `task-submissions/task-ana/my_raft.py`; `classroom_roster.csv` maps accounts to names | `cmd/gh-classroom/clone/student-repos` of github/gh-classroom |

In any other folder, each file, folder or archive is a submission.
"""  # noqa: E501

import re
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import read_text
from raftlab.classroom.spreadsheet import read_sheet
from raftlab.classroom.submissions import Files, has_expected_name, has_raft, is_submission
from raftlab.learning import archives
from raftlab.learning.archives import Space, is_archive, is_useless

FOLDERS_MAX = 3  # levels of wrapper folders around the submissions
FILES_MAX = 100_000
BYTES_MAX = 4_000_000_000
NO_SOURCE = "they are not source files"
EARLIER = "the student submitted a later attempt"

MOODLE = re.compile(r"(?P<name>[^_]+)(_(?P<id>\d+))?_assignsubmission_[a-z]+(_(?P<file>.*))?")
CANVAS = re.compile(
    r"((LATE_)?(?P<anonymous>anon_[^\W_]+)|(?P<name>\w+?)(_LATE)?_(?P<id>\d+))_((?P<number>\d+)_(?P<file>.+)|(?P<typed>(text|link)\.html))"
)
CANVAS_COPY = re.compile(r"-\d+(?=\.\w+$)")
BLACKBOARD = re.compile(r"(?P<student>.+)_[^\W\d_]+_(?P<attempt>\d{4}(-\d\d){5})(_(?P<file>.+)|\.txt)")
BLACKBOARD_NAME = re.compile(r"[^:]+:\s*(?P<name>.+?)\s*\((?P<id>[^()]+)\)")  # first line of the attempt's text file
GRADESCOPE_NAMES = "submission_metadata.yml"
GITHUB_NAMES = "classroom_roster.csv"
ACCOUNT_COLUMNS = ("github_username", "username")  # a roster has one of them
DOCUMENT_MARKS = re.compile(r"^(---|\.\.\.)\s*$", re.MULTILINE)  # some exports have these between submissions
RUBY_TAG = re.compile(r"(?<=[:-] )!(binary|ruby/\S+)")  # for example, before binary output


class Submission(msgspec.Struct, frozen=True, kw_only=True):
    """The work submitted by one student or group."""

    name: str  # the student's name, or the file or folder name if the export has none
    id: str = ""  # the student's ID in the LMS
    files: Files
    entry: str  # the first file or folder in the export


class Export(msgspec.Struct):
    """A class's submissions, and the names of the skipped files, grouped by reason."""

    submissions: list[Submission]
    left_out: dict[str, list[str]]


def read_export(export: Path, scratch: Path, own: Iterable[Path] = (), encoding: str = "") -> Export:
    """Find the submissions in a folder or archive. Any other file is a single submission. Raises SettingsError.

    Archives are extracted into `scratch`. The paths in `own` are our own files, and are skipped. `encoding` is for
    a roster that is not UTF-8.
    """
    reader = _Reader(scratch, {path.resolve() for path in own}, encoding)
    if export.is_dir() or is_archive(export) or not is_submission(export):
        reader.read(reader.inside(export))
    else:
        reader.add_single([export])
    names = Counter(each.name for each in reader.found)
    found = [each if names[each.name] == 1 else _distinguish(each) for each in reader.found]
    owners = Counter(number for number, _ in {(each.id, each.name) for each in reader.found})
    found = [each if owners[each.id] == 1 else msgspec.structs.replace(each, id="") for each in found]  # such as "0"
    found.sort(key=lambda each: (each.name.casefold(), each.name))
    return Export(found, {reason: names for reason, names in reader.left_out.items() if names})


def _distinguish(submission: Submission) -> Submission:
    """Make a duplicate name unique by adding the ID or folder."""
    folder = submission.files[0][1].parent.name if submission.files else ""
    name = f"{submission.name} {submission.id}" if submission.id else f"{folder}/{submission.name}"
    return msgspec.structs.replace(submission, name=name)


class _Reader:
    def __init__(self, scratch: Path, own: set[Path], encoding: str) -> None:
        self.found: list[Submission] = []
        self.left_out: defaultdict[str, list[str]] = defaultdict(list)
        self._scratch, self._own, self._encoding = scratch, own, encoding
        self._space = Space(FILES_MAX, BYTES_MAX)
        self._unpacked: dict[Path, Path] = {}

    def read(self, folder: Path, depth: int = 0, outer: Sequence[Path] = ()) -> None:
        """Add the submissions in this folder. `outer` lists the files in parent folders, which may include a roster."""
        entries = self._entries(folder)
        students = _students(entries, self._encoding)
        students = students or _github([*filter(Path.is_file, outer), *entries], self._encoding)
        plain = [path for path in entries if path not in students and is_submission(path)]
        classes = [] if students or depth == FOLDERS_MAX else self._classes(plain)
        for path in classes:
            self.read(self.inside(path), depth + 1, [*outer, *entries])
        single = [path for path in plain if path not in classes]
        self._add(students)
        self.add_single(single)
        used = {*students, *plain, folder / GRADESCOPE_NAMES, folder / GITHUB_NAMES}
        self.left_out[NO_SOURCE] += [path.name for path in entries if path not in used]

    def add_single(self, paths: Iterable[Path]) -> None:
        """Add each of these files and folders as a submission."""
        self._add({path: _Part(student=path.name, name=_text(path), file=_file_name(path)) for path in paths})

    def inside(self, path: Path) -> Path:
        """Return a folder as is, or extract an archive and return its folder. Raises SettingsError."""
        if path.is_dir():
            return path
        if path not in self._unpacked:
            folder = self._scratch / str(len(self._unpacked)) / path.stem
            folder.mkdir(parents=True)
            archives.unpack(path, folder, self._space)
            self._unpacked[path] = folder
        return self._unpacked[path]

    def _entries(self, folder: Path) -> list[Path]:
        entries = (path for path in sorted(folder.iterdir()) if not is_useless(path.name))
        return [path for path in entries if path.resolve() not in self._own]

    def _classes(self, paths: list[Path]) -> list[Path]:
        """The LMS exports among these paths, or the wrapper folders that contain the submissions."""
        try:
            if exports := [path for path in paths if self._is_export(path)]:
                return exports
            are_classes = all(self._is_class(path, has_siblings=len(paths) > 1) for path in paths)
            return paths if are_classes else []
        except OSError:
            return []  # the error is reported in that submission's row

    def _is_export(self, path: Path) -> bool:
        """Whether this folder or archive is an export from a known LMS. An archive is not extracted to find out."""
        if path.is_dir():
            return bool(_students(self._entries(path), self._encoding))
        if not is_archive(path):
            return False
        names = archives.first_names(path)
        if GRADESCOPE_NAMES in names:
            return True
        return any(_matches_at_least_half(pattern, names) for pattern in (MOODLE, BLACKBOARD, CANVAS))

    def _is_class(self, path: Path, *, has_siblings: bool = False) -> bool:
        """Whether this folder or archive holds the submissions of several students, rather than one student's files.

        `has_siblings` means that other possible submissions are next to it. Then it is more likely to be one student's,
        so several Raft files or archives in it are not enough.
        """
        if not path.is_dir() and not is_archive(path):
            return False
        try:
            entries = self._entries(self.inside(path))
        except SettingsError:
            return False  # the error is reported in its row

        is_wrapper = len(entries) == 1
        if is_wrapper and (self._is_export(entries[0]) or self._is_class(entries[0])):
            return True

        raft_files = [entry for entry in entries if entry.is_file() and has_raft(entry)]
        if raft_files:
            # ana.py and ben.py are a class, but my_raft.py and old.py are one student's versions.
            has_template_name = any(map(has_expected_name, raft_files))
            return len(raft_files) > 1 and not has_template_name and not has_siblings

        submissions = [entry for entry in entries if entry.is_dir() and has_raft(entry)]
        if not has_siblings:
            submissions += [entry for entry in entries if is_archive(entry)]
        return len(submissions) > 1

    def _add(self, students: dict[Path, _Part]) -> None:
        """Group the files by student, keeping only the latest attempt."""
        by_student = defaultdict(list)
        for path, part in students.items():
            by_student[part.student].append((part, path))
        for parts in by_student.values():
            last = max(part.attempt for part, _ in parts)
            files = [(part.file, path) for part, path in parts if part.attempt == last and not part.is_about]
            self.left_out[EARLIER] += [path.name for part, path in parts if part.attempt != last]
            first, path = parts[0]
            self.found.append(Submission(name=first.name, id=first.id, files=files, entry=path.name))


# -- parsing file names ------------------------------------------------------------------------------------------------


class _Part(msgspec.Struct, frozen=True, kw_only=True):
    """One file or folder in a student's submission."""

    student: str  # the same for all parts of a submission
    name: str
    id: str = ""
    file: str = ""  # its name on the student's machine; "" for a folder
    number: str = ""  # the file's ID in the LMS
    attempt: str = ""
    is_about: bool = False  # whether it is metadata generated by the LMS


def _students(entries: Sequence[Path], encoding: str) -> dict[Path, _Part]:
    """The parts of submissions, if the export comes from a known LMS."""
    if found := _gradescope(entries) or _github(entries, encoding):
        return found
    for read_name in (_moodle, _blackboard, _canvas):
        parts = {path: part for path in entries if (part := read_name(path))}
        parts = _of_canvas(parts) if read_name is _canvas else parts
        if 2 * len(parts) >= max(len(entries), 1):  # a single name could match by accident
            return parts
    return {}


def _matches_at_least_half(pattern: re.Pattern[str], names: Sequence[str]) -> bool:
    matching = [name for name in names if pattern.fullmatch(name)]
    return bool(matching) and 2 * len(matching) >= len(names)


def _text(path: Path) -> str:
    """The file name in NFC, because macOS decomposes accented letters."""
    return unicodedata.normalize("NFC", path.name)


def _file_name(path: Path) -> str:
    return "" if path.is_dir() else path.name


def _moodle(path: Path) -> _Part | None:
    match = MOODLE.fullmatch(_text(path))
    if not match:
        return None
    number = match["id"] or ""
    return _Part(
        student=f"{match['name']}_{number}", name=match["name"], id=number, file=match["file"] or _file_name(path)
    )


def _canvas(path: Path) -> _Part | None:
    match = CANVAS.fullmatch(_text(path))
    if not match or path.is_dir():
        return None
    name = match["name"] or match["anonymous"]
    file, number = match["typed"] or match["file"], match["number"] or path.name
    return _Part(student=f"{name}_{match['id']}", name=name, id=match["id"] or "", file=file, number=number)


def _of_canvas(parts: dict[Path, _Part]) -> dict[Path, _Part]:
    """Undo Canvas's renaming. Returns {} for names that only resemble its format, such as lab_3_2026_ana.py."""
    repeated = len(parts) - len({part.number for part in parts.values()})  # a few may be the teacher's copies
    if 2 * repeated >= len({part.student for part in parts.values()}):
        return {}
    first = {path: CANVAS_COPY.sub("", part.file) for path, part in parts.items()}  # my_raft-1.py replaced my_raft.py
    times = Counter((parts[path].student, name) for path, name in first.items())
    return {
        path: msgspec.structs.replace(part, file=first[path]) if times[part.student, first[path]] == 1 else part
        for path, part in parts.items()
    }


def _blackboard(path: Path) -> _Part | None:
    match = BLACKBOARD.fullmatch(_text(path))
    if not match or path.is_dir():
        return None
    part = _Part(student=match["student"], name=match["student"].rpartition("_")[2], attempt=match["attempt"])
    if match["file"]:
        return msgspec.structs.replace(part, file=match["file"])
    # This file sorts before the attempt's other files, so the name found here is used.
    student = BLACKBOARD_NAME.match(path.read_text(encoding="utf-8-sig", errors="replace"))
    named = {"name": student["name"], "id": student["id"]} if student else {}
    return msgspec.structs.replace(part, is_about=True, **named)


class _Submitter(msgspec.Struct, rename=lambda name: f":{name}"):
    """A Gradescope submitter. The keys are Ruby symbols, so they start with a colon."""

    name: Any = ""
    sid: Any = ""
    email: Any = ""


class _Submitters(msgspec.Struct):
    students: list[_Submitter] = msgspec.field(name=":submitters", default=[])


def _gradescope(entries: Sequence[Path]) -> dict[Path, _Part]:
    """The folders listed in the metadata, each with all members of its group."""
    file = next((path for path in entries if path.name == GRADESCOPE_NAMES), None)
    if not file:
        return {}
    try:
        text = RUBY_TAG.sub("", DOCUMENT_MARKS.sub("", read_text(file)))
        known = msgspec.yaml.decode(text, type=dict[str, _Submitters])
    except Exception as error:  # the YAML library raises errors of many types
        problem = " ".join(str(error).split())
        raise SettingsError(
            f"Cannot read the names in {file}: {problem}. Correct the file, or delete it to grade without names."
        ) from error
    parts = {}
    for path in entries:
        people = known.get(path.name, _Submitters()).students
        if names := {str(person.sid or person.email): str(person.name or person.email) for person in people}:
            parts[path] = _of_group(path, names)
    return parts


def _of_group(path: Path, names: dict[str, str]) -> _Part:
    """The submission of the students with these IDs and names."""
    return _Part(student=path.name, name=", ".join(names.values()), id=", ".join(names), file=_file_name(path))


def _github(entries: Sequence[Path], encoding: str) -> dict[Path, _Part]:
    """The repositories of the students in a roster. Each name ends in the account or group name."""
    owners: defaultdict[str, dict[str, str]] = defaultdict(dict)
    for row in (row for file in entries if file.suffix.lower() == ".csv" for row in _rows(file, encoding)):
        if account := row.get("github_username") or row.get("username"):
            number = row.get("identifier") or row.get("roster_identifier") or account
            name = row.get("name") or f"{row.get('first_name') or ''} {row.get('last_name') or ''}".strip()
            for owner in filter(None, (account, row.get("group_name"))):
                owners[re.sub(r"\W+", "-", f"-{owner.lower()}")].setdefault(number, name or number)
    ends = sorted(owners, key=len, reverse=True)
    found = {path: next(filter(path.name.lower().endswith, ends), "") for path in filter(Path.is_dir, entries)}
    tasks = {path: path.name[: -len(end)] for path, end in found.items() if end}
    times = Counter(tasks.values())
    return {
        path: _of_group(path, owners[found[path]])
        for path, task in tasks.items()  # next to task-ana, task-maria-li does not belong to li
        if not any(task.startswith(f"{other}-") and times[other] >= times[task] for other in times)
    }


def _rows(file: Path, encoding: str) -> list[dict[str, str]]:
    """The rows below a roster's header; [] for any other file."""
    try:
        rows = iter(read_sheet(file, ACCOUNT_COLUMNS, encoding).cells)
    except SettingsError:
        if file.name == GITHUB_NAMES:  # any other table may be a student's
            raise
        return []
    header = next((row for row in rows if set(row).intersection(ACCOUNT_COLUMNS)), [])
    return [dict(zip(header, row, strict=False)) for row in rows]
