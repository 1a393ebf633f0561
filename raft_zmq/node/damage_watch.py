"""Scrub the data directory, report damaged files, and repair them while the node still has their contents in memory.

Damage that is first found at startup needs an operator, so a thread slowly reads all files in the background.
"""

import contextlib
from functools import partial
from pathlib import Path
from typing import Final

from raft_zmq import events
from raft_zmq.errors import StorageError
from raft_zmq.host import Host
from raft_zmq.node.mailbox import Mailbox
from raft_zmq.observability.log import EventLog
from raft_zmq.storage.damage import Check, damage_in
from raft_zmq.storage.errors import CorruptionError, DiskFullError
from raft_zmq.storage.storage import Storage

SCRUB_INTERVAL_S: Final = 60.0  # from the end of one pass to the start of the next
SLICE_PAUSE_S: Final = 0.2  # after each 256 KiB
REPAIR_INTERVAL_S: Final = 0.5


class DamageWatch:
    """Watches one node's files. `Compaction` writes the snapshots that the repairs need."""

    def __init__(self, storage: Storage, mailbox: Mailbox, log: EventLog, host: Host) -> None:
        self._storage = storage
        self._mailbox = mailbox
        self._log = log
        self._host = host
        self._scrub_at_s = host.now_s() + SCRUB_INTERVAL_S
        self._repair_at_s = 0.0
        self._is_scrubbing = False
        self._is_closed = False
        self._reported: set[str] = set()

    def read_failed(self, path: Path, error: StorageError) -> None:
        """Start a repair if the error proves that a file is damaged."""
        reason = damage_in(error)
        if reason and self._storage.damage.add(path):
            self._reported.add(path.name)
            self._log.emit(events.FileDamaged(file=path.name, reason=reason))

    def segment_deleted(self) -> None:
        """Start the repair at once, because the node accepts no writes without its current segment."""
        if self._storage.wal.is_deleted():
            path = self._storage.wal.segments[-1].path
            self.read_failed(path, CorruptionError(path, 0, "the file is missing"))

    def check(self, now_s: float) -> None:
        """Call this several times per second. Raises StorageError if a write fails."""
        if self._reported and now_s >= self._repair_at_s:
            self._repair_at_s = now_s + REPAIR_INTERVAL_S
            self._repair()

        if now_s >= self._scrub_at_s and not self._is_scrubbing:
            self._is_scrubbing = True
            self._host.start_thread("scrub", partial(self._scrub, self._storage.damage.checks()))

    def close(self) -> None:
        self._is_closed = True

    def _repair(self) -> None:
        with contextlib.suppress(DiskFullError):
            self._storage.damage.repair(self._storage.identity)

        for name in sorted(self._reported.difference(self._storage.damage.files)):
            self._reported.remove(name)
            self._log.emit(events.FileRepaired(file=name))

    def _scrub(self, checks: dict[Path, Check]) -> None:
        for path, check in checks.items():
            try:
                with contextlib.closing(check()) as slices:
                    for _ in slices:
                        self._host.sleep(SLICE_PAUSE_S)
                        if self._is_closed:
                            return
            except StorageError as error:
                self._mailbox.post(partial(self.read_failed, path, error))
        self._mailbox.post(self._scrubbed)

    def _scrubbed(self) -> None:
        self._is_scrubbing = False
        self._scrub_at_s = self._host.now_s() + SCRUB_INTERVAL_S
