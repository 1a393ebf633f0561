"""Write, receive and open the snapshots of a data directory.

A snapshot is written to a `.tmp` file, synced and renamed, and then the directory is synced (rule 28). Only then is the
previous snapshot deleted. Opening the directory removes temporary files left by a crash.
"""

import contextlib
import os
import re
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.core.messages import InstallSnapshot
from raft_zmq.errors import PeerError, StorageError
from raft_zmq.storage.disk import SLICE_BYTES, Disk, rename_durably, storage_errors, write_all
from raft_zmq.storage.errors import CorruptionError, NewerFormatError
from raft_zmq.storage.loading import Loadable
from raft_zmq.storage.snapshot_file import (
    CHUNK,
    CHUNK_BYTES_MAX,
    END,
    META,
    SnapshotMeta,
    SnapshotReader,
    encode_block,
    encode_end,
    verify,
)

SNAPSHOT_NAME = re.compile(r"snapshot-(\d+)-(\d+)\.snap")
TEMPORARY_NAME = re.compile(r"([a-z]+\.json|[A-Z]+|received|copy|snapshot-\d+-\d+)\.tmp")


def _delete_unused(disk: Disk, path: Path) -> None:
    """Delete a file, ignoring errors.

    A file that cannot be deleted only takes space, until the next attempt or start.
    """
    with contextlib.suppress(OSError):
        disk.unlink(path)


class SnapshotStore:
    """Keeps only the newest snapshot; `newest` is its metadata, and `newest_bytes` its size.

    While it `is_damaged`, a snapshot of the same entry may replace it, whose index becomes `rewritten_index`.
    `publish` and `restore` may be called from any thread.
    """

    def __init__(self, directory: Path, disk: Disk) -> None:
        """Find the newest snapshot, without changing anything. Raises CorruptionError if it is corrupt."""
        self.directory = directory
        self.disk = disk
        self._lock = threading.Lock()
        self.newest = SnapshotMeta()
        self.newest_bytes = 0
        self.is_damaged = False
        self.rewritten_index = 0
        if found := self._newer_files():
            with self.open_file(found[-1]) as reader:
                self.newest, self.newest_bytes = reader.meta, reader.total_bytes

    def open_file(self, path: Path) -> SnapshotReader:
        """Open a snapshot, and check that it has the right name. The caller closes it. Raises StorageError."""
        reader = SnapshotReader(path, self.disk)
        if path != self.path_of(reader.meta):
            reader.close()
            raise CorruptionError(path, 0, f"the contents belong to {self.path_of(reader.meta).name}")
        return reader

    def unexpected_files(self) -> list[Path]:
        """The files that a start would prefer to the newest snapshot. Raises OSError."""
        if not self._newer_files():  # the usual case must not wait for `publish`
            return []
        with self._lock:
            return self._newer_files()

    def _newer_files(self) -> list[Path]:
        names = [SNAPSHOT_NAME.fullmatch(path.name) for path in self.disk.files(self.directory)]
        found = sorted((int(name[1]), int(name[2]), name[0]) for name in names if name)
        newest = self.newest
        return [self.directory / name for index, term, name in found if (index, term) > (newest.index, newest.term)]

    def remove_leftovers(self) -> None:
        """Delete files left by a crash: temporary files and older snapshots."""
        for path in self.disk.files(self.directory):
            if TEMPORARY_NAME.fullmatch(path.name):
                _delete_unused(self.disk, path)
        self._delete_older_files()

    def path_of(self, meta: SnapshotMeta) -> Path:
        return self.directory / f"snapshot-{meta.index}-{meta.term}.snap"

    def publish(self, temporary: Path, meta: SnapshotMeta, total_bytes: int = 0) -> None:
        """Make a synced temporary file the newest snapshot, or delete it if a newer one exists. Raises OSError."""
        with self._lock:
            previous = self.newest
            is_rewrite = self.is_damaged and self.path_of(previous) == self.path_of(meta)
            if previous.index >= meta.index and not is_rewrite:
                self.disk.unlink(temporary)
                return

            try:
                rename_durably(self.disk, temporary, self.path_of(meta))
            except OSError:
                if not is_rewrite:  # the node continues with the previous one
                    _delete_unused(self.disk, self.path_of(meta))
                raise
            self.newest, self.newest_bytes = meta, total_bytes
            self.is_damaged = False
            if is_rewrite:
                self.rewritten_index = meta.index
            else:
                self._delete_older_files()

    def _delete_older_files(self) -> None:
        """Delete the snapshots before the newest one. An open reader can continue to read its file."""
        with contextlib.suppress(OSError):
            for path in self.disk.files(self.directory):
                name = SNAPSHOT_NAME.fullmatch(path.name)
                if name and (int(name[1]), int(name[2])) < (self.newest.index, self.newest.term):
                    _delete_unused(self.disk, path)

    def mark_damaged(self, path: Path) -> None:
        """Set `is_damaged` if this file is the newest snapshot."""
        with self._lock:
            if path == self.path_of(self.newest):
                self.is_damaged = True

    def open_newest(self, entry: tuple[int, int] | None = None) -> SnapshotReader | None:
        """Open the newest snapshot; None if there is none, or if its (index, term) is not `entry`.

        The caller closes the reader. Raises StorageError.
        """
        while True:
            with self._lock:
                newest, is_damaged = self.newest, self.is_damaged
            if newest.index == 0 or entry not in (None, (newest.index, newest.term)):
                return None
            if is_damaged:
                raise CorruptionError(self.path_of(newest), 0, "the file is damaged")

            try:
                return self.open_file(self.path_of(newest))
            except StorageError:
                if self.newest is newest:  # otherwise, a newer snapshot has just replaced the file
                    raise

    def restore(self, replica: Loadable) -> None:
        """Restore the state from the newest snapshot, if there is one. Raises StorageError."""
        if (reader := self.open_newest()) is not None:
            with reader:
                replica.restore(reader.chunks(), reader.meta.membership)


class TemporaryFile:
    """A snapshot being written: buffered, and synced every SLICE_BYTES. After a failure, the caller removes it."""

    def __init__(self, path: Path, disk: Disk) -> None:
        self.path = path
        self.total_bytes = 0
        self.disk = disk
        self._buffer = bytearray()
        with storage_errors(path):
            self._descriptor = disk.open_file(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)

    def append(self, data: bytes) -> None:
        self._buffer += data
        self.total_bytes += len(data)
        if len(self._buffer) >= SLICE_BYTES:
            self.sync()

    def sync(self) -> None:
        with storage_errors(self.path):
            write_all(self.disk, self._descriptor, self._buffer, self.total_bytes - len(self._buffer))
            self.disk.fdatasync(self._descriptor)
        self._buffer.clear()

    def publish(self, store: SnapshotStore, meta: SnapshotMeta) -> None:
        self.sync()
        with storage_errors(self.path):
            store.publish(self.path, meta, self.total_bytes)
        self._close()

    def remove(self) -> None:
        """Delete the file, unless it has already been published or deleted."""
        if self._descriptor >= 0:
            self._close()
            _delete_unused(self.disk, self.path)

    def _close(self) -> None:
        self.disk.close_file(self._descriptor)
        self._descriptor = -1


class SnapshotWriter(AbstractContextManager["SnapshotWriter"]):
    """Writes one snapshot: call `write` for each chunk, then `finish`. Leaving the context deletes an unfinished file.

    All methods raise DiskFullError or StorageError, with no other side effects. The writer may run in any single
    thread.
    """

    def __init__(self, store: SnapshotStore, meta: SnapshotMeta, name: str = "") -> None:
        self.meta = meta
        self._store = store
        temporary = store.directory / name if name else store.path_of(meta).with_suffix(".tmp")
        self._file = TemporaryFile(temporary, store.disk)
        self._blocks = 0
        self._crc = 0
        self._append(META, msgspec.msgpack.encode(meta))

    def __exit__(self, *_: object) -> None:
        self._file.remove()

    def write(self, chunk: bytes) -> None:
        """Add one chunk of at most 64 MiB."""
        if len(chunk) > CHUNK_BYTES_MAX:
            raise StorageError(
                f"snapshot chunk: expected at most {CHUNK_BYTES_MAX} bytes, found {len(chunk)}. Split it."
            )
        self._append(CHUNK, chunk)

    def finish(self) -> int:
        """Sync the file, make it the newest snapshot and return its size in bytes."""
        self._end()
        self._file.publish(self._store, self.meta)
        return self._file.total_bytes

    def finish_copy(self) -> SnapshotReader:
        """Complete a file that never becomes the newest snapshot: it exists until the reader is closed."""
        self._end()
        self._file.sync()
        return SnapshotReader(self._file.path, self._file.disk)

    def _end(self) -> None:
        self._append(END, encode_end(self._blocks - 1, self._file.total_bytes))

    def _append(self, magic: bytes, data: bytes) -> None:
        header, self._crc = encode_block(magic, self._blocks, data, self._crc)
        self._blocks += 1
        self._file.append(header)
        self._file.append(data)


class Receiver:
    """Assembles a snapshot file that another process sends in parts, in order."""

    def __init__(self, path: Path, disk: Disk) -> None:
        self._path = path
        self._disk = disk
        self._file: TemporaryFile | None = None

    def add(self, offset: int, data: bytes, install: Callable[[TemporaryFile], None] | None) -> None:
        """Write a part. With the last one, `install` checks the synced file and gives it its final name.

        Raises PeerError if the part before this one is missing, and propagates errors from the disk and from `install`,
        which discard the received bytes.
        """
        if offset == 0:
            self.abort()
            self._file = TemporaryFile(self._path, self._disk)
        if self._file is None or self._file.total_bytes != offset:
            raise PeerError(f"snapshot: received the chunk at offset {offset} before the preceding chunks")
        try:
            self._file.append(data)
            if install:
                self._file.sync()
                install(self._file)
        except PeerError, StorageError:
            self.abort()
            raise

    def abort(self) -> None:
        if self._file is not None:
            self._file.remove()
            self._file = None


class SnapshotReceiver(Receiver):
    """Receives a snapshot from the leader."""

    def __init__(self, store: SnapshotStore) -> None:
        super().__init__(store.directory / "received.tmp", store.disk)
        self._store = store

    def receive(self, message: InstallSnapshot) -> None:
        """Write one chunk. After the last one, the snapshot is verified, synced and published.

        Raises PeerError when the file is corrupt; the leader then restarts the transfer.
        """
        entry = message.last_index, message.last_term
        self.add(message.offset, message.data, partial(self._install, entry) if message.done else None)

    def hand_over(self) -> SnapshotReceiver:
        """Return a receiver that takes over the chunks received so far, for use in another thread."""
        other = SnapshotReceiver(self._store)
        other._file, self._file = self._file, None
        return other

    def _install(self, entry: tuple[int, int], file: TemporaryFile) -> None:
        try:
            meta = verify(file.path, file.disk)
        except NewerFormatError as error:
            raise PeerError(f"snapshot of {entry} from a newer version: {error}") from error
        except CorruptionError as error:
            raise PeerError(f"snapshot of {entry}: the received file is corrupt: {error.reason}") from error
        if (meta.index, meta.term) != entry:
            raise PeerError(f"expected a snapshot of {entry}, received one of {(meta.index, meta.term)}")
        file.publish(self._store, meta)
