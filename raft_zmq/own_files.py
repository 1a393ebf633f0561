"""Replace only what this project wrote: a typing mistake must not cost another file of the user."""

import contextlib
import itertools
from collections.abc import Iterator
from pathlib import Path

from raft_zmq.errors import SettingsError


def check_target(file: Path, begins: bytes, what: str) -> None:
    """Raise SettingsError if a command would replace another file. `what` it writes begins with these bytes."""
    if file.is_dir():
        raise SettingsError(f"{file} is a folder. Add the name of a file for {what}.")
    if not file.exists():
        return
    if not file.is_file():
        raise SettingsError(f"{file} is not a regular file. Choose another name for {what}.")
    with file.open("rb") as content:
        if content.read(len(begins)) not in (b"", begins):
            raise SettingsError(f"{file} exists, and is not {what}. Choose another name.")


def new_beside(file: Path, mode: int = 0o666) -> Path:
    """Create an empty FILE.part, or FILE.1.part and so on: one that exists may be the user's. Raises OSError."""
    for number in itertools.count():
        new = file.with_name(f"{file.name}.{number}.part" if number else f"{file.name}.part")
        with contextlib.suppress(FileExistsError):
            new.touch(mode, exist_ok=False)
            break
    return new


@contextlib.contextmanager
def replacing(file: Path, mode: int = 0o666, new: Path | None = None) -> Iterator[Path]:
    """Yield a new file, which replaces this one after the block, so that nobody reads a part. An error deletes it."""
    new = new or new_beside(file, mode)
    try:
        yield new
        new.replace(file)
    except BaseException:
        with contextlib.suppress(OSError):
            new.unlink()
        raise
