"""A gradebook file exported from an LMS: its grade column, feedback column and maximum grade."""

import re
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.mark_table import number, plain
from raftlab.learning.classroom.spreadsheet import ExcelSheet, read_sheet, write

# Feedback headers in Moodle and Blackboard. Canvas has none, and its assignments can have any name.
FEEDBACK = re.compile(r"feedback comments|comentarios de retroalimentación|feedback to (learner|user|student)")
MOODLE_MAXIMUM = re.compile(r"maximum grade|calificación máxima")
MOODLE_PARTICIPANT = re.compile(r"\D+ \d+")
BLACKBOARD_MAXIMUM = re.compile(r"\[[^\]\d]*:[^\]\d]*([\d.,]+)[^\]]*\]")  # Raft [Total Pts: 83 Score] |12345
# The status of a submission in Moodle and Blackboard. Canvas exports none.
SUBMITTED = re.compile(r"submitted|enviado para calificar|needs grading|necesita calificación")
FULL_NAME = re.compile(r"full name|nombre completo")
CANVAS_MAXIMUM = "points possible"
CANVAS_TOTAL = "(read only)"  # only in the row of maxima, which it identifies if a teacher has edited the label


class Worksheet:
    """A gradebook to fill in. `people` are the rows below the header; `target` and `feedback` are positions in them."""

    def __init__(self, file: Path, column: str, feedback: str, encoding: str) -> None:
        """Read the gradebook, and find its grade and feedback columns. Raises SettingsError."""
        self._file = file
        self._sheet = read_sheet(file, [column.casefold()], encoding)
        width = max(map(len, self._sheet.cells), default=0)
        rows = [[*cells, *[""] * (width - len(cells))] for cells in self._sheet.cells or [[]]]
        start = max(range(len(rows)), key=lambda place: _resembles_header(rows[place], column))
        self._titles, self.header, self.people = rows[:start], rows[start], rows[start + 1 :]
        self.target = self._place(column)
        known = (place for place, name in enumerate(self.header) if FEEDBACK.fullmatch(plain(name)))
        self.feedback = self._place(feedback) if feedback else next(known, None)
        if self.feedback == self.target:
            raise SettingsError(f"{file}: the column {column!r} cannot hold both the grade and the feedback.")
        self.maximum = self._maximum()

    def save_filled(self) -> Path:
        """Write a copy next to the file. Title rows are dropped from text files, which must start with the header."""
        filled = self._file.with_name(f"{self._file.stem}-filled{self._file.suffix}")
        titles = self._titles if isinstance(self._sheet, ExcelSheet) else []
        write(filled, self._sheet.encode([*titles, self.header, *self.people]))
        return filled

    def has_submitted(self, person: Sequence[str]) -> bool:
        return any(SUBMITTED.match(plain(cell)) for cell in person)

    def name_of(self, person: Sequence[str], identifier: str) -> str:
        """The full name in this row, or else the identifier. Moodle's identifier means nothing to a teacher."""
        names = (cell for title, cell in zip(self.header, person, strict=True) if FULL_NAME.fullmatch(plain(title)))
        return next(names, "") or identifier

    def _place(self, column: str) -> int:
        found = _places(self.header, column)
        if len(found) != 1:
            names = ", ".join(self.header)
            raise SettingsError(f"{self._file}: expected one column {column!r}, found {len(found)}. Columns: {names}")
        return found[0]

    def _maximum(self) -> float | None:
        """The maximum grade in the LMS, if the file specifies it."""
        if found := BLACKBOARD_MAXIMUM.search(self.header[self.target]):
            return number(found[1])
        people = [row for row in self.people if any(row)]
        for row in people:
            if plain(row[0]) == CANVAS_MAXIMUM or CANVAS_TOTAL in map(plain, row):
                return number(row[self.target])
        # Moodle repeats it in every row, in the next column.
        after = self.target + 1
        maxima = {number(row[after]) for row in people if after < len(row)}
        is_moodle = all(MOODLE_PARTICIPANT.fullmatch(row[0].strip()) for row in people)
        if len(maxima) == 1 and (is_moodle or MOODLE_MAXIMUM.fullmatch(plain(self.header[after]))):
            return maxima.pop()
        return None


def _resembles_header(row: Sequence[str], column: str) -> tuple[bool, int]:
    """Score a row as a header candidate. A title row may also start with the column name, but has fewer cells."""
    cells = sum(bool(cell.strip()) for cell in row)
    return cells > 1 and bool(_places(row, column)), min(cells, 3)


def _places(header: Sequence[str], column: str) -> list[int]:
    """The columns with this name. Platforms may append an ID, as in "Raft (12345)"."""
    names, wanted = [plain(name) for name in header], plain(column)
    found = [place for place, name in enumerate(names) if name == wanted]
    return found or [place for place, name in enumerate(names) if name.startswith(wanted)]
