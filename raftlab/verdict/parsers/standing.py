"""How a node stands in its cluster, as evidence.json records it, and whether such nodes can commit a write."""

from collections.abc import Collection
from typing import Literal

import msgspec

State = Literal["running", "unresponsive", "down", "unknown"]

FULL_DISK = "a full disk"
FULL_MEMORY = "no free memory"
DELETED_DATA = "a deleted data directory"


class Standing(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What a running node says about itself, or why it says nothing."""

    node: str
    state: State = "unknown"
    term: int = 0
    leader: str = ""
    voters: tuple[str, ...] = ()
    outgoing: tuple[str, ...] = ()  # the old voters during a joint configuration
    learners: tuple[str, ...] = ()
    unheard: frozenset[str] = frozenset()  # the peers with which it has lost contact
    obstacle: str = ""  # what keeps it from storing new entries
    reason: str = ""  # why it is down
    fix: tuple[str, str] | None = None  # the purpose of a command that helps, and that command

    @property
    def members(self) -> set[str]:
        return {*self.voters, *self.outgoing, *self.learners}

    @property
    def is_leader(self) -> bool:
        return self.state == "running" and self.leader == self.node

    def is_majority(self, nodes: Collection[str]) -> bool:
        """Whether these nodes are a majority of the voters, and also of the old voters during a change (§6)."""
        groups = [self.voters, self.outgoing or self.voters]
        return all(2 * sum(voter in nodes for voter in group) > len(group) for group in groups)

    def follows(self, leader: Standing) -> bool:
        """Whether this node and the leader are in contact. A leader follows itself."""
        is_in_contact = self.node not in leader.unheard and leader.node not in self.unheard
        return self.state == "running" and (self.term, self.leader) == (leader.term, leader.node) and is_in_contact


def leaders(standings: Collection[Standing]) -> list[Standing]:
    """The nodes that consider themselves the leader, the latest first."""
    return sorted((node for node in standings if node.is_leader), key=lambda node: -node.term)


def working_leaders(standings: Collection[Standing]) -> list[Standing]:
    """The leaders that can commit a write. There are two if a node was recovered while the others kept working."""
    return [leader for leader in leaders(standings) if _can_commit(leader, standings)]


def _can_commit(leader: Standing, standings: Collection[Standing]) -> bool:
    storing = {node.node for node in standings if node.follows(leader) and not node.obstacle}
    return leader.node in storing and leader.is_majority(storing)
