"""Node log events: their names, fields and human-readable sentences (docs/reference/log-events.md).

The class name in snake case is a line's `event` field. The docstrings and field comments become the descriptions in
docs/reference/log-events.md. `words` is the sentence that follows the node's name. `entry_term` is the term of the
entry at `index`.

Fields with a default may be missing from the logs of older versions and of simulated nodes.
"""

import functools
import re
from collections.abc import Iterator, Mapping
from typing import Any, ClassVar, Literal

import msgspec

Level = Literal["debug", "info", "warning", "error"]

NETWORK_FAULTS = ("drop", "delay", "duplicate", "partition", "drop_vote_requests")
DISK_FAULTS = ("slow_disk", "full_disk")
AT_ONCE_S = 0.001  # a client ends one such fault by renewing it for this long, which every version understands


class Event(msgspec.Struct, frozen=True, kw_only=True):
    """Base of all events. The log adds `ts`, `level`, `event`, `node` and `term` to each line."""

    level: ClassVar[Level] = "info"
    words: ClassVar[str] = ""


class CoreEvent(Event, frozen=True, kw_only=True):
    """Base class of core events. A node logs them in the order in which they happened."""

    term: int  # the server's current term


class NodeEvent(Event, frozen=True, kw_only=True):
    """Base class of events from outside the core. A line's `term` is the latest one on disk."""


class BecameFollower(CoreEvent, frozen=True, kw_only=True):
    """The server became a follower (§5.1)."""

    words = "became follower in term {term}"
    leader_id: str  # the leader of this term, "" if unknown


class BecamePreCandidate(CoreEvent, frozen=True, kw_only=True):
    """The election timeout expired. The server requests pre-votes without starting a new term (thesis 9.6)."""

    words = "requested pre-votes, with {log}"
    last_log_index: int  # index of its last log entry
    last_log_term: int  # term of that entry


class BecameCandidate(CoreEvent, frozen=True, kw_only=True):
    """The server started a new term and is requesting votes (§5.2)."""

    words = "became candidate in term {term} and voted for itself, with {log}"
    last_log_index: int  # index of its last log entry
    last_log_term: int  # term of that entry
    transfer: bool  # whether the old leader requested this election to transfer leadership (thesis 3.10)


class BecameLeader(CoreEvent, frozen=True, kw_only=True):
    """The server won the election for this term (§5.2)."""

    words = "became leader of term {term} with the votes of {votes}"
    last_log_index: int  # index of its last log entry
    last_log_term: int  # term of that entry
    commit_index: int  # the last entry that it knows to be committed
    votes: tuple[str, ...]  # IDs of the servers that voted for it, including itself


class LeaderElected(CoreEvent, frozen=True, kw_only=True):
    """The server received a message from the leader of this term, or became the leader."""

    words = "recognized {leader_id} as the leader of term {term}"
    leader_id: str  # the leader of this term


class SteppedDown(CoreEvent, frozen=True, kw_only=True):
    """The leader became a follower. `term` is the term in which it was the leader."""

    level = "warning"
    words = "stepped down as leader of term {term}: {reason}"
    reason: str  # higher_term, no_quorum, removed, transferred or stale_data; in a custom Raft also another_leader
    last_log_index: int  # index of its last log entry


class VoteGranted(CoreEvent, frozen=True, kw_only=True):
    """The server voted for another server (§5.2)."""

    words = "voted for {candidate_id} in term {term}"
    candidate_id: str  # ID of the candidate


class VoteRefused(CoreEvent, frozen=True, kw_only=True):
    """The server refused a vote (§5.2, §5.4.1) or a pre-vote. Logged once per candidate and reason in each `term`.

    The `reason` is `term` if the request is out of date, `voted` if the server has voted for another candidate, `log`
    if the candidate's log is behind, and `leader` if the server ignored the request because it has a working leader
    (thesis 4.2.3). It is `committed` if the candidate lacks an entry that is known to be committed. For a custom
    Raft, it is the rule of Figure 2 that requires the refusal, if any.
    """

    words = "refused {candidate_id} a vote in term {candidate_term}"
    candidate_id: str  # ID of the candidate
    pre_vote: bool  # whether it asked for a pre-vote
    candidate_term: int  # the term that it asked for; 0 in a custom Raft's pre-vote
    reason: str  # term, voted, log, leader or committed; "" if unknown
    voted_for: str  # this server's vote in `term`, "" if it has not voted
    candidate_log_index: int  # index of the candidate's last log entry
    candidate_log_term: int  # term of that entry
    last_log_index: int  # index of this server's last log entry
    last_log_term: int  # term of that entry


class LogTruncated(CoreEvent, frozen=True, kw_only=True):
    """A follower deleted the end of its log, which it may do only if the leader lacks those entries (§5.3)."""

    words = "deleted entries {first_index} to {last_index}"
    first_index: int  # the first entry removed
    last_index: int  # the last entry removed
    commit_index: int  # the last entry that it knows to be committed; always below first_index
    terms: tuple[tuple[int, int], ...] = ()  # [first index, term] for each term among the removed entries
    leader_term: int = 0  # term of the entry that replaces first_index; 0 if unknown, or if none does


class MembershipChanged(CoreEvent, frozen=True, kw_only=True):
    """The server switched configurations (§6), because it appended or removed a configuration entry."""

    words = "switched to the configuration in entry {index}: voters {voters}"
    index: int  # the entry that holds the configuration; 0 for the initial one
    voters: tuple[str, ...]  # IDs of the voters
    outgoing: tuple[str, ...]  # IDs of the old voters during a joint configuration, otherwise empty
    learners: tuple[str, ...]  # IDs of the non-voting members


class SnapshotSendStarted(CoreEvent, frozen=True, kw_only=True):
    """The leader started sending a snapshot, because the follower needs entries that have been compacted (§7)."""

    words = "started sending a snapshot (up to entry {index}) to {to}"
    to: str  # ID of the follower
    index: int  # the last entry in the snapshot


class SnapshotSent(CoreEvent, frozen=True, kw_only=True):
    """A follower has installed the snapshot that this leader sent (Figure 13)."""

    words = "finished sending a snapshot (up to entry {index}) to {to}"
    to: str  # ID of the follower
    index: int  # the last entry in the snapshot


class TransferStarted(CoreEvent, frozen=True, kw_only=True):
    """The leader started a leadership transfer. It rejects writes until the transfer succeeds or times out."""

    words = "is transferring leadership to {target}"
    target: str  # ID of the new leader


class PeerReincarnated(CoreEvent, frozen=True, kw_only=True):
    """A member returned with a new data directory. It cannot vote until the leader promotes it."""

    level = "warning"
    words = "detected that {peer} has a new data directory"
    peer: str  # ID of the member
    recorded: str  # its incarnation in the configuration
    found: str  # its current incarnation


class StaleDataFound(CoreEvent, frozen=True, kw_only=True):
    """The disk is an old copy, or has lost synced entries. The node's vote counts only in a unanimous election."""

    level = "warning"
    words = "found that its disk lacks entry {acknowledged_index}, which it has acknowledged"
    last_log_index: int  # index of its last log entry
    acknowledged_index: int  # the last committed entry that another node saw it acknowledge


class SyncedEntriesLost(CoreEvent, frozen=True, kw_only=True):
    """The disk lost entries that this server had acknowledged. The node restarts with an empty data directory."""

    level = "warning"
    words = "found that its disk lost entries up to {acknowledged_index}"
    last_log_index: int  # index of its last log entry
    acknowledged_index: int  # the last entry that it had acknowledged to the leader


class CommittedEntryConflict(CoreEvent, frozen=True, kw_only=True):
    """The leader is missing an entry that this server has committed. The node stops to preserve its data."""

    level = "warning"
    words = "stopped, because the leader lacks its committed entry {index} (term {own_term})"
    index: int  # index of the entry
    own_term: int  # term of the committed entry; an upper bound if the entry is only in a snapshot
    leader_term: int  # term of the leader's entry


class ForeignCluster(CoreEvent, frozen=True, kw_only=True):
    """The server ignored a message from a node in a different cluster with the same name."""

    words = "ignored a message from {peer}, which belongs to a different cluster"
    peer: str  # ID of the sender
    own: str  # bootstrap ID of this node's cluster
    found: str  # bootstrap ID of the sender's cluster


class NodeStarted(NodeEvent, frozen=True, kw_only=True):
    """The node has loaded its data and is listening on its ports."""

    words = "started with {log}"
    version: str  # raft-zmq version
    cluster_id: str  # name of the cluster
    incarnation: str  # random ID of the data directory
    members: tuple[str, ...]  # node IDs in the latest configuration
    last_log_index: int  # index of its last log entry
    last_log_term: int  # term of that entry
    snapshot_index: int  # the last entry in the latest snapshot, or 0
    lost_bytes: int = -1  # unsynced bytes lost in an injected power failure before this start, otherwise omitted
    voted_for: str | None = None  # its stored vote in this term, "" if it has not voted
    implementation: str = ""  # built-in, or the file name of a custom Raft


class ClusterRecovered(NodeEvent, frozen=True, kw_only=True):
    """The node starts as the only voter of a cluster that was recovered from its data, or restored from a backup."""

    words = "started a new cluster from recovered data, at entry {index}"
    index: int  # the first entry of the new cluster


class NodeStopped(NodeEvent, frozen=True, kw_only=True):
    """The node stopped. A killed node does not write this line."""

    words = "stopped: {reason}"
    reason: str  # the signal or the error
    last_log_index: int = -1  # index of the last entry on its disk; -1 in older versions


class Checkpoint(NodeEvent, frozen=True, kw_only=True):
    """Base class of events that include the digest of all entries up to `index`."""

    index: int  # the last applied entry, or the last one in the snapshot
    entry_term: int  # its term
    digest: str  # hash of all entries up to it (16 hex digits); identical on all nodes at the same index


class Applied(Checkpoint, frozen=True, kw_only=True):
    """The state machine has applied all entries up to `index`.

    All nodes log it at the first and last entry of each term, at each power of two and up to seven indexes in between,
    and when writes pause. A node also logs it when it starts, and when it begins a snapshot.
    """

    words = "applied up to {index} (digest {digest:.6})"


class SnapshotTaken(Checkpoint, frozen=True, kw_only=True):
    """The node wrote a snapshot of its state, and can delete the log before it (§7)."""

    words = "wrote a snapshot of the entries up to {index}"
    total_bytes: int = 0  # file size
    seconds: float = 0.0  # time taken to write and sync it


class SnapshotInstalled(Checkpoint, frozen=True, kw_only=True):
    """The node replaced its state with a snapshot from the leader (Figure 13)."""

    words = "installed a snapshot of the entries up to {index}"
    total_bytes: int = 0  # file size


class WriteEvent(NodeEvent, frozen=True, kw_only=True):
    """Base class of the events that follow a sample of client writes."""

    level = "debug"
    index: int  # index of the entry
    entry_term: int  # its term
    command: str  # the operation, with the first 60 bytes of its key and value


class WriteAppended(WriteEvent, frozen=True, kw_only=True):
    """The node appended a client's write to its log and synced it (§5.3).

    Only the first 10 writes of each term, and the first 10 after each pause of 0.5 s, are logged.
    """

    words = "synced entry {index} (term {entry_term}): {command}"


class WriteCommitted(WriteEvent, frozen=True, kw_only=True):
    """The node's commit index has reached a write that it logged in `write_appended` (§5.3)."""

    words = "committed entry {index}: {command}"


class WriteApplied(WriteEvent, frozen=True, kw_only=True):
    """The node applied a write that it logged in `write_appended`. A retry of an earlier write changes nothing."""

    words = "applied entry {index}: {command}"


class FollowerLagging(NodeEvent, frozen=True, kw_only=True):
    """A follower lacks entries that were committed more than 5 s ago. Logged once, until it has caught up."""

    level = "warning"
    words = "found that {peer} lags by {backlog_entries} entries; bottleneck: {bottleneck}"
    peer: str  # ID of the follower
    backlog_entries: int  # committed entries that it lacks
    backlog_bytes: int  # estimated size of the log and snapshot that it needs
    bottleneck: str  # no_reply, disk_full, memory_full, install, apply, disk, link, leader_disk or leader_snapshot


class FollowerCaughtUp(NodeEvent, frozen=True, kw_only=True):
    """A follower no longer lags."""

    words = "found that {peer} has caught up"
    peer: str  # ID of the follower


class PeerEvent(NodeEvent, frozen=True, kw_only=True):
    """Base of the events about the connection to another member."""

    peer: str  # ID of the member
    address: str  # host:port


class PeerConnected(PeerEvent, frozen=True, kw_only=True):
    """The node connected to another member."""

    words = "connected to {peer}"


class PeerLost(PeerEvent, frozen=True, kw_only=True):
    """The connection to another member was lost. ZeroMQ reconnects automatically."""

    level = "warning"
    words = "lost the connection to {peer}"


class PeerUnresolved(NodeEvent, frozen=True, kw_only=True):
    """Another member's host name does not resolve. Logged at most every 30 s; normal while its pod is being created."""

    level = "warning"
    words = "cannot connect to {peer}: {reason}"
    peer: str  # ID of the member
    address: str  # host:port
    reason: str  # the host name and the resolver's error


class PeerRejected(NodeEvent, frozen=True, kw_only=True):
    """The node rejected a connection or messages on the peer port. Logged at most once a minute per kind."""

    level = "warning"
    words = "rejected a connection on the peer port: {reason}"
    peer: str  # ID of the sender, "" if unknown
    address: str  # IP address of the sender, "" if unknown
    reason: str  # why the node rejected it


class ClientRejected(NodeEvent, frozen=True, kw_only=True):
    """The node rejected a connection or requests on the client port. Logged at most once a minute per kind."""

    level = "warning"
    words = "rejected a client: {reason}"
    client: str  # name of the client, "" if unknown
    address: str  # IP address of the sender, "" if unknown
    reason: str  # why the node rejected it


class StorageRepaired(NodeEvent, frozen=True, kw_only=True):
    """The node repaired a file at startup. No synced data was lost."""

    level = "warning"
    words = "repaired {file}: {reason}"
    file: str  # name in the data directory
    offset: int  # byte offset of the repair
    bytes: int  # number of bytes truncated
    reason: str  # the problem


class FileDamaged(NodeEvent, frozen=True, kw_only=True):
    """A file of the running node is corrupt, unreadable or missing. The node replaces it from memory."""

    level = "warning"
    words = "found that {file} is damaged: {reason}"
    file: str  # name in the data directory
    reason: str  # the problem


class FileRepaired(NodeEvent, frozen=True, kw_only=True):
    """A damaged file was rewritten, or replaced by a snapshot."""

    words = "replaced the damaged file {file}"
    file: str  # name in the data directory


class SlowDisk(NodeEvent, frozen=True, kw_only=True):
    """A sync took longer than the slow_disk_s setting."""

    level = "warning"
    words = "has a slow disk: a sync took {sync_s} s"
    sync_s: float  # duration of the sync
    limit_s: float  # value of slow_disk_s


class DiskFull(NodeEvent, frozen=True, kw_only=True):
    """The next log segment does not fit on the disk. If the node is the leader, it rejects writes."""

    level = "warning"
    words = "has a full disk"
    free_bytes: int  # free space in the current log file


class DataDeleted(NodeEvent, frozen=True, kw_only=True):
    """The running node's data directory was deleted or moved, so its data exists only in memory.

    The node is not ready, and rejects writes if it is the leader. `raftctl status` suggests the next step.
    """

    level = "error"
    words = "lost its data directory, which was deleted"
    free_bytes: int  # free space in the current log file


class DiskUsable(NodeEvent, frozen=True, kw_only=True):
    """The disk has space for the log again."""

    words = "has free disk space again"
    free_bytes: int  # free space in the current log file


class DiskTransferStarted(NodeEvent, frozen=True, kw_only=True):
    """The leader started transferring leadership to a node with a healthier disk."""

    level = "warning"
    words = "is transferring leadership to {target}, because its disk is {disk}"
    target: str  # ID of the new leader
    disk: str  # state of the leader's disk: slow, full or deleted


class MemoryStateChanged(NodeEvent, frozen=True, kw_only=True):
    """The node's memory became full, or is no longer full."""

    level = "warning"
    words = "changed its memory state to {memory}"
    memory: str  # full (a leader accepts only deletes) or good (it accepts all writes)
    used_bytes: int  # memory in use, excluding file-backed pages
    limit_bytes: int  # cgroup memory limit


class FaultInjected(NodeEvent, frozen=True, kw_only=True):
    """A fault was injected for testing, for example with `raftctl fault`."""

    level = "warning"
    words = "has an injected fault: {kind}"
    kind: str  # partition, kill, slow_disk, …
    peers: tuple[str, ...]  # IDs of the affected peers; empty means all
    share: float  # fraction of messages affected, from 0 to 1
    seconds: float  # the delay
    duration_s: float = 0.0  # maximum duration of the fault
    direction: str = "both"  # messages that a partition blocks: from this node, to it, or both


class FaultEnded(NodeEvent, frozen=True, kw_only=True):
    """A network or disk fault was ended early, or expired while others continue.

    Versions before 0.8.0 log an early end as `fault_injected` with a `duration_s` of 0.001.
    """

    words = "ended an injected fault: {kind}"
    kind: str  # partition, slow_disk, …
    peers: tuple[str, ...]  # IDs of the peers that it no longer affects; empty means all


class FaultCleared(NodeEvent, frozen=True, kw_only=True):
    """All injected faults have been cleared."""

    words = "cleared all injected faults"
    messages: int = -1  # messages dropped, delayed or duplicated by network faults; -1 in older versions


class LogLinesDropped(NodeEvent, frozen=True, kw_only=True):
    """Lines were dropped here, because the node's standard output was not being read. Logged at every level."""

    level = "warning"
    words = "dropped {lines} log lines, because its output was not being read"
    lines: int  # number of missing lines


class Message(NodeEvent, frozen=True, kw_only=True):
    """Any other message. The level varies."""

    words = "{text}"
    text: str  # the message


@functools.cache
def name_of(event: type[Event]) -> str:
    """Return a line's `event` field, which is the class name in snake case."""
    return re.sub(r"(?<!^)(?=[A-Z])", "_", event.__name__).lower()


def ends_fault(kind: object, duration_s: object) -> bool:
    """Whether a request only ends a fault. A process that is killed for a moment is still killed."""
    return duration_s == AT_ONCE_S and kind in (*NETWORK_FAULTS, *DISK_FAULTS)


def event_name(line: Mapping[str, Any]) -> str:
    """The name of a log line's event. Nodes before 0.8.0 log the end of a fault like its beginning."""
    name = str(line.get("event"))
    if name == name_of(FaultInjected) and ends_fault(line.get("kind"), line.get("duration_s")):
        return name_of(FaultEnded)
    return name


def _events(base: type[Event]) -> Iterator[type[Event]]:
    for kind in base.__subclasses__():
        yield from _events(kind) if kind.__subclasses__() else (kind,)


EVENTS = {name_of(event): event for event in _events(Event)}
