"""Read text files, which are UTF-8 with or without a byte-order mark."""

from pathlib import Path

from raft_zmq.errors import SettingsError

UTF_8 = "utf-8-sig"
START_CHARACTERS = 16
NOT_TEXT = (
    "{place}: expected {encoding} text, found the byte {byte}. "
    "The file has another encoding, or is compressed. Save it as UTF-8 text."
)


class NotTextError(SettingsError):
    """A byte does not belong in the text. The lab translates the message from NOT_TEXT and `parts`."""

    def __init__(self, place: str, byte: int, encoding: str = UTF_8) -> None:
        self.parts = {"place": place, "byte": f"0x{byte:02X}", "encoding": "UTF-8" if encoding == UTF_8 else encoding}
        super().__init__(NOT_TEXT.format_map(self.parts))


def read_text(file: Path) -> str:
    """Return the file's text, with line endings normalized to \\n. Raises OSError and SettingsError."""
    return decode_text(file.read_bytes(), file).replace("\r\n", "\n").replace("\r", "\n")


def decode_text(content: bytes, file: Path, encoding: str = UTF_8) -> str:
    """Raises SettingsError with the first line that is not text."""
    try:
        text = content.decode(encoding)
    except UnicodeDecodeError as error:
        line = 1 + error.object.count(b"\n", 0, error.start)
        raise NotTextError(f"{file}:{line}", error.object[error.start], encoding) from None
    if is_binary(text):
        raise NotTextError(f"{file}:1", 0, encoding)
    return text


def is_binary(text: str) -> bool:
    """Whether a NUL is near the start, as in UTF-16 and in the headers of gzip, xz and zip. NUL is valid UTF-8."""
    return "\0" in text[:START_CHARACTERS]
