"""Entries, and the messages that servers send each other (Figure 2, Figure 13, thesis 3.10, 4 and 9.6).

Every message contains the sender's `term`. The transport adds the sender's node id and incarnation. Messages are
encoded as arrays. A new field must be added at the end and needs a default, so that older nodes can ignore it.
"""

import enum
from collections.abc import Iterable
from itertools import groupby
from operator import attrgetter
from typing import Annotated

import msgspec

NodeId = Annotated[str, msgspec.Meta(min_length=1, max_length=253)]  # a server's name, as in "raft-0"
Incarnation = Annotated[str, msgspec.Meta(max_length=32)]  # random id of a data directory; "" if not known yet
BootstrapId = Annotated[str, msgspec.Meta(max_length=32)]  # random id of a cluster
ProtocolVersion = Annotated[int, msgspec.Meta(ge=0, le=2**31 - 1)]
Term = Annotated[int, msgspec.Meta(ge=0, le=2**63 - 1)]
Index = Annotated[int, msgspec.Meta(ge=0, le=2**63 - 1)]  # the first entry has index 1; 0 is before the first entry
SyncMs = Annotated[int, msgspec.Meta(ge=0, le=2**31 - 1)]  # how long the sender's syncs block it
Token = Annotated[int, msgspec.Meta(ge=0, le=2**63 - 1)]  # read round number; 0 if there is none

ENTRY_BYTES = 32  # maximum size of an entry in a message, without its data


class EntryKind(enum.IntEnum):
    """The content of an entry's `data`."""

    NOOP = 0  # empty: the first entry of a leader's term (§8)
    COMMAND = 1  # a command for the state machine, which the core does not decode
    CONFIGURATION = 2  # an encoded `membership.Membership` (§6)


class MemoryLevel(enum.IntEnum):
    """How close a server is to its memory limit (backpressure.py)."""

    GOOD = 0
    FULL = 1  # its data must not grow, but it stores entries that the leader has accepted
    EXHAUSTED = 2  # it accepts entries only if a majority needs it, as with a full disk


class Entry(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """One entry of the log (§5.3)."""

    index: Index
    term: Term
    kind: EntryKind
    data: bytes


_data_of = attrgetter("data")


def term_starts(entries: Iterable[Entry]) -> tuple[tuple[int, int], ...]:
    """The (index, term) of the first entry of each term."""
    return tuple((next(of_term).index, term) for term, of_term in groupby(entries, attrgetter("term")))


def data_bytes(entries: Iterable[Entry]) -> int:
    """The total size of the data in these entries."""
    return sum(map(len, map(_data_of, entries)))


class Acknowledged(msgspec.Struct, frozen=True, array_like=True, gc=False, order=True):
    """The last committed entry that a data directory is known to have acknowledged (witness.py)."""

    incarnation: Incarnation
    term: Term
    index: Index

    @property
    def position(self) -> tuple[int, int]:
        """The entry as logs are compared (§5.4.1)."""
        return self.term, self.index


class HardState(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The persistent state of Figure 2 without the log. It is synced before any message that depends on it.

    `commit_index` and `acknowledged` may be out of date. After a restart, the server can apply entries up to
    `commit_index` without a leader.
    """

    current_term: Term = 0
    voted_for: str = ""  # "" if the server has not voted in this term
    commit_index: Index = 0
    acknowledged: tuple[Acknowledged, ...] = ()


class Message(msgspec.Struct, frozen=True, array_like=True, tag=True, kw_only=True):
    """Base of all messages. The class name is the tag."""

    term: Term


class Hello(Message, frozen=True, kw_only=True):
    """From a server with an empty disk to the initial members, repeated until a leader sends entries.

    A server that has a log replies with `has_data`, which prevents the creation of a second cluster.
    """

    has_data: bool


class JoinRequest(Message, frozen=True, kw_only=True):
    """From a new server to the initial members: a request to add it as a learner. They forward it to the leader."""

    node_id: NodeId
    peer_address: str
    client_address: str
    incarnation: Incarnation


class VoteRequest(Message, frozen=True, kw_only=True):
    """From a candidate to all voters (Figure 2, RequestVote). Reply: VoteReply.

    `pre_vote`: the request changes no state, and the term is the one that the candidate would start (thesis 9.6).
    `transfer`: the old leader requested this election, so voters do not ignore the request (thesis 3.10, 4.2.3).
    """

    last_log_index: Index
    last_log_term: Term
    pre_vote: bool
    transfer: bool
    acknowledged: tuple[Acknowledged, ...] = ()


class VoteReply(Message, frozen=True, kw_only=True):
    """From a voter to the candidate. A granted pre-vote carries the request's term; other replies, the voter's."""

    granted: bool
    pre_vote: bool
    acknowledged: tuple[Acknowledged, ...] = ()
    last_entry: tuple[Term, Index] | None = None  # of the voter's log; None if the voter does not say


class AppendEntries(Message, frozen=True, kw_only=True):
    """From the leader to a follower: append `entries` after the entry (prev_log_index, prev_log_term) (Figure 2, §5.3).

    Reply: AppendReply. A heartbeat has no entries. `read_token` is the newest read round. The reply echoes it, which
    confirms leadership for this round and all earlier ones (§8, thesis 6.4).
    """

    prev_log_index: Index
    prev_log_term: Term
    entries: tuple[Entry, ...]
    leader_commit: Index  # may be higher than the last entry in the message
    read_token: Token
    sync_ms: SyncMs = 0
    leader_applied: Index = 0  # while the leader is still applying committed entries, the last one that it has applied
    acknowledged: tuple[Acknowledged, ...] = ()
    unanimous_term: Term = 0  # equals `term` if all voters elected this leader, so stale disks may catch up (rule 41)


class AppendReply(Message, frozen=True, kw_only=True):
    """From a follower to the leader, sent after the sync.

    If `ok`, the logs match up to `match_index`. Otherwise they differ at `prev_log_index`, and match at (hint_index,
    hint_term) or earlier (§5.3). `read_token` echoes the request's. `disk_full`: the follower has no space for more
    entries. `installing`: it is restoring its state from a snapshot, and accepts no entries until that is done.
    """

    ok: bool
    match_index: Index = 0
    prev_log_index: Index = 0
    hint_index: Index = 0
    hint_term: Term = 0
    read_token: Token = 0
    disk_full: bool = False
    sync_ms: SyncMs = 0
    memory: MemoryLevel = MemoryLevel.GOOD
    installing: bool = False
    window_bytes: Index = 0  # the most unacknowledged data that its memory limit allows; 0 if it has no limit
    backlog_full: bool = False  # it has to apply its entries before it gets more


class MatchCheck(Message, frozen=True, kw_only=True):
    """From the leader to a follower that rejected entries, although it had acknowledged the previous ones.

    Either the rejection was delayed, or the follower's disk lost synced entries (rule 34). The follower checks this.
    """

    match_index: Index


class InstallSnapshot(Message, frozen=True, kw_only=True):
    """From the leader to a follower that needs compacted entries: one chunk of the snapshot (Figure 13).

    The node adds `data`, `done` and `total_bytes`, the size of the file. `membership` is the encoded configuration at
    `last_index`. Reply: SnapshotReply. To the last chunk, the follower first replies as to a heartbeat.
    """

    last_index: Index
    last_term: Term
    membership: bytes
    offset: Annotated[int, msgspec.Meta(ge=0)]
    total_bytes: Annotated[int, msgspec.Meta(ge=0)] = 0
    data: bytes = b""
    done: bool = False
    read_token: Token = 0


class SnapshotReply(Message, frozen=True, kw_only=True):
    """From a follower to the leader: the offset of the next chunk, so that an interrupted transfer can resume.

    `installed`: the follower now has all entries up to last_index.
    """

    last_index: Index
    last_term: Term
    next_offset: Annotated[int, msgspec.Meta(ge=0)] = 0
    installed: bool
    read_token: Token = 0


class TimeoutNow(Message, frozen=True, kw_only=True):
    """From the leader to the target of a leadership transfer: start an election now (thesis 3.10)."""


PeerMessage = (
    Hello
    | JoinRequest
    | VoteRequest
    | VoteReply
    | AppendEntries
    | AppendReply
    | MatchCheck
    | InstallSnapshot
    | SnapshotReply
    | TimeoutNow
)
