"""Whether a node is ready: the cluster could rely on it if another node stopped now."""

import math

from raft_zmq.core.interface import Role, Status
from raft_zmq.core.messages import MemoryLevel
from raft_zmq.core.readiness import KEEP_UP_S, takes_entries
from raft_zmq.node.backlog import Backlog
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.installation import Installation
from raft_zmq.node.memory_watch import MemoryWatch


def behind(core: Status) -> int:
    """The number of committed entries that this node knows of, but has not applied."""
    return max(core.commit_index, core.leader_commit_index) - core.last_applied


def _behind_leader(core: Status) -> int:
    """Return how many committed entries the leader has applied that this node has not.

    Entries that the leader has yet to apply do not count, or one import could make all nodes unready at once.
    """
    if core.role is Role.LEADER:
        return 0
    return min(behind(core), core.leader_applied - core.last_applied) if core.leader_applied else behind(core)


class Lag:
    """Measures how long a node takes to get as far as its leader. A number of entries would not show their cost."""

    def __init__(self) -> None:
        self._is_late = True
        self._target = 0  # the last entry that the leader had applied …
        self._since_s = -math.inf  # … at that time

    def check(self, now_s: float, core: Status) -> None:
        """Record whether the node has applied, within KEEP_UP_S, what its leader had applied before.

        Call this several times per second.
        """
        if not core.leader_id:  # the node cannot know what it is missing
            self._is_late, self._since_s = True, -math.inf
            return

        is_late = now_s - self._since_s > KEEP_UP_S
        if core.last_applied >= self._target:
            self._target, self._since_s = core.last_applied + _behind_leader(core), now_s
            self._is_late = is_late  # until it reaches a target in time
        else:
            self._is_late |= is_late

    def is_behind(self, now_s: float, core: Status) -> bool:
        return _behind_leader(core) > 0 and (self._is_late or now_s - self._since_s > KEEP_UP_S)


class Readiness:
    """Decides whether a node is ready, from its disk, memory, backlog and lag.

    Unless each leader `appends_no_op`, nothing is committed before the first request, which needs a ready node.
    """

    def __init__(
        self, disk: DiskWatch, memory: MemoryWatch, backlog: Backlog, installation: Installation, *, appends_no_op: bool
    ) -> None:
        self.lag = Lag()
        self._disk = disk
        self._memory = memory
        self._backlog = backlog
        self._installation = installation
        self._appends_no_op = appends_no_op

    def is_ready(self, now_s: float, core: Status) -> bool:
        """Whether the node knows a leader and can take entries now, so that the cluster may rely on it.

        A leader that is out of space stays ready, because clients must reach it to read and to delete keys.
        """
        disk = self._disk
        has_applied = core.last_applied > 0 or not self._appends_no_op
        if not core.leader_id or not has_applied or disk.awaits_space or disk.state == "deleted":
            return False

        is_leader = core.role is Role.LEADER
        return takes_entries(
            disk_full=disk.full and not is_leader,
            memory=MemoryLevel.GOOD if is_leader else self._memory.level,
            needs_snapshot=self._installation.running,
            backlog_full=self._backlog.is_full,
            is_behind=self.lag.is_behind(now_s, core),
        )
