"""Describe a node, for `raftctl status`, GET /status and `raftctl log`."""

import hashlib
from collections.abc import Callable, Sized

from raft_zmq import version
from raft_zmq.core.interface import LAG_S, LogView, RaftCore, Status
from raft_zmq.core.membership import Member
from raft_zmq.core.messages import EntryKind
from raft_zmq.core.raft import Raft
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.memory_watch import MemoryWatch
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.client_messages import LaggingFollower, LogEntry, NodeStatus, SlowLeader
from raft_zmq.wire.commands import describe
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION

VERSION = version.build()
BEHIND_MAX = 4096


class Lag:
    """Detects persistent lag: the node has not applied an entry that was committed LAG_S ago."""

    def __init__(self) -> None:
        self.lasting = False
        self._target = 0  # the last entry that was committed …
        self._since_s = 0.0  # … at that time

    def check(self, now_s: float, core: Status) -> None:
        """Update `lasting`. Call this several times per second."""
        is_late = now_s - self._since_s > LAG_S
        if core.last_applied >= self._target:
            self._target, self._since_s = _committed(core), now_s
            self.lasting = is_late and core.last_applied < self._target  # until it reaches a target in time
        else:
            self.lasting |= is_late


def _committed(core: Status) -> int:
    """The last committed entry that this node or its leader knows of."""
    return max(core.commit_index, core.leader_commit_index)


def is_ready(core: Status, *, appends_no_op: bool = True) -> bool:
    """Whether the node knows a leader and has applied the committed entries.

    A busy node is always slightly behind, so the last BEHIND_MAX entries do not count. Unless each leader
    `appends_no_op`, nothing is committed before a client's first request, which needs a ready node.
    """
    behind = _committed(core) - core.last_applied
    has_applied = core.last_applied > 0 or not appends_no_op
    return core.leader_id != "" and has_applied and behind <= BEHIND_MAX


def node_status(
    raft: RaftCore,
    storage: Storage,
    replica: Replica,
    disk: DiskWatch,
    memory: MemoryWatch,
    lag: Lag,
    address_of: Callable[[str], str],
    *,
    stuck: bool,
    other_keys: tuple[str, ...],
    invalid_keys: bool = False,
    lagging: tuple[LaggingFollower, ...] = (),
    slow_leader: SlowLeader | None = None,
    snapshot_failed: bool = False,
    uptime_s: float,
    core: Status | None = None,
) -> NodeStatus:
    """Collect the status from the node's components. `address_of` returns a member's client address.

    `stuck`: the node is waiting for disk space. `core` replaces the status of `raft`.
    """
    core, log = core or raft.status(), raft.log
    membership = core.membership
    addresses = {node_id: address_of(node_id) for node_id in membership.node_ids()}
    is_built_in = isinstance(raft, Raft)
    return NodeStatus(
        node_id=storage.identity.node_id,
        cluster_id=storage.identity.cluster_id,
        incarnation=storage.identity.incarnation,
        version=VERSION,
        role=core.role.value,
        term=core.term,
        leader_id=core.leader_id,
        leader_address=addresses.get(core.leader_id, ""),
        first_log_index=log.first_index,
        last_log_index=log.last_index,
        last_log_term=log.last_term,
        commit_index=core.commit_index,
        last_applied=core.last_applied,
        snapshot_index=log.snapshot_index,
        digest=replica.digest,
        ready=is_ready(core, appends_no_op=is_built_in) and not stuck and not lag.lasting and disk.state != "deleted",
        behind=_committed(core) - core.last_applied,
        voters=_names(membership.voters),
        outgoing=_names(membership.outgoing),
        learners=_names(membership.learners),
        peers=tuple(sorted(core.followers, key=lambda follower: follower.node_id)),
        sessions=replica.sessions,
        keys=len(replica.machine) if isinstance(replica.machine, Sized) else 0,
        wal_bytes=storage.wal.used_bytes,
        uptime_s=uptime_s,
        disk=disk.state,
        memory=memory.state,
        memory_bytes=memory.used_bytes,
        memory_limit_bytes=memory.limit_bytes,
        bootstrap_id=core.bootstrap_id,
        other_keys=other_keys,
        invalid_keys=invalid_keys,
        outdated=storage.successor != "",
        client_addresses=addresses,
        lagging=lagging,
        slow_leader=slow_leader,
        snapshot_failed=snapshot_failed,
        damaged_files=storage.damage.files,
        data_format=membership.protocol_version if membership.voters and is_built_in else 0,
        data_format_max=NODE_PROTOCOL_VERSION,
    )


def log_range(log: LogView, first_index: int, limit: int) -> list[LogEntry]:
    """Return log entries from that index on, or from the start of the log if that is later."""
    first = max(first_index, log.first_index)
    last = min(first + limit - 1, log.last_index)
    return [
        LogEntry(
            entry.index,
            entry.term,
            int(entry.kind),
            _checksum(entry.data),
            len(entry.data),
            describe(entry.data) if entry.kind == EntryKind.COMMAND else "",
        )
        for entry in log.entries(first, last)
    ]


def _checksum(data: bytes) -> int:
    """Hash an entry's data. The data itself is secret, because it contains client session IDs."""
    return int.from_bytes(hashlib.blake2b(data, digest_size=8).digest(), "big")


def _names(members: tuple[Member, ...]) -> tuple[str, ...]:
    return tuple(member.node_id for member in members)
