"""Report the followers that lag behind this leader: in its status, and with one log event at the start and the end."""

import msgspec

from raft_zmq import events
from raft_zmq.core.followers import Follower
from raft_zmq.core.interface import Status
from raft_zmq.node.kept_log import KeptLog, has_caught_up
from raft_zmq.observability.log import EventLog
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.client_messages import LaggingFollower

BACKLOG_BYTES_MIN = 1 << 20  # after a restart or a short outage, a follower lacks less and catches up at once
_BLOCKED = ("disk_full", "memory_full", "install", "leader_snapshot")  # reported with any backlog


class LagWatch(msgspec.Struct, eq=False):
    """Adds the backlog to what the core knows about each lagging follower."""

    storage: Storage
    kept_log: KeptLog
    log: EventLog
    _reported: set[str] = set()

    def lagging(self, core: Status) -> tuple[LaggingFollower, ...]:
        found = [self._describe(follower, core) for follower in core.followers if follower.bottleneck]
        return tuple(lag for lag in found if lag.bottleneck in _BLOCKED or lag.backlog_bytes >= BACKLOG_BYTES_MIN)

    def check(self, core: Status) -> None:
        """Log each follower that has begun to lag, or has caught up. Call this several times per second."""
        for lag in self.lagging(core):
            if lag.peer not in self._reported:
                self._reported.add(lag.peer)
                self.log.emit(msgspec.convert(lag, events.FollowerLagging, from_attributes=True))
        self._reported &= {follower.node_id for follower in core.followers}
        for follower in core.followers:
            if follower.node_id in self._reported and has_caught_up(follower):
                self._reported.remove(follower.node_id)
                self.log.emit(events.FollowerCaughtUp(peer=follower.node_id))

    def _describe(self, follower: Follower, core: Status) -> LaggingFollower:
        """Return how many entries and bytes the follower lacks, and why it lags.

        A follower that needs a snapshot lacks that snapshot, and the log after it. Of one that has never replied, this
        leader knows only that it lacks the entries from the first probe on.
        """
        held_index = follower.match_index or (follower.next_index - 1 if follower.state == "probe" else 0)
        wal, snapshots = self.storage.wal, self.storage.snapshots
        if follower.state != "snapshot" and held_index >= wal.segments[0].start_index:
            backlog_bytes = wal.bytes_from(held_index + 1)
        else:
            backlog_bytes = snapshots.newest_bytes + wal.bytes_from(follower.needs_from or snapshots.newest.index + 1)
        entries = max(0, core.commit_index - held_index)
        return LaggingFollower(follower.node_id, entries, backlog_bytes, self._bottleneck(follower))

    def _bottleneck(self, follower: Follower) -> str:
        """Return why the follower lags, correcting the core's reason where necessary.

        The core cannot see the causes that lie in the leader's own files.
        """
        if follower.bottleneck not in ("disk", "link", "leader_disk"):
            return follower.bottleneck
        if follower.state == "snapshot" and self.storage.snapshots.is_damaged:
            return "leader_snapshot"
        if follower.node_id in self.kept_log.short_of_space:
            return "leader_disk"
        return follower.bottleneck
