"""Keep compacted entries on disk for followers that are catching up, and delete the rest.

A follower that receives a snapshot also needs every entry written in the meantime. Clients never wait for it, so only
disk space limits how far it can fall behind (docs/reference/storage.md).
"""

import math
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import msgspec

from raft_zmq.core import inputs
from raft_zmq.core.config import KEPT_LOGS, Config
from raft_zmq.core.followers import Follower
from raft_zmq.core.interface import RaftCore
from raft_zmq.errors import StorageError
from raft_zmq.host import Host
from raft_zmq.node.worker import Worker
from raft_zmq.observability.log import EventLog
from raft_zmq.storage.errors import CorruptionError
from raft_zmq.storage.replay import Segment
from raft_zmq.storage.storage import Storage

KEPT_BYTES: Final = 1 << 30  # the budget, unless KEPT_LOGS snapshots are larger or the disk is smaller
RESERVED_SEGMENTS: Final = 3


class KeptLog(msgspec.Struct, eq=False):
    """The part of one node's log on disk that its snapshot covers.

    `short_of_space` names the followers whose current catch-up has been set back by this node's disk.
    """

    raft: RaftCore
    config: Config
    storage: Storage
    log: EventLog
    host: Host
    worker: Worker
    short_of_space: set[str] = set()
    read_failed: Callable[[Path, StorageError], None] = lambda _path, _error: None
    _is_writing: bool = False
    _is_deleting: bool = False
    _cannot_delete: bool = False
    _first_index: int = 0  # as reported to the core
    _least_bytes: dict[str, float] = {}  # the smallest backlog of each follower since it last got a snapshot

    def update(self) -> None:
        """Tell the core which entries remain on disk. Call this before it compacts its log."""
        dropped_index = self.storage.damage.dropped_index
        followers = [follower for follower in self.raft.status().followers if follower.needs_from > dropped_index]
        backlogs = {follower.node_id: self.storage.wal.bytes_from(follower.needs_from) for follower in followers}
        self._least_bytes = {follower.node_id: self._least(follower, backlogs) for follower in followers}
        kept = [follower.needs_from for follower in followers if self._is_kept(follower, backlogs[follower.node_id])]
        self._keep_from(min(kept, default=0))

    def trim(self, *, is_writing: bool) -> int:
        """Give up the entries that nobody needs, and return their size. Call this several times per second.

        A snapshot that the node `is_writing` already takes the space that is reserved for it.
        """
        self._is_writing = is_writing
        self.update()
        followers = self.raft.status().followers
        sending = [follower.node_id for follower in followers if self._is_sending_to(follower)]
        self.short_of_space &= {follower.node_id for follower in followers if not has_caught_up(follower)}
        if self.storage.followers.difference(sending):
            self.worker.submit(partial(self.storage.stop_sending, sending))

        first_index = self.raft.log.first_index
        retired_bytes = self.storage.retire(min(self._first_index or first_index, first_index))
        if self.storage.wal.obsolete and not self._is_deleting:
            self._is_deleting = True
            self.worker.submit(partial(self._delete, tuple(self.storage.wal.obsolete)), self._deleted)
        return retired_bytes

    def give_up(self, node_id: str, error: StorageError) -> None:
        """Stop keeping the old log, which could not be read for this follower, so that it gets a snapshot instead."""
        reason = f"{error.file} is corrupt. Check the disk." if isinstance(error, CorruptionError) else error
        self.log.message("warning", f"{node_id} gets a snapshot instead of the old log: {reason}")
        self._keep_from(0)
        if isinstance(error, CorruptionError):
            self.read_failed(error.file, error)

    def _delete(self, segments: Sequence[Segment]) -> tuple[Segment | None, StorageError | None]:
        """Delete the segments in order, in the worker's thread.

        Returns the last deleted segment, and the error that kept the next one from being deleted.
        """
        deleted = None
        for segment in segments:
            if self.worker.is_closed:
                break
            try:
                self.storage.wal.delete(segment)
            except StorageError as error:
                return deleted, error
            deleted = segment
        return deleted, None

    def _deleted(self, outcome: tuple[Segment | None, StorageError | None]) -> None:
        """Record the result of `_delete`, and log its error unless the previous attempt failed too.

        Segments that remain do no harm, and the next `trim` tries again.
        """
        deleted, error = outcome
        if deleted:
            self.storage.wal.forget(deleted)
        if error and not self._cannot_delete:
            self.log.message("error", f"The old log is kept for now. {error}")

        self._is_deleting = False
        self._cannot_delete = error is not None

    def _keep_from(self, first_index: int) -> None:
        if first_index != self._first_index:
            self._first_index = first_index
            self.raft.step(self.host.now_s(), inputs.LogKept(first_index))

    def _least(self, follower: Follower, backlogs: dict[str, int]) -> float:
        if follower.state == "snapshot":
            return math.inf
        return min(self._least_bytes.get(follower.node_id, math.inf), backlogs[follower.node_id])

    def _is_kept(self, follower: Follower, backlog_bytes: int) -> bool:
        """Whether to keep the `backlog_bytes` of log that this follower still needs.

        A follower that keeps losing ground is better served by a new snapshot, even if the disk has space.
        """
        snapshots_bytes = KEPT_LOGS * self._snapshot_bytes()
        lost_bytes = backlog_bytes - self._least_bytes[follower.node_id]
        if lost_bytes > max(snapshots_bytes, self.config.inflight_bytes_max):
            return False
        free_bytes, used_bytes = self.storage.free_bytes(), self.storage.wal.used_bytes
        space_bytes = min((free_bytes + used_bytes) // 2, free_bytes + used_bytes - self._reserved_bytes())
        if space_bytes < backlog_bytes <= snapshots_bytes:
            self.short_of_space.add(follower.node_id)
        return backlog_bytes <= min(max(snapshots_bytes, KEPT_BYTES), space_bytes)

    def _is_sending_to(self, follower: Follower) -> bool:
        """Whether to keep files open for this follower, which is receiving compacted entries or a snapshot.

        A transfer continues without the log. Its snapshot is given up only if the node needs the space.
        """
        if follower.state != "snapshot":
            return 0 < follower.next_index < self.raft.log.first_index
        if not (has_space := self.storage.free_bytes() >= self._reserved_bytes()):
            self.short_of_space.add(follower.node_id)
        return has_space

    def _snapshot_bytes(self) -> int:
        return max(self.storage.snapshots.newest_bytes, self.config.snapshot_log_bytes)

    def _reserved_bytes(self) -> int:
        """Free space that the node needs for itself: for the next snapshot, and for the log until the next `trim`."""
        return (0 if self._is_writing else self._snapshot_bytes()) + RESERVED_SEGMENTS * self.storage.wal.segment_bytes


def has_caught_up(follower: Follower) -> bool:
    """Whether the follower no longer lags, and receives new entries as they are appended.

    A follower that returns with an empty disk has no bottleneck at first, because its lag is measured again.
    """
    return not follower.bottleneck and follower.state == "replicate" and not follower.needs_from
