"""Read text files as lines with their file name and line number, and write JSON lines."""

import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import msgspec

from raft_zmq.errors import SettingsError
from raft_zmq.text_file import START_CHARACTERS, UTF_8, NotTextError, is_binary, read_text
from raftlab.verdict.parsers.timestamps import in_utc

# `kubectl logs --timestamps` adds this prefix to each line: RFC 3339, then a space.
_STAMP = re.compile(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d) ")
_POD = re.compile(r"^\[pod/[^/\s]+/[^/\s]+\] ")  # `kubectl logs --prefix` adds this before the timestamp
_EVENT_TIME = re.compile(r'\{"ts": ?"([^"]+)"')

TextLine = tuple[str, str]  # the location, such as "raft-0.log:12", and the text


def read_lines(path: Path, blank: bool = False) -> Iterator[TextLine]:
    """Yield the lines without kubectl's prefixes. With `blank`, empty lines are included.

    A crash can leave any bytes in a log, so those that are not UTF-8 become surrogates, which `text_problem` finds.
    Raises SettingsError if the file does not even begin as text.
    """
    with path.open(encoding=UTF_8, errors="surrogateescape") as file:
        if is_binary(file.read(START_CHARACTERS)):
            raise NotTextError(f"{path}:1", 0)
        file.seek(0)
        name = path.name
        for number, line in enumerate(file, start=1):
            text = _without_prefixes(line).rstrip()
            if text or blank:
                yield f"{name}:{number}", text


def _without_prefixes(line: str) -> str:
    if line.startswith("["):
        line = _POD.sub("", line)
    return _STAMP.sub("", line) if line.startswith(("1", "2")) else line  # the first digit of the year


def event_time(text: str) -> str:
    """The time of the event in a node's line, without decoding it; "" for any other line."""
    found = _EVENT_TIME.search(text)
    return in_utc(found[1]) if found else ""


def once(lines: Iterable[TextLine]) -> Iterator[TextLine]:
    """Skip the parts of a node's log that repeat earlier parts, as when it was appended to a file twice."""
    seen: set[str] = set()
    latest = ""
    is_repeating = False
    for place, text in lines:
        ts = event_time(text)
        if text not in seen:
            is_repeating = False
        elif ts and ts != latest:  # a simulated node can log two equal lines at the same instant
            is_repeating = True

        if not is_repeating:
            seen.add(text)
            latest = ts or latest
            yield place, text


def read_objects(path: Path) -> Iterator[TextLine]:
    """Yield the lines of a file, or its elements if it is a JSON array. Raises SettingsError."""
    _, first = next(read_lines(path), ("", ""))
    if not first.startswith("["):
        yield from read_lines(path)
        return
    try:
        objects = msgspec.json.decode(read_text(path), type=list[msgspec.Raw])
    except (msgspec.DecodeError, RecursionError) as error:
        raise SettingsError(f"Cannot check {path.name}: {error}.") from None
    for number, text in enumerate(objects, start=1):
        yield f"{path.name}: object {number}", bytes(text).decode()


def matching(folder: Path, pattern: str) -> list[Path]:
    """The files whose names match, even if an upload or an archive has changed their letter case.

    Hidden files do not count, such as the `._raft-0.log` that macOS adds to an archive.
    """
    visible = (path for path in folder.iterdir() if not path.name.startswith("."))
    return sorted(path for path in visible if fnmatchcase(path.name.lower(), pattern))


def write_lines(path: Path, values: Iterable[object]) -> None:
    """Write one JSON object per line."""
    path.write_bytes(msgspec.json.Encoder(enc_hook=str).encode_lines(values))


def text_problem(place: str, text: str) -> str:
    """Describe the first byte of the line that is not UTF-8; "" if there is none."""
    try:
        text.encode()
    except UnicodeEncodeError as error:
        return str(NotTextError(place, ord(text[error.start]) & 0xFF))
    return ""


def json_object(text: str) -> dict[str, Any] | None:
    """Decode the line; None if it is not a JSON object, is not in UTF-8, or is nested too deeply."""
    try:
        found = msgspec.json.decode(text)
    except msgspec.DecodeError, UnicodeEncodeError, RecursionError:
        return None
    return found if isinstance(found, dict) else None
