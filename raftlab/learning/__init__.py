"""Write your own Raft: what your class sends, receives and may call.

In the paper, a candidate or a leader calls a remote procedure and gets its result. Here, the request and its reply are
two messages. The node adds the sender, which the paper calls candidateId and leaderId.
"""

from typing import Annotated, Protocol

import msgspec

Natural = Annotated[int, msgspec.Meta(ge=0)]


class Configuration(msgspec.Struct, frozen=True, tag=True):
    """A command that changes the members of the cluster (§6). Lesson 7 uses it."""

    members: tuple[str, ...]  # names of all members
    data: bytes  # for the node: their addresses


class Entry(msgspec.Struct, frozen=True):
    """One entry of the log (§5.3). An entry with an empty command changes nothing."""

    index: int  # the first entry has index 1
    term: int
    command: bytes | Configuration = b""


class RequestVote(msgspec.Struct, frozen=True, tag=True):
    """From a candidate to the other servers (§5.2)."""

    term: Natural
    last_log_index: Natural
    last_log_term: Natural


class VoteReply(msgspec.Struct, frozen=True, tag=True):
    """The result of RequestVote."""

    term: Natural
    vote_granted: bool


class AppendEntries(msgspec.Struct, frozen=True, tag=True):
    """From the leader to a follower (§5.3). Without entries, it is a heartbeat (§5.2)."""

    term: Natural
    prev_log_index: Natural
    prev_log_term: Natural
    entries: tuple[Entry, ...]
    leader_commit: Natural
    round: Natural = 0  # the reply repeats it; lesson 5 uses it


class AppendReply(msgspec.Struct, frozen=True, tag=True):
    """The result of AppendEntries."""

    term: Natural
    success: bool
    match_index: Natural = 0  # success: the logs are equal up to here; otherwise: they may be equal up to here (§5.3)
    round: Natural = 0


Message = RequestVote | VoteReply | AppendEntries | AppendReply


class Node(Protocol):
    """What the node does for your class."""

    def send(self, to: str, message: Message) -> None:
        """Send a message. It may be lost, late or repeated."""

    def set_timer(self, seconds: float) -> None:
        """Call `on_timer` after this time. There is one timer: each call replaces the time of the last one."""

    def random(self, low: float, high: float) -> float:
        """A random number between `low` and `high`. Use no other source, so that a run can be repeated."""

    def save(self) -> None:
        """Write `current_term`, `voted_for` and `log` to the disk. Lesson 3 needs it."""

    def answer_read(self, read: int) -> None:
        """Respond to a read after the state machine has applied the entries up to `commit_index`. See lesson 5."""

    def snapshot(self, to: str) -> None:
        """Send the newest snapshot to a follower. Call it again at each heartbeat, until the follower has it."""


class LearnerRaft(Protocol):
    """What the node reads and calls. The names are those of Figure 2."""

    peers: list[str]  # the other members of the cluster
    role: str  # follower, candidate or leader
    current_term: int
    voted_for: str | None
    log: list[Entry]  # log[0] is the entry before the first one
    commit_index: int

    def __init__(
        self, me: str, peers: list[str], node: Node, current_term: int, voted_for: str | None, log: list[Entry]
    ) -> None:
        """Start with the state on the disk."""

    def on_timer(self) -> None:
        """The timer of `node.set_timer` has expired."""

    def on_message(self, sender: str, message: Message) -> None:
        """A message has arrived."""

    def on_command(self, command: bytes | Configuration) -> bool:
        """A client sends a command. Returns False if this server is not the leader."""
