"""A human-readable summary of cluster health, for `raftctl status` and the cluster page."""

from collections.abc import Collection, Iterator, Sequence

import msgspec

from raft_zmq.core.followers import BOTTLENECKS
from raft_zmq.errors import CHECK_PEERS, OUTDATED_DATA, RESTORE_DATA, SAME_KEYS, USE_MAJORITY
from raft_zmq.wire.client_messages import NAME_IS_REVOKED, NodeStatus
from raft_zmq.wire.commands import SINCE_VERSION, Revoke
from raft_zmq.wire.frames import FIRST_RELEASES

_GROWS = "grows until writes fail with memory_full"
_LEADER_BOTTLENECKS = {
    "disk": "its disk is slow",
    "cpu": "its process stalls or is short of CPU",
    "replication": "replication is slow: check the load, its network link, and the followers' disks",
}


def health(statuses: Sequence[NodeStatus], misconfigured: Collection[str] = ()) -> list[str]:
    """Describe the cluster's quorum, then any problems with individual nodes, given each node's status.

    There is no advice to start or add the `misconfigured` nodes, whose problems the caller explains.
    """
    outdated = [status.node_id for status in statuses if status.outdated]
    problems = [f"{', '.join(outdated)}: {OUTDATED_DATA}."] if outdated else []
    current = [_as_stored(status) for status in statuses if not status.outdated]
    return [*_health(current, {*misconfigured, *outdated}), *problems]


def current_leader(statuses: Sequence[NodeStatus]) -> NodeStatus | None:
    """The leader of the latest term that has one among these nodes."""
    leaders = [status for status in statuses if status.role == "leader"]
    return max(leaders, key=lambda status: (status.term, status.last_log_index), default=None)


def upgrade_state(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    """Say how far the cluster can be rolled back."""
    newest = max(statuses, key=lambda status: (status.data_format, status.data_format_max), default=None)
    if newest is None or newest.data_format not in FIRST_RELEASES:
        return
    yield f"Data format {newest.data_format}, which requires version {FIRST_RELEASES[newest.data_format]} or later."
    if newest.data_format < newest.data_format_max:
        yield "You can still roll back. To complete the upgrade, run `raftctl finalize`."


def awaited_connections(status: NodeStatus) -> str:
    """Say which connections a starting node waits for."""
    return f"waiting for a connection in both directions with {', '.join(status.awaited_voters)}"


def _as_stored(status: NodeStatus) -> NodeStatus:
    """Omit a configuration that is only proposed, because its other voters would seem to have lost their data."""
    return msgspec.structs.replace(status, voters=()) if status.is_bootstrapping() else status


def _health(statuses: Sequence[NodeStatus], misconfigured: Collection[str]) -> list[str]:
    """Describe the nodes that take part in the cluster."""
    furthest = max(statuses, key=lambda status: (status.term, status.last_log_index), default=None)
    newest = current_leader(statuses) or furthest
    if newest is None:
        return []
    without_data = [status.node_id for status in statuses if not status.voters]
    running = {status.node_id for status in statuses}
    cut_off = {peer.node_id for peer in newest.peers if not peer.active}  # or in another cluster of the same name
    others = [status.node_id for status in statuses if status.bootstrap_id not in ("", newest.bootstrap_id)]
    explained = {*others, *newest.other_keys, *misconfigured}
    deleted = [status.node_id for status in statuses if status.disk == "deleted"]
    duplicates = {name: addresses for status in statuses for name, addresses in status.duplicates.items()}
    unreliable = [*deleted, *duplicates, *(status.node_id for status in statuses if status.awaited_voters)]
    unrecorded = _with_unrecorded_disk(newest, statuses).difference(without_data, others)
    stale = [status.node_id for status in statuses if status.stale_data]
    without_vote = [*without_data, *unrecorded, *stale]
    lines = (
        [_majority(newest, running, cut_off | {*others}, without_vote, explained, unreliable)] if newest.voters else []
    )
    return [
        *lines,
        *_deleted(newest, running.difference(without_data, deleted), deleted),
        *_other_keys([name for name in newest.other_keys if name not in misconfigured]),
        *_without_data(newest, without_data),
        *_unrecorded(unrecorded.difference(duplicates)),
        *_stale(stale),
        *_duplicates(duplicates),
        *_outside(newest, [status for status in statuses if status.node_id not in misconfigured]),
        *_second_cluster(newest, others),
        *_different_data(newest, statuses),
        *_slow_leader(newest),
        *_lagging(newest),
        *_reconnecting(statuses),
        *_damaged(statuses),
        *_failed_snapshots(statuses),
        *_full(statuses),
        *_invalid_keys(statuses),
        *_unrecorded_revocations(newest, statuses),
        *_reused_names(statuses),
    ]


def _with_unrecorded_disk(newest: NodeStatus, statuses: Sequence[NodeStatus]) -> set[str]:
    """Return the voters whose votes do not count, because the configuration records another data directory."""
    recorded = newest.voter_incarnations
    found = {node.node_id for node in statuses if recorded.get(node.node_id, node.incarnation) != node.incarnation}
    confirmed = {peer.node_id for peer in newest.peers if peer.can_lead}  # the leader may reach another process
    return (found - confirmed).union(newest.unrecorded_voters())


def _unrecorded(names: set[str]) -> Iterator[str]:
    if names:
        yield f"New disk: {', '.join(sorted(names))}. The node cannot vote until a leader has made it a voter again."


def _stale(names: list[str]) -> Iterator[str]:
    if names:
        yield (
            f"Stale disk: {', '.join(names)}. The node has lost writes that it acknowledged, so its vote counts "
            "only if all voters respond and one has those writes. If no leader can be elected, run `raftctl recover`."
        )


def _duplicates(duplicates: dict[str, tuple[str, ...]]) -> Iterator[str]:
    for name, addresses in sorted(duplicates.items()):
        yield (
            f"Duplicate node: {name} runs at {' and at '.join(addresses)}. The other nodes switch between these "
            "processes, so it is not a reliable voter. Stop the process that you no longer need."
        )


def _other_keys(names: list[str]) -> Iterator[str]:
    """Explain nodes that are running but cannot communicate with the others."""
    if names:
        yield f"Mismatched keys: {', '.join(names)}. {SAME_KEYS}."


def _without_data(newest: NodeStatus, names: list[str]) -> Iterator[str]:
    """Explain what members with empty disks are waiting for."""
    if members := [name for name in names if name in newest.every_voter()]:
        yield f"Empty disk: {', '.join(members)}. The node cannot vote until a leader has sent it the data."


def _deleted(newest: NodeStatus, intact: set[str], names: list[str]) -> Iterator[str]:
    """Explain nodes whose data directories were deleted. A restart loses the data that they hold in memory."""
    if names and newest.spare_voters(intact) >= 0:
        yield (
            f"Deleted data directory: {', '.join(names)}. Restart the node, and it will copy the data from the "
            "others. Restart one node at a time, and wait until it is a voter again."
        )
    elif names:
        yield (
            f"Deleted data directory: {', '.join(names)}. The data exists only in memory, so do not stop these "
            "nodes. Back it up now with `raftctl backup FILE`. Then stop all nodes and restore the backup into "
            "empty data directories."
        )


def _outside(newest: NodeStatus, statuses: Sequence[NodeStatus]) -> Iterator[str]:
    """Explain new and removed nodes. A node without data cannot know whether it is new or lost its disk."""
    members = (*newest.every_voter(), *newest.learners)
    own = ("", newest.bootstrap_id)
    outside = [status.node_id for status in statuses if status.node_id not in members and status.bootstrap_id in own]
    if outside and newest.voters:
        yield f"Not in a cluster: {', '.join(outside)}. Add it with `raftctl members add`."
    elif outside:
        yield (
            f"Not in a cluster: {', '.join(outside)}. If the cluster has never run, start it with `raftctl init`. "
            f"{USE_MAJORITY}. If `raftctl init` times out although the nodes respond, {CHECK_PEERS}. If the "
            "cluster has run before, start the nodes that have its data, or restore a backup with `raftctl restore`."
        )


def _second_cluster(newest: NodeStatus, others: list[str]) -> Iterator[str]:
    """Explain nodes that ignore each other, for example after a repeated `raftctl init` or after a recovery."""
    if others:
        yield (
            f"Two clusters: {', '.join(others)} and {newest.node_id} belong to different clusters with different "
            "data. Stop writing, and keep a copy of all data directories. Then decide which cluster to keep, and "
            "restart the other cluster's nodes with empty data directories."
        )


def _different_data(newest: NodeStatus, statuses: Sequence[NodeStatus]) -> Iterator[str]:
    """Compare nodes that have applied the same number of entries."""
    different = [
        status.node_id
        for status in statuses
        if (status.last_applied, status.bootstrap_id) == (newest.last_applied, newest.bootstrap_id)
        and status.digest != newest.digest
    ]
    if different:
        yield (
            f"Diverged data: {', '.join(different)} and {newest.node_id} have different digests at index "
            f"{newest.last_applied}. A node was probably started from a stale copy of its data directory. Stop "
            "writing, and keep a copy of all data directories."
        )


def _majority(
    newest: NodeStatus,
    running: set[str],
    cut_off: set[str],
    without_vote: list[str],
    explained: set[str],
    unreliable: list[str],
) -> str:
    """Describe the voters, and what to do about unresponsive ones, except those `explained` elsewhere.

    A node that is `unreliable` or stuck does not count toward fault tolerance.
    """
    voters = newest.every_voter()
    responding = running - cut_off
    silent = [name for name in voters if name not in responding]
    unexplained = [name for name in silent if name not in explained]
    spare = newest.spare_voters(responding.difference(without_vote))
    found = f"{len(voters) - len(silent)} of {len(voters)} voters responding"
    if spare < 0 and not silent:
        lost = [name for name in voters if name in without_vote]
        return f"No majority: {', '.join(lost)} lost their data. To continue, {RESTORE_DATA}."
    if spare < 0:
        fix = f" Start {' or '.join(unexplained)}, or repair the network." if unexplained else ""
        needed = min(-spare, len(silent))  # stale voters count once all respond
        return f"No majority: {found}; {needed} more must respond before the cluster accepts reads and writes.{fix}"
    if not newest.leader_id:
        return f"No leader ({found}). If this persists, check that the nodes can reach each other on their peer ports."

    intact = responding.difference(without_vote, unreliable)
    stuck = [name for name in newest.stuck_voters() if name in intact]
    spare = max(0, newest.spare_voters(intact.difference(stuck)))
    lines = [f"{found}. The cluster tolerates {spare or 'no'} {'failure' if spare == 1 else 'failures'}."]
    if stuck:
        lines.append(f"{' and '.join(stuck)} cannot store new writes at the moment.")
    if stopped := [name for name in unexplained if name not in running]:
        lines.append(
            f"Start {' and '.join(stopped)}. If a node is permanently lost, run `raftctl members remove NODE`."
        )
    if unreachable := [name for name in unexplained if name in running]:
        lines.append(
            f"{' and '.join(unreachable)}: running, but not connected to the leader, {newest.leader_id}. If this "
            "persists, check the network between their peer ports."
        )
    return " ".join(lines)


def _slow_leader(leader: NodeStatus) -> Iterator[str]:
    if slow := leader.slow_leader:
        reason = _LEADER_BOTTLENECKS.get(slow.bottleneck, slow.bottleneck)  # a newer node may have others
        fix = " If another node is faster, run `raftctl transfer NODE`." if len(leader.voters) > 1 else ""
        yield f"Slow leader: {leader.node_id} delays writes by {slow.delay_s * 1000:,.0f} ms, because {reason}.{fix}"


def _lagging(leader: NodeStatus) -> Iterator[str]:
    for lag in leader.lagging:
        reason = BOTTLENECKS.get(lag.bottleneck, lag.bottleneck)  # a newer node may have others
        yield (
            f"{lag.peer} lags by {lag.backlog_entries:,} entries (about {lag.backlog_bytes / (1 << 20):,.1f} MiB), "
            f"because {reason}. Writes wait for it only if the majority needs it."
        )


def _reconnecting(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    for status in statuses:
        if status.awaited_voters:
            yield f"{status.node_id}: {awaited_connections(status)}. Stop no other node until it is ready."


def _damaged(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    for status in statuses:
        if status.damaged_files:
            yield (
                f"{status.node_id}: damaged files ({', '.join(status.damaged_files)}). The node is replacing them from "
                "memory, so do not restart it. If this persists, check that its disk has space for a snapshot."
            )


def _failed_snapshots(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    for status in statuses:
        if status.unrestorable_field:
            yield (
                f"{status.node_id}: a snapshot would not restore the field {status.unrestorable_field}, "
                f"so the Raft log {_GROWS}. See the node's log, fix the state machine, and restart the nodes."
            )
        elif status.snapshot_failed:
            yield (
                f"{status.node_id}: its last snapshot failed, so its Raft log {_GROWS}. See the node's log for "
                f"the error. The node retries by itself; to retry now, run `raftctl snapshot {status.node_id}`."
            )


def _full(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    for status in statuses:
        used, limit = status.memory_bytes >> 20, status.memory_limit_bytes >> 20
        if status.memory == "full" and status.role == "follower" and status.behind and not status.ready:
            yield (
                f"{status.node_id}: not enough memory for the data ({used} of {limit} MiB in use), so the node "
                "receives no new entries. Raise its memory limit, or delete keys and then restart it with an empty "
                "data directory."
            )
        elif status.memory == "full" and not status.snapshot_failed:  # otherwise, deleting keys would not help
            yield (
                f"{status.node_id}: memory is full ({used} of {limit} MiB in use). If it is the leader, it rejects "
                "writes. Delete keys, or raise the memory limit of all nodes."
            )
        if status.disk == "full":
            yield f"{status.node_id}: the disk is full. If it is the leader, it rejects writes. Free up disk space."


def _invalid_keys(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    """Warn about nodes with an invalid keys directory, because an operator may believe that a client is revoked."""
    if names := [status.node_id for status in statuses if status.invalid_keys]:
        yield (
            f"Invalid keys directory: {', '.join(names)}. The old keys and clients are still in use. See the node's "
            "log for the error."
        )


def _unrecorded_revocations(newest: NodeStatus, statuses: Sequence[NodeStatus]) -> Iterator[str]:
    if names := {name for status in statuses for name in status.revoked.unrecorded} - {*newest.revoked.recorded}:
        is_upgrading = 0 < newest.data_format < SINCE_VERSION[Revoke]
        yield (
            f"Revocation not final: {', '.join(sorted(names))}. A node with an older clients.yaml still accepts the "
            f"key, until {'you run `raftctl finalize`' if is_upgrading else 'a leader has recorded the revocation'}."
        )


def _reused_names(statuses: Sequence[NodeStatus]) -> Iterator[str]:
    for name in sorted({name for status in statuses for name in status.revoked.still_listed}):
        nodes = ", ".join(status.node_id for status in statuses if name in status.revoked.still_listed)
        yield f"{nodes}: clients.yaml still gives a role to {name}. {NAME_IS_REVOKED}"
