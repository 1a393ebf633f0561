"""A student's own Raft: its interface, the lessons that grade it, and the safety tests that run before it is deployed.
Courses and the grades of a whole class belong in `classroom`.

This module has the messages that your class exchanges, and the node methods that it can call.

In the paper, a candidate or leader makes an RPC and gets back a result. Here, the request and the reply are separate
messages. The node supplies the sender, which the paper calls candidateId or leaderId.
"""

from typing import Annotated, Protocol

import msgspec

NUMBER_MAX = 2**63 - 1  # the largest term or index that the nodes can exchange
Natural = Annotated[int, msgspec.Meta(ge=0, le=NUMBER_MAX)]


class Configuration(msgspec.Struct, frozen=True, tag=True):
    """A command that changes the cluster membership (§6). Used in lesson 7."""

    members: tuple[str, ...]  # names of all members
    data: bytes  # the members' addresses, for the node's use only


class Entry(msgspec.Struct, frozen=True):
    """A log entry (§5.3). An entry with an empty command is a no-op."""

    index: int  # the first entry has index 1
    term: int
    command: bytes | Configuration = b""


class RequestVote(msgspec.Struct, frozen=True, tag=True):
    """Sent by a candidate to gather votes (§5.2)."""

    term: Natural
    last_log_index: Natural
    last_log_term: Natural


class VoteReply(msgspec.Struct, frozen=True, tag=True):
    """The reply to RequestVote."""

    term: Natural
    vote_granted: bool


class AppendEntries(msgspec.Struct, frozen=True, tag=True):
    """Sent by the leader to replicate entries (§5.3), or with no entries as a heartbeat (§5.2)."""

    term: Natural
    prev_log_index: Natural
    prev_log_term: Natural
    entries: tuple[Entry, ...]
    leader_commit: Natural
    round: Natural = 0  # for lesson 5; the reply echoes it, unless the request is from an older term


class AppendReply(msgspec.Struct, frozen=True, tag=True):
    """The reply to AppendEntries."""

    term: Natural
    success: bool
    match_index: Natural = 0  # the logs match up to here; on rejection, they may match up to here (§5.3)
    round: Natural = 0


Message = RequestVote | VoteReply | AppendEntries | AppendReply


class Node(Protocol):
    """The node methods that your class can call."""

    def send(self, to: str, message: Message) -> None:
        """Send a message. It may be lost, delayed or duplicated."""

    def set_timer(self, seconds: float) -> None:
        """Call `on_timer` after this delay. There is only one timer, so each call resets it."""

    def random(self, low: float, high: float) -> float:
        """Return a random number between `low` and `high`. Use no other source, so that runs are reproducible."""

    def save(self) -> None:
        """Persist `current_term`, `voted_for` and `log`. Required from lesson 3 on."""

    def answer_read(self, read: int) -> None:
        """Respond to a read once the state machine has applied the entries up to `commit_index`. See lesson 5."""

    def snapshot(self, to: str) -> None:
        """Send the latest snapshot to a follower. Call this again on every heartbeat until the follower has it."""


class LearnerRaft(Protocol):
    """The interface that your class implements. The names follow Figure 2."""

    peers: list[str]  # the other members of the cluster
    role: str  # follower, candidate or leader
    current_term: int
    voted_for: str | None
    log: list[Entry]  # log[0] is a sentinel; real entries start at log[1]
    commit_index: int

    def __init__(
        self, me: str, peers: list[str], node: Node, current_term: int, voted_for: str | None, log: list[Entry]
    ) -> None:
        """Initialize from the persisted state."""

    def on_timer(self) -> None:
        """Called when the timer set by `node.set_timer` expires."""

    def on_message(self, sender: str, message: Message) -> None:
        """Called when a message arrives from another server."""

    def on_command(self, command: bytes | Configuration) -> bool:
        """Called when a client submits a command. Return False if this server is not the leader.

        In lesson 7, also return False for a membership change that is not safe yet.
        """
