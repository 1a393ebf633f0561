"""What we last wrote to a gradebook's column, which tells the teacher's changes from our own grades."""

import hashlib
from collections.abc import Mapping
from pathlib import Path

import msgspec

from raft_zmq.errors import SettingsError
from raftlab.classroom.mark_table import number
from raftlab.classroom.spreadsheet import write


class Written(msgspec.Struct, frozen=True):
    """The grade and the feedback that an export gave to one student."""

    grade: str = ""
    feedback: str = ""

    def has_grade(self, cell: str) -> bool:
        return number(cell) is not None and number(cell) == number(self.grade)


class _Student(msgspec.Struct):
    last: Written = Written()
    before: Written = Written()  # what the gradebook still has if the last export was never imported


class _Record(msgspec.Struct):
    columns: dict[str, dict[str, _Student]] = {}  # by header, then by student
    files: dict[str, str] = {}  # the digest of each filled file, by name


def record_of(table: Path) -> Path:
    return table.with_name(f"{table.stem}-exported.json")


class LastExport:
    """The record for one column, stored next to the grade table. `grades` has the column's cells, by student."""

    def __init__(self, table: Path, column: str, grades: Mapping[str, str]) -> None:
        """Read the record, if it exists. Raises SettingsError."""
        self._file = record_of(table)
        try:
            content = self._file.read_bytes() if self._file.exists() else b"{}"
            self._record = msgspec.json.decode(content, type=_Record)
        except (OSError, msgspec.DecodeError) as error:
            raise SettingsError(
                f"Cannot read {self._file}: {error}. If you delete it, all grades in the gradebook count as yours."
            ) from None

        self._students = self._record.columns.setdefault(column, {})
        known = {key: each for key, each in self._students.items() if key in grades}
        changed = {key: each.last for key, each in known.items() if each.last.grade != each.before.grade}
        self.is_missing = bool(changed) and not any(last.has_grade(grades[key]) for key, last in changed.items())
        for each in known.values():
            each.last = each.before = each.before if self.is_missing else each.last

    def imported(self, student: str) -> Written:
        """What the gradebook has for this student, unless the teacher has changed it."""
        return self._students.get(student, _Student()).before

    def add(self, student: str, written: Written) -> None:
        self._students.setdefault(student, _Student()).last = written

    def is_edited(self, filled: Path) -> bool:
        """Whether a filled file has changed since we wrote it."""
        return filled.exists() and self._record.files.get(filled.name) not in (None, _digest(filled))

    def save(self, filled: Path) -> None:
        self._record.files[filled.name] = _digest(filled)
        write(self._file, msgspec.json.encode(self._record))


def _digest(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()
