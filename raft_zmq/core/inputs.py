"""The inputs of the core, passed to `step` one at a time.

The caller chooses the `ticket` of a request, and finds the result in `Ready` under the same ticket.
"""

import msgspec

from raft_zmq.core.membership import Member
from raft_zmq.core.messages import BootstrapId, Entry, MemoryLevel, PeerMessage, ProtocolVersion


class Input(msgspec.Struct, frozen=True):
    """Base of all inputs."""


class Tick(Input, frozen=True):
    """Time has passed."""


class Received(Input, frozen=True):
    """A message from another server. The transport has checked the sender's identity."""

    sender: str
    incarnation: str
    message: PeerMessage
    bootstrap_id: BootstrapId = ""  # identifies the sender's cluster; "" if it has none


class Propose(Input, frozen=True):
    """Append these commands to the log, in this order. Result: Ready.accepted or Ready.rejected."""

    ticket: int
    commands: list[bytes]
    uses_reserve: bool = False  # exempt from backpressure, so the caller must keep such commands few and small


class Read(Input, frozen=True):
    """Get the index that must be applied before a linearizable read (§8). Result: Ready.reads or Ready.rejected."""

    ticket: int


class Bootstrap(Input, frozen=True):
    """Create a cluster of the initial members (bootstrap.py). Result: Ready.accepted (entry 1) or Ready.rejected."""

    ticket: int
    bootstrap_id: BootstrapId
    protocol_version: ProtocolVersion = 1


class RaiseProtocolVersion(Input, frozen=True):
    """All members support this version of the protocol, so the leader writes it to the configuration."""

    protocol_version: ProtocolVersion


class ChangeMembership(Input, frozen=True):
    """Replace all voters and learners (§6). Result: Ready.accepted or Ready.rejected.

    One change may add, remove, promote and demote several servers. With an empty incarnation, a member keeps its
    recorded incarnation or gets its current one. A new voter must first be a learner that has caught up.
    """

    ticket: int
    voters: tuple[Member, ...]
    learners: tuple[Member, ...]


class TransferLeadership(Input, frozen=True):
    """Transfer leadership to `target`, or to the most up-to-date voter if it is "" (thesis 3.10).

    Result: Ready.transfers, after the transfer has succeeded or failed, or Ready.rejected.
    """

    ticket: int
    target: str


class SnapshotWritten(Input, frozen=True):
    """The caller has synced a snapshot of the state at (index, term). The log before it can be compacted (§7)."""

    index: int
    term: int
    log_bytes: int  # size of the log on disk before compaction
    snapshot_bytes: int = 0  # size of the snapshot


class LogKept(Input, frozen=True):
    """The caller keeps the log from this entry on, even after a compaction, and serves `Ready.log_reads` from it.

    `Follower.needs_from` says what is worth keeping. 0: the caller keeps no compacted entries.
    """

    first_index: int


class EntriesRead(Input, frozen=True):
    """The next entries of a LogRead, as many as fit in one message."""

    node_id: str
    entries: tuple[Entry, ...]


class SnapshotStored(Input, frozen=True):
    """The received snapshot is checked and synced, so SnapshotInstalled will follow. Applied entries can be freed."""


class SnapshotInstalled(Input, frozen=True):
    """The caller has synced a received snapshot and restored the state machine from it.

    After the last chunk, the server applies nothing and starts no election until this or SnapshotFailed is stepped.
    """

    last_index: int


class SnapshotFailed(Input, frozen=True):
    """The received snapshot file is corrupt. The leader must send it again from the start."""

    last_index: int


class DiskReadsPaused(Input, frozen=True):
    """The caller is busy reading: ask for no chunks or compacted entries before `until_s`.

    `unsent` has the offset of the first chunk in the last Ready that it has not sent, by follower.
    """

    until_s: float
    unsent: dict[str, int]


class SnapshotGone(Input, frozen=True):
    """The snapshot being sent to this follower was replaced by a newer one. Restart with the newer one."""

    node_id: str


class DiskChanged(Input, frozen=True):
    """The server's own disk became full, or has space again."""

    full: bool


class MemoryChanged(Input, frozen=True):
    """The server's memory level or limit has changed. `window_bytes` is as in AppendReply."""

    level: MemoryLevel
    window_bytes: int = 0


class SetFirstCommand(Input, frozen=True):
    """If the server becomes leader, start the term with this command instead of a no-op (§8).

    That applies only if the members use at least this protocol version. The command also follows the switch to it.
    """

    command: bytes
    protocol_version: int


class BacklogChanged(Input, frozen=True):
    """The caller is still applying committed entries, and has reached `applied_index`; 0 if it has none left.

    `full`: it is so far behind its leader that it wants no more entries.
    """

    applied_index: int
    full: bool


class ReportUnreachable(Input, frozen=True):
    """The transport lost the connection to this server, so messages may be lost."""

    node_id: str


# Unlike their base class, a union lets mypy check that a dispatch handles every input.
CoreInput = (
    Tick
    | Received
    | Propose
    | Read
    | Bootstrap
    | RaiseProtocolVersion
    | SetFirstCommand
    | ChangeMembership
    | TransferLeadership
    | SnapshotWritten
    | LogKept
    | EntriesRead
    | SnapshotStored
    | SnapshotInstalled
    | SnapshotFailed
    | DiskReadsPaused
    | SnapshotGone
    | DiskChanged
    | MemoryChanged
    | BacklogChanged
    | ReportUnreachable
)
