"""Read text as people save it: UTF-8 or UTF-16, with or without a byte-order mark."""

import codecs
from pathlib import Path

from raft_zmq.errors import SettingsError

HEAD_BYTES = 6  # enough for `encoding_of` and `check_unpacked`
UNPACK = {  # the first bytes of packed files, and the programs that write their contents to the output
    b"\x1f\x8b": "gzip -dc",
    b"\xfd7zXZ\0": "xz -dc",
    b"\x28\xb5\x2f\xfd": "zstd -dc",
    b"BZh": "bzip2 -dc",
    b"PK\x03\x04": "unzip -p",
}


def encoding_of(head: bytes) -> str:
    """Return the encoding of a file from its first bytes. No text of this project contains a NUL character."""
    if head.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    if 0 in head[:2]:  # half of an ASCII character in UTF-16
        return "utf-16-be" if head[0] == 0 else "utf-16-le"
    return "utf-8-sig"


def check_unpacked(file: Path, head: bytes) -> None:
    """Raise SettingsError for a file that was packed, for example for a download."""
    if head.startswith(tuple(UNPACK)):
        raise SettingsError(f"{file} is compressed. Decompress it first.")


def read_text(file: Path) -> str:
    """Return the text with \\n at the end of each line.

    Raises OSError, and SettingsError with the first line that is no text.
    """
    content = file.read_bytes()
    check_unpacked(file, content)
    try:
        text = content.decode(encoding_of(content[:HEAD_BYTES]))
    except UnicodeDecodeError as error:
        line = 1 + content.count(b"\n", 0, error.start)
        raise SettingsError(not_text(f"{file}:{line}", content[error.start])) from None
    return text.replace("\r\n", "\n").replace("\r", "\n")


def not_text(place: str, byte: int) -> str:
    """The message for text in a code page, such as Windows-1252: its other characters cannot be known."""
    return f"{place}: expected text in UTF-8, found the byte 0x{byte:02X}. Save the file as UTF-8."


def find_wrong_space(text: str) -> str:
    """Name the first line with a character that looks like a space, but is none in YAML."""
    for number, line in enumerate(text.splitlines(), start=1):
        if "\N{NO-BREAK SPACE}" in line:
            return f" Line {number} contains a no-break space (U+00A0). Replace it with a space."
        if "\t" in line[: len(line) - len(line.lstrip())]:
            return f" Line {number} begins with a tab. Replace it with spaces."
    return ""
