"""The facts about a cluster at one moment: who runs, who counts toward a majority, and who reaches whom."""

from collections.abc import Collection, Iterable
from typing import Any

import msgspec

from raft_zmq.core.interface import Role
from raft_zmq.core.membership import Membership
from raftlab.simulation.core.invariants import LogView
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World


class Sentence(msgspec.Struct, frozen=True, array_like=True):
    """A sentence: its key in raftlab/browser/page/english.js, and the values for its placeholders."""

    name: str
    parts: dict[str, Any] = {}


Sentences = tuple[Sentence, ...]


class Tally(msgspec.Struct, frozen=True):
    """How many of `count` voters were found."""

    found: int
    count: int

    @property
    def majority(self) -> int:
        return self.count // 2 + 1

    @property
    def is_majority(self) -> bool:
        return self.found >= self.majority


def tally(membership: Membership, servers: Iterable[Server]) -> Tally:
    """Count the voters among these servers. Of a joint configuration's two groups, count the one that lacks more."""
    disks = {(server.node_id, server.disk.incarnation) for server in servers}
    groups = (membership.voters, membership.outgoing) if membership.joint else (membership.voters,)
    tallies = [Tally(sum((each.node_id, each.incarnation) in disks for each in group), len(group)) for group in groups]
    return min(tallies, key=lambda each: each.found - each.majority)


def has_vote(membership: Membership, server: Server) -> bool:
    """Whether the server is a voter, and still has the disk with which it became one."""
    return membership.is_voter(server.node_id, server.disk.incarnation)


def log_of(server: Server) -> LogView:
    """A server's log. After a crash, only what was on its disk is left."""
    return server.core.log if server.up else server.disk.log


def end_of_log(server: Server) -> tuple[int, int]:
    """The last term and index, which order logs by how up-to-date they are (§5.4.1)."""
    log = log_of(server)
    return log.term_at(log.last_index) or 0, log.last_index


class Moment:
    """A cluster as it is now. `cut` has a link for each direction.

    Each server decides with its own configuration. `membership` is the one in the most up-to-date log.
    """

    def __init__(self, world: World, cut: Collection[tuple[str, str]]) -> None:
        self.cut = set(cut)
        self.servers = list(world.servers.values())
        self.status = {server: server.core.status() for server in self.servers}
        self.running = [server for server in self.servers if server.up and server.paused_until_s <= world.now_s]
        leaders = (server for server in self.running if self.status[server].role is Role.LEADER)
        self.leaders = sorted(leaders, key=lambda server: self.status[server].term)
        configured = [server for server in self.servers if self.status[server].membership.voters]
        self.membership = self.status[max(configured, key=end_of_log)].membership if configured else Membership()

    def reached_by(self, server: Server) -> list[Server]:
        """The running servers that can exchange messages with this one, itself included."""
        name = server.node_id
        return [other for other in self.running if self.cut.isdisjoint({(name, other.node_id), (other.node_id, name)})]

    def reach(self, server: Server) -> Tally:
        return tally(self.status[server].membership, self.reached_by(server))

    def is_voter(self, server: Server) -> bool:
        return has_vote(self.status[server].membership, server)

    def votes_for(self, candidate: Server, servers: Iterable[Server]) -> Tally:
        """The votes of those servers whose logs are not more up-to-date than the candidate's (§5.4.1)."""
        willing = (server for server in servers if end_of_log(server) <= end_of_log(candidate))
        return tally(self.status[candidate].membership, willing)

    def may_win(self, server: Server) -> bool:
        return self.is_voter(server) and self.votes_for(server, self.reached_by(server)).is_majority

    def holders(self, leader: Server, index: int) -> list[Server]:
        """The servers that have this entry of the leader, in their log or in a snapshot."""
        term = leader.core.log.term_at(index)
        logs = {server: log_of(server) for server in self.servers}
        return [server for server, log in logs.items() if index < log.first_index or log.term_at(index) == term]

    def first_lost(self, old: Server, new: Server) -> int:
        """The old leader's first entry that can never be committed, or 0.

        Until the new leader has committed an entry of its own term, the old one may return (Figure 8).
        """
        ours, theirs, status = old.core.log, new.core.log, self.status[new]
        if theirs.term_at(status.commit_index) != status.term:
            return 0
        first = max(self.status[old].commit_index + 1, theirs.first_index)
        indexes = range(first, ours.last_index + 1)
        return next((index for index in indexes if theirs.term_at(index) != ours.term_at(index)), 0)
