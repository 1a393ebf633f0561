"""A gradebook file exported from an LMS: its grade column, feedback column and maximum grade."""

import re
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.classroom.mark_table import number, plain
from raftlab.classroom.spreadsheet import Cells, ExcelSheet, read_sheet, write

# Feedback headers in Moodle and Blackboard. Canvas has none, and its assignments can have any name.
FEEDBACK = re.compile(r"feedback comments|comentarios de retroalimentación|feedback to (learner|user|student)")
MOODLE_MAXIMUM = re.compile(r"maximum grade|calificación máxima")
# "Participant 48213" or "Teilnehmer/in48213": whether a space follows the word is up to the language pack.
MOODLE_PARTICIPANT = re.compile(r"(?P<word>\D{3,})\d+")
MOODLE_COLUMNS_BEFORE_GRADE = 3  # at least the participant, the name and the status
MOODLE_GRADE = re.compile(r"\d+[.,]\d+")
BLACKBOARD_MAXIMUM = re.compile(r"\[[^\]\d]*:[^\]\d]*([\d.,]+)([^\]]*)\]")  # Raft [Total Pts: 83 Score] |12345
BLACKBOARD_POINTS = ("", "score", "points", "puntuación", "puntos")  # the units that we can fill in
THOUSANDS = re.compile(r"[.,](?=\d{3}\b)")
# What Canvas, Moodle and Blackboard append to an assignment's name
APPENDED = re.compile(rf"\s*(\((\d+|real)\)|({BLACKBOARD_MAXIMUM.pattern})?\s*(\|\d+)?)")
# The status of a submission in Moodle and Blackboard. Canvas exports none.
SUBMITTED = re.compile(r"submitted|enviado para calificar|needs grading|necesita calificación")
FULL_NAME = re.compile(r"full name|nombre completo|student")
CANVAS_MAXIMUM = "points possible"
CANVAS_TOTAL = "(read only)"  # only in the row of maxima, which it identifies if a teacher has edited the label


class Worksheet:
    """A gradebook to fill in. `people` are the rows below the header; `target` and `feedback` are positions in them."""

    def __init__(self, file: Path, column: str, feedback: str, encoding: str) -> None:
        """Read the gradebook, and find its grade and feedback columns. Raises SettingsError."""
        self._file = file
        self.filled = file.with_name(f"{file.stem}-filled{file.suffix}")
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

    def save_filled(self) -> None:
        """Write a copy next to the file. Title rows are dropped from text files, which must start with the header."""
        titles = self._titles if isinstance(self._sheet, ExcelSheet) else []
        write(self.filled, self._sheet.encode([*titles, self.header, *self.people]))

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
            if plain(unit := found[2].strip()) not in BLACKBOARD_POINTS:
                raise SettingsError(
                    f'{self._file}: the column "{self.header[self.target]}" holds "{unit}", not points. In Blackboard, '
                    f'set its display to "Score" and download it again. If "{unit}" means points, write "Score" there.'
                )
            return number(THOUSANDS.sub("", found[1]))
        people = [row for row in self.people if any(row)]
        for row in people:
            if plain(row[0]) == CANVAS_MAXIMUM or CANVAS_TOTAL in map(plain, row):
                return number(row[self.target])
        maxima = set(map(number, self._moodle_maxima(people)))
        return maxima.pop() if len(maxima) == 1 else None

    def _moodle_maxima(self, people: Cells) -> list[str]:
        """The cells in which Moodle repeats the maximum for each participant."""
        named = next((place for place, name in enumerate(self.header) if MOODLE_MAXIMUM.fullmatch(plain(name))), None)
        if named is not None:
            participants = [row for row in people if MOODLE_PARTICIPANT.fullmatch(row[0].strip())]
            return [row[named] for row in participants or people if number(row[named]) is not None]

        # In other languages, we know only that it is in the next column, so the sheet must be just as Moodle writes it.
        cells = [row[self.target + 1] for row in people if self.target + 1 < len(row)]
        has_layout = self.target >= MOODLE_COLUMNS_BEFORE_GRADE and _are_participants(people)
        return cells if has_layout and all(map(MOODLE_GRADE.fullmatch, cells)) else []


def _are_participants(people: Cells) -> bool:
    """Whether each row starts with the same word and a number. In lower case, it is a user name."""
    matches = [MOODLE_PARTICIPANT.fullmatch(row[0].strip()) for row in people]
    words = {found["word"] for found in matches if found}
    return all(matches) and len(words) == 1 and not words.pop().islower()


def _resembles_header(row: Sequence[str], column: str) -> tuple[bool, int]:
    """Score a row as a header candidate. A title row may also start with the column name, but has fewer cells."""
    cells = sum(bool(cell.strip()) for cell in row)
    return cells > 1 and bool(_places(row, column)), min(cells, 3)


def _places(header: Sequence[str], column: str) -> list[int]:
    """The columns with this name. Platforms may append an ID, as in "Raft (12345)"."""
    names, wanted = [plain(name) for name in header], plain(column)
    found = [place for place, name in enumerate(names) if name == wanted]
    longer = (place for place, name in enumerate(names) if name.startswith(wanted))
    return found or [place for place in longer if APPENDED.fullmatch(names[place], len(wanted))]
