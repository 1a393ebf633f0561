"""Copy a class's grades into the gradebook file that an LMS exports and imports.

Moodle identifies a student as "Participant 48213" (localized), Canvas by user ID, and Blackboard by username. We
therefore match students on the column that contains most of our IDs or, failing that, our names.
"""

import html
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom import mark_table
from raftlab.learning.classroom.feedback import TITLE
from raftlab.learning.classroom.mark_table import FEEDBACK, ID, NAME, POINTS, POSSIBLE, MarkTable, Row, number, plain
from raftlab.learning.classroom.spreadsheet import Cells, newer_copies
from raftlab.learning.classroom.worksheet import Worksheet
from raftlab.learning.lessons.grade import ALL_LESSONS
from raftlab.learning.lessons.syllabus import rounded
from raftlab.texts import LANGUAGES, translate

PARTICIPANT = re.compile(r"\D+(\d+)")
NOT_IN_NAMES = str.maketrans("_", " ", "&<>\"`|':\\/")  # as in Moodle's exported file names

Column = list[tuple[str, list[Row]]]  # each cell, with our rows for that student


def fill(marks: Path, grades: Path, column: str, feedback: str = "", encoding: str = "") -> tuple[Path, list[str]]:
    """Write a copy of `grades` with this column filled in. Return its path and any notes. Raises SettingsError.

    `feedback` names the feedback column, in case the LMS's own column is not recognized.
    """
    submitted = MarkTable(marks, mark_table.columns(ALL_LESSONS), encoding, calculated=True).rows
    rows = [row for row in submitted if row[POINTS]]
    if not rows or not grades.exists():
        raise SettingsError(f"{grades if rows else marks} does not exist or is empty. Check the file name.")
    sheet = Worksheet(grades, column, feedback, encoding)
    students, are_groups = _students(rows, sheet.people, sheet.target)
    if not students:
        raise SettingsError(f"{grades} lists none of the students in {marks}. {_why_unmatched(rows, sheet.people)}")
    times = Counter(cell for cell, _ in students)
    remarks, count = newer_copies(marks), 0
    for person, (cell, found) in zip(sheet.people, students, strict=True):
        if found and times[cell] > 1 and not are_groups:
            remarks.append(f"{cell} appears in several rows of {grades}. Enter this grade by hand.")
        elif len({row[POINTS] for row in found}) > 1:
            remarks.append(f"{cell} has several submissions with different grades. Keep only one in {marks}.")
        elif found and number(found[0][POINTS]) is None:
            remarks.append(
                f"{found[0][NAME]} has {found[0][POINTS]!r} points, which is not a number. Correct it in {marks}. "
                "If it is a formula, open and save the table in a spreadsheet program."
            )
        elif found:
            remarks += _copy(found[0], person, sheet)
            count += 1
    if missing := [row[NAME] for row in rows if not any(row in found for _, found in students)]:
        remarks.append(f"Not in {grades}: {', '.join(missing)}")
    if ungraded := [row[NAME] for row in submitted if row[NAME] and not row[POINTS]]:
        remarks.append(f"Submitted, but without points in {marks}: {', '.join(ungraded)}")
    absent = [
        sheet.name_of(person, cell)
        for person, (cell, found) in zip(sheet.people, students, strict=True)
        if cell and not found and sheet.has_submitted(person)
    ]
    if absent:
        remarks.append(f"Submitted according to {grades}, but not graded in {marks}: {', '.join(absent)}")
    remarks.append(f"{count} of {sum(bool(cell) for cell, _ in students)} students in {grades} received a grade.")
    if any(row[FEEDBACK] for row in rows):
        remarks.append(
            f"The feedback is only in {marks}, because {grades} has no recognized feedback column. Use --feedback."
            if sheet.feedback is None
            else f'The feedback is in the "{sheet.header[sheet.feedback]}" column.'
        )
    return sheet.save_filled(), list(dict.fromkeys(remarks))


def _copy(row: Row, person: list[str], sheet: Worksheet) -> list[str]:
    """Copy the grade, scaled to the LMS's maximum, and the feedback. Returns notes for the teacher."""
    mark, possible, maximum = number(row[POINTS]) or 0, number(row[POSSIBLE]), sheet.maximum
    remarks = []
    if possible and maximum and possible != maximum:
        mark *= maximum / possible
        remarks.append(f"Grades out of {possible:g} were scaled to the gradebook's maximum of {maximum:g}.")
    if possible and not maximum:
        remarks.append(
            f"Grades out of {possible:g} were not scaled, because the gradebook gives no maximum for this column "
            '(in Canvas, a number in the row "Points Possible"). If it has another maximum, export it again.'
        )
    if maximum and rounded(mark) > maximum:
        remarks.append(f"{row[NAME]} gets {rounded(mark)}, which exceeds the maximum. The LMS may reject it.")
    person[sheet.target] = str(rounded(mark))  # platforms accept a decimal point in every locale
    if sheet.feedback is not None and row[FEEDBACK]:
        titles = "|".join(re.escape(translate(TITLE, language)) for language in LANGUAGES)
        teachers = re.split(titles, person[sheet.feedback])[0].strip()  # drop feedback from an earlier import
        # Platforms render feedback as HTML, and it quotes the student's program.
        person[sheet.feedback] = f"{teachers} {html.escape(row[FEEDBACK], quote=False)}".strip()
    return remarks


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
