"""Unpack untrusted archives safely: confined to one folder, with limits on size and file count."""

import contextlib
import os
import shutil
import stat
import subprocess
import tarfile
import zlib
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import IO
from zipfile import ZipFile, ZipInfo, is_zipfile

from raft_zmq.errors import SettingsError
from raftlab.learning.runtime.limits import environment, limit_process

SUFFIXES = (".zip", ".tar", ".tgz", ".tbz", ".txz", ".gz", ".bz2", ".xz", ".7z", ".rar")
USELESS = {"__pycache__", "__MACOSX", "node_modules", "site-packages"}  # folders that never contain student work
FILES_MAX = 10_000
BYTES_MAX = 100_000_000
NAME_BYTES_MAX = 200  # file systems allow 255
UTF_8 = 0x800  # zip flag for UTF-8 file names
CONVERTER = "bsdtar"
CONVERTED = (b"Rar!", b"7z\xbc\xaf")  # magic bytes of archive formats that Python cannot read


class Space:
    """The remaining budget of files and bytes, shared by nested archives."""

    def __init__(self, files: int = FILES_MAX, size_bytes: int = BYTES_MAX) -> None:
        self._files, self._bytes = files, size_bytes
        self._limits = f"{files:,} files or {size_bytes:,} bytes"

    def take(self, size_bytes: int) -> None:
        """Count one more file. Raises SettingsError."""
        if not self._files or size_bytes > self._bytes:
            raise SettingsError(f"it contains more than {self._limits}.")
        self._files, self._bytes = self._files - 1, self._bytes - size_bytes


def is_archive(path: Path) -> bool:
    """Whether the file has an archive's extension.

    Its content does not tell, because documents and Java programs are zip files too.
    """
    return path.suffix.lower() in SUFFIXES and path.is_file()


def is_useless(name: str) -> bool:
    """Whether a file or folder with this name is never part of a submission."""
    return name.startswith(".") or name in USELESS


def unpack(archive: Path, folder: Path, space: Space) -> None:
    """Extract an archive into this folder. Raises SettingsError."""
    try:
        for name, is_program, size_bytes, read in _files(archive):
            *folders, last = name.replace("\\", "/").split("/")
            parts = [*(part for part in folders if part not in ("", ".", "..")), last]
            if not last or any(map(is_useless, parts)):
                continue
            space.take(size_bytes)
            file = folder.joinpath(*map(_shortened, parts))
            file.parent.mkdir(parents=True, exist_ok=True)
            with read() as content, file.open("wb") as output:
                shutil.copyfileobj(content, output)
            if is_program:
                file.chmod(0o755)
    except Exception as error:  # a damaged or encrypted archive can raise anything
        reason = "it is damaged, encrypted, or not an archive."
        if isinstance(error, SettingsError) or (isinstance(error, OSError) and error.strerror):
            reason = str(error)
        raise SettingsError(
            f"Cannot unpack {archive.name}: {reason} Replace it with a folder that contains its files."
        ) from error


def _shortened(name: str) -> str:
    """Shorten an overlong name, keeping the start (assignment and student) and the end (file extension)."""
    whole = os.fsencode(name)
    if len(whole) <= NAME_BYTES_MAX:
        return name
    return f"{whole[:NAME_BYTES_MAX].decode(errors='ignore')}{zlib.crc32(whole):x}{name[-8:]}"


def first_names(archive: Path) -> list[str]:
    """The top-level names in a zip file, or in its only folder. Returns [] for any other file."""
    if not is_zipfile(archive):
        return []
    with contextlib.suppress(Exception), ZipFile(archive) as packed:  # a damaged archive can raise anything
        paths = [_name(entry).split("/") for entry in packed.infolist()]
        if len({path[0] for path in paths}) == 1:
            paths = [path[1:] for path in paths if len(path) > 1]
        return list({path[0]: None for path in paths if path[0] and not is_useless(path[0])})
    return []


def _files(archive: Path) -> Iterator[tuple[str, bool, int, Callable[[], IO[bytes]]]]:
    """Yield each file's name, executable bit, size and opener. Links are skipped."""
    if is_zipfile(archive):
        with ZipFile(archive) as packed:
            for entry in sorted(packed.infolist(), key=lambda entry: entry.file_size):  # sources before videos
                if not entry.is_dir() and not stat.S_ISLNK(entry.external_attr >> 16):
                    is_program = bool(entry.external_attr >> 16 & 0o100)
                    read = partial(packed.open, entry)  # reads no more than the declared size
                    yield _name(entry), is_program, entry.file_size, read
        return
    with archive.open("rb") as file:
        is_converted = file.read(4) in CONVERTED
    with _as_tar(archive) if is_converted else tarfile.open(archive) as tar:
        for member in tar:
            if member.isreg():
                yield member.name, bool(member.mode & 0o100), member.size, partial(_read, tar, member)


@contextlib.contextmanager
def _as_tar(archive: Path) -> Iterator[tarfile.TarFile]:
    """Convert the archive to a tar stream with libarchive, so that our limits still apply. Raises SettingsError."""
    program = shutil.which(CONVERTER)
    if not program:
        raise SettingsError(
            "this format requires bsdtar, which is in the libarchive-tools package on Debian and Ubuntu."
        )
    command = [program, "-cf", "-", f"@{archive.resolve()}"]
    with (
        subprocess.Popen(
            command,
            env={**environment(), "LC_ALL": "C.UTF-8"},  # otherwise, non-ASCII names cause errors
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            preexec_fn=limit_process,
        ) as process,
        tarfile.open(fileobj=process.stdout, mode="r|") as tar,
    ):
        yield tar
    if process.returncode > 0:
        raise SettingsError("it is damaged or encrypted.")


def _read(tar: tarfile.TarFile, member: tarfile.TarInfo) -> IO[bytes]:
    content = tar.extractfile(member)
    assert content is not None  # always true for a regular file
    return content


def _name(entry: ZipInfo) -> str:
    """The entry's name. Python assumes cp437 unless the UTF-8 flag is set, but many programs omit that flag."""
    if not entry.flag_bits & UTF_8:
        with contextlib.suppress(UnicodeError):
            return entry.filename.encode("cp437").decode()
    return entry.filename
