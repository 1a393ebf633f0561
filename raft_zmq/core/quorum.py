"""Compute majorities. A joint configuration needs two of them (§6)."""

from collections.abc import Collection, Mapping

from raft_zmq.core.membership import Member, Membership


def majority(count: int) -> int:
    """The number of voters that form a majority of `count`."""
    return count // 2 + 1


def committed_index(voters: Collection[Member], match_index: Mapping[str, int]) -> int:
    """The highest index that a majority of the voters has. A voter that is not in `match_index` has no entries."""
    held = sorted([match_index.get(voter.node_id, 0) for voter in voters])
    return held[-majority(len(held))] if held else 0


def reached_by_majority(membership: Membership, match_index: Mapping[str, int]) -> int:
    """The highest index that a majority has; in a joint configuration, a majority of both groups of voters."""
    index = committed_index(membership.voters, match_index)
    return min(index, committed_index(membership.outgoing, match_index)) if membership.outgoing else index


def agreed(membership: Membership, yes: Collection[str]) -> bool:
    """Whether the servers in `yes` form a majority; in a joint configuration, of both groups of voters."""
    return reached_by_majority(membership, dict.fromkeys(yes, 1)) == 1


def lost(membership: Membership, no: Collection[str]) -> bool:
    """Whether the remaining servers cannot form a majority without those in `no`."""
    return not agreed(membership, set(membership.node_ids()).difference(no))
