"""The grade table for a class, which the teacher can edit in a spreadsheet program."""

import os
import re
import unicodedata
from collections.abc import Container, Iterable, Iterator, Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.classroom.spreadsheet import read_sheet, write
from raftlab.learning.lessons.grade import Lesson

NAME, POINTS, POSSIBLE, DIGEST, ID = "submission", "points", "possible", "digest", "id"
PROBLEM, BROKEN = "first problem", "broken rules"
# Older tables lack these columns, so their names must be unlikely to clash with a teacher's own columns.
COMPUTED, SIMILAR, FEEDBACK, PREVIOUS = "computed points", "similar to", "automated feedback", "previous scale"
REVIEW = "Review:"  # starts the problem of a row that the teacher must check
HEADER = (NAME, POINTS, DIGEST)  # any two identify the header row
FORMULA = ("=", "+", "-", "@", "\t", "\r")  # spreadsheets treat cells that start with these as formulas
LESSON = re.compile(r"(\d+)\. ")
NUMBER = re.compile(r"[0-9]{1,9}([.,][0-9]+)?")
NUMBER_OR_DATE = re.compile(r"[\d\s.,/:+eE-]*\d[\d\s.,/:+eE-]*")  # spreadsheets reformat these
# What such a name becomes: a number, a date such as 1-Mar, or ### in a narrow column.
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
    """The grade table: our columns, the teacher's columns and any rows above the header.

    Row and column order is preserved.
    """

    def __init__(self, file: Path, columns: Sequence[str], encoding: str, *, calculated: bool = False) -> None:
        """Read the file, if it exists. Raises SettingsError."""
        self._file = file
        self._sheet = read_sheet(file, HEADER, encoding, calculated=calculated)
        cells = [list(row) for row in self._sheet.cells]
        keys = {_key(column): column for column in (*columns, ID, PREVIOUS)}
        starts = (place for place, row in enumerate(cells) if len(set(HEADER) & set(map(_key, row))) > 1)
        start = next(starts, None)
        if start is None and any(map(any, cells)):
            raise SettingsError(f"{file} already exists and is not a grade table. Choose another name.")
        header = [] if start is None else cells[start]
        header += [""] * (max(map(len, cells[start or 0 :]), default=0) - len(header))  # columns without a header
        lessons = {key for key in map(_key, header) if key.isdecimal()}
        if lessons and not lessons & keys.keys():
            raise SettingsError(f"{file} already exists and contains grades for other lessons. Choose another name.")
        self._titles = cells[: start or 0]
        self._columns: dict[str, str] = {}  # header text, by our name for the column
        for place, text in enumerate(header):
            name = keys.get(_key(text), text)
            self._columns[name if name and name not in self._columns else f"column {place + 1}"] = text
        self._columns |= {column: column for column in columns if column not in self._columns}
        self.rows: list[Row] = [
            dict(zip(self._columns, [*row, *[""] * len(self._columns)], strict=False))
            for row in cells[(start or 0) + 1 :]
        ]

    def row_of(self, digest: str, names: Iterable[str], others: Container[str]) -> Row | None:
        """The row for this submission, or for an earlier submission by the same student.

        `names` lists the student's name as each version wrote it; version 0.2.0's digests contain no "-". `others`
        holds the digests of the other submissions.
        """
        student, _, _ = digest.rpartition("-")
        free = [row for row in self.rows if row[DIGEST] not in others]
        return (
            next((row for row in free if row[DIGEST] == digest), None)
            or next((row for row in free if row[DIGEST].rpartition("-")[0] == student), None)
            or next((row for row in free if "-" not in row[DIGEST] and has_name(row, names)), None)
        )

    def save(self) -> None:
        """Write the file in its original format. Raises SettingsError."""
        for row in self.rows:
            self._columns |= {column: column for column in row if column not in self._columns}
            for column in (POINTS, POSSIBLE, COMPUTED):
                if self._sheet.has_decimal_comma and number(row[column]) is not None:
                    row[column] = row[column].replace(".", ",")  # Excel would read 7.5 as a date
        rows = [[row.get(column, "") for column in self._columns] for row in self.rows]
        cells = [*self._titles, list(self._columns.values()), *rows]
        if cells != self._sheet.cells:  # rewriting a workbook drops its cached formula values
            write(self._file, self._sheet.encode(cells))


def for_review(rows: Sequence[Row], table: Path) -> Iterator[str]:
    """Sentences that name the rows without a grade, and the other rows that the teacher must check."""
    reason = f'The "{PROBLEM}" column gives the reasons.'
    if names := [row[NAME] for row in rows if row[NAME] and not row[POINTS]]:
        yield (
            f"Submitted, but without points in {table}: {', '.join(names)}. {reason} Remove the cause and grade "
            "again, or enter the points."
        )
    if names := [row[NAME] for row in rows if row[POINTS] and row[PROBLEM].startswith(REVIEW)]:
        yield f"Review these grades: {', '.join(names)}. {reason}"


def _key(text: str) -> str:
    """Normalize a header to its lesson number, or otherwise to lowercase text."""
    text = " ".join(text.split()).casefold()
    lesson = LESSON.match(text)
    return lesson[1] if lesson else text


def printable(name: str) -> str:
    """A file name as one printable line, without undecodable bytes or terminal control characters."""
    text = os.fsencode(name).decode(errors="replace")
    return "".join(letter for letter in " ".join(text.split()) if letter.isprintable())


def text_cell(text: str) -> str:
    """Escape text so that spreadsheets do not evaluate it as a formula."""
    return f"'{text}" if text.startswith(FORMULA) else text


def has_name(row: Row, names: Iterable[str]) -> bool:
    """Whether the row has one of these names, allowing for reformatting by a spreadsheet."""
    cell = plain(row[NAME])
    return any(cell in (name, name.lstrip("0") if name.isdecimal() else name) for name in map(plain, names))


def plain(name: str) -> str:
    return unicodedata.normalize("NFC", name).removeprefix("'").strip().casefold()


def restored(cell: str, name: str) -> str:
    """Restore a name that a spreadsheet has mangled, but keep a teacher's deliberate edits."""
    spellings = [(letter, unicodedata.normalize("NFD", letter)[0], "?") for letter in name]
    lacks_letters = len(cell) == len(name) and all(found in forms for found, forms in zip(cell, spellings, strict=True))
    is_number = NUMBER_OR_DATE.fullmatch(name.removeprefix("'")) and CHANGED_NAME.fullmatch(cell.removeprefix("'"))
    return name if lacks_letters or is_number or not cell else cell
