"""Prove that a majority of the real nodes was running and connected during a wait, and committed nothing."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations, permutations, product

from raft_zmq.events import (
    BecameCandidate,
    BecameLeader,
    BecamePreCandidate,
    PeerConnected,
    PeerLost,
    SlowDisk,
    VoteGranted,
)
from raft_zmq.wire.client_messages import NodeStatus
from raftlab.experiments.fault_scenario.proofs import Logs
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.explaining.stall import Elections, Position, explain_stall
from raftlab.verdict.verdict import Violation
from raftlab.verdict.words import listed

Statuses = Mapping[str, NodeStatus]

SYNCS_PER_ELECTION = 2  # the candidate's and then the voter's; both must fit in an election timeout (§5.6)


def find_stall(
    samples: Sequence[Statuses], before: Logs, after: Logs, faults: Sequence[TargetedFault], election_timeout_s: float
) -> Violation | None:
    """Return a violation if a healthy, connected majority provably committed nothing during the samples; else None.

    The logs `before` and `after` were read with the first and the last sample, and `faults` were active.
    """
    if _commit_index(samples[-1]) > _commit_index(samples[0]):
        return None

    sync_s_max = election_timeout_s / SYNCS_PER_ELECTION
    fast = [node for node in after if _slowest_sync_s(node, before, after) < sync_s_max]
    healthy = [node for node in fast if _was_healthy(node, samples) and not _has_fault(node, faults)]
    cut = {link for fault in faults for link in fault.links}
    running = set(after) - _stopped(samples, faults)

    sizes = range(len(healthy), len(after) // 2, -1)
    groups = (group for size in sizes for group in combinations(healthy, size))
    undisturbed = (group for group in groups if _were_undisturbed(group, running, cut))
    majority = next((group for group in undisturbed if _were_connected(group, before, after, cut)), None)
    if majority is None or any(_is_idle_leader(samples[-1][node]) for node in majority):
        return None

    first, last = samples[0][majority[0]], samples[-1][majority[0]]
    stall = explain_stall([_position(samples[-1][node]) for node in majority], _elections(majority, before, after))
    what = (
        f"{len(majority)} of {len(after)} nodes ({listed(majority)}) were running and connected, but committed nothing "
        f"for {last.uptime_s - first.uptime_s:.0f} s. {stall.summary}"
    )
    return Violation(what=what, why=stall.evidence, usual_causes=stall.usual_causes)


def _commit_index(statuses: Statuses) -> int:
    return max((status.commit_index for status in statuses.values()), default=0)


def _slowest_sync_s(node: str, before: Logs, after: Logs) -> float:
    events = (line.event for line in after[node][len(before[node]) :])
    return max((event.sync_s for event in events if isinstance(event, SlowDisk)), default=0.0)


def _was_healthy(node: str, samples: Sequence[Statuses]) -> bool:
    """Whether the node responded in every sample without restarting, as a voter with a good disk and enough memory."""
    if not all(node in statuses for statuses in samples):
        return False

    statuses = [each[node] for each in samples]
    uptimes_s = [status.uptime_s for status in statuses]
    is_able = all(node in each.voters and (each.disk, each.memory) == ("usable", "good") for each in statuses)
    return is_able and uptimes_s == sorted(uptimes_s)


def _has_fault(node: str, faults: Sequence[TargetedFault]) -> bool:
    """Whether a fault affects the node itself. A partition affects only its links."""
    return any(node in fault.nodes and not fault.links for fault in faults)


def _stopped(samples: Sequence[Statuses], faults: Sequence[TargetedFault]) -> set[str]:
    """The nodes that a fault has stopped for the whole wait. A pause may end before it."""
    targets = {node for fault in faults if fault.step.kind.stops for node in fault.nodes}
    return targets.difference(*samples)


def _were_undisturbed(group: Sequence[str], running: set[str], cut: set[tuple[str, str]]) -> bool:
    """Whether no running node outside the group could reach it.

    Such a node might be a leader that cannot commit, or a candidate that deposes the group's leader.
    """
    return cut.issuperset(product(running.difference(group), group))


def _is_idle_leader(status: NodeStatus) -> bool:
    """Whether the node is a leader that has committed its whole log.

    In that case, nothing proves that it was sent a command that it had to accept.
    """
    return status.role == "leader" and status.commit_index == status.last_log_index


def _were_connected(group: Sequence[str], before: Logs, after: Logs, cut: set[tuple[str, str]]) -> bool:
    """Whether all nodes of the group had connected to each other before the wait, and have stayed connected."""
    for node, peer in permutations(group, 2):
        kinds = (PeerConnected, PeerLost)
        earlier, all_changes = (
            [line.event for line in logs[node] if isinstance(line.event, kinds) and line.event.peer == peer]
            for logs in (before, after)
        )
        if (node, peer) in cut or all_changes != earlier or not (earlier and isinstance(earlier[-1], PeerConnected)):
            return False
    return True


def _position(status: NodeStatus) -> Position:
    is_leader = status.role == "leader"
    return Position(
        status.node_id, is_leader, status.term, status.last_log_term, status.last_log_index, status.commit_index
    )


def _elections(nodes: Iterable[str], before: Logs, after: Logs) -> Elections:
    events = [(node, line.event) for node in nodes for line in after[node][len(before[node]) :]]
    return Elections(
        pre_votes=Counter(node for node, event in events if isinstance(event, BecamePreCandidate)),
        started=Counter(node for node, event in events if isinstance(event, BecameCandidate)),
        won=Counter(node for node, event in events if isinstance(event, BecameLeader)),
        votes=Counter((node, event.candidate_id) for node, event in events if isinstance(event, VoteGranted)),
    )
