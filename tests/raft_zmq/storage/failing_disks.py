"""Disks that fail in one chosen way, and small helpers shared by the tests of the storage."""

import errno
import os
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from raft_zmq.core.membership import Member, Membership
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.storage.disk import Bytes, Disk
from raft_zmq.storage.storage import Storage

MEMBERS = Membership(voters=(Member("n1", "h:1", "h:2", "00"), Member("n2", "h:3", "h:4", "01")))


def entry(index: int, term: int = 1, data: bytes | None = None) -> Entry:
    return Entry(index, term, EntryKind.COMMAND, b"command %d of term %d" % (index, term) if data is None else data)


def log(first: int, last: int, term: int = 1) -> list[Entry]:
    return [entry(index, term) for index in range(first, last + 1)]


def opened(directory: Path, **options: Any) -> Storage:
    """The storage of node n1; by default with small segments and without real syncs."""
    return Storage(
        directory, **({"cluster_id": "raft", "node_id": "n1", "segment_bytes": 4096, "disk": QuickDisk()} | options)
    )


def put(storage: Storage, *args: Any, **kwargs: Any) -> None:
    """One record, synced."""
    storage.wal.write(*args, **kwargs)


def put_each(storage: Storage, entries: Iterable[Entry]) -> None:
    """One record for each entry."""
    for each in entries:
        put(storage, entries=[each])


def segments(directory: Path) -> list[str]:
    """The log's files, by name."""
    return sorted(path.name for path in directory.glob("wal-*.log"))


def overwrite(path: Path, data: bytes | bytearray) -> None:
    """Replace the file's content without emptying it first, because some file systems would then sync it."""
    with path.open("r+b") as file:
        file.write(data)
        file.truncate()


def name_of(descriptor: int) -> str:
    return Path(f"/proc/self/fd/{descriptor}").readlink().name


class QuickDisk(Disk):
    """Syncs nothing: what a test reads back, it reads from the page cache anyway."""

    def fdatasync(self, descriptor: int) -> None:
        pass

    def sync_directory(self, directory: Path) -> None:
        pass


class FullDisk(QuickDisk):
    """A disk with a limited number of free bytes. Overwriting needs none."""

    def __init__(self, room_bytes: int) -> None:
        self.room_bytes = room_bytes

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        self._grow(descriptor, offset + len(data))
        return super().pwrite(descriptor, data, offset)

    def allocate(self, descriptor: int, size_bytes: int) -> None:
        self._grow(descriptor, size_bytes)
        super().allocate(descriptor, size_bytes)

    def _grow(self, descriptor: int, size_bytes: int) -> None:
        growth = max(0, size_bytes - os.fstat(descriptor).st_size)
        if growth > self.room_bytes:
            raise OSError(errno.ENOSPC, "No space left on device")
        self.room_bytes -= growth


class CopyingDisk(QuickDisk):
    """A disk with a limited number of free bytes. It writes changed data to another place, so all writes need some."""

    def __init__(self) -> None:
        self.room_bytes = 1 << 30

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        fits = min(len(data), self.room_bytes)
        if not fits:
            raise OSError(errno.ENOSPC, "No space left on device")
        self.room_bytes -= fits
        return super().pwrite(descriptor, bytes(data[:fits]), offset)


class CountingDisk(FullDisk):
    """Knows the highest offset that was written."""

    def __init__(self, room_bytes: int = 1 << 30) -> None:
        super().__init__(room_bytes)
        self.written_end = 0

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        self.written_end = max(self.written_end, offset + len(data))
        return super().pwrite(descriptor, data, offset)


class FailingDisk(QuickDisk):
    """Fails the given call on files whose name starts so, while `failing`."""

    def __init__(self, call: str, prefix: str = "wal-") -> None:
        self.call, self.prefix, self.failing = call, prefix, False

    def _check(self, call: str, descriptor: int) -> None:
        if self.failing and call == self.call and name_of(descriptor).startswith(self.prefix):
            raise OSError(errno.EIO, "Input/output error")

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        self._check("pwrite", descriptor)
        return super().pwrite(descriptor, data, offset)

    def allocate(self, descriptor: int, size_bytes: int) -> None:
        self._check("allocate", descriptor)
        super().allocate(descriptor, size_bytes)

    def fdatasync(self, descriptor: int) -> None:
        self._check("fdatasync", descriptor)


class TracingDisk(QuickDisk):
    """Writes down the calls, each with the file it was for and what `look` saw at that moment."""

    def __init__(self, look: Callable[[], Any] = lambda: None) -> None:
        self.calls: list[tuple[str, str, Any]] = []
        self.look = look

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        self.calls.append(("pwrite", name_of(descriptor), self.look()))
        return super().pwrite(descriptor, data, offset)

    def allocate(self, descriptor: int, size_bytes: int) -> None:
        self.calls.append(("allocate", name_of(descriptor), self.look()))
        super().allocate(descriptor, size_bytes)

    def fdatasync(self, descriptor: int) -> None:
        self.calls.append(("fdatasync", name_of(descriptor), self.look()))

    def rename(self, source: Path, target: Path) -> None:
        self.calls.append(("rename", target.name, self.look()))
        super().rename(source, target)

    def sync_directory(self, directory: Path) -> None:
        self.calls.append(("sync_directory", directory.name, self.look()))
