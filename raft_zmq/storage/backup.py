"""Backups. A backup is a snapshot file: the state and the client sessions, with a checksum for each block.

If a file is not a complete backup, the error says what it is instead and how to fix it.
"""

import codecs
import itertools
import os
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from raft_zmq.errors import StorageError
from raft_zmq.storage.disk import REAL_DISK, Disk, opened, rename_durably, storage_errors, write_durably
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.snapshot_file import META, verify
from raft_zmq.storage.snapshots import TemporaryFile

BACKUP_FILE = "BACKUP"  # in an empty node's directory, makes the next start bootstrap a cluster from it
TIME_FILE = "TIME"  # beside it: the Unix time of the restore

_HEAD_BYTES = 1 << 20
_TAR_AT = 257  # offset of the magic string in a tar archive
_UTF_16 = META.decode().encode("utf-16-le")
_UNPACK = {  # magic numbers of compressed files, and the commands that decompress them to stdout
    b"\x1f\x8b": "gzip -dc",
    b"\xfd7zXZ\0": "xz -dc",
    b"\x28\xb5\x2f\xfd": "zstd -dc",
    b"BZh": "bzip2 -dc",
    b"PK\x03\x04": "unzip -p",
}
_QUOTED_CHARACTERS = 60
_USERS_FILE = "FILE"  # placeholder, because a node does not know the user's file name
_ANOTHER = "Use another backup, or take a new one."


class InvalidBackupError(StorageError):
    """The file is not a complete backup, or cannot be restored now. Nothing was changed."""


def check_received(received: TemporaryFile) -> None:
    """Check the file that an empty node has received. Raises StorageError."""
    with explained_damage(received.path, "The backup", received.disk):
        verify(received.path, received.disk)


def use_at_next_start(received: TemporaryFile, unix_time_s: float) -> None:
    """Keep the backup, and the time of its restore, which the node's own clock may be behind. Raises StorageError."""
    with storage_errors(received.path):
        write_durably(received.disk, received.path.with_name(TIME_FILE), b"%f" % unix_time_s)
        rename_durably(received.disk, received.path, received.path.with_name(BACKUP_FILE))


@contextmanager
def explained_damage(path: Path, name: str = "", disk: Disk = REAL_DISK) -> Iterator[None]:
    """Turn a CorruptionError into an InvalidBackupError. A node passes `name` to hide its internal path."""
    with opened(disk, path) as descriptor:
        head = disk.pread(descriptor, _HEAD_BYTES, 0)
    try:
        yield
    except CorruptionError as error:
        quoted = _USERS_FILE if name else shlex.quote(str(path))
        raise InvalidBackupError(f"{name or path} {_explain(head, quoted, error)}") from error


def _explain(head: bytes, file: str, error: CorruptionError) -> str:
    """Describe what the file is, and what to do next."""
    if not head:
        return f"is empty, because the backup command failed. {_ANOTHER}"
    for magic, unpack in _UNPACK.items():
        if head.startswith(magic):
            return f"is compressed. Decompress it first: `{unpack} {file} > {_output_for(file, 'unpacked')}`."
    if head[_TAR_AT:].startswith(b"ustar"):
        return f"is an archive. Extract it first: `tar -xf {file}`."
    if head.startswith((codecs.BOM_UTF16_LE + _UTF_16, _UTF_16)):
        return f"was corrupted by PowerShell, which saves all output as text. Use `cmd /c` or WSL instead. {_ANOTHER}"
    if head.startswith(META):
        return _explain_damage(head, file, error)
    text = " ".join(head.decode(errors="replace").split())[:_QUOTED_CHARACTERS]
    if text.isprintable() and "\N{REPLACEMENT CHARACTER}" not in text:
        return f"is not a backup, but a text file: {text!r}. {_ANOTHER}"
    return f"is not a backup: it begins with {head[:8]!r} instead of {META!r}. {_ANOTHER}"


def _explain_damage(head: bytes, file: str, error: CorruptionError) -> str:
    """Explain a corrupt backup. A terminal inserts a carriage return before each newline, which is reversible."""
    if 0 < head.count(b"\n") == head.count(b"\r\n"):
        return (
            "is corrupt, probably because it passed through a terminal. To repair it, run `perl -pe "
            f"'s/\\r\\n/\\n/' {file} > {_output_for(file, 'repaired')}`. Next time, use `kubectl exec` without -t."
        )
    return (
        f"is corrupt at offset {error.offset}: {error.reason}. Copy it again if you still have the original. {_ANOTHER}"
    )


def _output_for(file: str, stem: str) -> str:
    """Return an unused file name for a suggested command's output, because `>` would overwrite an existing file."""
    if file == _USERS_FILE:
        return "NEW_FILE"
    names = (f"{stem}-{number}.backup" if number > 1 else f"{stem}.backup" for number in itertools.count(1))
    return next(name for name in names if not os.path.lexists(name))
