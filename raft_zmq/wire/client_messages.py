"""Client requests and the node's responses, on port 6000.

One ZeroMQ message carries a batch: frame 0 is the header (see frames.py), frame 1 an array of requests or responses.
The client chooses `request_id`, and the response echoes it. Responses may arrive in any order.
"""

from collections.abc import Collection
from typing import Annotated, Literal, final, get_args

import msgspec

from raft_zmq.core.followers import Follower
from raft_zmq.core.membership import Member
from raft_zmq.wire.commands import Key, Owner, Prefix, Terms

NODES_MAX = 100  # maximum number of nodes in one request; decoding the millions that fit in a frame would take seconds
LOCKS_MAX = 1000  # in one response
_Members = Annotated[tuple[Member, ...], msgspec.Meta(max_length=NODES_MAX)]
_Names = Annotated[tuple[str, ...], msgspec.Meta(max_length=NODES_MAX)]
RequestId = Annotated[int, msgspec.Meta(ge=0, le=2**63 - 1)]
_WaitSeconds = Annotated[float, msgspec.Meta(ge=0, le=5)]


class _Request(msgspec.Struct, frozen=True, array_like=True, tag=True, gc=False):
    """Base of all requests. The class name is the tag."""

    request_id: RequestId


class Write(_Request, frozen=True, gc=False):
    """Replicate and apply an encoded `commands.ClientCommand`.

    Response: Done with an encoded `commands.Outcome` (OpenSession: its output is the session id).
    """

    command: bytes
    is_custom: bool = False  # meant for a custom state machine, even if it looks like a key-value operation
    follows: int | None = None  # respond with Busy unless this number of the session is in the log or acknowledged


class Read(_Request, frozen=True, gc=False):
    """Linearizable read of an encoded `commands.Query`. Response: Done with an encoded `commands.Outcome`."""

    query: bytes


# A query that only confirms the leadership. It reaches no state machine, so every client may send it.
LEADER_PROBE = b"\xc1leader?"


class Watch(_Request, frozen=True, gc=False):
    """Get changes to keys with this prefix after a revision. The node waits up to `wait_s` for the first one.

    Response: Done with encoded Changes. Without `after`, they contain only the current revision.
    """

    prefix: Prefix
    after: Annotated[int, msgspec.Meta(ge=0)] | None
    wait_s: _WaitSeconds
    is_exact: bool = False  # only the key that equals the prefix; a node of 0.13.0 ignores this


class AwaitLock(_Request, frozen=True, gc=False):
    """Wait up to `wait_s` while the claim of `owner` is queued behind others. Response: Done with nil."""

    name: Key
    owner: Owner
    wait_s: _WaitSeconds


class GetHolder(_Request, frozen=True, gc=False):
    """Linearizable read of a lock's holder. Response: Done with an encoded Holder, or nil if the lock is free."""

    name: Key


class ListLocks(_Request, frozen=True, gc=False):
    """Linearizable read of the first LOCKS_MAX locks whose names follow `after`. Response: Done with LockStatuses."""

    after: Prefix = b""


class ListLeases(_Request, frozen=True, gc=False):
    """Linearizable read of the first LOCKS_MAX leases under `prefix` after a name. Response: Done with a LeasePage."""

    prefix: Prefix
    after: bytes = b""


class BreakLock(_Request, frozen=True, gc=False):
    """Break the claim that holds a lock with this `token`. Response: Done with an Outcome that says whether it did."""

    name: Key
    token: int


class Status(_Request, frozen=True, gc=False):
    """Get the state of the connected node, leader or not. Response: Done with an encoded NodeStatus."""


class GetPrefixes(_Request, frozen=True, gc=False):
    """Get the client's `prefixes` from the connected node. Response: Done with an array, [b""] if it has none."""


class LogRange(_Request, frozen=True, gc=False):
    """List log entries of the connected node. Response: Done with an encoded array of at most `limit` LogEntry."""

    first_index: Annotated[int, msgspec.Meta(ge=1)]
    limit: Annotated[int, msgspec.Meta(ge=1, le=10_000)] = 1000


class BootstrapCluster(_Request, frozen=True, gc=False):
    """Bootstrap a cluster from the initial members in the connected node's settings. Its disk must be empty.

    Response: Done with nil, once a majority has stored the first configuration. Rejected with `already_formed` if one
    of the initial members already has cluster data, and with `not_ready` until all have reported an empty disk.
    """

    majority: bool = False  # do not wait for all reports, although an absent member may have data


class ChangeMembers(_Request, frozen=True):
    """Add, promote and remove any number of servers in one step.

    Response: Done with nil, once the final configuration is committed. Rejected if a learner to promote has not caught
    up.
    """

    add: _Members = ()  # as learners; promoted automatically if `auto_promote`
    promote: _Names = ()
    remove: _Names = ()


class Transfer(_Request, frozen=True, gc=False):
    """Transfer leadership to `target` (default: any voter). Response: Done with the new leader's id."""

    target: str = ""


class FinalizeUpgrade(_Request, frozen=True, gc=False):
    """Switch to the newest protocol version and data format, which older releases cannot open.

    Response: Done with nil, once that is committed. Rejected with `not_upgraded` unless all members run this version.
    """


class TakeSnapshot(_Request, frozen=True, gc=False):
    """Write a snapshot of the connected node. Response: Done with its index, once it is on disk."""


class CopyData(_Request, frozen=True, gc=False):
    """Copy the data of the connected node, which needs no leader: the state after the last entry of its log.

    That entry may not be committed. Response: Done with its index, for ReadSnapshot. The copy exists until it is read.
    """


class ReadSnapshot(_Request, frozen=True, gc=False):
    """Read part of the connected node's latest snapshot (or copy) with the given `index`, for a backup.

    Response: Done with an encoded SnapshotPart. Rejected with `not_ready` if a newer snapshot has replaced it. The
    last part sets the node's backup metric. A client that `confirms` sets it later, with a read at the end of the file.
    """

    index: int
    offset: Annotated[int, msgspec.Meta(ge=0)]
    confirms: bool = False


class RestoreCluster(_Request, frozen=True, gc=False):
    """Send the next part of a backup to the connected node, whose disk is empty.

    After the `last` part, the node restarts as the only voter of a new cluster with this data. The other initial
    members join it. Response: Done with nil. Rejected with `already_formed` if the node already has cluster data, and
    with `invalid` if both its clock and the client's `unix_time_s` are behind the backup.
    """

    offset: Annotated[int, msgspec.Meta(ge=0)]
    data: bytes
    last: bool = False
    unix_time_s: Annotated[float, msgspec.Meta(ge=0, le=2**53 / 1e6)] = 0.0


class RecoverCluster(_Request, frozen=True, gc=False):
    """Recover a cluster that has permanently lost its quorum, using the connected node's data.

    The node restarts as the only voter of a new cluster. The other members join it with empty disks.
    Response: Done with nil. Rejected with `not_ready` if the node knows a leader, and with `invalid` if it has no data.
    """


PROCESS_FAULT_DELAY_S = 0.1  # between the request for a process fault and its start
ProcessFault = Literal["kill", "pause", "restart", "lose_disk", "power_failure"]
PROCESS_FAULTS: tuple[ProcessFault, ...] = get_args(ProcessFault)


class InjectFault(_Request, frozen=True):
    """Inject a fault into the connected node. The setting `fault_injection` must allow it.

    `kind`: a network, disk or process fault; `clear` removes all faults. `peers`: the affected nodes (default: all).
    `share`: fraction of messages or syncs, 0 to 1. `seconds`: the delay. `direction` of a partition: from this node, to
    it, or both. The fault clears automatically after `duration_s`; a process that is killed for 0 s does not restart
    itself. Response: Done with nil.
    """

    kind: str
    peers: _Names = ()
    share: Annotated[float, msgspec.Meta(ge=0, le=1)] = 1.0
    seconds: Annotated[float, msgspec.Meta(ge=0, le=3600)] = 0.0
    direction: Literal["both", "from", "to"] = "both"
    duration_s: Annotated[float, msgspec.Meta(ge=0, le=3600)] = 600.0


DirectRequest = (
    Write
    | Read
    | Watch
    | AwaitLock
    | GetHolder
    | ListLocks
    | ListLeases
    | BreakLock
    | Status
    | GetPrefixes
    | LogRange
    | BootstrapCluster
    | ChangeMembers
    | Transfer
    | FinalizeUpgrade
    | TakeSnapshot
    | CopyData
    | ReadSnapshot
    | RestoreCluster
    | RecoverCluster
    | InjectFault
)


class Forward(_Request, frozen=True):
    """Forward a request to the member `to`, for a client that cannot connect to that node.

    Response: the member's response, or Redirect without an address if the connected node cannot reach it.
    """

    to: str
    request: DirectRequest  # with the same request_id


Request = DirectRequest | Forward
AdminRequest = BootstrapCluster | ChangeMembers | Transfer  # those that go through the core
Batch = tuple[bytes, str, list[Request]]  # a connection, the name of its client, and the requests from it


class _Response(msgspec.Struct, frozen=True, array_like=True, tag=True, gc=False):
    """Base of all responses. The class name is the tag."""

    request_id: RequestId


@final
class Done(_Response, frozen=True, gc=False):
    """The request succeeded. `body` is the encoded result; see the request."""

    body: bytes


class Redirect(_Response, frozen=True, gc=False):
    """Not executed: send it to `leader_id` at `address` ("host:port"). Both are "" while there is no leader."""

    leader_id: str
    address: str


class Busy(_Response, frozen=True, gc=False):
    """Not executed: the node is overloaded. Retry after this time."""

    retry_after_s: float


class Rejected(_Response, frozen=True, gc=False):
    """Not executed: the node rejected the request. `message` gives the reason and the fix.

    `kind`: invalid, session_expired, not_allowed, disk_full, memory_full, change_in_progress, already_formed,
    not_ready or not_upgraded.
    """

    kind: str
    message: str


NO_WATCHES = "watches require the key-value store, not a custom state machine"
NAME_IS_REVOKED = "That name has been revoked and cannot be used again. Add a client with a new name."


def revoked(request_id: int, client: str) -> Rejected:
    return Rejected(request_id, "not_allowed", f"This is the key of client {client}. {NAME_IS_REVOKED}")


def not_upgraded(what: str) -> str:
    """Return the rejection message for a feature that needs a newer data format."""
    return (
        f"{what} requires this version of raft-zmq on all members. Upgrade, start or remove the other members, which "
        "`raftctl status` lists. Then run `raftctl finalize`."
    )


class Unknown(_Response, frozen=True, gc=False):
    """The request may or may not take effect: the leader lost leadership. Retry with the same session and number."""

    message: str


Failure = Redirect | Busy | Rejected | Unknown
Response = Done | Failure


class Changes[C](msgspec.Struct, frozen=True, array_like=True, gc=False):
    """All changes under a prefix after the requested revision and up to `revision`, oldest first.

    `compacted`: the node no longer has them. Revisions are comparable as long as `bootstrap_id` stays the same.
    """

    revision: int
    changes: list[C]
    compacted: bool
    bootstrap_id: str


class Holder(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The holder of a lock: its fencing token, and the identity that it gave."""

    token: int
    identity: bytes


class LockStatus(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A lock, and the claim that holds it."""

    name: bytes
    token: int
    identity: bytes
    client: str  # the name of the holder's key
    ttl_s: float
    keys: int  # the number that belong to it
    waiters: int
    is_broken: bool  # the holder has lost it, and it will pass on within 10 s


class ListedLease(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A lease, with all that its renewal or its release needs."""

    name: bytes
    owner: bytes
    token: int
    ttl_ms: int
    terms: Terms


class LeasePage(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """Leases in the order of their names, and the last revision at which any lease began or ended."""

    revision: int
    leases: list[ListedLease]


class SnapshotPart(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """Bytes of a snapshot file, and the size of the whole file."""

    total_bytes: int
    data: bytes


class LogEntry(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """One entry of a node's log. `checksum` is an 8-byte BLAKE2b hash, `command` a description without session IDs."""

    index: int
    term: int
    kind: int
    checksum: int
    data_bytes: int
    command: str = ""


class LaggingFollower(msgspec.Struct, frozen=True):
    """A follower that lacks entries committed more than five seconds ago."""

    peer: str
    backlog_entries: int
    backlog_bytes: int  # estimated, including a snapshot if it needs one
    bottleneck: str  # a key of `core.interface.BOTTLENECKS`


class SlowLeader(msgspec.Struct, frozen=True):
    """A leader that has been slow for ten seconds."""

    delay_s: float  # recent mean of the commit latency, or of the stalls if they are longer
    bottleneck: str  # disk, cpu or replication


class RevokedClients(msgspec.Struct, frozen=True):
    """The names of the clients that a node refuses."""

    recorded: tuple[str, ...] = ()  # in the Raft log, for all nodes and forever
    unrecorded: tuple[str, ...] = ()  # only in this node's clients.yaml
    still_listed: tuple[str, ...] = ()  # recorded, although this node's clients.yaml gives them a role


class NodeStatus(msgspec.Struct, frozen=True):
    """Current status of a node, also served at GET /status."""

    node_id: str
    cluster_id: str
    incarnation: str
    version: str
    role: str  # follower, pre_candidate, candidate or leader
    term: int
    leader_id: str
    leader_address: str
    first_log_index: int
    last_log_index: int
    last_log_term: int
    commit_index: int
    last_applied: int
    snapshot_index: int
    digest: str  # 16 hex digits: hash of all applied entries up to last_applied
    ready: bool  # the node knows a leader, has caught up, and has no `awaited_voters`
    voters: tuple[str, ...]
    outgoing: tuple[str, ...]  # the old voters during a change of voters (§6)
    learners: tuple[str, ...]
    peers: tuple[Follower, ...]  # empty unless the node is the leader
    sessions: int
    keys: int
    wal_bytes: int
    uptime_s: float
    client_addresses: dict[str, str] = {}  # "host:port" of every member, by node id
    behind: int = 0  # number of committed entries that the node has not applied yet
    disk: str = "usable"  # or full, or deleted (the data directory is gone and the data is only in memory)
    memory: str = "good"  # or full: a leader then rejects writes
    memory_bytes: int = 0  # memory in use that counts towards the limit; 0 without a limit
    memory_limit_bytes: int = 0  # limit of the process's control group; 0 without one
    bootstrap_id: str = ""  # random cluster ID chosen at bootstrap; "" if not in a cluster
    other_keys: tuple[str, ...] = ()  # members running with different keys or without encryption
    outdated: bool = False  # the cluster was recovered from another node's data, so this node is excluded
    revoked: RevokedClients = RevokedClients()
    stale_data: bool = False  # its disk lacks entries that it has acknowledged, and it has no leader
    invalid_keys: bool = False  # the keys directory is now invalid, so the old keys are still in use
    lagging: tuple[LaggingFollower, ...] = ()  # empty unless the node is the leader
    data_format: int = 0  # the cluster's protocol version; 0 if unknown
    data_format_max: int = 0  # the one that this node would use after `raftctl finalize`
    damaged_files: tuple[str, ...] = ()  # names in the data directory, until the node has replaced them
    slow_leader: SlowLeader | None = None
    snapshot_failed: bool = False  # the last attempt failed, so the log keeps growing
    awaited_voters: tuple[str, ...] = ()  # not yet connected in both directions, which keeps a starting node unready
    secret_ids: tuple[str, ...] = ()  # short hashes of the accepted cluster secrets, the used one first
    clients_with_old_keys: tuple[str, ...] = ()  # during a rotation, those that have used one in the last 30 s
    voter_incarnations: dict[str, str] = {}  # the data directory with which each voter may vote; "" if none yet
    duplicates: dict[str, tuple[str, ...]] = {}  # members that run as several processes, with their peer addresses
    new_key_used: dict[str, bool] = {}  # during a rotation, whether each accepted client has appeared here with it
    unrestorable_field: str = ""  # the field of a custom state machine that has made the last snapshot fail
    initial_members: tuple[str, ...] = ()  # those in the settings with which it has started, until it has a cluster

    def stuck_voters(self) -> list[str]:
        """The voters that reply to this leader, but could not acknowledge a write if the majority needed them."""
        return [
            peer.node_id for peer in self.peers if peer.active and peer.stuck and peer.node_id in self.every_voter()
        ]

    def unrecorded_voters(self) -> list[str]:
        """The voters that reply to this leader, but not from the data directory that the configuration records."""
        if not self.data_format:  # another Raft implementation, which need not report `can_lead`
            return []
        return [
            peer.node_id for peer in self.peers if peer.active and not peer.can_lead and peer.node_id in self.voters
        ]

    def is_bootstrapping(self) -> bool:
        """Whether the node is a candidate in a new cluster's first election. It has voters, but no data yet."""
        return bool(self.voters and self.data_format) and not self.last_log_index and not self.leader_id

    def every_voter(self) -> list[str]:
        """The voters, including the old ones during a change of voters (§6)."""
        return sorted({*self.voters, *self.outgoing})

    def spare_voters(self, running: Collection[str]) -> int:
        """Return how many more nodes can fail without losing quorum. Negative if quorum is already lost."""
        groups = [group for group in (self.voters, self.outgoing) if group]
        return min((sum(name in running for name in group) - len(group) // 2 - 1 for group in groups), default=0)


class RequestEnvelope(msgspec.Struct, array_like=True):
    """The first fields of every request."""

    kind: str
    request_id: RequestId
