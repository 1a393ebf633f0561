"""The owner of a data directory (`identity.json`), and the lock that only one process can hold.

The incarnation is a random ID of the data directory. A node that lost its data gets a new one, so that it cannot vote
as the member it was before (rule 15).
"""

import os
import zlib
from collections.abc import Callable
from pathlib import Path

import msgspec

from raft_zmq.errors import fix_access
from raft_zmq.storage.disk import REAL_DISK, Disk, read_file, write_durably
from raft_zmq.storage.errors import CorruptionError, DataDirectoryError, NewerFormatError
from raft_zmq.storage.record import UNREADABLE

FORMAT_VERSION = 5  # applies to all files in the directory; follows the cluster's protocol version
FIRST_FORMAT = 1  # format of a new directory until its cluster uses a newer one
IDENTITY_FILE = "identity.json"
LOCK_FILE = "LOCK"


class _Format(msgspec.Struct, frozen=True):
    """The only field that every version can read."""

    format: int = FIRST_FORMAT


class Identity(msgspec.Struct, frozen=True, kw_only=True):
    """The fields of `identity.json`. The defaults are for files of newer formats, which may lack some."""

    format: int = FIRST_FORMAT
    cluster_id: str = ""
    node_id: str = ""
    incarnation: str = ""  # 16 random hex digits
    crc32: str = ""  # checksum of the other fields


def lock(directory: Path, *, read_only: bool = False, disk: Disk = REAL_DISK) -> int:
    """Lock the directory until the returned descriptor is closed. Unless `read_only`, it is created if necessary.

    Readers share a lock: on NFS, an exclusive one needs a file that is open for writing.
    Raises DataDirectoryError if the directory is not usable or another process holds the lock.
    """
    try:
        if not read_only:
            disk.make_directory(directory)
            disk.files(directory)
        flags = os.O_RDONLY if read_only else os.O_RDWR | os.O_CREAT
        descriptor = disk.open_file(directory / LOCK_FILE, flags)
    except OSError as error:
        raise DataDirectoryError(
            f"Cannot use the data directory {directory}: {error}. {fix_access(error)} You can also set RAFT_DATA_DIR "
            "to another directory."
        ) from error
    try:
        disk.lock(descriptor, shared=read_only)
    except OSError as error:
        disk.close_file(descriptor)
        raise DataDirectoryError(
            f"The data directory {directory} is locked by another process ({error.strerror}). Stop that node, or set "
            "RAFT_DATA_DIR to another directory."
        ) from error
    return descriptor


def load(directory: Path, cluster_id: str, node_id: str, disk: Disk = REAL_DISK) -> Identity | None:
    """Read the identity and check that it belongs to this node; None if the directory has none.

    Raises DataDirectoryError if the directory belongs to another node or cluster or has a newer format, and
    CorruptionError if the file is corrupt.
    """
    path = directory / IDENTITY_FILE
    found = read(directory, disk)
    if found is None:
        return None
    for name, expected in (("cluster_id", cluster_id), ("node_id", node_id)):
        if getattr(found, name) != expected:
            raise DataDirectoryError(
                f"{path}: expected {name} {expected!r}, found {getattr(found, name)!r}. The data belongs to another "
                f"{'cluster' if name == 'cluster_id' else 'node'}. Correct RAFT_DATA_DIR or RAFT_{name.upper()}."
            )
    return found


def read(directory: Path, disk: Disk = REAL_DISK) -> Identity | None:
    """Read the identity without checking its owner; None if there is none. Raises the same errors as `load`."""
    path = directory / IDENTITY_FILE
    try:
        content = read_file(disk, path)
        found = msgspec.json.decode(content, type=_Format).format
        if found > FORMAT_VERSION:
            raise NewerFormatError(path, 0, f"expected format {FORMAT_VERSION} or older, found {found}")
        identity = msgspec.json.decode(content, type=Identity)
    except FileNotFoundError:
        return None
    except OSError as error:
        raise DataDirectoryError(f"Cannot read {path}: {error}. {fix_access(error)}") from error
    except UNREADABLE as error:
        raise CorruptionError(path, 0, f"cannot decode the identity: {error}") from error
    if identity.crc32 != _checksum(identity):
        reason = f"expected crc32 {_checksum(identity)!r} for these fields, found {identity.crc32!r}"
        raise CorruptionError(path, 0, reason)
    return identity


def create(
    directory: Path, cluster_id: str, node_id: str, disk: Disk, random_bytes: Callable[[int], bytes] = os.urandom
) -> Identity:
    """Write an identity with a new random incarnation. Raises OSError."""
    return write(directory, Identity(cluster_id=cluster_id, node_id=node_id, incarnation=random_bytes(8).hex()), disk)


def write(directory: Path, identity: Identity, disk: Disk) -> Identity:
    """Write an identity with its checksum. Raises OSError."""
    identity = msgspec.structs.replace(identity, crc32=_checksum(identity))
    write_durably(disk, directory / IDENTITY_FILE, msgspec.json.format(msgspec.json.encode(identity)) + b"\n")
    return identity


def _checksum(identity: Identity) -> str:
    fields = msgspec.structs.asdict(identity)
    del fields["crc32"]
    return f"{zlib.crc32(msgspec.json.encode(fields)):08x}"
