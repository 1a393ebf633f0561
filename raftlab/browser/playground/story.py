"""Summarize a moment in one sentence that cites the relevant rule of the paper, and in remarks on its numbers."""

from collections.abc import Iterator
from typing import Any

from raft_zmq.core.interface import Role, Status
from raft_zmq.core.membership import Membership
from raftlab.browser.playground.moment import Moment, Sentence, Sentences, Tally, has_vote, tally
from raftlab.simulation.core.server import Server


def is_stale(status: Status, leader_term: int) -> bool:
    """Whether this server leads an earlier term than `leader_term`, the highest one that has had a leader."""
    return status.role is Role.LEADER and status.term < leader_term


def tell(moment: Moment, leader_term: int) -> Sentences:
    """Describe the most important fact about the moment."""
    if not moment.membership.voters:
        return (Sentence("all_disks_lost"),)
    if not any(moment.votes_for(server, moment.servers).is_majority for server in moment.servers):
        return (Sentence("majority_lost"),)
    if not moment.leaders:
        return _without_leader(moment)

    oldest, newest = moment.leaders[0], moment.leaders[-1]
    has_current = not is_stale(moment.status[newest], leader_term)
    if has_current and not moment.reach(newest).is_majority:
        return _about_reach(moment, "leader_alone", newest)
    if not is_stale(moment.status[oldest], leader_term):
        return _with_leader(moment, newest)

    if not has_current or moment.reach(oldest).is_majority:
        return (Sentence("stale_leader", {**_leader(moment, oldest), "new_term": leader_term}),)
    if lost := moment.first_lost(oldest, newest):
        return _about_reach(moment, "old_leader_loses", oldest, new=newest.node_id, index=lost)
    return _about_reach(moment, "old_leader", oldest, new=newest.node_id)


def _about_reach(moment: Moment, name: str, leader: Server, **more: object) -> Sentences:
    """A sentence about how many servers a leader reaches."""
    parts = {**_leader(moment, leader), **_numbers("reached", moment.reach(leader)), **more}
    return Sentence(name, parts), *_on_links(moment), *_on_voters(moment, moment.status[leader].membership)


def _with_leader(moment: Moment, leader: Server) -> Sentences:
    """Describe what a leader that reaches a majority is doing."""
    status, log = moment.status[leader], leader.core.log
    index = status.commit_index + 1
    if index > log.last_index:
        return (Sentence("steady", _leader(moment, leader)),)

    holders = tally(status.membership, moment.holders(leader, index))
    parts = {**_leader(moment, leader), **_numbers("holders", holders), "index": index}
    remarks = _on_voters(moment, status.membership)
    if (entry_term := log.term_at(index)) != status.term:
        return Sentence("earlier_term", {**parts, "entry_term": entry_term}), *remarks
    return Sentence("replicating", parts), *remarks


def _without_leader(moment: Moment) -> Sentences:
    """Describe a cluster without a leader: its election, or why there is none."""
    voters = list(filter(moment.is_voter, moment.running))
    connected = [server for server in voters if moment.reach(server).is_majority]
    if not connected:
        return *_without_majority(moment), *_on_voters(moment, moment.membership)

    able = [server.node_id for server in connected if moment.may_win(server)]
    behind = [server.node_id for server in connected if server.node_id not in able]
    if able and behind:
        cut_off = [server.node_id for server in voters if server not in connected]
        remarks = [Sentence("cut_off", {"servers": cut_off})] if cut_off else []
        return Sentence("older_log", {"able": able, "behind": behind}), *remarks

    candidates = [server for server in voters if moment.status[server].role is Role.CANDIDATE]
    if not candidates:
        return (Sentence("no_leader"),)
    newest = max(candidates, key=lambda server: moment.status[server].term)
    parts = {"candidate": newest.node_id, "term": moment.status[newest].term, "majority": moment.reach(newest).majority}
    return (Sentence("election", parts),)


def _without_majority(moment: Moment) -> Sentences:
    running = tally(moment.membership, moment.running)
    if running.is_majority:
        return Sentence("majority_cut", {"majority": running.majority, "count": running.count}), *_on_links(moment)
    return (Sentence("majority_down", _numbers("running", running)),)


def _on_links(moment: Moment) -> Iterator[Sentence]:
    """Explain why a server whose messages arrive may not count as reached."""
    if any((to, sender) not in moment.cut for sender, to in moment.cut):
        yield Sentence("one_way")


def _on_voters(moment: Moment, membership: Membership) -> Iterator[Sentence]:
    """Explain why a count can differ from the servers in the picture."""
    names = {member.node_id for member in (*membership.voters, *membership.outgoing)}
    listed = (server for server in moment.servers if server.node_id in names)
    if wiped := [server.node_id for server in listed if not has_vote(membership, server)]:
        yield Sentence("no_vote", {"servers": wiped})
    if membership.joint:
        yield Sentence("joint")


def _leader(moment: Moment, leader: Server) -> dict[str, Any]:
    return {"leader": leader.node_id, "term": moment.status[leader].term}


def _numbers(name: str, counted: Tally) -> dict[str, int]:
    return {name: counted.found, "count": counted.count, "majority": counted.majority}
