"""The interface of a Raft implementation, as the node and the simulator use it.

`raft_zmq.core.raft.Raft` implements it. The docstring of the package `raft_zmq.core` gives the order of the calls.
"""

import enum
from collections.abc import Callable, Sequence
from typing import Protocol

import msgspec

from raft_zmq.core.config import Config
from raft_zmq.core.followers import Follower
from raft_zmq.core.inputs import CoreInput
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry
from raft_zmq.core.ready import Ready
from raft_zmq.core.stored import Stored


class Role(enum.Enum):
    """The role of a server in its current term (§5.1, thesis 9.6)."""

    FOLLOWER = "follower"
    PRE_CANDIDATE = "pre_candidate"
    CANDIDATE = "candidate"
    LEADER = "leader"


class Status(msgspec.Struct, frozen=True, kw_only=True):
    """A server's state when `status` was called. Fields with defaults are optional for an implementation."""

    role: Role
    term: int
    voted_for: str = ""
    leader_id: str = ""  # "" while unknown
    membership: Membership  # the newest configuration in the log, committed or not (§6)
    bootstrap_id: str = ""  # identifies the log's cluster; "" while there is no log
    without_data: tuple[str, ...] = ()  # the other initial members that have reported an empty disk to a new server
    commit_index: int
    leader_commit_index: int = 0  # the leader's last reported commit index; this server may not have all entries yet
    leader_applied: int = 0  # as in AppendEntries
    last_applied: int
    transferring: bool = False  # whether this leader is transferring its leadership
    stale_data: bool = False  # it lacks committed entries that it has acknowledged, and has no leader
    followers: tuple[Follower, ...] = ()  # on a leader; includes removed servers that do not know of their removal yet


class LogView(Protocol):
    """Read-only view of a server's log. A snapshot covers the entries before the first one (§7)."""

    @property
    def first_index(self) -> int:
        """The first entry that the log still holds."""

    @property
    def last_index(self) -> int:
        """The last entry, or the snapshot's last entry if the log is empty."""

    @property
    def last_term(self) -> int:
        """The term of the last entry."""

    @property
    def snapshot_index(self) -> int:
        """The last entry in the newest snapshot."""

    @property
    def stable_index(self) -> int:
        """The last entry that was synced before a call of `advance`."""

    def term_at(self, index: int) -> int | None:
        """The term of an entry, or of the one before the first. None if the log does not contain it."""

    def entries(self, first: int, last: int) -> Sequence[Entry]:
        """The entries from `first` to `last`, inclusive."""


class RaftCore(Protocol):
    """One server without I/O. The caller passes the time to `step`, and does the work that `ready` returns."""

    @property
    def log(self) -> LogView:
        """The log in memory."""

    def step(self, now_s: float, item: CoreInput) -> None:
        """Process one message, command or tick."""

    def has_ready(self) -> bool:
        """Whether `ready` would return any work. False between `ready` and `advance`."""

    def ready(self) -> Ready:
        """The work that the caller must do now: send, write, sync, apply and respond."""

    def advance(self, sync_s: float = 0.0) -> None:
        """Confirm that the work of the last Ready is done. `sync_s` is the duration of its sync."""

    def wake_at_s(self) -> float:
        """The time by which the caller must step a Tick."""

    def membership_at(self, index: int) -> Membership:
        """The configuration at an applied index, for a snapshot."""

    def status(self) -> Status:
        """The current state of the server."""


Uniform = Callable[[float, float], float]  # a random number between two values

RaftFactory = Callable[[Config, Stored, Uniform, float], RaftCore]
"""Starts a server from its settings and its disk: `raft_zmq.core.raft.Raft`, or another implementation.

Arguments: config, stored, uniform, now_s.
"""
