"""Check the data directory, report damaged files, and repair them while the node still has their contents in memory.

Damage that is first found at startup needs an operator. A worker therefore checks the names, sizes and identities of
the files every second, and a thread slowly reads all their bytes. The loop confirms and repairs what the worker finds.
"""

import contextlib
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

from raft_zmq import events
from raft_zmq.core.interface import RaftCore
from raft_zmq.errors import StorageError
from raft_zmq.host import Host
from raft_zmq.mailbox import Mailbox
from raft_zmq.node.worker import Worker
from raft_zmq.observability.log import EventLog
from raft_zmq.storage.damage import damage_in
from raft_zmq.storage.errors import DiskFullError
from raft_zmq.storage.file_checks import Scrub
from raft_zmq.storage.storage import Storage

SCRUB_INTERVAL_S: Final = 60.0  # the shortest pause between two passes
PAUSE_RATIO: Final = 10  # a pause lasts this many times as long as the pass before it, so it grows with the data
SLICE_PAUSE_S: Final = 0.2  # after each 256 KiB
REPAIR_INTERVAL_S: Final = 0.5  # doubles after each failure
_REPAIR_INTERVAL_S_MAX: Final = 30.0
_FULL_DISK_INTERVAL_S: Final = 1.0
_CHECK_INTERVAL_S: Final = 1.0
_STOP_S: Final = 8.0  # SIGKILL follows SIGTERM after 10 s in Docker, and after 15 s in the chart


class DamageWatch:
    """Watches one node's files. `Compaction` writes the snapshots that the repairs need."""

    def __init__(self, raft: RaftCore, storage: Storage, mailbox: Mailbox, log: EventLog, host: Host) -> None:
        self._raft = raft
        self._storage = storage
        self._mailbox = mailbox
        self._log = log
        self._host = host
        self._check_at_s = host.now_s() + _CHECK_INTERVAL_S
        self._worker = Worker("check", host, mailbox)
        self._scrub_at_s = host.now_s() + SCRUB_INTERVAL_S
        self._repair_at_s = 0.0
        self._retry_s = REPAIR_INTERVAL_S
        self._is_scrubbing = False
        self._reported: set[str] = set()

    def read_failed(self, path: Path, error: StorageError) -> None:
        """Start a repair if the error proves that a file is damaged."""
        reason = damage_in(error)
        if reason and self._storage.damage.add(path, error):
            self._reported.add(path.name)
            self._log.emit(events.FileDamaged(file=path.name, reason=reason))

    def check(self, now_s: float) -> None:
        """Start the file checks, repairs and scrubs that are due.

        Call this several times per second. Raises StorageError if a write to the log fails.
        """
        if now_s >= self._check_at_s and self._worker.is_idle:
            self._check_at_s = now_s + _CHECK_INTERVAL_S
            self._worker.submit(self._suspects_damage, self._confirm)

        if self._reported and now_s >= self._repair_at_s:
            self._repair(now_s, self._raft.status().commit_index)

        if now_s >= self._scrub_at_s and not self._is_scrubbing:
            self._is_scrubbing = True
            self._host.start_thread("scrub", partial(self._scrub, self._storage.damage.scrubs()))

    def repair_before_stop(self, turn: Callable[[], None]) -> None:
        """Run the loop until the node could restart, or the time is up. Raises StorageError like `check`."""
        until_s = self._host.now_s() + _STOP_S
        self._check_at_s = until_s
        self._worker.submit(self._suspects_damage, self._confirm)
        self._repair_at_s, self._retry_s = 0.0, REPAIR_INTERVAL_S
        while (self._reported or not self._worker.is_idle) and self._host.now_s() < until_s:
            turn()

        if self._reported:  # no snapshot came in time, so write all entries after the newest one again
            self._repair(self._host.now_s(), self._storage.snapshots.newest.index)
        if names := ", ".join(self._storage.damage.files):
            self._log.message("error", f"Stopping with damaged files ({names}). The node may refuse to start.")

    def close(self) -> None:
        self._worker.close()

    def _suspects_damage(self) -> bool:
        damage = self._storage.damage
        checks = reversed(damage.quick_checks().items())  # the current segment comes first
        return any(not self._worker.is_closed and damage.shows_damage(path, check) for path, check in checks)

    def _confirm(self, is_suspected: bool) -> None:
        if is_suspected:
            self._check_all_files()

    def _check_all_files(self) -> None:
        for path, check in reversed(self._storage.damage.quick_checks().items()):
            try:
                check()
            except StorageError as error:
                self.read_failed(path, error)

    def _repair(self, now_s: float, awaited_index: int) -> None:
        damage = self._storage.damage
        self._check_all_files()  # a repair relies on the other files
        try:
            damage.repair(self._raft.log, awaited_index)
        except StorageError as error:
            if self._storage.wal.has_failed:
                raise
            self._back_off(error)
        else:
            self._retry_s = REPAIR_INTERVAL_S
        self._repair_at_s = now_s + self._retry_s

        for name in sorted(self._reported.difference(damage.files)):
            self._reported.remove(name)
            self._log.emit(events.FileRepaired(file=name))

    def _back_off(self, error: StorageError) -> None:
        """Double the delay before the next repair attempt, up to a limit, and log the error if the delay changed.

        A full disk is tried often, because the attempts do no harm and somebody is probably making room.
        """
        retry_s_max = _FULL_DISK_INTERVAL_S if isinstance(error, DiskFullError) else _REPAIR_INTERVAL_S_MAX
        previous_s, self._retry_s = self._retry_s, min(2 * self._retry_s, retry_s_max)
        if self._retry_s != previous_s:
            names = ", ".join(self._storage.damage.files)
            self._log.message("error", f"Cannot repair {names}; the node keeps trying. {error}")

    def _scrub(self, scrubs: dict[Path, Scrub]) -> None:
        begun_s = self._host.now_s()
        for path, scrub in scrubs.items():
            try:
                with contextlib.closing(scrub()) as slices:
                    for _ in slices:
                        self._host.sleep(SLICE_PAUSE_S)
                        if self._worker.is_closed:
                            return
            except StorageError as error:
                if path in self._storage.damage.scrubs():  # otherwise, compaction has deleted it since
                    self._mailbox.post(partial(self.read_failed, path, error))
        self._mailbox.post(partial(self._scrubbed, self._host.now_s() - begun_s))

    def _scrubbed(self, pass_s: float) -> None:
        self._is_scrubbing = False
        self._scrub_at_s = self._host.now_s() + max(SCRUB_INTERVAL_S, PAUSE_RATIO * pass_s)
