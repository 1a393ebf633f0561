"""Read and write tables, preserving the format in which a spreadsheet program saved them."""

import codecs
import contextlib
import csv
import io
import re
import shutil
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Any
from zipfile import ZipFile

from raft_zmq.errors import SettingsError
from raft_zmq.own_files import new_beside, replacing
from raft_zmq.text_file import UTF_8, decode_text
from raftlab.base.texts import Text, said

DELIMITERS = ",;\t|"
LOCKS = (".~lock.{}#", "~${}")  # lock files of LibreOffice and Excel
PLAIN_NUMBER = re.compile(r"(0|[1-9][0-9]{0,11})(\.[0-9]?[1-9])?")
EXCEL = ".xlsx"

Cells = list[list[str]]


def read_sheet(file: Path, header: Iterable[str], encoding: str, *, calculated: bool = False) -> TextSheet | ExcelSheet:
    """Read a table, which need not exist yet. Raises SettingsError.

    `header` lists lowercase words expected in the header row. `encoding` is the value of --encoding, or "". With
    `calculated`, formulas are replaced by their cached values where available.
    """
    try:
        content = file.read_bytes() if file.exists() else b""
    except OSError as error:
        raise SettingsError(f"Cannot read {file}: {error.strerror}. Close it if it is open elsewhere.") from error
    decoded = None if file.suffix.lower() == EXCEL else _decode(file, content, encoding)
    try:
        return TextSheet(*decoded, tuple(header)) if decoded else ExcelSheet(content, tuple(header), calculated)
    except Exception as error:  # a damaged file can raise anything
        reason = str(error) if isinstance(error, SettingsError) else f"it is not a table ({error})."
        raise SettingsError(f"Cannot read {file}: {reason} Choose another name, or save the table again.") from error


def _decode(file: Path, content: bytes, encoding: str) -> tuple[str, str]:
    """Return the text of a table, and the encoding to save it in. Raises SettingsError."""
    suffix = file.suffix.lower()
    if suffix == ".xls" and content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):  # from Blackboard
        return decode_text(content, file, "utf-16"), "utf-16"
    if suffix not in (".csv", ".tsv", ".txt"):
        raise SettingsError(f"{file}: expected a .csv or {EXCEL} file. Save the table in one of these formats.")
    try:
        text = decode_text(content, file)
    except SettingsError as error:
        if encoding:  # one command reads several tables, and the others are usually UTF-8
            return decode_text(content, file, encoding), encoding
        raise SettingsError(
            Text(t'{said(error)} In Excel, choose "CSV UTF-8". Or name its encoding, such as: --encoding cp1252')
        ) from None
    needs_mark = content.isascii() or content.startswith(codecs.BOM_UTF8)  # Excel recognizes UTF-8 only by the mark
    return text, UTF_8 if needs_mark else "utf-8"


def newer_copies(file: Path) -> list[str]:
    """Warn about newer copies in other formats, which spreadsheet programs suggest when saving a CSV file."""
    copies = [file.with_suffix(suffix) for suffix in (".csv", EXCEL, ".xls", ".ods", ".numbers")]
    return [
        f"{copy} is newer than {file}, but corrections made there are ignored. Save them to {file}."
        for copy in copies
        if copy.exists() and file.exists() and copy.stat().st_mtime > file.stat().st_mtime
    ]


def check_closed(file: Path) -> None:
    """Raise SettingsError if another program has the file open, or if it cannot be written."""
    for lock in (file.with_name(name.format(file.name)) for name in LOCKS):
        if lock.exists():
            raise SettingsError(f"{file} is open in another program. Close it or, if it is not open, delete {lock}.")
    with _writing(file):
        if file.exists():
            file.open("r+b").close()
        new_beside(file.resolve()).unlink()


def write(file: Path, content: bytes) -> None:
    """Replace the file atomically, so that an interruption leaves the old version intact. Raises SettingsError."""
    with _writing(file), replacing(file.resolve()) as new:
        new.write_bytes(content)
        with contextlib.suppress(OSError):  # the file is new, or its file system has no permissions
            shutil.copymode(file, new)


@contextlib.contextmanager
def _writing(file: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        fix = "Close it if it is open in Excel." if isinstance(error, PermissionError) else "Check the path."
        raise SettingsError(f"Cannot write {file}: {error.strerror}. {fix}") from error


class TextSheet:
    """A delimited text file, such as CSV or TSV."""

    def __init__(self, text: str, encoding: str, header: Sequence[str]) -> None:
        self._encoding = encoding
        self._line_end = "\r\n" if "\r\n" in text else "\n"
        lines = text.replace("\r\n", "\n").replace("\r", "\n")
        first = max(lines.split("\n"), key=partial(_resembles_header, header))
        self._delimiter = max(DELIMITERS, key=first.count)
        self.has_decimal_comma = self._delimiter == ";"
        self.cells: Cells = list(csv.reader(io.StringIO(lines), delimiter=self._delimiter, skipinitialspace=True))

    def encode(self, cells: Cells) -> bytes:
        """Encode the cells in the original encoding, or in UTF-8 if it cannot represent them."""
        output = io.StringIO()
        csv.writer(output, delimiter=self._delimiter, lineterminator=self._line_end).writerows(cells)
        try:
            return output.getvalue().encode(self._encoding)
        except UnicodeEncodeError:
            return output.getvalue().encode(UTF_8)


def _resembles_header(header: Sequence[str], line: str) -> tuple[int, int]:
    """Score a line as a header candidate. A title row may contain the same words, but has fewer cells."""
    cells = line.split(max(DELIMITERS, key=line.count))
    return _words_in(header, line), min(3, sum(bool(cell.strip('" ')) for cell in cells))


def _words_in(header: Sequence[str], line: str) -> int:
    return sum(word in line.casefold() for word in header)


class ExcelSheet:
    """The worksheet that contains the header. Formatting, formulas and other sheets are preserved."""

    has_decimal_comma = False

    def __init__(self, content: bytes, header: Sequence[str], calculated: bool) -> None:
        from openpyxl import Workbook, load_workbook  # slow to import, and unavailable in the browser

        if not content:
            self._book = Workbook()
        else:
            with ZipFile(io.BytesIO(content)) as parts:
                if any(name.startswith(("xl/charts/", "xl/media/")) for name in parts.namelist()):
                    raise SettingsError("its charts and pictures would be lost. Move them to another file.")
            self._book = load_workbook(io.BytesIO(content))
        sheets: list[Any] = [self._book.active, *self._book.worksheets]
        self._sheet = max(
            sheets,
            key=lambda sheet: max((_words_in(header, " ".join(row)) for row in _cells(sheet)), default=0),
        )
        self.cells = _cells(self._sheet)
        if calculated and content:
            values = load_workbook(io.BytesIO(content), data_only=True)[self._sheet.title]
            for row, texts in zip(self.cells, _cells(values), strict=True):
                row[:] = [value or formula for formula, value in zip(row, texts, strict=True)]

    def encode(self, cells: Cells) -> bytes:
        """Serialize the workbook. New cells are stored as numbers if they round-trip exactly, otherwise as strings."""
        for row, texts in enumerate(cells, 1):
            for column, text in enumerate(texts, 1):
                cell = self._sheet.cell(row, column)
                if _text(cell.value) != text:
                    cell.value = float(text) if PLAIN_NUMBER.fullmatch(text) else text or None
        output = io.BytesIO()
        self._book.save(output)
        return output.getvalue()


def _cells(sheet: Any) -> Cells:
    return [[_text(value) for value in row] for row in sheet.iter_rows(values_only=True)]


def _text(value: object) -> str:
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    return "" if value is None else str(value)
