"""The log events of nodes: their names, fields and sentences (docs/log-events.md).

The class name in snake case is the `event` of a line. The docstring and the comments after the fields are the
descriptions in docs/log-events.md. `words` is the sentence about the event, after the name of the node. `entry_term` is
the term of the entry at `index`.

Fields with a default are missing in some logs: in those of older versions, or of simulated nodes.
"""

import functools
import re
from collections.abc import Iterator
from typing import ClassVar, Literal

import msgspec

Level = Literal["debug", "info", "warning", "error"]


class Event(msgspec.Struct, frozen=True, kw_only=True):
    """Base of all events. The log adds `ts`, `level`, `event`, `node` and `term` to each line."""

    level: ClassVar[Level] = "info"
    words: ClassVar[str] = ""


class CoreEvent(Event, frozen=True, kw_only=True):
    """Base of the events of the core. The lines of a node are in the order in which these happened."""

    term: int  # the server's current term


class NodeEvent(Event, frozen=True, kw_only=True):
    """Base of the events of the node around the core. The `term` of a line is the latest one on disk."""


class BecameFollower(CoreEvent, frozen=True, kw_only=True):
    """The server became a follower (§5.1)."""

    words = "became follower in term {term}"
    leader_id: str  # the leader of this term, "" if unknown


class BecamePreCandidate(CoreEvent, frozen=True, kw_only=True):
    """The election timeout expired. The server asks for pre-votes, without starting a new term (thesis 9.6)."""

    words = "asks for pre-votes: it has not heard from a leader"
    last_log_index: int  # index of the last entry of its log
    last_log_term: int  # term of that entry


class BecameCandidate(CoreEvent, frozen=True, kw_only=True):
    """The server started a new term and asks for votes (§5.2)."""

    words = "became candidate of term {term} and voted for itself, with {log}"
    last_log_index: int  # index of the last entry of its log
    last_log_term: int  # term of that entry
    transfer: bool  # whether the old leader requested this election to transfer its leadership (thesis 3.10)


class BecameLeader(CoreEvent, frozen=True, kw_only=True):
    """The server won the election of this term (§5.2)."""

    words = "became leader of term {term} with the votes of {votes}"
    last_log_index: int  # index of the last entry of its log
    last_log_term: int  # term of that entry
    commit_index: int  # the last entry that it knows to be committed
    votes: tuple[str, ...]  # node ids of the servers that voted for it, including itself


class LeaderElected(CoreEvent, frozen=True, kw_only=True):
    """The server received a message from the leader of this term, or became the leader."""

    words = "recognized {leader_id} as the leader of term {term}"
    leader_id: str  # the leader of this term


class SteppedDown(CoreEvent, frozen=True, kw_only=True):
    """The leader became a follower. `term` is the term in which it was the leader."""

    level = "warning"
    words = "stepped down as leader of term {term}: {reason}"
    reason: str  # higher_term, no_quorum, removed, transferred; in your own Raft also another_leader
    last_log_index: int  # index of the last entry of its log


class VoteGranted(CoreEvent, frozen=True, kw_only=True):
    """The server voted for another server (§5.2)."""

    words = "voted for {candidate_id} in term {term}"
    candidate_id: str  # node id of the candidate


class LogTruncated(CoreEvent, frozen=True, kw_only=True):
    """A follower removed entries that conflict with the leader's log (§5.3)."""

    words = "deleted entries {first_index} to {last_index}, which conflict with the leader's log"
    first_index: int  # the first entry removed
    last_index: int  # the last entry removed
    commit_index: int  # the last entry that it knows to be committed; always below first_index


class MembershipChanged(CoreEvent, frozen=True, kw_only=True):
    """The server uses another configuration (§6), because it appended or removed an entry with a configuration."""

    words = "uses the configuration of entry {index}: voters {voters}"
    index: int  # the entry that holds the configuration; 0 for the initial one
    voters: tuple[str, ...]  # node ids of the voters
    outgoing: tuple[str, ...]  # node ids of the old voters during a change of voters, otherwise empty
    learners: tuple[str, ...]  # node ids of the members that receive the log but have no vote


class SnapshotSendStarted(CoreEvent, frozen=True, kw_only=True):
    """The leader sends a snapshot, because the follower needs entries that the leader has compacted (§7)."""

    words = "sends the snapshot of entry {index} to {to}"
    to: str  # node id of the follower
    index: int  # the last entry in the snapshot


class SnapshotSent(CoreEvent, frozen=True, kw_only=True):
    """A follower has installed the snapshot that this leader sent (Figure 13)."""

    words = "finished sending the snapshot of entry {index} to {to}"
    to: str  # node id of the follower
    index: int  # the last entry in the snapshot


class TransferStarted(CoreEvent, frozen=True, kw_only=True):
    """The leader transfers its leadership. It rejects writes until the transfer succeeds or times out."""

    words = "transfers its leadership to {target}"
    target: str  # node id of the new leader


class PeerReincarnated(CoreEvent, frozen=True, kw_only=True):
    """A member returned with a new data directory. It has no vote until the leader promotes it."""

    level = "warning"
    words = "found {peer} with a new data directory"
    peer: str  # node id
    recorded: str  # its incarnation in the configuration
    found: str  # its current incarnation


class SyncedEntriesLost(CoreEvent, frozen=True, kw_only=True):
    """The disk lost entries that this server had acknowledged. The node restarts with an empty data directory."""

    level = "warning"
    words = "found that its disk lost entries up to {acknowledged_index}"
    last_log_index: int  # index of the last entry of its log
    acknowledged_index: int  # the last entry that it had acknowledged to the leader


class CommittedEntryConflict(CoreEvent, frozen=True, kw_only=True):
    """The leader lacks a committed entry of this server. The node stops, so that its data is not lost too."""

    level = "warning"
    words = "stopped, because the leader lacks its committed entry {index} (term {own_term})"
    index: int  # index of the entry
    own_term: int  # term of the committed entry
    leader_term: int  # term of the leader's entry


class ForeignCluster(CoreEvent, frozen=True, kw_only=True):
    """The server ignored a message from a node of another cluster with the same name."""

    words = "ignored a message from {peer}, a node of another cluster"
    peer: str  # node id of the sender
    own: str  # bootstrap id of this node's cluster
    found: str  # bootstrap id of the sender's cluster


class NodeStarted(NodeEvent, frozen=True, kw_only=True):
    """The node has read its data and listens on its ports."""

    words = "started with {log}"
    version: str  # of raft-zmq
    cluster_id: str  # name of the cluster
    incarnation: str  # random ID of the data directory
    members: tuple[str, ...]  # node ids in the newest configuration
    last_log_index: int  # index of the last entry of its log
    last_log_term: int  # term of that entry
    snapshot_index: int  # the last entry in the newest snapshot, 0 without one
    lost_bytes: int = -1  # unsynced data that an injected power failure took before this start; -1 without one


class NodeStopped(NodeEvent, frozen=True, kw_only=True):
    """The node stopped. A killed node does not write this line."""

    words = "stopped: {reason}"
    reason: str  # the signal or the error


class Checkpoint(NodeEvent, frozen=True, kw_only=True):
    """Base of the events that have the digest of all entries up to `index`."""

    index: int  # the last applied entry, or the last one in the snapshot
    entry_term: int  # its term
    digest: str  # hash of all entries up to it, 16 hex digits; all nodes have the same digest at the same index


class Applied(Checkpoint, frozen=True, kw_only=True):
    """The state machine has applied an entry whose index is a power of two, or the last entry of a snapshot."""

    words = "applied entry {index}"


class SnapshotTaken(Checkpoint, frozen=True, kw_only=True):
    """The node wrote a snapshot of its state, and can delete the log before it (§7)."""

    words = "wrote a snapshot of the entries up to {index}"
    total_bytes: int = 0  # size of its file
    seconds: float = 0.0  # from the start to the sync


class SnapshotInstalled(Checkpoint, frozen=True, kw_only=True):
    """The node replaced its state with a snapshot from the leader (Figure 13)."""

    words = "installed a snapshot of the entries up to {index}"
    total_bytes: int = 0  # size of its file


class PeerEvent(NodeEvent, frozen=True, kw_only=True):
    """Base of the events about the connection to another member."""

    peer: str  # node id
    address: str  # host:port


class PeerConnected(PeerEvent, frozen=True, kw_only=True):
    """The node is connected to another member."""

    words = "connected to {peer}"


class PeerLost(PeerEvent, frozen=True, kw_only=True):
    """The connection to another member was lost. ZeroMQ reconnects."""

    level = "warning"
    words = "lost the connection to {peer}"


class PeerRejected(NodeEvent, frozen=True, kw_only=True):
    """The node rejected a connection or messages on the port for nodes. One line a minute for each kind."""

    level = "warning"
    words = "rejected a connection on the peer port: {reason}"
    peer: str  # node id of the sender, "" if unknown
    address: str  # IP address of the sender, "" if unknown
    reason: str  # why the node rejected it


class ClientRejected(NodeEvent, frozen=True, kw_only=True):
    """The node rejected a connection or requests on the port for clients. One line a minute for each kind."""

    level = "warning"
    words = "rejected a client: {reason}"
    client: str  # name of the client, "" if unknown
    address: str  # IP address of the sender, "" if unknown
    reason: str  # why the node rejected it


class StorageRepaired(NodeEvent, frozen=True, kw_only=True):
    """The node repaired a file when it started. No synced data is lost."""

    level = "warning"
    words = "repaired {file}: {reason}"
    file: str  # name in the data directory
    offset: int  # position of the repair in bytes
    bytes: int  # number of bytes cut
    reason: str  # the problem


class SlowDisk(NodeEvent, frozen=True, kw_only=True):
    """A sync took longer than the setting slow_disk_s."""

    level = "warning"
    words = "has a slow disk: a sync took {sync_s} s"
    sync_s: float  # duration of the sync
    limit_s: float  # the setting


class DiskFull(NodeEvent, frozen=True, kw_only=True):
    """The disk has no space for the log's next segment. As leader the node rejects writes."""

    level = "warning"
    words = "has a full disk"
    free_bytes: int  # free space in the current log file


class DataDeleted(NodeEvent, frozen=True, kw_only=True):
    """The data directory of the running node was deleted or moved, so the data is only in memory.

    The node is not ready, and as leader it rejects writes. `raftctl status` names the next step.
    """

    level = "error"
    words = "has lost its data directory, which was deleted"
    free_bytes: int  # free space in the current log file


class DiskUsable(NodeEvent, frozen=True, kw_only=True):
    """The disk has space for the log again."""

    words = "has disk space again"
    free_bytes: int  # free space in the current log file


class DiskTransferStarted(NodeEvent, frozen=True, kw_only=True):
    """The leader transfers its leadership to a node with a better disk."""

    level = "warning"
    words = "transfers its leadership to {target}, because its disk is {disk}"
    target: str  # node id
    disk: str  # the problem of the leader's disk: slow, full or deleted


class MemoryStateChanged(NodeEvent, frozen=True, kw_only=True):
    """The node's memory became full, or there is space again."""

    level = "warning"
    words = "has a new state of its memory: {memory}"
    memory: str  # full: as leader the node accepts only deletes; good: it accepts all writes
    used_bytes: int  # memory in use, without the pages of files
    limit_bytes: int  # limit of the control group


class FaultInjected(NodeEvent, frozen=True, kw_only=True):
    """A fault was injected for a test, for example with `raftctl fault`."""

    level = "warning"
    words = "has an injected fault: {kind}"
    kind: str  # partition, kill, slow_disk, …
    peers: tuple[str, ...]  # node ids of the affected peers; empty: all
    share: float  # of messages, 0 to 1
    seconds: float  # the delay
    duration_s: float = 0.0  # maximum duration of the fault


class FaultCleared(NodeEvent, frozen=True, kw_only=True):
    """All injected faults have ended."""

    words = "has no injected fault any more"
    messages: int = -1  # that the faults of the network lost, delayed or sent twice; -1 in older versions


class LogLinesDropped(NodeEvent, frozen=True, kw_only=True):
    """Lines are missing here, because the node's standard output was not read. Written at every log level."""

    level = "warning"
    words = "dropped {lines} log lines, because its output was not read"
    lines: int  # number of missing lines


class Message(NodeEvent, frozen=True, kw_only=True):
    """Any other message. The level differs."""

    words = "{text}"
    text: str  # the message


@functools.cache
def name_of(event: type[Event]) -> str:
    """Return the field `event` of a line: the name of the class in snake case."""
    return re.sub(r"(?<!^)(?=[A-Z])", "_", event.__name__).lower()


def _events(base: type[Event]) -> Iterator[type[Event]]:
    for kind in base.__subclasses__():
        yield from _events(kind) if kind.__subclasses__() else (kind,)


EVENTS = {name_of(event): event for event in _events(Event)}
