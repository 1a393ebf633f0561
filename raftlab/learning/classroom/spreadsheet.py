"""Read and write tables, preserving the format in which a spreadsheet program saved them."""

import contextlib
import csv
import io
import re
import shutil
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any
from zipfile import ZipFile

from raft_zmq.errors import SettingsError
from raft_zmq.own_files import new_beside, replacing
from raft_zmq.text_file import HEAD_BYTES, encoding_of

DELIMITERS = ",;\t|"
BYTE_ORDER_MARK = b"\xef\xbb\xbf"
# Excel saves CSV files in the system's code page, and does not record which one it used.
CODE_PAGES = (
    *("cp1252", "cp1250", "cp1251", "cp1253", "cp1254", "cp1255", "cp1256", "cp1257", "cp1258", "cp874"),
    *("cp932", "cp936", "cp949", "cp950", "mac_roman", "mac_latin2", "cp437", "cp850", "latin-1"),
)
STRAY = re.compile("[\udc80-\udcff]")  # surrogate escapes for bytes that are not valid UTF-8
INNER_SYMBOL = re.compile(r"[^\W\d][^\w\x00-\x7f\u2019\u3000-\u303f\uff00-\uff20]+[^\W\d]")  # but no apostrophe
ACCENTS = re.compile("[\xc0-\u024f]{4}")
LOCKS = (".~lock.{}#", "~${}")  # lock files of LibreOffice and Excel
PLAIN_NUMBER = re.compile(r"(0|[1-9][0-9]{0,11})(\.[0-9]?[1-9])?")
EXCEL = ".xlsx"

Cells = list[list[str]]


def read_sheet(
    file: Path, header: Iterable[str], names: Iterable[str], *, calculated: bool = False
) -> "TextSheet | ExcelSheet":
    """Read a table, which need not exist yet. Raises SettingsError.

    `header` lists lowercase words expected in the header row, and `names` lists strings that the table probably
    contains. With `calculated`, formulas are replaced by their cached values where available.
    """
    suffix = file.suffix.lower()
    try:
        content = file.read_bytes() if file.exists() else b""
        if suffix == EXCEL:
            return ExcelSheet(content, tuple(header), calculated)
        if suffix in (".csv", ".tsv", ".txt") or (suffix == ".xls" and encoding_of(content) == "utf-16"):  # Blackboard
            return TextSheet(content, tuple(header), names)
    except OSError as error:
        raise SettingsError(f"Cannot read {file}: {error.strerror}. Close it if it is open elsewhere.") from error
    except Exception as error:  # a damaged file can raise anything
        reason = str(error) if isinstance(error, SettingsError) else f"it is not a table ({error})."
        raise SettingsError(f"Cannot read {file}: {reason} Choose another name, or save the table again.") from error
    raise SettingsError(f"{file}: expected a .csv or {EXCEL} file. Save the table in one of these formats.")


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

    def __init__(self, content: bytes, header: Sequence[str], names: Iterable[str]) -> None:
        self._encoding = encoding_of(content[:HEAD_BYTES])
        try:
            text = content.decode(self._encoding)
            if not content.isascii() and not content.startswith(BYTE_ORDER_MARK) and self._encoding == "utf-8-sig":
                self._encoding = "utf-8"
        except UnicodeDecodeError:
            if content.startswith(BYTE_ORDER_MARK):  # a few characters come from another program
                text = STRAY.sub(_from_windows, content.decode(self._encoding, "surrogateescape"))
            else:
                self._encoding, text = _decode(content, names)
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
            return output.getvalue().encode("utf-8-sig")


def _resembles_header(header: Sequence[str], line: str) -> tuple[int, int]:
    """Score a line as a header candidate. A title row may contain the same words, but has fewer cells."""
    cells = line.split(max(DELIMITERS, key=line.count))
    return _words_in(header, line), min(3, sum(bool(cell.strip('" ')) for cell in cells))


def _words_in(header: Sequence[str], line: str) -> int:
    return sum(word in line.casefold() for word in header)


def _from_windows(stray: re.Match[str]) -> str:
    return bytes([ord(stray[0]) - 0xDC00]).decode("cp1252", errors="replace")


def _decode(content: bytes, names: Iterable[str]) -> tuple[str, str]:
    """Guess the code page that yields the most known names and the fewest garbled words. Return it and the text."""
    texts = {}
    for page in CODE_PAGES:
        with contextlib.suppress(UnicodeDecodeError):
            texts[page] = content.decode(page)
    names = [name for name in names if not name.isascii()]

    def evidence(page: str) -> tuple[int, int]:
        text = texts[page]
        return sum(name in text for name in names), -sum(map(_is_garbled, text.split()))

    best = max(texts, key=evidence)
    return best, texts[best]


def _is_garbled(word: str) -> bool:
    """Whether a word mixes scripts, contains a stray symbol or capital, or has a long run of accented Latin letters."""
    if word.isascii():
        return False
    if INNER_SYMBOL.search(word) or ACCENTS.search(word) or not word.isprintable():
        return True
    letters = [pair for pair in pairwise(word) if "".join(pair).isalpha() and not "".join(pair).isascii()]
    return any((left.islower() and right.isupper()) or _script(left) != _script(right) for left, right in letters)


def _script(letter: str) -> str:
    script = unicodedata.name(letter, "").partition(" ")[0]
    return {"HIRAGANA": "CJK", "KATAKANA": "CJK", "MASCULINE": "LATIN", "FEMININE": "LATIN"}.get(script, script)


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
