"""Save files durably, and overwrite only those that this project wrote, so that a typo cannot destroy a user's file."""

import contextlib
import errno
import io
import itertools
import os
import stat
import sys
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
    """Yield a new file that atomically and durably replaces `file` after the block, or is deleted on error."""
    new = new or new_beside(file, mode)
    try:
        yield new
        move(new, file)
    except BaseException:
        with contextlib.suppress(OSError):
            new.unlink()
        raise


def move(new: Path, file: Path) -> None:
    """Replace `file` with `new`. When this returns, the content and the name are on disk."""
    sync(new)
    new.replace(file)
    sync_name(file)


def make_directory(directory: Path, mode: int = 0o777) -> None:
    """Create the directory and its missing parents durably."""
    missing = [path for path in (directory, *directory.parents) if not path.exists()]
    directory.mkdir(mode, parents=True, exist_ok=True)
    for path in missing:
        sync_name(path)


def sync(path: Path) -> None:
    """Write the content of a file or directory to disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def sync_name(path: Path) -> None:
    """Write a new name to disk, by syncing its directory."""
    try:
        sync(path.parent)
    except OSError as error:
        # Some network file systems cannot sync a directory, and a write-only directory cannot be opened.
        if error.errno not in (errno.EINVAL, errno.EACCES):
            raise


def sync_output() -> None:
    """Flush standard output, and write it to disk if it is redirected to a file."""
    sys.stdout.flush()
    with contextlib.suppress(io.UnsupportedOperation):  # a stream in memory
        if stat.S_ISREG(os.fstat(sys.stdout.fileno()).st_mode):
            os.fsync(sys.stdout.fileno())
