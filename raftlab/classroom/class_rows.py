"""Update the grade table while a class is being graded."""

import hashlib
import os
import zlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.classroom.exports import Submission
from raftlab.classroom.mark_table import (
    COMPUTED,
    DIGEST,
    ID,
    LESSON,
    NAME,
    POINTS,
    POSSIBLE,
    PREVIOUS,
    PROBLEM,
    REVIEW,
    MarkTable,
    Row,
    column,
    has_name,
    number,
    printable,
    restored,
    text_cell,
)
from raftlab.classroom.submissions import fingerprint
from raftlab.learning.lessons.grade import ALL_LESSONS
from raftlab.learning.lessons.syllabus import rounded

UNMEASURED = "!"  # in the digest of a submission that did not run
RESUBMITTED = f"{REVIEW} The student has submitted other work since you changed the points, which were kept."


def earlier_of(table: Path) -> Path:
    """The file that keeps replaced rows."""
    return table.with_name(f"{table.stem}-earlier{table.suffix}")


def unsaved_of(table: Path) -> Path:
    """The fallback file used when the table cannot be written."""
    return table.with_name(f"{table.stem}-unsaved{table.suffix}")


def digest_of(submission: Submission, rules: str) -> str:
    """The key of a submission's row: STUDENT-FILES.RULES, where `rules` identifies the grader, course and secret.

    It starts with a letter so that spreadsheets do not parse it as a number.
    """
    student = hashlib.sha256(os.fsencode(submission.id or submission.name)).hexdigest()[:12]
    return f"x{student}-{fingerprint(submission.files)}.{rules}"


def unmeasured(digest: str, problem: str) -> str:
    """The key of a row without a grade. No submission has this digest, so the next run grades it again."""
    return f"{digest}{UNMEASURED}{zlib.crc32(problem.encode()):08x}"


class ClassRows:
    """Adds rows to the table, rereading it before each change in case the teacher has edited it."""

    def __init__(self, table: Path, columns: Sequence[str], encoding: str, report: Callable[[str], None]) -> None:
        self.by_digest: dict[str, Row] = {}
        self._submissions: dict[str, Submission] = {}  # by digest
        self._file, self._columns, self._report = table, columns, report
        self._encoding = encoding
        self._replaced: list[tuple[Row, Row]] = []  # each row before and after
        self._is_reported = False  # whether a write error has already been reported
        saved, unsaved = (self._read(file).rows for file in (table, unsaved_of(table)))
        self._known = {row[DIGEST]: row for row in [*unsaved, *saved] if row[DIGEST]}

    def knows(self, digest: str) -> bool:
        """Whether an earlier run has written a row with this digest."""
        return digest in self._known

    def keep(self, submission: Submission, digest: str) -> Row:
        """Reuse the row from an earlier run."""
        self._put(digest, submission, self._known[digest])
        return self._known[digest]

    def add(self, submission: Submission, row: Row) -> Row:
        """Add a row and save the table, so that an interrupted run can resume from here."""
        self._put(row[DIGEST], submission, row)
        try:
            self._save({})
        except SettingsError as error:
            if not self._is_reported:
                self._report(f"{error} Grading continues.")
            self._is_reported = True
        return row

    def finish(self, cells: Mapping[str, Row]) -> None:
        """Save all rows with these extra cells (by digest). Raises SettingsError if the fallback file was needed."""
        for digest, row in self.by_digest.items():
            row.update(cells[digest])
        other = unsaved_of(self._file)
        try:
            table = self._save(cells)
        except SettingsError as error:
            unsaved = self._read(other)
            unsaved.rows = list(self.by_digest.values())
            unsaved.save()
            raise SettingsError(f"{error} Then run the command again to recover the grades from {other}.") from error
        other.unlink(missing_ok=True)
        for remark in _changes(self._replaced, earlier_of(self._file)):
            self._report(remark)
        if gone := [row[NAME] for row in table.rows if row[DIGEST] and row[DIGEST] not in self.by_digest]:
            self._report(f"The table also contains rows with no matching submission: {', '.join(gone)}")

    def _put(self, digest: str, submission: Submission, row: Row) -> None:
        self.by_digest[digest] = row
        self._submissions[digest] = submission

    def _read(self, file: Path) -> MarkTable:
        return MarkTable(file, self._columns, self._encoding)

    def _save(self, cells: Mapping[str, Row]) -> MarkTable:
        table = self._read(self._file)
        replaced = []
        for digest, row in self.by_digest.items():
            submission = self._submissions[digest]
            names = printable(submission.name), printable(submission.entry)  # current and older name formats
            earlier = table.row_of(digest, names, self.by_digest.keys() - {digest})
            if earlier is None:
                table.rows.append(row)
                continue
            if earlier[DIGEST] != digest:
                before = dict(earlier)
                earlier.update(_regraded(before, row))
                replaced.append((before, earlier))
            earlier.update(cells.get(digest, {}))
            name = text_cell(names[0])
            earlier[NAME] = name if has_name(earlier, names) else restored(earlier[NAME], name)
            if ID in earlier:
                earlier[ID] = restored(earlier[ID], text_cell(printable(submission.id)))
            row.update(earlier)
        if replaced:
            older = self._read(earlier_of(self._file))
            older.rows += [row for row, _ in replaced if not any(row.items() <= each.items() for each in older.rows)]
            older.save()
        table.save()
        self._replaced += replaced
        return table


def _regraded(before: Row, new: Row) -> Row:
    """The regraded row. A teacher's correction is kept, and flagged if the student has submitted different work."""
    row = {**{column(each): "" for each in ALL_LESSONS if column(each) in before}, **new, NAME: before[NAME]}
    old_maximum, maximum = number(before[POSSIBLE]), number(new[POSSIBLE])
    if _has_other_scale(before, new):
        row[PREVIOUS] = text_cell(f"{before[POINTS]} of {before[POSSIBLE]}")
    files, dot, _ = before[DIGEST].partition(".")  # older digests do not separate files and rules
    is_same_work = not dot or new[DIGEST].startswith(files)
    if _is_corrected(before):
        if not is_same_work or before[PROBLEM].startswith(RESUBMITTED):
            row[PROBLEM] = f"{RESUBMITTED} {new[PROBLEM].removeprefix(REVIEW).strip()}".strip()
        points = number(before[POINTS])
        row[POINTS] = before[POINTS]
        if points and old_maximum and maximum and old_maximum != maximum:
            row[POINTS] = str(rounded(points * maximum / old_maximum))
    return row


def _has_other_scale(before: Row, new: Row) -> bool:
    """Whether the earlier row was graded on a different scale than the new one.

    Tables from before version 0.3.0 have no computed points, and were scored differently.
    """
    if not before[POSSIBLE] or not before[POINTS]:
        return False
    is_old = not before[COMPUTED] and UNMEASURED not in before[DIGEST]
    return is_old or number(before[POSSIBLE]) != number(new[POSSIBLE])


def _is_corrected(row: Row) -> bool:
    """Whether the teacher has changed or deleted the points. In older tables, they were the sum of the lessons."""
    if UNMEASURED in row[DIGEST]:
        return bool(row[POINTS])
    if row[COMPUTED]:
        return number(row[POINTS]) != number(row[COMPUTED])
    lessons = sum(number(cell) or 0 for name, cell in row.items() if LESSON.match(name))
    return bool(row[POINTS]) and number(row[POINTS]) != lessons


def _changes(replaced: Sequence[tuple[Row, Row]], earlier: Path) -> Iterator[str]:
    """Messages for the teacher about regraded rows."""
    if not replaced:
        return
    if any(_has_other_scale(*each) for each in replaced):
        yield (f'The scale has changed, so old and new grades differ. The "{PREVIOUS}" column keeps the old ones.')
    changed = [
        f"{old[NAME]} had {old[POINTS]}"
        for old, new in replaced
        if old[POINTS] and number(old[POINTS]) != number(new[POINTS]) and not _has_other_scale(old, new)
    ]
    yield f"The replaced rows were saved to {earlier}." + (f" Changed points: {', '.join(changed)}." if changed else "")
    corrected = (new for _, new in replaced if _is_corrected(new))
    if kept := [f"{row[NAME]} {row[POINTS] or 'none'} (computed: {row[COMPUTED] or 'none'})" for row in corrected]:
        yield f"Your corrections were kept and scaled to the current maximum. Check them: {', '.join(kept)}"
