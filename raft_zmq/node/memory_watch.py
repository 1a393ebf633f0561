"""Compare the memory of the process with its limit, so that backpressure acts before the kernel kills the node.

The limit is that of the control group, as containers and systemd set it (cgroups(7)). Without a limit, memory is never
full. The limit is read again every second, because it can be raised while the node runs. core/backpressure.py has the
rules that follow from the level.
"""

import math
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from raft_zmq import events
from raft_zmq.core.messages import AppendEntries, AppendReply, Entry, InstallSnapshot, MemoryLevel, PeerMessage
from raft_zmq.node.memory_gauge import MemoryGauge

# Shares of the limit:
TIGHT_SHARE: Final = 0.60  # the log is compacted early, so that a snapshot frees it before memory is full
FREE_SHARE: Final = 0.70  # memory is no longer full
FULL_SHARE: Final = 0.75  # the rest is for snapshots and messages
REUSED_SHARE: Final = 0.78  # up to this, memory is not full as long as new data reuses the memory of deleted data
EXHAUSTED_SHARE: Final = 0.85  # with equal limits, the leader has rejected writes long before a follower gets here
FRAGMENTED_SHARE: Final = 0.90  # up to this, it is not full after many deletes, until it grows by GROWTH_SHARE
GROWTH_SHARE: Final = 0.01
LAST_SHARE: Final = 0.95  # a follower drops entries even if a majority needs it
OLD_ENTRIES_SHARE: Final = 0.01

REUSED_BLOCKS: Final = 0.95  # of the blocks that Python had allocated when the memory became full
FRAGMENTED_BLOCKS: Final = 0.80  # the same above REUSED_SHARE; more than compacting the log frees
ENTRY_COPIES: Final = 3  # of a received entry: in the log, in the record for the disk, and in the state
CHECK_SHARE: Final = 0.005  # of the limit in new entries, after which the use is read again
LIMIT_S: Final = 1.0  # between two reads of the limit, which need more time than the use
RETURN_S: Final = 10.0  # between two returns of freed memory to the kernel, while memory is not full
COUNT_S: Final = 1.0  # between two counts of the blocks, which take some milliseconds
LEVELS_VERSION: Final = 3  # of the protocol; an older leader ignores the level in AppendReply, and needs MemoryFull
PEER_FULL_S: Final = 2.0  # how long MemoryFull of an older follower counts; it repeats the message while it is full
SNAPSHOT_RETRY_S: Final = 30.0  # after a snapshot that is too large; the leader may have a smaller one by then


class MemoryWatch:
    """Watches one node; create it before the data is loaded.

    `level`, `used_bytes` and `limit_bytes` (0 without a limit) are as of the last `check`. The node sets
    `full_followers` from each Ready.
    """

    def __init__(self, limits: Sequence[Path] | None = None, gauge: MemoryGauge | None = None) -> None:
        self.level = MemoryLevel.GOOD
        self.used_bytes = 0
        self.full_followers: Sequence[str] = ()
        self._gauge = gauge or MemoryGauge(limits)
        self.limit_bytes = self._gauge.limit_bytes()
        self._empty_bytes = self._gauge.used_bytes() if self.limit_bytes else 0
        self._limit_at_s = 0.0
        self._admitted_bytes = 0  # of entries from the leader since the last check
        self._logged_bytes = 0  # of entries that were written since then
        self._blocks_max = 0  # blocks that Python had allocated when the memory became full; 0 if it is not
        self._cleared_bytes = 0  # the use when it last stopped being full
        self._count_at_s = 0.0
        self._return_at_s = 0.0
        self._too_large_until_s = -math.inf  # the leader's snapshot does not fit
        self._full_peers: dict[str, float] = {}  # when each one sent MemoryFull last

    @property
    def full(self) -> bool:
        return self.level is not MemoryLevel.GOOD

    @property
    def tight(self) -> bool:
        return 0 < TIGHT_SHARE * self.limit_bytes <= self.used_bytes

    @property
    def old_entries_bytes_max(self) -> float:
        """For entries before the snapshot, when the node starts. The disk holds more of them than the memory did."""
        return OLD_ENTRIES_SHARE * self.limit_bytes or math.inf

    @property
    def state(self) -> str:
        return "full" if self.full else "good"

    @property
    def reject_reason(self) -> str:
        """Why this node, as the leader, accepts only writes that free memory; "" if it accepts all."""
        if self.full:
            used = f"the leader uses {self.used_bytes >> 20} of {self.limit_bytes >> 20} MiB"
        elif self.full_followers:
            used = f"the memory of {' and '.join(sorted(self.full_followers))} is full"
        else:
            return ""
        return f"{used}, and the rest of the limit is reserved. Delete keys, or raise the memory limit of all nodes"

    def check(self, now_s: float) -> events.MemoryStateChanged | None:
        """Read use and limit. Returns an event if `full` has changed."""
        before = self.full
        if now_s >= self._limit_at_s:
            self._limit_at_s = now_s + LIMIT_S
            self.limit_bytes = self._gauge.limit_bytes()
        if self.tight and now_s >= self._return_at_s:  # or deleted data would go on causing snapshots and alerts
            self._return_at_s = now_s + RETURN_S
            self._gauge.return_freed()
        self.used_bytes = self._gauge.used_bytes() if self.limit_bytes else 0
        self._admitted_bytes = self._logged_bytes = 0
        self.level = self._level(now_s) if self.limit_bytes else MemoryLevel.GOOD
        if self.full is before:
            return None
        return events.MemoryStateChanged(memory=self.state, used_bytes=self.used_bytes, limit_bytes=self.limit_bytes)

    def is_due_after(self, entries: Sequence[Entry]) -> bool:
        """Whether to `check` now. Large writes can use up the reserve between two regular checks."""
        if self.limit_bytes:
            self._logged_bytes += sum(len(entry.data) for entry in entries)
        return self._logged_bytes >= CHECK_SHARE * self.limit_bytes > 0

    def peer_is_full(self, peer: str, now_s: float) -> None:
        """Record a MemoryFull, the only report of a follower before LEVELS_VERSION."""
        self._full_peers[peer] = now_s

    def admit(self, sender: str, message: PeerMessage, now_s: float) -> PeerMessage | None:
        """The message to pass to the core, or None if its data does not fit. The leader then sends it again."""
        if self._full_peers and isinstance(message, AppendReply):
            return self._with_reported_level(sender, message, now_s)
        if not self.limit_bytes:
            return message
        last_bytes = LAST_SHARE * self.limit_bytes
        if isinstance(message, AppendEntries) and message.entries:
            if self.used_bytes + ENTRY_COPIES * self._admitted_bytes >= last_bytes:
                return None
            self._admitted_bytes += sum(len(entry.data) for entry in message.entries)
        elif isinstance(message, InstallSnapshot) and self._empty_bytes + message.total_bytes >= last_bytes:
            self._too_large_until_s = now_s + SNAPSHOT_RETRY_S
            return None
        return message

    def _with_reported_level(self, sender: str, reply: AppendReply, now_s: float) -> AppendReply:
        if now_s - self._full_peers.get(sender, -math.inf) >= PEER_FULL_S:
            self._full_peers.pop(sender, None)
            return reply
        return msgspec.structs.replace(reply, memory=max(reply.memory, MemoryLevel.FULL))

    def _level(self, now_s: float) -> MemoryLevel:
        if now_s < self._too_large_until_s:
            return MemoryLevel.EXHAUSTED
        if not self._is_full(now_s):
            return MemoryLevel.GOOD
        return MemoryLevel.EXHAUSTED if self.used_bytes >= EXHAUSTED_SHARE * self.limit_bytes else MemoryLevel.FULL

    def _is_full(self, now_s: float) -> bool:
        """Compare use and limit, after the C library has returned its free memory to the kernel.

        After small values are deleted, Python returns little memory to the kernel, but it reuses it. Once the memory
        was full, the number of allocated blocks therefore shows whether there is space again.
        """
        threshold_bytes = (FREE_SHARE if self._blocks_max else FULL_SHARE) * self.limit_bytes
        is_due = now_s >= self._count_at_s or not self._blocks_max
        if is_due and self.used_bytes >= threshold_bytes:
            self._count_at_s = now_s + COUNT_S
            self._gauge.return_freed()
            self.used_bytes = self._gauge.used_bytes()
        if self.used_bytes < threshold_bytes:
            self._blocks_max = self._cleared_bytes = 0
            return False
        if self.full and self._blocks_max:
            return not (is_due and self._has_cleared())
        reused_bytes = max(REUSED_SHARE * self.limit_bytes, self._cleared_bytes + GROWTH_SHARE * self.limit_bytes)
        if self._blocks_max and self.used_bytes < reused_bytes:
            return is_due and self._gauge.allocated_blocks() > self._blocks_max
        self._blocks_max = self._gauge.allocated_blocks()
        return True

    def _has_cleared(self) -> bool:
        share = self.used_bytes / self.limit_bytes
        blocks_max = self._blocks_max * (REUSED_BLOCKS if share < REUSED_SHARE else FRAGMENTED_BLOCKS)
        self._cleared_bytes = self.used_bytes
        return share < FRAGMENTED_SHARE and self._gauge.allocated_blocks() <= blocks_max
