"""The rows of a class while it is graded."""

import hashlib
import os
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.learning.classroom.exports import Submission
from raftlab.learning.classroom.mark_table import (
    DIGEST,
    ID,
    LESSON,
    NAME,
    POINTS,
    MarkTable,
    Row,
    has_name,
    printable,
    restored,
    text_cell,
)


def earlier_of(table: Path) -> Path:
    """The table with the rows that were replaced."""
    return table.with_name(f"{table.stem}-earlier{table.suffix}")


def unsaved_of(table: Path) -> Path:
    """The table with the rows of a run that could not write the other one."""
    return table.with_name(f"{table.stem}-unsaved{table.suffix}")


def learner_of(submission: Submission) -> str:
    """The first part of a digest: a new version has the same one. No spreadsheet takes it for a number."""
    return f"x{hashlib.sha256(os.fsencode(submission.id or submission.name)).hexdigest()[:12]}"


class ClassRows:
    """Adds rows to the table, which is read again before each change, because its teacher can edit it meanwhile."""

    def __init__(
        self, table: Path, columns: Sequence[str], submissions: Iterable[Submission], report: Callable[[str], None]
    ) -> None:
        self.by_digest: dict[str, Row] = {}
        self._submissions: dict[str, Submission] = {}  # by digest
        self._file, self._columns, self._report = table, columns, report
        self._texts = [printable(name) for each in submissions for name in (each.name, each.entry)]
        self._replaced: list[tuple[Row, str]] = []  # with the new points
        self._corrected: list[str] = []  # learners who were graded again, and keep the points from their teacher
        self._is_reported = False  # whether the table cannot be written, and the teacher knows it
        saved, unsaved = (self._read(file).rows for file in (table, unsaved_of(table)))
        self._known = {row[DIGEST]: row for row in [*unsaved, *saved] if row[DIGEST]}

    def knows(self, digest: str, submission: Submission) -> bool:
        """Whether the submission has a row from an earlier run. Then it belongs to this run too."""
        if digest in self._known:
            self._put(digest, submission, self._known[digest])
        return digest in self._known

    def add(self, digest: str, submission: Submission, row: Row) -> None:
        """Add a new row, and save the table, so that the next run goes on from here after an interruption."""
        self._put(digest, submission, row)
        try:
            self._save()
        except SettingsError as error:
            if not self._is_reported:
                self._report(f"{error} The grading goes on.")
            self._is_reported = True

    def finish(self) -> None:
        """Save all rows. Raises SettingsError if only another file can have them."""
        other = unsaved_of(self._file)
        try:
            table = self._save()
        except SettingsError as error:
            unsaved = MarkTable(other, self._columns)
            unsaved.rows = list(self.by_digest.values())
            unsaved.save()
            raise SettingsError(f"{error} Then run the command again: it takes the points from {other}.") from error
        other.unlink(missing_ok=True)
        if self._replaced:  # they can have corrections
            before = [f"{row[NAME]} had {row[POINTS]}" for row, points in self._replaced if row[POINTS] != points]
            points = f" Other points than now: {', '.join(before)}." if before else ""
            self._report(f"The rows that were replaced are in {earlier_of(self._file)}.{points}")
        if self._corrected:
            self._report(f"Your corrections stay, as each lesson has the same points: {', '.join(self._corrected)}")
        if gone := [row[NAME] for row in table.rows if row[DIGEST] and row[DIGEST] not in self.by_digest]:
            self._report(f"The table also has rows without a submission: {', '.join(gone)}")

    def _put(self, digest: str, submission: Submission, row: Row) -> None:
        self.by_digest[digest] = row
        self._submissions[digest] = submission

    def _read(self, file: Path) -> MarkTable:
        return MarkTable(file, self._columns, self._texts)

    def _save(self) -> MarkTable:
        table = self._read(self._file)
        replaced, corrected = [], []
        for digest, row in self.by_digest.items():
            submission = self._submissions[digest]
            names = printable(submission.name), printable(submission.entry)  # in tables of all versions
            earlier = table.row_of(digest, names, self.by_digest.keys() - {digest})
            if earlier is None:
                table.rows.append(row)
                continue
            if earlier[DIGEST] != digest:
                is_same = all(earlier[column] == row[column] for column in filter(LESSON.match, self._columns))
                points = earlier[POINTS] if is_same and earlier[POINTS] else row[POINTS]
                corrected += [names[0]] * (points != row[POINTS])
                replaced.append((dict(earlier), points))
                earlier.update({**row, NAME: earlier[NAME], POINTS: points})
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
        self._corrected += corrected
        return table
