"""Send a snapshot or a copy of the data to a client, part by part."""

from collections import deque
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import msgspec

from raft_zmq.errors import StorageError
from raft_zmq.host import Host
from raft_zmq.measures import Measures
from raft_zmq.node.worker import Worker
from raft_zmq.requests.responses import Pending, Responses
from raft_zmq.storage.damage import damage_in
from raft_zmq.storage.snapshot_file import SnapshotMeta, SnapshotReader
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.client_messages import ReadSnapshot, SnapshotPart

PART_BYTES = 256 << 10
IDLE_S = 30.0  # timeout for an abandoned download; an open snapshot keeps using disk space
_SENT_FILES_MAX = 16
_REPLACED = "a newer snapshot has replaced this one; restart the backup"


class _Unreadable(NamedTuple):
    path: Path
    error: StorageError
    newest: SnapshotMeta  # before the read; a repair replaces this object, but keeps the path


class Downloads(msgspec.Struct, eq=False):
    """The downloads from one node. Only the worker's thread uses their files."""

    storage: Storage
    responses: Responses
    measures: Measures
    host: Host
    worker: Worker
    read_failed: Callable[[Path, StorageError], None]
    # By index, with the time of the last read: several clients can save backups at the same time.
    _readers: dict[int, tuple[SnapshotReader, float]] = {}
    # The index and size of the last files that were read to their end. A client may confirm one after it is closed.
    _sent: deque[tuple[int, int]] = msgspec.field(default_factory=lambda: deque(maxlen=_SENT_FILES_MAX))

    def offer(self, index: int, copy: SnapshotReader) -> None:
        self.worker.submit(partial(self._keep, index, copy))

    def read(self, pending: Pending, request: ReadSnapshot) -> None:
        """Respond with a verified part of the snapshot.

        A read after the last byte confirms that the client has saved the backup, which sending it does not prove.
        """
        if (request.index, request.offset) in self._sent:
            self.measures.backup_at_s = self.host.unix_time_s()
            self.responses.done(pending, SnapshotPart(request.offset, b""))
        else:
            self.worker.submit(partial(self._read_part, request), partial(self._respond, pending, request))

    def check(self, now_s: float) -> None:
        """Close idle files. Call this several times per second."""
        if self._readers and self.worker.is_idle:
            self.worker.submit(partial(self._close_unused_since, now_s - IDLE_S))

    def close(self) -> None:
        self.worker.close()
        self._close_unused_since(self.host.now_s())

    def _respond(self, pending: Pending, request: ReadSnapshot, part: SnapshotPart | _Unreadable | None) -> None:
        if part is None:
            self.responses.reject(pending, "not_ready", _REPLACED)
            return
        if isinstance(part, _Unreadable):
            if part.newest is self.storage.snapshots.newest:
                self.read_failed(part.path, part.error)
            self._reject(pending, part.error)
            return

        self.responses.done(pending, part)
        if request.offset + len(part.data) == part.total_bytes:
            self._sent.append((request.index, part.total_bytes))
            if not request.confirms:
                self.measures.backup_at_s = self.host.unix_time_s()

    def _reject(self, pending: Pending, error: StorageError) -> None:
        reason = damage_in(error)
        if reason and not self.storage.wal.is_deleted():
            self.responses.reject(pending, "not_ready", f"the snapshot is damaged ({reason}); restart the backup")
        else:  # another attempt on this node would fail too
            self.responses.reject(pending, "disk_full", reason or str(error))

    # -- in the worker's thread ----------------------------------------------------------------------------------------

    def _keep(self, index: int, copy: SnapshotReader) -> None:
        if index in self._readers:  # another client is reading an identical copy
            copy.close()
        else:
            self._readers[index] = copy, self.host.now_s()

    def _read_part(self, request: ReadSnapshot) -> SnapshotPart | _Unreadable | None:
        """Return the requested part of a snapshot, or why it is unreadable; None if the snapshot was replaced."""
        newest = self.storage.snapshots.newest
        path = self.storage.snapshots.path_of(newest)
        try:
            reader = self._open(request.index)
            if reader is None:
                return None

            self._readers[request.index] = reader, self.host.now_s()
            if self._began_before_rewrite(request, reader):
                return None

            path = reader.path
            data = reader.read_verified(min(request.offset, reader.total_bytes), PART_BYTES)
        except StorageError as error:
            self._close(request.index)
            return _Unreadable(path, error, newest)
        return SnapshotPart(reader.total_bytes, data)

    def _began_before_rewrite(self, request: ReadSnapshot, reader: SnapshotReader) -> bool:
        """Whether this download began with a snapshot file that has been rewritten since.

        Two snapshots of the same entry can differ in their bytes, so their parts must not be mixed.
        """
        return request.index == self.storage.snapshots.rewritten_index and not reader.can_verify(request.offset)

    def _open(self, index: int) -> SnapshotReader | None:
        if index in self._readers:
            return self._readers[index][0]

        newest = self.storage.snapshots.open_newest()
        if newest is None or newest.meta.index == index:
            return newest
        newest.close()
        return None

    def _close_unused_since(self, since_s: float) -> None:
        for index, (_, read_s) in list(self._readers.items()):
            if read_s <= since_s:
                self._close(index)

    def _close(self, index: int) -> None:
        if index in self._readers:
            reader, _ = self._readers.pop(index)
            reader.close()
