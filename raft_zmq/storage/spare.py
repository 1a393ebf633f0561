"""Preallocate the next log segment, so that a full disk is detected early.

The file becomes part of the log when the log renames it.
"""

import contextlib
import os
from pathlib import Path

from raft_zmq.errors import StorageError
from raft_zmq.storage.disk import Disk, is_out_of_space, storage_error

SPARE_FILE = "wal.spare"


class SpareSegment:
    """The preallocated file that becomes the next log segment. There is at most one.

    `disk_full` is true if the last attempt to allocate it found no space.
    """

    def __init__(self, directory: Path, disk: Disk) -> None:
        self.path = directory / SPARE_FILE
        self.disk_full = False
        self._disk = disk
        self._descriptor = -1
        self._size_bytes = 0  # allocated

    def prepare(self, size_bytes: int) -> None:
        """Allocate the file if necessary, ignoring errors. `take` retries and raises them."""
        with contextlib.suppress(StorageError):
            self._allocate(size_bytes)

    def take(self, size_bytes: int) -> int:
        """Return the file's descriptor, which the caller then owns.

        Raises DiskFullError when the disk is full (the caller may try again) and StorageError when the disk fails.
        """
        self._allocate(size_bytes)
        descriptor, self._descriptor, self._size_bytes = self._descriptor, -1, 0
        return descriptor

    def close(self) -> None:
        """Delete the file."""
        if self._descriptor >= 0:
            self._disk.close_file(self._descriptor)
            self._descriptor, self._size_bytes = -1, 0
            with contextlib.suppress(OSError):  # the next start deletes it too
                self._disk.unlink(self.path)

    def _allocate(self, size_bytes: int) -> None:
        """Create the file or extend it to `size_bytes`. After a failure there is no file."""
        if self._size_bytes >= size_bytes:
            return
        try:
            if self._descriptor < 0:
                flags = os.O_RDWR | os.O_CREAT | os.O_TRUNC
                self._descriptor = self._disk.open_file(self.path, flags)
            self._disk.allocate(self._descriptor, size_bytes)
            self._disk.fdatasync(self._descriptor)
        except OSError as error:
            self.close()
            self.disk_full = is_out_of_space(error)
            raise storage_error(self.path, error) from error
        self._size_bytes = size_bytes
        self.disk_full = False
