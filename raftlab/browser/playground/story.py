"""Summarize the cluster's current state in one sentence that cites the relevant rule of the paper.

The sentences themselves are in raftlab/browser/page/english.js.
"""

from collections.abc import Collection
from typing import Any

import msgspec

from raft_zmq.core.interface import Role, Status
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.world import World

Links = Collection[tuple[str, str]]


class StorySentence(msgspec.Struct, frozen=True, array_like=True):
    """A sentence: its key in english.js, and the values for its placeholders."""

    name: str
    parts: dict[str, Any] = {}


def running(world: World) -> list[Server]:
    """The servers that respond."""
    return [server for server in world.servers.values() if server.up and server.paused_until_s <= world.now_s]


def voters(world: World) -> tuple[str, ...]:
    """The voting members, according to the server with the most up-to-date log."""
    return tuple(member.node_id for member in _newest(world).core.status().membership.voters)


def without_disk(world: World) -> list[str]:
    """The voters with a new disk, which count again only after a membership change."""
    newest = _newest(world).core.status().membership
    servers = (world.servers[member.node_id] for member in newest.voters)
    return [server.node_id for server in servers if not newest.is_voter(server.node_id, server.disk.incarnation)]


def _newest(world: World) -> Server:
    return max(world.servers.values(), key=_end_of_log)


def reached_by(world: World, cut: Links, server: Server) -> list[Server]:
    """The voters that can communicate with a server, itself included."""
    names = voters(world)
    return [
        other
        for other in running(world)
        if other.node_id in names and not {(server.node_id, other.node_id), (other.node_id, server.node_id)} & set(cut)
    ]


def may_win(world: World, cut: Links, server: Server) -> bool:
    """Whether a majority would vote for this server now: its log is at least as up-to-date as theirs (§5.4.1)."""
    own = _end_of_log(server)
    lost = without_disk(world)
    reached = [other for other in reached_by(world, cut, server) if other.node_id not in lost]
    votes = [other for other in reached if _end_of_log(other) <= own]
    return server in votes and 2 * len(votes) > len(voters(world))


def _end_of_log(server: Server) -> tuple[int, int]:
    return server.core.log.last_term, server.core.log.last_index


def is_stale(status: Status, leader_term: int) -> bool:
    """Whether this server leads an earlier term than `leader_term`, the highest one that has had a leader."""
    return status.role is Role.LEADER and status.term < leader_term


def tell(world: World, cut: Links, leader_term: int) -> StorySentence:
    """Describe the most important fact about the current state."""
    servers, count = running(world), len(voters(world))
    if not count:
        return StorySentence("all_disks_lost")
    if 2 * len(without_disk(world)) >= count:
        return StorySentence("majority_lost")
    leaders = [server for server in servers if server.core.status().role is Role.LEADER]
    if not leaders:
        return _without_leader(world, cut, servers)

    leaders.sort(key=lambda server: server.core.status().term)
    oldest, newest = leaders[0], leaders[-1]
    has_current = not is_stale(newest.core.status(), leader_term)
    if has_current and not _reaches_majority(world, cut, newest):
        return StorySentence("leader_alone", _reach(world, cut, newest))
    if not is_stale(oldest.core.status(), leader_term):
        return _with_leader(world, newest, count)

    parts = _reach(world, cut, oldest)
    if not has_current or _reaches_majority(world, cut, oldest):
        return StorySentence("stale_leader", {**parts, "new_term": leader_term})
    if lost := _conflicting(oldest, newest):
        return StorySentence("old_leader_loses", {**parts, "new": newest.node_id, "index": lost})
    return StorySentence("old_leader", {**parts, "new": newest.node_id})


def _reaches_majority(world: World, cut: Links, server: Server) -> bool:
    return 2 * len(reached_by(world, cut, server)) > len(voters(world))


def _reach(world: World, cut: Links, leader: Server) -> dict[str, Any]:
    """The placeholders of a sentence about how many servers a leader reaches."""
    return {
        "leader": leader.node_id,
        "term": leader.core.status().term,
        "reached": len(reached_by(world, cut, leader)),
        "count": len(voters(world)),
        "majority": len(voters(world)) // 2 + 1,
    }


def _conflicting(old: Server, leader: Server) -> int:
    """The old leader's first entry that the new leader will overwrite, or 0."""
    ours, theirs = old.core.log, leader.core.log
    for index in range(max(old.core.status().commit_index, ours.first_index - 1) + 1, ours.last_index + 1):
        if theirs.term_at(index) != ours.term_at(index):
            return index
    return 0


def _without_leader(world: World, cut: Links, servers: list[Server]) -> StorySentence:
    """Describe a cluster without a leader: its election, or why there is none."""
    names = voters(world)
    members = [server for server in servers if server.node_id in names]
    majority = len(names) // 2 + 1
    if len(members) < majority:
        return StorySentence("majority_down", {"running": len(members), "count": len(names), "majority": majority})
    if not any(len(reached_by(world, cut, server)) >= majority for server in members):
        return StorySentence("majority_cut", {"majority": majority, "count": len(names)})
    able = [server.node_id for server in members if may_win(world, cut, server)]
    unable = [server.node_id for server in members if server.node_id not in able]
    candidates = [server for server in members if server.core.status().role is Role.CANDIDATE]
    if able and unable and any(_is_behind(server, members) for server in members if server.node_id in unable):
        return StorySentence("older_log", {"able": able, "unable": unable})
    if candidates:
        newest = max(candidates, key=lambda server: server.core.status().term)
        parts = {"candidate": newest.node_id, "term": newest.core.status().term, "majority": majority}
        return StorySentence("election", parts)
    return StorySentence("no_leader", {"majority": majority})


def _is_behind(server: Server, members: list[Server]) -> bool:
    return any(_end_of_log(other) > _end_of_log(server) for other in members)


def _with_leader(world: World, leader: Server, count: int) -> StorySentence:
    """Describe what a leader that reaches a majority is doing."""
    status, log = leader.core.status(), leader.core.log
    parts: dict[str, Any] = {"leader": leader.node_id, "term": status.term}
    index = status.commit_index + 1
    if index > log.last_index:
        return StorySentence("steady", parts)
    entry_term = log.term_at(index)
    holders = [name for name in voters(world) if world.servers[name].core.log.term_at(index) == entry_term]
    parts |= {"index": index, "holders": len(holders), "majority": count // 2 + 1, "count": count}
    if entry_term != status.term and 2 * len(holders) > count:
        return StorySentence("earlier_term", {**parts, "entry_term": entry_term})
    return StorySentence("replicating", parts)
