"""The file system calls that a node makes. The simulator replaces all of them, and tests replace some."""

import contextlib
import errno
import fcntl
import os
import shutil
import stat
import struct
import sys
from collections.abc import Iterator
from pathlib import Path

from raft_zmq.errors import StorageError
from raft_zmq.storage import page_cache
from raft_zmq.storage.errors import DiskFullError

Bytes = bytes | bytearray | memoryview

SLICE_BYTES = 1 << 20  # large files are synced after each slice, so that no sync takes long
_SET_FLAGS, _OVERWRITE_IN_PLACE = 0x40086602, struct.pack("l", 0x00800000)  # Linux: FS_IOC_SETFLAGS, FS_NOCOW_FL


class Disk:
    """The real disk. Every method raises OSError. A node accesses its files only through these methods."""

    def open_file(self, path: Path, flags: int) -> int:
        """Open a file with the flags of `os.open`, and return its descriptor."""
        return os.open(path, flags, 0o640)

    def close_file(self, descriptor: int) -> None:
        os.close(descriptor)

    def lock(self, descriptor: int, *, shared: bool) -> None:
        """Lock the file until it is closed, without waiting for another process."""
        fcntl.flock(descriptor, (fcntl.LOCK_SH if shared else fcntl.LOCK_EX) | fcntl.LOCK_NB)

    def size_bytes(self, descriptor: int) -> int:
        return os.fstat(descriptor).st_size

    def is_at(self, descriptor: int, path: Path) -> bool:
        """Whether `path` refers to this open file.

        Some network file systems change a file's inode number, so a file counts as different only if its modification
        time differs too.
        """
        found, own = path.stat(), os.fstat(descriptor)
        return os.path.samestat(found, own) or found.st_mtime_ns == own.st_mtime_ns

    def pread(self, descriptor: int, length: int, offset: int) -> bytes:
        """Read at `offset`; the result is shorter than `length` at the end of the file."""
        return os.pread(descriptor, length, offset)

    def drop_cache(self, descriptor: int, length: int) -> None:
        """Make the next read of the first `length` bytes come from the device, if the file system allows that."""
        with contextlib.suppress(OSError):
            page_cache.evict(descriptor, length)

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        """Write at `offset` and return the number of bytes written, which may be fewer than all."""
        return os.pwrite(descriptor, data, offset)

    def allocate(self, descriptor: int, size_bytes: int) -> None:
        """Allocate disk space for a file of this size. New bytes read as zeros.

        btrfs is copy-on-write, so overwriting needs extra space. The NOCOW flag, which can be set only on an empty
        file, prevents this.
        """
        if sys.platform == "linux" and not os.fstat(descriptor).st_size:
            with contextlib.suppress(OSError):  # other file systems have no such flag
                fcntl.ioctl(descriptor, _SET_FLAGS, _OVERWRITE_IN_PLACE)
        if hasattr(os, "posix_fallocate"):
            os.posix_fallocate(descriptor, 0, size_bytes)
            return
        for offset in range(os.fstat(descriptor).st_size, size_bytes, SLICE_BYTES):  # macOS
            write_all(self, descriptor, bytes(min(SLICE_BYTES, size_bytes - offset)), offset)

    def fdatasync(self, descriptor: int) -> None:
        """Write the file's data and size to the physical disk."""
        if hasattr(os, "fdatasync"):
            os.fdatasync(descriptor)
        elif hasattr(fcntl, "F_FULLFSYNC"):  # macOS, where fsync leaves the data in the drive's cache
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
        else:
            os.fsync(descriptor)

    def lose_unsynced(self) -> int:
        """Discard unsynced writes, if the disk supports it (forgetful_disk.py). Returns the number of bytes lost."""
        return 0

    def make_directory(self, directory: Path) -> None:
        """Create the directory and its parents, unless it exists."""
        directory.mkdir(0o770, parents=True, exist_ok=True)

    def hide_from_others(self, path: Path) -> None:
        """Remove the permissions of users outside the file's group."""
        path.chmod(stat.S_IMODE(path.stat().st_mode) & ~stat.S_IRWXO)

    def free_bytes(self, directory: Path) -> int:
        return shutil.disk_usage(directory).free

    def files(self, directory: Path) -> list[Path]:
        return list(directory.iterdir())

    def exists(self, path: Path) -> bool:
        return path.exists()

    def unlink(self, path: Path) -> None:
        """Delete the file, if it exists."""
        path.unlink(missing_ok=True)

    def rename(self, source: Path, target: Path) -> None:
        """Rename `source` to `target`, replacing an existing file."""
        source.replace(target)

    def sync_directory(self, directory: Path) -> None:
        """Write the directory's file names to the physical disk."""
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


REAL_DISK = Disk()


@contextlib.contextmanager
def opened(disk: Disk, path: Path, flags: int = os.O_RDONLY) -> Iterator[int]:
    """Open a file and yield its descriptor, closing it afterward."""
    descriptor = disk.open_file(path, flags)
    try:
        yield descriptor
    finally:
        disk.close_file(descriptor)


def read_file(disk: Disk, path: Path) -> bytes:
    """Read a whole file, with several system calls if necessary."""
    with opened(disk, path) as descriptor:
        size_bytes = disk.size_bytes(descriptor)
        data = disk.pread(descriptor, size_bytes, 0)
        while len(data) < size_bytes and (more := disk.pread(descriptor, size_bytes - len(data), len(data))):
            data += more
        return data


def write_all(disk: Disk, descriptor: int, data: Bytes, offset: int) -> None:
    """Write all bytes, with several system calls if necessary."""
    written = 0
    with memoryview(data) as view:
        while written < len(view):
            written += disk.pwrite(descriptor, view[written:], offset + written)


def write_durably(disk: Disk, path: Path, data: bytes) -> None:
    """Replace a small file atomically: write a temporary file, sync, rename, sync the directory (rule 28)."""
    temporary = path.with_name(path.name + ".tmp")
    with opened(disk, temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC) as descriptor:
        write_all(disk, descriptor, data, 0)
        disk.fdatasync(descriptor)
    rename_durably(disk, temporary, path)


def rename_durably(disk: Disk, source: Path, target: Path) -> None:
    """Rename a synced file, and sync the directory (rule 28)."""
    disk.rename(source, target)
    disk.sync_directory(target.parent)


def is_out_of_space(error: OSError) -> bool:
    """Whether the disk, or the user's quota, has no space."""
    return error.errno in (errno.ENOSPC, errno.EDQUOT)


@contextlib.contextmanager
def storage_errors(path: Path) -> Iterator[None]:
    """Translate an OSError raised in the block into a StorageError."""
    try:
        yield
    except OSError as error:
        raise storage_error(path, error) from error


def storage_error(path: Path, error: OSError) -> StorageError:
    """Translate an OSError from a call that leaves the stored data unchanged."""
    if is_out_of_space(error):
        return DiskFullError(f"Cannot write {path}: the disk is full ({error.strerror}). Free up some disk space.")
    if isinstance(error, FileNotFoundError):
        return DiskFullError(f"Cannot use {path}: it does not exist. Its directory was deleted or moved.")
    if error.errno in (errno.EMFILE, errno.ENFILE):
        return DiskFullError(
            f"Cannot open {path}: {error.strerror}. Each connection uses a file descriptor. Disconnect some clients, "
            "or raise the limit (ulimit -n)."
        )
    return StorageError(f"Cannot read or write {path}: {error}. Check the disk.")
