"""Monitor the disk: notify the core when it is full, and transfer leadership to a node with a healthier disk.

The disk counts as full when the next log segment cannot be allocated. About half of the current segment is still free
at that point. This reserve is for elections, a new leader's first entries, and the steps of the cluster's clock. The
steps end by themselves, because nobody can renew a lock or a session on a full disk.

If the data directory is deleted, the node's data exists only in memory. The node stops accepting writes but keeps
running, because it may hold the only copy.
"""

from collections import deque
from collections.abc import Callable, Container
from typing import Final

from raft_zmq import events
from raft_zmq.core import inputs
from raft_zmq.core.interface import RaftCore, Role, Status
from raft_zmq.node.faults import Faults
from raft_zmq.observability.log import EventLog
from raft_zmq.storage.wal import Wal

SLOW_SYNCS = 3  # the disk is slow if this many of the last RECENT_SYNCS were slow
RECENT_SYNCS = 5
FASTER = 2.0  # how much faster a follower's slowest recent sync must be than the leader's median
PEAK_HALF_LIFE_S = 10.0  # decay of a follower's slowest sync; on a shared disk, nodes are slow in turn
RETRY_S = 1.0  # interval between allocation attempts
SNAPSHOT_RETRY_S = 10.0  # delay after a snapshot ran out of space
TRANSFER_RETRY_S = 10.0  # minimum interval between leadership transfers
ELECTION_BYTES = 64 << 10  # the end of the reserve, which the clock leaves alone
_EVENTS: Final = {"usable": events.DiskUsable, "full": events.DiskFull, "deleted": events.DataDeleted}


class DiskWatch:
    """Watches one node's disk; `state` is usable, full or deleted, as of the last `check`."""

    def __init__(self, wal: Wal, raft: RaftCore, log: EventLog, faults: Faults, slow_s: float) -> None:
        self.state = "usable"
        self.awaits_space = False  # for the next record, without which the loop cannot continue
        self.free_space: Callable[[], None] = lambda: None  # deletes the files that Raft does not need
        self._wal = wal
        self._raft = raft
        self._log = log
        self._faults = faults
        self._slow_s = slow_s
        self._syncs_s: deque[float] = deque(maxlen=RECENT_SYNCS)
        self._peaks_s: dict[str, float] = {}  # the slowest recent sync of each follower
        self._observed_s = 0.0
        self._retry_at_s = 0.0
        self._deleted = False
        self._snapshot_at_s = 0.0  # snapshots are paused until then
        self._receive_at_s = 0.0  # the core sees a full disk until then, because the leader's snapshot did not fit
        self._reported_full = False  # to the core
        self._transfer_at_s = 0.0

    def synced(self, seconds: float) -> None:
        """Count one sync, and report it if it was slow."""
        self._syncs_s.append(seconds)
        if seconds > self._slow_s:
            self._log.emit(events.SlowDisk(sync_s=seconds, limit_s=self._slow_s))

    def observe(self, now_s: float, core: Status) -> None:
        """Track the followers' slowest syncs. Call this several times per second."""
        decay = 0.5 ** (max(0.0, now_s - self._observed_s) / PEAK_HALF_LIFE_S)
        self._observed_s = now_s
        self._peaks_s = {
            follower.node_id: max(follower.sync_s, decay * self._peaks_s.get(follower.node_id, 0.0))
            for follower in core.followers
        }
        if core.role is not Role.LEADER:  # only syncs from the same period are comparable
            self._syncs_s.clear()

    def check(self, now_s: float) -> None:
        """Update `state`, tell the core whether the disk is full, and transfer leadership if it is full or slow.

        Call this after each sync, and several times per second.
        """
        if now_s >= self._retry_at_s:
            self._retry_at_s = now_s + RETRY_S
            self._deleted = self._wal.is_deleted()
            if self._wal.disk_full:
                self.free_space()
            if self.full and not self._deleted:
                self._wal.retry_allocation()

        full = self._wal.disk_full or self._faults.disk_is_full()
        state = "full" if full else "usable"
        if self._deleted:
            state = "deleted"
        if state != self.state:
            self.state = state
            self._log.emit(_EVENTS[state](free_bytes=self._wal.free_bytes))
        if (full := self.full or now_s < self._receive_at_s) != self._reported_full:
            self._reported_full = full
            self._raft.step(now_s, inputs.DiskChanged(full))
        if now_s >= self._transfer_at_s and (state != "usable" or self._is_slow()):
            self._transfer_leadership(now_s)

    def _is_slow(self) -> bool:
        return len(self._syncs_s) >= SLOW_SYNCS and sorted(self._syncs_s)[-SLOW_SYNCS] > self._slow_s

    @property
    def full(self) -> bool:
        """Whether the log cannot grow, because the disk is full or the data directory was deleted."""
        return self.state != "usable"

    @property
    def has_reserve(self) -> bool:
        """Whether a step of the clock fits into the log, even if the disk is full."""
        return not self.awaits_space and (not self.full or self._wal.free_bytes > ELECTION_BYTES)

    def snapshot_found_no_space(self, now_s: float, *, received: bool = False) -> None:
        """Free some space and pause snapshots for SNAPSHOT_RETRY_S, after a snapshot could not be stored.

        `received` means that the snapshot came from the leader and did not fit. During the pause, `check` then reports
        a full disk to the core even if the log still has space, and the core's replies pass that on to the leader.
        """
        self.free_space()
        self._snapshot_at_s = now_s + SNAPSHOT_RETRY_S
        if received:
            self._receive_at_s = self._snapshot_at_s

    def may_snapshot(self, now_s: float) -> bool:
        """Whether the node may start an automatic snapshot now, or receive one from the leader.

        It may not if its data directory was deleted, or during the pause after `snapshot_found_no_space`.
        """
        return self.state != "deleted" and now_s >= self._snapshot_at_s

    def _transfer_leadership(self, now_s: float) -> None:
        """Start a leadership transfer if this node is the leader and another voter has a healthier disk."""
        core = self._raft.status()
        self.observe(now_s, core)
        if core.role is not Role.LEADER:
            return
        fast_s = 0.0 if self.full else min(self._slow_s, sorted(self._syncs_s)[len(self._syncs_s) // 2] / FASTER)
        were_slow = {node_id for node_id, peak_s in self._peaks_s.items() if peak_s > fast_s}
        target = server_with_better_disk(core, self.full, self._slow_s, were_slow)
        if target:
            self._transfer_at_s = now_s + TRANSFER_RETRY_S
            self._log.emit(events.DiskTransferStarted(target=target, disk=self.state if self.full else "slow"))
            self._raft.step(now_s, inputs.TransferLeadership(0, target))


def server_with_better_disk(core: Status, full: bool, slow_s: float, were_slow: Container[str] = ()) -> str:
    """Return the most up-to-date voter with a healthy disk. A slow disk qualifies only if the leader's is `full`.

    Returns "" if there is none, or if this node is not the leader.
    """
    candidates = [
        (follower.match_index, follower.node_id)
        for follower in core.followers
        if follower.can_lead and follower.state == "replicate" and not follower.stuck
        if full or (follower.sync_s <= slow_s and follower.node_id not in were_slow)
    ]
    return max(candidates, default=(0, ""))[1]
