"""Read text files, which are UTF-8 with or without a byte-order mark."""

from pathlib import Path

from raft_zmq.errors import SettingsError

UTF_8 = "utf-8-sig"
START_CHARACTERS = 16


def read_text(file: Path) -> str:
    """Return the file's text, with line endings normalized to \\n. Raises OSError and SettingsError."""
    return decode_text(file.read_bytes(), file).replace("\r\n", "\n").replace("\r", "\n")


def decode_text(content: bytes, file: Path, encoding: str = UTF_8) -> str:
    """Raises SettingsError with the first line that is not text."""
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError as error:
        line = 1 + error.object.count(b"\n", 0, error.start)
        raise SettingsError(not_text(f"{file}:{line}", error.object[error.start], encoding)) from None
    if is_binary(text):
        raise SettingsError(not_text(f"{file}:1", 0, encoding))
    return text


def is_binary(text: str) -> bool:
    """Whether a NUL is near the start, as in UTF-16 and in the headers of gzip, xz and zip. NUL is valid UTF-8."""
    return "\0" in text[:START_CHARACTERS]


def not_text(place: str, byte: int, encoding: str = UTF_8) -> str:
    """Return the error message for a byte that does not belong in the text."""
    return (
        f"{place}: expected {'UTF-8' if encoding == UTF_8 else encoding} text, found the byte 0x{byte:02X}. "
        "The file has another encoding, or is compressed. Save it as UTF-8 text."
    )
