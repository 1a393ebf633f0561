"""Read text files in the encodings that editors produce: UTF-8 or UTF-16, with or without a byte-order mark."""

import codecs
from pathlib import Path

from raft_zmq.errors import SettingsError

HEAD_BYTES = 6  # enough for `encoding_of` and `check_unpacked`
UNPACK = {  # magic numbers of compressed files, and the commands that decompress them to stdout
    b"\x1f\x8b": "gzip -dc",
    b"\xfd7zXZ\0": "xz -dc",
    b"\x28\xb5\x2f\xfd": "zstd -dc",
    b"BZh": "bzip2 -dc",
    b"PK\x03\x04": "unzip -p",
}


def encoding_of(head: bytes) -> str:
    """Detect a file's encoding from its first bytes. None of this project's text files contain NUL."""
    if head.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    if 0 in head[:2]:  # half of an ASCII character in UTF-16
        return "utf-16-be" if head[0] == 0 else "utf-16-le"
    return "utf-8-sig"


def check_unpacked(file: Path, head: bytes) -> None:
    """Raise SettingsError if the file is compressed."""
    if head.startswith(tuple(UNPACK)):
        raise SettingsError(f"{file} is compressed. Decompress it first.")


def read_text(file: Path) -> str:
    """Return the file's text, with line endings normalized to \\n.

    Raises OSError, and SettingsError with the first line that cannot be decoded.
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
    """Return the error message for a legacy code page, such as Windows-1252, which cannot be detected reliably."""
    return f"{place}: expected UTF-8 text, found the byte 0x{byte:02X}. Save the file as UTF-8."


def find_wrong_space(text: str) -> str:
    """Report the first line with a character that looks like a space but is not one in YAML."""
    for number, line in enumerate(text.splitlines(), start=1):
        if "\N{NO-BREAK SPACE}" in line:
            return f" Line {number} contains a no-break space (U+00A0). Replace it with a space."
        if "\t" in line[: len(line) - len(line.lstrip())]:
            return f" Line {number} begins with a tab. Replace it with spaces."
    return ""
