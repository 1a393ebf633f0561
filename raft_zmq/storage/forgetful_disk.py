"""A disk that can lose unsynced writes, as in a power failure. It is used only when fault injection is enabled."""

import os
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from raft_zmq.storage.disk import Bytes, Disk


class UnsyncedWrite(NamedTuple):
    """An unsynced write, with the previous file size and the bytes that it overwrote."""

    offset: int
    length: int
    size_before: int
    replaced: bytes


class ForgetfulDisk(Disk):
    """Keeps an undo log of each file's writes since its last sync."""

    def __init__(self) -> None:
        self._unsynced: dict[int, list[UnsyncedWrite]] = defaultdict(list)  # by inode
        self._descriptors: dict[int, int] = {}  # duplicates, so that these inodes are not reused

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        """Write, and record the overwritten bytes."""
        file = os.fstat(descriptor)
        replaced = os.pread(descriptor, len(data), offset) if offset < file.st_size else b""
        if file.st_ino not in self._descriptors:
            self._descriptors[file.st_ino] = os.dup(descriptor)
        self._unsynced[file.st_ino].append(UnsyncedWrite(offset, len(data), file.st_size, replaced))
        return super().pwrite(descriptor, data, offset)

    def fdatasync(self, descriptor: int) -> None:
        """Sync, and clear the file's undo log."""
        super().fdatasync(descriptor)
        self._forget(os.fstat(descriptor).st_ino)

    def unlink(self, path: Path) -> None:
        """Delete the file with its undo log, whose descriptor would keep its space in use."""
        with suppress(FileNotFoundError):
            self._forget(path.stat().st_ino)
        super().unlink(path)

    def close_file(self, descriptor: int) -> None:
        """Close the file, and clear its undo log if it was deleted."""
        file = os.fstat(descriptor)
        if not file.st_nlink:
            self._forget(file.st_ino)
        super().close_file(descriptor)

    def _forget(self, inode: int) -> None:
        self._unsynced.pop(inode, None)
        if (duplicate := self._descriptors.pop(inode, None)) is not None:
            os.close(duplicate)

    def lose_unsynced(self) -> int:
        """Undo all writes that were not synced."""
        for inode, writes in self._unsynced.items():
            for write in reversed(writes):
                os.pwrite(self._descriptors[inode], write.replaced, write.offset)
                os.truncate(self._descriptors[inode], write.size_before)
        return sum(write.length for writes in self._unsynced.values() for write in writes)
