"""Backups: a backup is a snapshot file, with the state, the client sessions, and a checksum for each part.

If a file is no complete backup, the error says what it is instead, and what helps.
"""

import codecs
import itertools
import os
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from raft_zmq.errors import StorageError
from raft_zmq.storage.disk import REAL_DISK, Disk, opened, rename_durably, storage_errors
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.snapshot_file import META, verify
from raft_zmq.storage.snapshots import TemporaryFile
from raft_zmq.text_file import UNPACK

BACKUP_FILE = "BACKUP"  # in the directory of an empty node: the next start creates a cluster with its data

_HEAD_BYTES = 1 << 20
_TAR_AT = 257  # offset of the name of the format in a tar archive
_UTF_16 = META.decode().encode("utf-16-le")
_QUOTED_CHARACTERS = 60
_USERS_FILE = "FILE"  # a node sees neither its name nor its folder
_ANOTHER = "Use another backup, or save a new one."


class InvalidBackupError(StorageError):
    """The file is no complete backup. Nothing was changed."""


def accept(received: TemporaryFile) -> None:
    """Check the file that an empty node has received, and use it at the next start. Raises StorageError."""
    with explained_damage(received.path, "The backup", received.disk):
        verify(received.path, received.disk)
    with storage_errors(received.path):
        rename_durably(received.disk, received.path, received.path.with_name(BACKUP_FILE))


@contextmanager
def explained_damage(path: Path, name: str = "", disk: Disk = REAL_DISK) -> Iterator[None]:
    """Turn a CorruptionError of this backup into an InvalidBackupError. A node uses a `name`, not its own path."""
    with opened(disk, path) as descriptor:
        head = disk.pread(descriptor, _HEAD_BYTES, 0)
    try:
        yield
    except CorruptionError as error:
        quoted = _USERS_FILE if name else shlex.quote(str(path))
        raise InvalidBackupError(f"{name or path} {_explain(head, quoted, error)}") from error


def _explain(head: bytes, file: str, error: CorruptionError) -> str:
    """What the file is, and the next step."""
    if not head:
        return f"is empty, because the command that should write it failed. {_ANOTHER}"
    for magic, unpack in UNPACK.items():
        if head.startswith(magic):
            return f"is packed. Unpack it first: `{unpack} {file} > {_output_for(file, 'unpacked')}`."
    if head[_TAR_AT:].startswith(b"ustar"):
        return f"is an archive. Unpack it first: `tar -xf {file}`."
    if head.startswith((codecs.BOM_UTF16_LE + _UTF_16, _UTF_16)):
        return f"was damaged by PowerShell, which saves all output as text. Use `cmd /c` or WSL there. {_ANOTHER}"
    if head.startswith(META):
        return _explain_damage(head, file, error)
    text = " ".join(head.decode(errors="replace").split())[:_QUOTED_CHARACTERS]
    if text.isprintable() and "\N{REPLACEMENT CHARACTER}" not in text:
        return f"is no backup, but a text: {text!r}. {_ANOTHER}"
    return f"is no backup: it begins with {head[:8]!r} instead of {META!r}. {_ANOTHER}"


def _explain_damage(head: bytes, file: str, error: CorruptionError) -> str:
    """The file was a backup. A terminal adds a carriage return before each new line, which can be removed again."""
    if 0 < head.count(b"\n") == head.count(b"\r\n"):
        return (
            f"is damaged, probably by a terminal. This command repairs it: `perl -pe 's/\\r\\n/\\n/' {file} > "
            f"{_output_for(file, 'repaired')}`. Next time, use `kubectl exec` without -t."
        )
    return f"is damaged at offset {error.offset}: {error.reason}. Copy it again, if the original exists. {_ANOTHER}"


def _output_for(file: str, stem: str) -> str:
    """An unused name in the current folder for the output of a command that we suggest: `>` would replace a file."""
    if file == _USERS_FILE:
        return "NEW_FILE"
    names = (f"{stem}-{number}.backup" if number > 1 else f"{stem}.backup" for number in itertools.count(1))
    return next(name for name in names if not os.path.lexists(name))
