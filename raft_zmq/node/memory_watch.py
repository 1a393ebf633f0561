"""Compare the memory of the process with its limit: a leader rejects writes before the kernel kills a node.

The limit is that of the control group, as containers and systemd set it (cgroups(7)). Without a limit, memory is never
full. The limit is read again every second, because it can be raised while the node runs.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from raft_zmq import events
from raft_zmq.core import quorum
from raft_zmq.core.membership import Membership
from raft_zmq.node.memory_gauge import MemoryGauge

FULL_SHARE: Final = 0.75  # of the limit; the rest is for snapshots, messages and a restart
FREE_SHARE: Final = 0.70  # below this, writes are accepted again …
REUSED_SHARE: Final = 0.85  # … or up to this, as long as new data reuses the memory of deleted data
REUSED_BLOCKS: Final = 0.95  # of the blocks that Python had allocated when the memory became full
PEER_FULL_S: Final = 2.0  # how long a message of a full follower counts; it repeats the message while it is full
LIMIT_S: Final = 1.0  # between two reads of the limit, which need more time than the use
COUNT_S: Final = 1.0  # between two counts of those blocks, which take some milliseconds


class MemoryWatch:
    """Watches one node. `full`, `used_bytes` and `limit_bytes` (0 without a limit) are as of the last `check`.

    `reject_reason`: why this node, as the leader, accepts only writes that free memory; "" if it accepts all.
    """

    def __init__(self, limits: Sequence[Path] | None = None, gauge: MemoryGauge | None = None) -> None:
        self.full = False
        self.used_bytes = 0
        self.limit_bytes = 0
        self.reject_reason = ""
        self._full_peers: dict[str, float] = {}  # when each follower reported it last
        self._gauge = gauge or MemoryGauge(limits)
        self._limit_at_s = 0.0
        self._blocks_max = 0  # blocks that Python had allocated when the memory became full; 0 if it is not
        self._count_at_s = 0.0

    def peer_is_full(self, peer: str, now_s: float) -> None:
        self._full_peers[peer] = now_s

    def check(self, now_s: float, membership: Membership) -> events.MemoryStateChanged | None:
        """Read use and limit. Returns an event if `full` has changed."""
        before = self.full
        if now_s >= self._limit_at_s:
            self._limit_at_s = now_s + LIMIT_S
            self.limit_bytes = self._gauge.limit_bytes()
        self.used_bytes = self._gauge.used_bytes() if self.limit_bytes else 0
        self.full = bool(self.limit_bytes) and self._is_full(now_s)
        self.reject_reason = self._reason_to_reject(now_s, membership)
        if self.full is before:
            return None
        return events.MemoryStateChanged(memory=self.state, used_bytes=self.used_bytes, limit_bytes=self.limit_bytes)

    @property
    def state(self) -> str:
        return "full" if self.full else "good"

    def _reason_to_reject(self, now_s: float, membership: Membership) -> str:
        """The limits can differ during an upgrade, and a majority of the nodes must not run out of memory."""
        full = sorted(peer for peer, heard_s in self._full_peers.items() if now_s - heard_s < PEER_FULL_S)
        if self.full:
            used = f"the leader uses {self.used_bytes >> 20} of {self.limit_bytes >> 20} MiB"
        elif full and quorum.lost(membership, full):
            used = f"the memory of {' and '.join(full)} is full"
        else:
            return ""
        return f"{used}, and the rest of the limit is reserved. Delete keys, or raise the memory limit of all nodes"

    def _is_full(self, now_s: float) -> bool:
        """Compare use and limit.

        After small values are deleted, Python returns little memory to the kernel, but it reuses it. Once the memory
        was full, the number of allocated blocks therefore shows whether there is space again.
        """
        if self.used_bytes < FREE_SHARE * self.limit_bytes:
            self._blocks_max = 0
            return False
        if not self._blocks_max:
            if self.used_bytes < FULL_SHARE * self.limit_bytes:
                return False
            self._gauge.return_freed()
            self.used_bytes = self._gauge.used_bytes()
            if self.used_bytes >= FULL_SHARE * self.limit_bytes:
                self._blocks_max = self._gauge.allocated_blocks()
            return self._blocks_max > 0
        if self.used_bytes >= REUSED_SHARE * self.limit_bytes:
            return True
        if now_s < self._count_at_s:
            return self.full
        self._count_at_s = now_s + COUNT_S
        self._gauge.return_freed()
        return self._gauge.allocated_blocks() > self._blocks_max * (REUSED_BLOCKS if self.full else 1.0)
