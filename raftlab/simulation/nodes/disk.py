"""A disk with a page cache, limited space and speed, and torn writes after a power failure.

It guarantees no more than POSIX does: a write is durable once its file is synced, and a file name once its directory is
synced. After a power failure, any subset of the unsynced sectors survives, along with a prefix of the unsynced
directory changes.
"""

import copy
import errno
import itertools
import math
import os
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import NamedTuple, Protocol

from raft_zmq.errors import InvariantError
from raft_zmq.storage.disk import Bytes, Disk
from raft_zmq.storage.record import SECTOR_BYTES
from raftlab.simulation.nodes.processes import Process, Scheduler

# Shorter reads and directory syncs take no time, because storage/snapshots.py holds a real lock during them.
TIMED_READ_BYTES = 16 << 10
HUNG_POLL_S = 0.05
DAMAGE_KINDS = ("flipped", "truncated", "unreadable", "deleted", "forbidden")
COPY_KINDS = ("replaced", "overwritten")  # with another valid file: by a rename, or in place
_FIRST_DESCRIPTOR = 1 << 20  # higher than any real file descriptor


def os_error(number: int) -> OSError:
    return OSError(number, os.strerror(number))


class File:
    """A file's contents in the page cache and on disk. Trailing zeros are not stored."""

    def __init__(self) -> None:
        self.cached = bytearray()
        self.size_bytes = 0
        self.durable_size_bytes = 0
        self.dirty: list[tuple[int, int]] = []  # start and end of each write since the last sync
        self._durable = bytearray()
        self._synced: list[tuple[int, int]] = []  # not yet copied to `_durable`, which most snapshots never need

    @property
    def durable(self) -> bytearray:
        self._copy_synced()
        return self._durable

    def read(self, length: int, offset: int) -> bytes:
        length = max(0, min(length, self.size_bytes - offset))
        return bytes(self.cached[offset : offset + length]).ljust(length, b"\0")

    def write(self, data: Bytes, offset: int) -> None:
        if offset < len(self.cached):
            self._copy_synced()
        _write_at(self.cached, data, offset)
        self.size_bytes = max(self.size_bytes, offset + len(data))
        self.dirty.append((offset - offset % SECTOR_BYTES, offset + len(data)))

    def sync(self) -> None:
        self._synced += self.dirty
        self.dirty.clear()
        self.durable_size_bytes = self.size_bytes

    def lose_power(self, rng: Random) -> None:
        """Keep none, some or all of the sectors that were not synced."""
        share = rng.choice((0.0, 0.5, 0.5, 1.0))
        for start, end in self.dirty:
            for sector in range(start, end, SECTOR_BYTES):
                if rng.random() < share:
                    _write_at(self.durable, self.cached[sector : sector + SECTOR_BYTES], sector)

        if rng.random() >= share:
            self.size_bytes = self.durable_size_bytes
        self.durable_size_bytes = self.size_bytes
        del self.durable[self.size_bytes :]
        self.cached = self.durable.copy()
        self.dirty.clear()

    def _copy_synced(self) -> None:
        for start, end in self._synced:
            _write_at(self._durable, memoryview(self.cached)[start:end], start)
        self._synced.clear()


def _write_at(content: bytearray, data: Bytes, offset: int) -> None:
    """Overwrite or extend `content`. Assigning to a slice without a memoryview would copy the data twice."""
    if offset > len(content):
        content += bytes(offset - len(content))
    inside = min(len(data), len(content) - offset)
    memoryview(content)[offset : offset + inside] = memoryview(data)[:inside]
    content += memoryview(data)[inside:]


class FileDamage(NamedTuple):
    """Changes what the running process sees of a file. The checks still see the bytes that it wrote."""

    kind: str  # one of DAMAGE_KINDS or COPY_KINDS, or "decayed": a flipped bit that the page cache still hides
    offset: int
    copy: File | None = None

    def distort(self, data: bytes, start: int, length: int) -> bytes:
        if self.copy:
            return self.copy.read(length, start)

        position = self.offset - start
        if self.kind == "truncated":
            return data[: max(0, position)]
        if self.kind in ("deleted", "forbidden", "decayed") or not 0 <= position < len(data):
            return data
        if self.kind == "unreadable":
            raise os_error(errno.EIO)
        return data[:position] + bytes([data[position] ^ 1]) + data[position + 1 :]


class Auditor(Protocol):
    """Follows the changes to a data directory (durable.py)."""

    def before_unlink(self, path: Path) -> None: ...

    def renamed(self, path: Path) -> None: ...

    def read_on(self) -> None: ...


class SimulatedDisk:
    """One machine's disk, which holds a single directory.

    The hooks in `before_call` receive the name and path of each call that modifies the disk. They may raise OSError or
    kill the process. Those in `before_read` get the calls "open", "pread" and "list".

    While `is_hung`, no sync and no large read returns.
    """

    def __init__(self, rng: Random, capacity_bytes: float = math.inf, bytes_per_s: float = 200 << 20) -> None:
        self.rng = rng
        self.capacity_bytes = capacity_bytes
        self.bytes_per_s = bytes_per_s
        self.read_bytes_per_s = math.inf  # a further limit for each reader, as without readahead
        self.sync_s = (0.0005, 0.002)  # minimum and maximum sync latency, excluding transfer time
        self.extra_sync_s = 0.0

        self.before_call: list[Callable[[str, Path], None]] = []
        self.before_read: list[Callable[[str, Path], None]] = []
        self.is_filled = False
        self.is_hung = False
        self.auditor: Auditor | None = None

        self.has_directory = False
        self.files: dict[Path, File] = {}
        self.opened: dict[int, tuple[File, Path]] = {}  # by descriptor; a deleted file takes space until it is closed
        self.damage: dict[File, FileDamage] = {}  # until the process ends; corruption.py covers damage at startup
        self.read_bytes = 0
        self.busy_until_s = 0.0
        self.journal = [self.files.copy()]  # the names at the last sync of the directory, and after each later change

    @property
    def used_bytes(self) -> int:
        open_files = {file for file, _ in self.opened.values()}
        return sum(file.size_bytes for file in open_files.union(self.files.values()))

    @property
    def has_unsynced_log(self) -> bool:
        return any(file.dirty for path, file in self.files.items() if path.suffix == ".log")

    def fill(self) -> None:
        """Simulate another program that takes all free space, even space freed later, until `make_room`."""
        self.is_filled = True

    def make_room(self) -> None:
        self.is_filled = False

    def lose_power(self) -> None:
        self.replace_files(self.rng.choice(self.journal))
        for file in self.files.values():
            file.lose_power(self.rng)

    def undo_damage(self) -> None:
        """Make the damaged files intact again, and delete the empty segment that marks lost records."""
        for files in (self.files, *self.journal) if self.damage else ():
            for path in [path for path, file in files.items() if path.suffix == ".log" and not file.size_bytes]:
                del files[path]
        self.damage.clear()

    def delete_directory(self) -> None:
        """Delete all files. A running node can still use those that it has opened."""
        self.replace_files({})
        self.has_directory = False
        self.auditor = None

    def copy_files(self) -> dict[Path, File]:
        return copy.deepcopy(self.files)

    def replace_files(self, files: dict[Path, File]) -> None:
        self.files = files
        self.journal = [files.copy()]


class Mount(Disk):
    """One process's view of the disk. Once the process is killed, any call terminates the calling thread."""

    def __init__(self, disk: SimulatedDisk, process: Process, on_read: Callable[[], object]) -> None:
        self._disk = disk
        self._process = process
        self._on_read = on_read
        self._descriptors = itertools.count(_FIRST_DESCRIPTOR)

    def open_file(self, path: Path, flags: int) -> int:
        disk = self._alive()
        if flags & os.O_TRUNC or (flags & os.O_CREAT and path not in disk.files):
            self._begin("create", path)
            if not disk.has_directory:
                raise os_error(errno.ENOENT)
            disk.files[path] = File()
            disk.journal.append(disk.files.copy())
        else:
            self._begin_reading("open", path)

        file = self._file_at(path)
        if self._kind_of_damage(file) == "forbidden":
            raise os_error(errno.EACCES)
        descriptor = next(self._descriptors)
        disk.opened[descriptor] = file, path
        return descriptor

    def close_file(self, descriptor: int) -> None:
        del self._alive().opened[descriptor]

    def lock(self, descriptor: int, *, shared: bool) -> None:
        """Do nothing, because only one process uses the disk at a time."""

    def size_bytes(self, descriptor: int) -> int:
        file, _ = self._alive().opened[descriptor]
        damage = self._disk.damage.get(file)
        if damage and damage.copy:
            return damage.copy.size_bytes
        return damage.offset if damage and damage.kind == "truncated" else file.size_bytes

    def is_at(self, descriptor: int, path: Path) -> bool:
        file = self._file_at(path)
        return file is self._disk.opened[descriptor][0] and self._kind_of_damage(file) != "replaced"

    def drop_cache(self, descriptor: int, length: int) -> None:
        file, _ = self._alive().opened[descriptor]
        if self._kind_of_damage(file) == "decayed" and (offset := self._disk.damage[file].offset) < length:
            self._disk.damage[file] = FileDamage("flipped", offset)

    def pread(self, descriptor: int, length: int, offset: int) -> bytes:
        file, path = self._alive().opened[descriptor]
        self._begin_reading("pread", path)
        data = file.read(length, offset)
        if damage := self._disk.damage.get(file):
            data = damage.distort(data, offset, length)

        self._disk.read_bytes += len(data)
        if len(data) >= TIMED_READ_BYTES:
            self._on_read()
            self._transfer(len(data), len(data) / self._disk.read_bytes_per_s)
        return data

    def pwrite(self, descriptor: int, data: Bytes, offset: int) -> int:
        file = self._begin_on("pwrite", descriptor)
        self._reserve(file, offset + len(data))
        file.write(data, offset)
        return len(data)

    def allocate(self, descriptor: int, size_bytes: int) -> None:
        file = self._begin_on("allocate", descriptor)
        self._reserve(file, size_bytes)
        file.size_bytes = max(file.size_bytes, size_bytes)

    def fdatasync(self, descriptor: int) -> None:
        """Make the file's writes durable, which takes simulated time.

        After a failed sync, the data stays in the page cache but is never written (rule 25).
        """
        file, path = self._alive().opened[descriptor]
        try:
            self._begin_on("fdatasync", descriptor)
        except OSError:
            file.dirty.clear()
            raise

        latency_s = self._disk.rng.uniform(*self._disk.sync_s) + self._disk.extra_sync_s
        self._transfer(sum(end - start for start, end in file.dirty), latency_s)
        file.sync()
        if self._disk.auditor and path.suffix == ".log":
            self._audit(self._disk.auditor.read_on)

    def lose_unsynced(self) -> int:
        raise NotImplementedError("use SimulatedNode.cut_power")

    def make_directory(self, directory: Path) -> None:  # noqa: ARG002
        self._alive().has_directory = True

    def hide_from_others(self, path: Path) -> None:
        pass  # the machine has only one user

    def free_bytes(self, directory: Path) -> int:  # noqa: ARG002
        disk = self._alive()
        return 0 if disk.is_filled else int(min(disk.capacity_bytes - disk.used_bytes, sys.maxsize))

    def files(self, directory: Path) -> list[Path]:
        self._begin_reading("list", directory)
        if not self._alive().has_directory:
            raise os_error(errno.ENOENT)
        return list(self._disk.files)

    def exists(self, path: Path) -> bool:
        file = self._alive().files.get(path)
        return file is not None and self._kind_of_damage(file) != "deleted"

    def unlink(self, path: Path) -> None:
        disk = self._begin("unlink", path)
        if disk.auditor:
            self._audit(disk.auditor.before_unlink, path)
        if disk.files.pop(path, None):
            disk.journal.append(disk.files.copy())

    def rename(self, source: Path, target: Path) -> None:
        disk = self._begin("rename", target)
        file = disk.files[target] = self._file_at(source)
        del disk.files[source]
        for descriptor, (opened, _) in disk.opened.items():
            if opened is file:
                disk.opened[descriptor] = file, target

        disk.journal.append(disk.files.copy())
        if disk.auditor:
            self._audit(disk.auditor.renamed, target)

    def sync_directory(self, directory: Path) -> None:
        disk = self._begin("sync_directory", directory)
        disk.replace_files(disk.files)
        if disk.auditor:
            self._audit(disk.auditor.read_on)

    def _audit(self, check: Callable[..., None], *paths: Path) -> None:
        """Run one of the auditor's checks, and end the run if it fails.

        A node survives any error of a snapshot or a backup, so a violation must also end the run by itself.
        """
        try:
            check(*paths)
        except InvariantError as error:
            self._process.scheduler.fail(error)
            raise

    def _alive(self) -> SimulatedDisk:
        self._process.check_alive()
        return self._disk

    def _begin(self, call: str, path: Path) -> SimulatedDisk:
        for watch in self._alive().before_call:
            watch(call, path)
        return self._alive()

    def _begin_reading(self, call: str, path: Path) -> None:
        for watch in self._alive().before_read:
            watch(call, path)

    def _begin_on(self, call: str, descriptor: int) -> File:
        file, path = self._alive().opened[descriptor]
        self._begin(call, path)
        return file

    def _kind_of_damage(self, file: File) -> str:
        damage = self._disk.damage.get(file)
        return damage.kind if damage else ""

    def _file_at(self, path: Path) -> File:
        if not self.exists(path):
            raise os_error(errno.ENOENT)
        return self._disk.files[path]

    def _reserve(self, file: File, size_bytes: int) -> None:
        disk = self._disk
        growth_bytes = size_bytes - file.size_bytes
        if growth_bytes > 0 and (disk.is_filled or disk.used_bytes + growth_bytes > disk.capacity_bytes):
            raise os_error(errno.ENOSPC)

    def _transfer(self, size_bytes: int, latency_s: float) -> None:
        """Wait for the disk, whose bandwidth all threads share."""
        while self._disk.is_hung:
            self._process.sleep(HUNG_POLL_S)

        disk = self._disk
        now_s = self._process.scheduler.now_s
        disk.busy_until_s = max(now_s, disk.busy_until_s) + size_bytes / disk.bytes_per_s
        self._process.sleep(disk.busy_until_s - now_s + latency_s)


def offline(files: dict[Path, File]) -> Mount:
    """Access these files outside the simulation, whose time does not pass meanwhile."""
    disk = SimulatedDisk(Random(0))
    disk.has_directory = True
    disk.replace_files(files)
    return Mount(disk, Process(Scheduler()), lambda: None)
