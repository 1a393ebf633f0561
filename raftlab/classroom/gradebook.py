"""Copy a class's grades into the gradebook file that an LMS exports and imports.

Moodle identifies a student as "Participant 48213" (localized), Canvas by user ID, and Blackboard by username. We
therefore match students on the column that contains most of our IDs or, failing that, our names.
"""

import html
import math
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.base.texts import LANGUAGES, translate
from raftlab.classroom import mark_table
from raftlab.classroom.feedback import TITLE
from raftlab.classroom.last_export import LastExport, Written
from raftlab.classroom.mark_table import FEEDBACK, ID, NAME, POINTS, POSSIBLE, MarkTable, Row, number, plain
from raftlab.classroom.spreadsheet import Cells, newer_copies
from raftlab.classroom.worksheet import Worksheet
from raftlab.learning.lessons.grade import ALL_LESSONS
from raftlab.learning.lessons.syllabus import rounded

PARTICIPANT = re.compile(r"\D+(\d+)")
NOT_IN_NAMES = str.maketrans("_", " ", "&<>\"`|':\\/")  # as in Moodle's exported file names
NO_GRADE = ("", "-")
AWAITS_GRADE = ("needs grading", "necesita calificación", "in progress", "en curso")  # in Blackboard

Column = list[tuple[str, list[Row]]]  # each cell, with our rows for that student


def fill(
    marks: Path,
    grades: Path,
    column: str,
    feedback: str = "",
    encoding: str = "",
    *,
    maximum: float | None = None,
    replace: bool = False,
) -> tuple[Path, list[str]]:
    """Write a copy of `grades` with this column filled in. Return its path and any notes. Raises SettingsError.

    `feedback` names the feedback column, in case the LMS's own column is not recognized. `maximum` overrides the one in
    `grades`. The teacher's changes are kept, unless `replace` is set.
    """
    submitted = MarkTable(marks, mark_table.columns(ALL_LESSONS), encoding, calculated=True).rows
    if not any(row[NAME] or row[POINTS] for row in submitted) or not grades.exists():
        raise SettingsError(f"{grades if submitted else marks} does not exist or is empty. Check the file name.")
    rows = [row for row in submitted if row[POINTS]]
    reviews = list(mark_table.for_review(submitted, marks))
    if not rows:
        raise SettingsError(reviews[0])

    sheet = Worksheet(grades, column, feedback, encoding)
    students, are_groups = _students(submitted, sheet.people, sheet.target)
    if not students:
        raise SettingsError(f"{grades} lists none of the students in {marks}. {_why_unmatched(rows, sheet.people)}")
    maximum = maximum or sheet.maximum or 0.0
    if not 0 < maximum < math.inf and any(number(row[POSSIBLE]) for row in rows):
        raise SettingsError(
            f'Cannot scale the grades: found no maximum for the column "{sheet.header[sheet.target]}" in {grades}. '
            "Look up the assignment's maximum grade in your LMS, and pass it with --maximum."
        )
    filling = _Filling(sheet, marks, [cell for cell, _ in students], replace=replace)

    times = Counter(cell for cell, _ in students)
    remarks = newer_copies(marks)
    for person, (cell, found) in zip(sheet.people, students, strict=True):
        if not any(row[POINTS] for row in found):
            continue
        if times[cell] > 1 and not are_groups:
            remarks.append(f"{cell} appears in several rows of {grades}. Enter this grade by hand.")
        elif len({row[POINTS] for row in found}) > 1:
            remarks.append(f"{cell} has several submissions with different grades. Keep only one in {marks}.")
        elif number(found[0][POINTS]) is None:
            remarks.append(
                f"{found[0][NAME]} has {found[0][POINTS]!r} points, which is not a number. Correct it in {marks}. "
                "If it is a formula, open and save the table in a spreadsheet program."
            )
        else:
            grade, notes = _scaled(found[0], maximum)
            remarks += notes
            filling.copy(grade, found[0][FEEDBACK], person, cell)

    remarks += [*filling.remarks(grades), *reviews, *_unmatched(rows, students, sheet, marks, grades)]
    count = f"{filling.count} of {sum(bool(cell) for cell, _ in students)} students"
    remarks.append(f'{count} in {grades} received a grade in the column "{sheet.header[sheet.target]}".')
    if any(row[FEEDBACK] for row in rows):
        remarks.append(
            f"The feedback is only in {marks}, because {grades} has no recognized feedback column. Use --feedback."
            if sheet.feedback is None
            else f'The feedback is in the "{sheet.header[sheet.feedback]}" column.'
        )
    filling.save()
    return sheet.filled, list(dict.fromkeys(remarks))


def _unmatched(rows: Sequence[Row], students: Column, sheet: Worksheet, marks: Path, grades: Path) -> Iterator[str]:
    """Name the students who are in only one of the two files."""
    if missing := [row[NAME] for row in rows if not any(row in found for _, found in students)]:
        yield f"Not in {grades}: {', '.join(missing)}"
    absent = [
        sheet.name_of(person, cell)
        for person, (cell, found) in zip(sheet.people, students, strict=True)
        if cell and not found and sheet.has_submitted(person)
    ]
    if absent:
        yield f"Submitted according to {grades}, but not graded in {marks}: {', '.join(absent)}"


def _scaled(row: Row, maximum: float | None) -> tuple[str, list[str]]:
    """The row's grade, scaled to the LMS's maximum, and notes for the teacher."""
    mark, possible = number(row[POINTS]) or 0, number(row[POSSIBLE])
    remarks = []
    if possible and maximum and possible != maximum:
        mark *= maximum / possible
        remarks.append(f"Grades out of {possible:g} were scaled to the gradebook's maximum of {maximum:g}.")
    if maximum and rounded(mark) > maximum:
        remarks.append(f"{row[NAME]} gets {rounded(mark)}, which exceeds the maximum. The LMS may reject it.")
    return str(rounded(mark)), remarks  # platforms accept a decimal point in every locale


class _Filling:
    """Fills in a gradebook, but keeps each cell that differs from what we last wrote to it."""

    def __init__(self, sheet: Worksheet, marks: Path, identifiers: Sequence[str], *, replace: bool) -> None:
        """`identifiers` has the cell that identifies each of the sheet's people. Raises SettingsError."""
        self.count = 0
        self._sheet, self._replaces = sheet, replace
        self._kept: list[str] = []
        self._changed: list[str] = []
        people = zip(sheet.people, identifiers, strict=True)
        grades = {_student(person, identifier): person[sheet.target] for person, identifier in people}
        self._export = LastExport(marks, sheet.header[sheet.target], grades)
        if self._export.is_edited(sheet.filled) and not replace:
            raise SettingsError(f"{sheet.filled} has been edited since it was written. Move it, or pass --replace.")

    def copy(self, grade: str, feedback: str, person: list[str], identifier: str) -> None:
        """Give a student the grade and the feedback. If the teacher has changed the grade, both cells stay."""
        sheet, student = self._sheet, _student(person, identifier)
        name, cell = sheet.name_of(person, identifier), person[sheet.target].strip()
        last = self._export.imported(student)
        is_free = plain(cell) in AWAITS_GRADE or (cell in NO_GRADE and not last.grade)
        if not is_free and not Written(grade).has_grade(cell):
            if not last.has_grade(cell) and not self._replaces:
                self._kept.append(f"{name} {cell or 'no grade'} (table: {grade})")
                return
            self._changed.append(f"{name} from {cell or 'no grade'} to {grade}")
        person[sheet.target] = grade
        self.count += 1

        written = last.feedback
        if sheet.feedback is not None and feedback:
            comment = _with_feedback(person[sheet.feedback], feedback, last.feedback, replace=self._replaces)
            if comment is None:
                self._kept.append(f"the feedback for {name}")
            else:
                person[sheet.feedback], written = comment, feedback
        self._export.add(student, Written(grade, written))

    def remarks(self, grades: Path) -> Iterator[str]:
        if self._export.is_missing:
            yield (
                f"{grades} lacks the grades of the last export. If you have imported them, download the gradebook "
                "again, because this file would undo your later changes."
            )
        if self._changed:
            yield f"Changed grades: {'; '.join(self._changed)}."
        if self._kept:
            yield (
                f"Kept, because this command did not write them: {'; '.join(self._kept)}. To overwrite them, pass "
                "--replace."
            )

    def save(self) -> None:
        self._sheet.save_filled()
        self._export.save(self._sheet.filled)


def _student(person: Sequence[str], identifier: str) -> str:
    """A key for the student. The identifier can be that of a group."""
    return f"{_key(person[0])}/{_key(identifier)}"


def _with_feedback(comment: str, feedback: str, last: str, *, replace: bool) -> str | None:
    """The comment with this feedback in place of the last one; None if that would undo the teacher's changes."""
    new = html.escape(feedback, quote=False)  # platforms render it as HTML, and it quotes the student's program
    for ours in filter(None, (last, feedback)):
        for spelling in (html.escape(ours, quote=False), html.escape(ours), ours):
            if spelling in comment:
                return comment.replace(spelling, new)

    titles = "|".join(re.escape(translate(TITLE, language)) for language in LANGUAGES)
    teachers, *earlier = re.split(titles, comment)
    return f"{teachers.strip()} {new}".strip() if replace or not (earlier or last) else None


def _students(rows: Sequence[Row], people: Cells, target: int) -> tuple[Column, bool]:
    """The column that identifies the students, and whether it lists groups. The column is [] if nobody matches."""
    ids, names = defaultdict(list), defaultdict(list)
    for row in rows:
        names[_key(row[NAME])].append(row)
        for key in {_key(text) for text in (row.get(ID, ""), *row.get(ID, "").split(", "))}:  # a group has several IDs
            ids[key].append(row)
    columns = [column if place != target else () for place, column in enumerate(zip(*people, strict=True))]
    numbers = [PARTICIPANT.fullmatch(cell.strip()) for cell in (columns[0] if columns else ()) if cell.strip()]
    if numbers and all(numbers) and not _best(columns[:1], ids):  # Moodle, and no IDs such as s123
        groups = _best(columns[2:], names)
        if any(ids) and groups and _count(groups) >= _count(_best(columns[:2], names)):
            return groups, True  # group numbers are not participant numbers
        for found in filter(None, numbers):
            ids[_key(found[0])] = ids[_key(found[1])]
    return max(_best(columns, ids), _best(columns, names), key=_count), False  # points can look like an ID


def _why_unmatched(rows: Sequence[Row], people: Cells) -> str:
    """Name a cell that equals an ID as a number. It is not accepted, because a column of points looks the same."""
    expected = f"Expected a column of their IDs or names, such as {rows[0].get(ID) or rows[0][NAME]}."
    ids = {number(row.get(ID, "")): row.get(ID) for row in rows}
    for cell in chain.from_iterable(people):
        if (value := number(cell)) and ids.get(value, cell) != cell:
            return f"{expected} If {cell} is the ID {ids[value]}, a spreadsheet has changed it. Save the IDs as text."
    return expected


def _count(column: Column) -> int:
    """The number of our rows that the column matches."""
    return len({id(row) for _, rows in column for row in rows})


def _best(columns: Iterable[Sequence[str]], known: Mapping[str, list[Row]]) -> Column:
    """The first column that contains the most of these keys, or [] if none contains any."""
    keys = {key for key, rows in known.items() if key and rows}
    best = max(columns, key=lambda column: len(keys.intersection(map(_key, column))), default=())
    found = [(cell, known[_key(cell)] if _key(cell) in keys else []) for cell in best]
    return found if any(rows for _, rows in found) else []


def _key(text: str) -> str:
    """Normalize the text, so that it still matches after a spreadsheet or LMS has reformatted it."""
    text = plain(text).translate(NOT_IN_NAMES)
    return text.lstrip("0") if text.isdecimal() else text
