"""Copy the points of a class into the file of grades that a learning platform exports and imports.

Moodle calls a learner "Participant 48213" there, in the language of its user. Canvas has the number of the user, and
Blackboard the username. So the learners are in the column that has most of our IDs, or else of our names.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.class_table import RAFT, SERVICE
from raftlab.learning.classroom.mark_table import ID, NAME, POINTS, MarkTable, Row, plain
from raftlab.learning.classroom.spreadsheet import Cells, newer_copies, read_sheet, write

PARTICIPANT = re.compile(r"\D+(\d+)")
NUMBER = re.compile(r"\d+([.,]\d+)?")
NOT_IN_NAMES = str.maketrans("_", " ", "&<>\"`|':\\/")  # of the files that Moodle exports

Column = list[tuple[str, list[Row]]]  # each cell, with our rows of this learner


def fill(marks: Path, grades: Path, column: str) -> tuple[Path, list[str]]:
    """Write a copy of `grades` with the points in this column. Return it, and what to report. Raises SettingsError."""
    table = MarkTable(marks, (*RAFT.columns, *SERVICE.columns), calculated=True)
    rows = [row for row in table.rows if row[POINTS]]
    if not rows or not grades.exists():
        raise SettingsError(f"{grades if rows else marks} does not exist, or has no rows. Correct the name.")
    sheet = read_sheet(grades, [column.casefold()], [row[NAME] for row in rows])
    width = max(map(len, sheet.cells), default=0)
    header, *people = [[*cells, *[""] * (width - len(cells))] for cells in sheet.cells or [[]]]
    target = _place(header, column, grades)
    learners, are_groups = _learners(rows, people, target)
    if not learners:
        raise SettingsError(f"{grades} has no learner of {marks}. Expected a column with the same IDs or names.")
    times = Counter(cell for cell, _ in learners)
    problems, count = newer_copies(marks), 0
    for person, (cell, found) in zip(people, learners, strict=True):
        if found and times[cell] > 1 and not are_groups:
            problems.append(f"{cell} is in several rows of {grades}. Copy these points by hand.")
        elif len({row[POINTS] for row in found}) > 1:
            problems.append(f"{cell} has several submissions with different points. Delete rows in {marks}.")
        elif found and not NUMBER.fullmatch(found[0][POINTS].strip()):
            problems.append(
                f"{found[0][NAME]} has {found[0][POINTS]!r} points, which is no number. Correct it in {marks}. "
                "For a formula, save the table in a spreadsheet program."
            )
        elif found:
            person[target] = found[0][POINTS].strip().replace(",", ".")  # platforms in every language read a point
            count += 1
    if missing := [row[NAME] for row in rows if not any(row in found for _, found in learners)]:
        problems.append(f"Not in {grades}: {', '.join(missing)}")
    problems.append(f"{count} of {sum(bool(cell) for cell, _ in learners)} learners in {grades} get points.")
    filled = grades.with_name(f"{grades.stem}-filled{grades.suffix}")
    write(filled, sheet.encode([header, *people]))
    return filled, list(dict.fromkeys(problems))


def _place(header: Sequence[str], column: str, file: Path) -> int:
    """The column with this name. Platforms add numbers to it: "Raft (12345)"."""
    names, wanted = [plain(name) for name in header], plain(column)
    found = [place for place, name in enumerate(names) if name == wanted]
    found = found or [place for place, name in enumerate(names) if name.startswith(wanted)]
    if len(found) != 1:
        raise SettingsError(f"{file}: expected one column {column!r}, found {len(found)}. It has: {', '.join(header)}")
    return found[0]


def _learners(rows: Sequence[Row], people: Cells, target: int) -> tuple[Column, bool]:
    """The column that names the people in the file, and whether it names groups. [] without one of our learners."""
    ids, names = defaultdict(list), defaultdict(list)
    for row in rows:
        names[_key(row[NAME])].append(row)
        for key in {_key(text) for text in (row.get(ID, ""), *row.get(ID, "").split(", "))}:  # of a group
            ids[key].append(row)
    columns = [column if place != target else () for place, column in enumerate(zip(*people, strict=True))]
    numbers = [PARTICIPANT.fullmatch(cell.strip()) for cell in (columns[0] if columns else ()) if cell.strip()]
    if numbers and all(numbers) and not _best(columns[:1], ids):  # Moodle, and no IDs such as s123
        groups = _best(columns[2:], names)
        if any(ids) and groups and _count(groups) >= _count(_best(columns[:2], names)):
            return groups, True  # their numbers are not those of participants
        for number in filter(None, numbers):
            ids[_key(number[0])] = ids[_key(number[1])]
    return max(_best(columns, ids), _best(columns, names), key=_count), False  # points can look like an ID


def _count(column: Column) -> int:
    """The number of our rows that the column names."""
    return len({id(row) for _, rows in column for row in rows})


def _best(columns: Iterable[Sequence[str]], known: Mapping[str, list[Row]]) -> Column:
    """The first column that has most of these keys. [] if none has one."""
    keys = {key for key, rows in known.items() if key and rows}
    best = max(columns, key=lambda column: len(keys.intersection(map(_key, column))), default=())
    found = [(cell, known[_key(cell)] if _key(cell) in keys else []) for cell in best]
    return found if any(rows for _, rows in found) else []


def _key(text: str) -> str:
    """The text in a form that spreadsheets and platforms do not change."""
    text = plain(text).translate(NOT_IN_NAMES)
    return text.lstrip("0") if text.isdecimal() else text
