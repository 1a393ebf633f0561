"""The interface to a data directory: identity, log and snapshots."""

import contextlib
import math
import os
import re
from collections.abc import Callable, Container, Sequence
from pathlib import Path

import msgspec

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, HardState, InstallSnapshot
from raft_zmq.core.ready import LogRead
from raft_zmq.core.stored import Stored
from raft_zmq.errors import StorageError
from raft_zmq.events import StorageRepaired
from raft_zmq.storage import identity as identities
from raft_zmq.storage.backup import BACKUP_FILE
from raft_zmq.storage.damage import Damage
from raft_zmq.storage.disk import Disk, read_file, storage_errors, write_durably
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.identity import FORMAT_VERSION, IDENTITY_FILE, Identity
from raft_zmq.storage.loading import Loadable, Loader
from raft_zmq.storage.log_cursor import LogCursor
from raft_zmq.storage.replay import Replay, Segment, read_log, segment_path, surplus_segments
from raft_zmq.storage.snapshot_file import SnapshotMeta, SnapshotReader
from raft_zmq.storage.snapshots import TEMPORARY_NAME, Receiver, SnapshotReceiver, SnapshotStore, SnapshotWriter
from raft_zmq.storage.wal import Wal

SENT_CHUNK_BYTES = 256 << 10  # snapshot bytes per message to a follower; heartbeats wait behind it
OUTDATED_FILE = "OUTDATED"  # holds the ID of the cluster that was recovered from another node's data
COPY_FILE = "copy.tmp"
DISCARDED_FILE = "DISCARDED"  # if it exists, the next start deletes all data files
_DATA_NAME = re.compile(r"identity\.json|contacts\.json|wal-\d+\.log|wal\.spare|snapshot-\d+-\d+\.snap|OUTDATED|BACKUP")
_KEPT_NAME = re.compile(r"LOCK|rotation\.json|journal|.+\.unexpected")  # these outlast the data


class Storage(contextlib.AbstractContextManager["Storage"]):
    """The data directory of a running node.

    `stored` is the state from which the core starts; the node drops it afterward. `wal` is the log, `snapshots` holds
    the newest snapshot, `receiver` assembles one from a leader, and `backup_receiver` one from a client. `repairs`
    lists the changes made on disk at startup. `successor` is the ID of a cluster that was recovered from another node's
    data, which makes this data outdated. Every method may raise StorageError, which stops the node, and DiskFullError,
    after which nothing has changed.
    """

    def __init__(
        self,
        data_dir: str | Path,
        *,
        cluster_id: str,
        node_id: str,
        segment_bytes: int = 16 << 20,
        disk: Disk | None = None,
        random_bytes: Callable[[int], bytes] = os.urandom,
        replica: Loadable | None = None,
        old_bytes_max: float = math.inf,
    ) -> None:
        """Lock the directory, check its owner, read the data and truncate a torn record. Creates missing files.

        A `replica` receives the snapshot and the committed entries while they are read (loading.py). Raises
        DataDirectoryError if the node cannot use the directory and CorruptionError if data is corrupt; both leave the
        data unchanged. Also raises DiskFullError and StorageError.
        """
        self._directory = directory = Path(data_dir)
        self._disk = disk = disk or Disk()
        self._sending: dict[str, SnapshotReader] = {}  # by follower
        self._cursors: dict[str, LogCursor] = {}
        with contextlib.ExitStack() as resources:
            lock_descriptor = identities.lock(directory, disk=disk)
            resources.callback(disk.close_file, lock_descriptor)
            with storage_errors(directory):
                _hide_files(directory, disk)
                if disk.exists(directory / DISCARDED_FILE):
                    _empty(directory, disk)
                identity = identities.load(directory, cluster_id, node_id, disk)
                self.snapshots = SnapshotStore(directory, disk)
                surplus = surplus_segments(directory, disk, self.snapshots.newest.index, old_bytes_max)
                replay = self._read(replica, old_bytes_max, len(surplus))
                check_complete(directory, identity, replay, self.snapshots.newest.index)
                self.snapshots.remove_leftovers()
                for number in surplus:
                    disk.unlink(segment_path(directory, number))
                self.wal = Wal(directory, replay, segment_bytes, disk)
                resources.callback(self.wal.close)
                # Create the identity after the log: an identity without a log then always means that the log was lost.
                self.identity = identity or identities.create(directory, cluster_id, node_id, disk, random_bytes)
            outdated = directory / OUTDATED_FILE
            self.successor = read_file(disk, outdated).decode() if disk.exists(outdated) else ""
            self.repairs = [] if replay.torn is None else [replay.torn]
            self._match_log_to_snapshot(replay)
            self.stored = self._describe(replay, replica.last_applied if replica else 0)
            self.damage = Damage(self.snapshots, self.wal, lock_descriptor, lambda: self.identity)
            self.receiver = SnapshotReceiver(self.snapshots)
            resources.callback(self.receiver.abort)
            self.backup_receiver = Receiver(directory / f"{BACKUP_FILE}.tmp", disk)
            resources.callback(self.backup_receiver.abort)
            resources.callback(self.stop_sending)
            self._resources = resources.pop_all()  # released by `close`

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the files and release the lock. A partly received snapshot is dropped."""
        self._resources.close()

    def discard(self) -> None:
        """Make the next start delete all data, even after a crash."""
        with contextlib.suppress(FileNotFoundError):  # the directory was deleted
            write_durably(self._disk, self._directory / DISCARDED_FILE, b"")

    def mark_outdated(self, successor: str) -> None:
        """Remember that the cluster was recovered from another node's data."""
        with storage_errors(self._directory):
            write_durably(self._disk, self._directory / OUTDATED_FILE, successor.encode())

    def use_newest_format(self, protocol_version: int = FORMAT_VERSION) -> None:
        """Stop releases that lack this protocol version from opening the directory, as they would skip entries."""
        if self.identity.format < protocol_version:
            newest = msgspec.structs.replace(self.identity, format=protocol_version)
            with storage_errors(self._directory):
                self.identity = identities.write(self._directory, newest, self._disk)

    def free_bytes(self) -> int:
        """Free space on the disk, once the obsolete segments are gone; 0 if the directory was deleted."""
        try:
            return self._disk.free_bytes(self._directory) + sum(segment.size_bytes for segment in self.wal.obsolete)
        except OSError:
            return 0

    def retire(self, first_index_to_keep: int) -> int:
        """Give up the segments that end before this index and that the snapshot covers. Returns their size."""
        return self.wal.retire(min(first_index_to_keep, self.snapshots.newest.index + 1))

    def snapshot_writer(self, index: int, term: int, membership: Membership) -> SnapshotWriter:
        """Start writing a snapshot of the state after the entry (index, term). The writer may run in any thread."""
        return SnapshotWriter(self.snapshots, SnapshotMeta(index, term, membership))

    def copy_writer(self, index: int, term: int, membership: Membership) -> SnapshotWriter:
        """Start writing a copy of the data for a client. The directory may have been deleted at runtime."""
        with storage_errors(self._directory):
            self._disk.make_directory(self._directory)
        return SnapshotWriter(self.snapshots, SnapshotMeta(index, term, membership), COPY_FILE)

    # -- reading for followers, in one thread at a time ----------------------------------------------------------------

    @property
    def followers(self) -> set[str]:
        """The followers for which a snapshot or the log is being read. Any thread may ask."""
        return {*self._sending, *self._cursors}

    def read_entries(self, wanted: LogRead, bytes_max: int, segments: Sequence[Segment] = ()) -> tuple[Entry, ...]:
        """Read compacted entries for a follower. While the result is empty, the search needs further calls.

        A thread other than the log's writer passes a copy of its `segments`.
        """
        cursor = self._cursors.setdefault(wanted.node_id, LogCursor(self._disk))
        return cursor.read(segments or self.wal.segments, wanted, bytes_max)

    def fill_chunk(self, message: InstallSnapshot, to: str = "") -> InstallSnapshot | None:
        """Add the snapshot's bytes at the message's offset; None if a newer snapshot has replaced this one."""
        reader = self._reader_for(to, (message.last_index, message.last_term))
        if reader is None:
            return None
        try:
            data = reader.read_verified(message.offset, SENT_CHUNK_BYTES)
        except StorageError:
            self._sending.pop(to).close()
            raise
        done = message.offset + len(data) >= reader.total_bytes
        return msgspec.structs.replace(message, data=data, done=done, total_bytes=reader.total_bytes)

    def _reader_for(self, to: str, entry: tuple[int, int]) -> SnapshotReader | None:
        """Keep a file open for each follower, so that a newer snapshot does not interrupt its transfer."""
        if (reader := self._sending.get(to)) is not None:
            if (reader.meta.index, reader.meta.term) == entry:
                return reader
            self._sending.pop(to).close()
        if (reader := self.snapshots.open_newest(entry)) is not None:
            self._sending[to] = reader
        return reader

    def stop_sending(self, except_to: Container[str] = ()) -> None:
        """Close what was being sent to the other followers. An old snapshot keeps using disk space while it is open."""
        for to in [to for to in self._cursors if to not in except_to]:
            self._cursors.pop(to).close()
        for to in [to for to in self._sending if to not in except_to]:
            self._sending.pop(to).close()

    # -- starting ------------------------------------------------------------------------------------------------------

    def _read(self, replica: Loadable | None, old_bytes_max: float, skipped: int) -> Replay:
        if replica is None:
            return read_log(self._directory, self._disk, skipped=skipped)
        self.snapshots.restore(replica)
        loader = Loader(replica, self.snapshots.newest.index, old_bytes_max)
        return read_log(self._directory, self._disk, loader.after_record, skipped)

    def _match_log_to_snapshot(self, replay: Replay) -> None:
        """Finish the installation of a received snapshot that a crash interrupted (rule 20).

        A log that holds the snapshot's last entry is kept. Any other log is dropped completely.
        """
        meta = self.snapshots.newest
        if replay.term_at(meta.index) == meta.term:
            return
        reason = f"the log does not match the snapshot of {(meta.index, meta.term)}: all of its entries were dropped"
        last = replay.segments[-1]
        self.repairs.append(StorageRepaired(file=last.path.name, offset=last.used_bytes, bytes=0, reason=reason))
        if replay.hard_state.current_term < meta.term:
            replay.hard_state = HardState(meta.term, "", replay.hard_state.commit_index)
        replay.reset((meta.index, meta.term))
        self.wal.write(replay.hard_state, reset_to=replay.last)

    def _describe(self, replay: Replay, applied_index: int) -> Stored:
        meta = self.snapshots.newest
        return Stored(
            hard_state=replay.hard_state,
            snapshot_index=meta.index,
            snapshot_term=meta.term,
            snapshot_membership=meta.membership if meta.index else replay.first_membership,
            entries=tuple(replay.entries),
            start_term=replay.start_term,
            applied_index=applied_index,
        )


def _hide_files(directory: Path, disk: Disk) -> None:
    """Hide the node's existing files from other users. The directory keeps its mode, because it may be shared."""
    for path in disk.files(directory):
        if any(pattern.fullmatch(path.name) for pattern in (_DATA_NAME, TEMPORARY_NAME, _KEPT_NAME)):
            with contextlib.suppress(OSError):  # the file has another owner, or its file system has no modes
                disk.hide_from_others(path)


def _empty(directory: Path, disk: Disk) -> None:
    """Delete the node's own files. The directory may contain others, such as the keys, or `lost+found`.

    DISCARDED is deleted last, so that the next start resumes the cleanup after a crash.
    """
    for path in disk.files(directory):
        if _DATA_NAME.fullmatch(path.name) or TEMPORARY_NAME.fullmatch(path.name):
            disk.unlink(path)
    disk.unlink(directory / DISCARDED_FILE)


def check_complete(directory: Path, identity: Identity | None, replay: Replay, snapshot_index: int) -> None:
    """Raise CorruptionError if the identity, the log, or the entries between snapshot and log are missing."""
    first_log_file = replay.segments[0].path if replay.segments else segment_path(directory, 1)
    if identity is None and (replay.next_sequence > 2 or snapshot_index):  # record 1 may be there after a crash
        raise CorruptionError(
            directory / IDENTITY_FILE, 0, "the file is missing, although the log or a snapshot exists"
        )
    if identity is not None and not replay.segments:
        raise CorruptionError(first_log_file, 0, "the log is missing, although the identity file exists")
    if replay.start_index > snapshot_index:
        raise CorruptionError(
            first_log_file,
            0,
            f"expected the log to begin at entry {snapshot_index + 1} or earlier, found {replay.start_index + 1}",
        )
