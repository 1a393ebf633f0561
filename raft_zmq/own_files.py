"""Overwrite only files that this project wrote, so that a typo cannot destroy one of the user's files."""

import contextlib
import itertools
from collections.abc import Iterator
from pathlib import Path

from raft_zmq.errors import SettingsError


def check_target(file: Path, begins: bytes, what: str) -> None:
    """Raise SettingsError if `file` exists and is not `what`, which is recognized by the prefix `begins`."""
    if file.is_dir():
        raise SettingsError(f"{file} is a directory. Specify a file name for {what}.")
    if not file.exists():
        return
    if not file.is_file():
        raise SettingsError(f"{file} is not a regular file. Choose another name for {what}.")
    with file.open("rb") as content:
        if content.read(len(begins)) not in (b"", begins):
            raise SettingsError(f"{file} exists and is not {what}. Choose another name.")


def new_beside(file: Path, mode: int = 0o666) -> Path:
    """Create an empty FILE.part, or FILE.1.part and so on, without overwriting anything. Raises OSError."""
    for number in itertools.count():
        new = file.with_name(f"{file.name}.{number}.part" if number else f"{file.name}.part")
        with contextlib.suppress(FileExistsError):
            new.touch(mode, exist_ok=False)
            break
    return new


@contextlib.contextmanager
def replacing(file: Path, mode: int = 0o666, new: Path | None = None) -> Iterator[Path]:
    """Yield a new file that atomically replaces `file` after the block, or is deleted on error."""
    new = new or new_beside(file, mode)
    try:
        yield new
        new.replace(file)
    except BaseException:
        with contextlib.suppress(OSError):
            new.unlink()
        raise
