"""The table with the marks of a class, which its teacher can edit in a spreadsheet program."""

import os
import re
import unicodedata
from collections.abc import Container, Iterable, Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.spreadsheet import read_sheet, write
from raftlab.learning.lessons.grade import Lesson

NAME, POINTS, POSSIBLE, DIGEST, ID = "submission", "points", "possible", "digest", "id"
PROBLEM, BROKEN = "first problem", "broken rules"
# Older tables lack these columns, so their names must not be ones that a teacher has chosen for other purposes.
COMPUTED, SIMILAR, FEEDBACK, PREVIOUS = "computed points", "similar to", "automated feedback", "previous scale"
HEADER = (NAME, POINTS, DIGEST)  # a teacher can delete one of them
FORMULA = ("=", "+", "-", "@", "\t", "\r")  # a spreadsheet calculates a cell that begins with one of them
LESSON = re.compile(r"(\d+)\. ")
NUMBER = re.compile(r"[0-9]{1,9}([.,][0-9]+)?")
NUMBER_OR_DATE = re.compile(r"[\d\s.,/:+eE-]*\d[\d\s.,/:+eE-]*")  # spreadsheets change such a name
# To a number, a date such as 1-Mar, or ### in a narrow column.
CHANGED_NAME = re.compile(r"(?=.*[\d#])[\d\s.,/:+#-]*([^\W\d]{1,9}\.?)?[\d\s.,/:+#-]*")

Row = dict[str, str]


def column(lesson: Lesson) -> str:
    return f"{lesson.number}. {lesson.title}"


def columns(lessons: Iterable[Lesson]) -> tuple[str, ...]:
    """The columns of a new table."""
    return NAME, POINTS, POSSIBLE, *map(column, lessons), COMPUTED, PROBLEM, BROKEN, SIMILAR, FEEDBACK, DIGEST


def number(cell: str) -> float | None:
    """The number in a cell, with a decimal point or comma; None for anything else."""
    return float(cell.replace(",", ".")) if NUMBER.fullmatch(cell.strip()) else None


class MarkTable:
    """Our columns, those of the teacher, and whatever is above them. Rows and columns keep their places."""

    def __init__(
        self, file: Path, columns: Sequence[str], names: Iterable[str] = (), *, calculated: bool = False
    ) -> None:
        """Read the file, if it exists. `names`: texts that it probably has. Raises SettingsError."""
        self._file = file
        self._sheet = read_sheet(file, HEADER, [*names, "§"], calculated=calculated)
        cells = [[_repaired(cell) for cell in row] for row in self._sheet.cells]
        keys = {_key(column): column for column in (*columns, ID, PREVIOUS)}
        starts = (place for place, row in enumerate(cells) if len(set(HEADER) & set(map(_key, row))) > 1)
        start = next(starts, None)
        if start is None and any(map(any, cells)):
            raise SettingsError(f"{file} exists, and has other columns than a table of marks. Choose another name.")
        header = [] if start is None else cells[start]
        header += [""] * (max(map(len, cells[start or 0 :]), default=0) - len(header))  # remarks without a header
        lessons = {key for key in map(_key, header) if key.isdecimal()}
        if lessons and not lessons & keys.keys():
            raise SettingsError(f"{file} exists, and has the marks of other lessons. Choose another name.")
        self._titles = cells[: start or 0]
        self._columns: dict[str, str] = {}  # what the header says, by our name for the column
        for place, text in enumerate(header):
            name = keys.get(_key(text), text)
            self._columns[name if name and name not in self._columns else f"column {place + 1}"] = text
        self._columns |= {column: column for column in columns if column not in self._columns}
        self.rows: list[Row] = [
            dict(zip(self._columns, [*row, *[""] * len(self._columns)], strict=False))
            for row in cells[(start or 0) + 1 :]
        ]

    def row_of(self, digest: str, names: Iterable[str], others: Container[str]) -> Row | None:
        """The row of the same submission, or an earlier one of the same student.

        `names`: those that the student has had in tables of all versions. Version 0.2.0 had digests without "-".
        `others`: digests of the other submissions.
        """
        learner, _, _ = digest.rpartition("-")
        free = [row for row in self.rows if row[DIGEST] not in others]
        return (
            next((row for row in free if row[DIGEST] == digest), None)
            or next((row for row in free if row[DIGEST].rpartition("-")[0] == learner), None)
            or next((row for row in free if "-" not in row[DIGEST] and has_name(row, names)), None)
        )

    def save(self) -> None:
        """Write the file in the form that it had. Raises SettingsError."""
        for row in self.rows:
            self._columns |= {column: column for column in row if column not in self._columns}
            for column in (POINTS, POSSIBLE, COMPUTED):
                if self._sheet.has_decimal_comma and number(row[column]) is not None:
                    row[column] = row[column].replace(".", ",")  # Excel would take 7.5 for a date
        rows = [[row.get(column, "") for column in self._columns] for row in self.rows]
        cells = [*self._titles, list(self._columns.values()), *rows]
        if cells != self._sheet.cells:  # a workbook that we write lacks the values of its formulas
            write(self._file, self._sheet.encode(cells))


def _key(text: str) -> str:
    """What a header means: the number of a lesson, or any other text in lower case."""
    text = " ".join(text.split()).casefold()
    lesson = LESSON.match(text)
    return lesson[1] if lesson else text


def _repaired(text: str) -> str:
    """Undo what a program does that takes UTF-8 for the code page of Windows: José becomes JosÃ©."""
    if text.isascii():
        return text
    try:
        content = b"".join(each.encode("latin-1" if "\x80" <= each < "\xa0" else "cp1252") for each in text)
        return content.decode("utf-8-sig")
    except UnicodeError:
        return text


def printable(name: str) -> str:
    """The name of a file as text on one line. It can have bytes that are no text, and commands for a terminal."""
    text = os.fsencode(name).decode(errors="replace")
    return "".join(letter for letter in " ".join(text.split()) if letter.isprintable())


def text_cell(text: str) -> str:
    """Text that no spreadsheet calculates."""
    return f"'{text}" if text.startswith(FORMULA) else text


def has_name(row: Row, names: Iterable[str]) -> bool:
    """Whether the row is that of a student with one of these names, in any form that a program gives them."""
    cell = plain(row[NAME])
    return any(cell in (name, name.lstrip("0") if name.isdecimal() else name) for name in map(plain, names))


def plain(name: str) -> str:
    return unicodedata.normalize("NFC", name).removeprefix("'").strip().casefold()


def restored(cell: str, name: str) -> str:
    """The name, if a spreadsheet has changed it. What a teacher typed stays."""
    letters = [(one, other, unicodedata.normalize("NFD", other)[0]) for one, other in zip(cell, name, strict=False)]
    lacks_letters = len(cell) == len(name) and all(one in (other, letter, "?") for one, other, letter in letters)
    is_number = NUMBER_OR_DATE.fullmatch(name.removeprefix("'")) and CHANGED_NAME.fullmatch(cell.removeprefix("'"))
    return name if lacks_letters or is_number or not cell else cell
