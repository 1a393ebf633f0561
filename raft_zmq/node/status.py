"""Describe a node, for `raftctl status`, GET /status and `raftctl log`."""

import hashlib
from collections.abc import Callable, Sized

from raft_zmq import version
from raft_zmq.core.interface import LogView, RaftCore, Status
from raft_zmq.core.membership import Member
from raft_zmq.core.messages import EntryKind
from raft_zmq.core.raft import Raft
from raft_zmq.node.disk_watch import DiskWatch
from raft_zmq.node.memory_watch import MemoryWatch
from raft_zmq.node.readiness import behind
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.storage import Storage
from raft_zmq.wire.client_messages import LaggingFollower, LogEntry, NodeStatus, RevokedClients, SlowLeader
from raft_zmq.wire.commands import describe
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION

VERSION = version.build()


def node_status(
    raft: RaftCore,
    storage: Storage,
    replica: Replica,
    disk: DiskWatch,
    memory: MemoryWatch,
    address_of: Callable[[str], str],
    *,
    ready: bool,
    other_keys: tuple[str, ...],
    duplicates: dict[str, tuple[str, ...]],
    revoked: RevokedClients,
    invalid_keys: bool = False,
    secret_ids: tuple[str, ...] = (),
    clients_with_old_keys: tuple[str, ...] = (),
    new_key_used: dict[str, bool],
    lagging: tuple[LaggingFollower, ...] = (),
    slow_leader: SlowLeader | None = None,
    snapshot_failed: bool = False,
    unrestorable_field: str = "",
    awaited_voters: tuple[str, ...] = (),
    uptime_s: float,
    core: Status | None = None,
) -> NodeStatus:
    """Collect the status from the node's components. `address_of` returns a member's client address.

    `core` replaces the status of `raft`.
    """
    core, log = core or raft.status(), raft.log
    membership = core.membership
    addresses = {node_id: address_of(node_id) for node_id in membership.node_ids()}
    voters = membership.outgoing + membership.voters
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
        ready=ready,
        behind=behind(core),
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
        duplicates=duplicates,
        voter_incarnations={voter.node_id: voter.incarnation for voter in voters} if is_built_in else {},
        revoked=revoked,
        invalid_keys=invalid_keys,
        secret_ids=secret_ids,
        clients_with_old_keys=clients_with_old_keys,
        stale_data=core.stale_data,
        new_key_used=new_key_used,
        outdated=storage.successor != "",
        client_addresses=addresses,
        lagging=lagging,
        slow_leader=slow_leader,
        snapshot_failed=snapshot_failed,
        unrestorable_field=unrestorable_field,
        awaited_voters=awaited_voters,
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
