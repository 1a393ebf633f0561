"""Resolve a step's target to specific nodes. The target names follow Jepsen."""

import random
from collections.abc import Collection, Iterable, Mapping, Sequence
from statistics import median
from typing import Literal

import msgspec

from raftlab.experiments.plan.experiment_format import SHAPES, Step
from raftlab.simulation.core import network
from raftlab.verdict.facts import NO_EFFECT
from raftlab.verdict.words import counted, listed

EVERY_NODE = ("all", *SHAPES)  # targets that need no leader

Link = tuple[str, str]  # messages from the first node to the second
FORWARD_S = 0.04  # delay added to each peer message while the lab looks for the leader
FORWARDED_S_MIN = 1.5 * FORWARD_S  # a forwarded write is delayed twice more, which is measured with some noise
FEW = 3  # messages that any node may send to a peer in that time, such as liveness probes


class Effect(msgspec.Struct, frozen=True):
    """Whether a fault was installed, and what it did: "blocked 312 messages involving n1"."""

    state: Literal["installed", "unknown", "skipped"] = "installed"
    what: str = ""

    def __str__(self) -> str:
        return {"skipped": NO_EFFECT, "unknown": "unknown effect: "}.get(self.state, "") + self.what

    def __add__(self, more: Effect) -> Effect:
        """Combine two effects. The fault counts as installed only if both do."""
        state = next(state for state in ("skipped", "unknown", "installed") if state in (self.state, more.state))
        return Effect(state, "; ".join(filter(None, (self.what, "" if more.what in self.what else more.what))))


def power_lost(nodes: Iterable[str], lost: Mapping[str, str]) -> Effect:
    """The effect of a power failure. `lost` describes what each affected node lost."""
    safe = [name for name in nodes if name not in lost]
    parts = [f"{name} lost {what}" for name, what in lost.items()]
    return Effect("installed", "; ".join([*parts, *([f"{listed(safe)} lost nothing"] if safe else [])]))


class TargetedFault(msgspec.Struct, eq=False):
    """A step with its target resolved. `links` are the links that a partition cuts."""

    step: Step
    nodes: tuple[str, ...] = ()
    links: frozenset[Link] = frozenset()
    unseats: bool = False  # whether another node must take over …
    stops_majority: bool = False  # … which is possible only after the fault ends
    at_s: float = 0.0
    end_s: float = 0.0  # planned, then actual
    acted_s: tuple[float, float] = (0.0, 0.0)  # when it was definitely active
    effect: Effect = Effect()
    unsynced: dict[str, float] = {}  # nodes that lost data in a power failure, and their last sync times
    synced_s: dict[str, float] = {}  # each node's last sync before the power failure; 0 if none
    held_s: float = 0.0  # how long the step was held past its duration
    late_s: float = 0.0  # how long after its scheduled time it started
    is_over: bool = False  # whether it has certainly ended; a deleted pod may not have come back

    @property
    def can_cause_failover(self) -> bool:
        """Whether the fault definitely affected the leader and left a majority intact."""
        return self.unseats and not self.stops_majority and self.effect.state == "installed"

    @property
    def window_s(self) -> tuple[float, float]:
        """When the fault was active, as precisely as known."""
        return self.acted_s if self.acted_s[1] else (self.at_s, self.end_s)


def choose(
    step: Step, node_ids: Sequence[str], leader: str, spared: Iterable[TargetedFault], now_s: float, rng: random.Random
) -> TargetedFault:
    """Choose the nodes for a step. The fault has no nodes if none currently matches the target.

    Nodes affected by the faults in `spared` are never chosen as the follower.
    """
    busy = {node_id for fault in spared for node_id in fault.nodes}
    if step.kind.added_members > 0:
        nodes = [next_name(node_ids[-1])]
    else:
        nodes = _nodes(step.target, node_ids, leader, busy, rng)
    unseats = (leader in nodes or step.target in EVERY_NODE) and (step.kind.isolates or step.kind.hands_over)

    # The other half is no majority, unless the target only gives up its role and still votes.
    stops_half = 2 * len(nodes) == len(node_ids) and step.kind.isolates
    stops_majority = 2 * len(nodes) > len(node_ids) or stops_half
    return TargetedFault(step, tuple(nodes), links(step, nodes, node_ids), unseats, stops_majority, now_s)


def _nodes(target: str, node_ids: Sequence[str], leader: str, busy: Collection[str], rng: random.Random) -> list[str]:
    """The nodes that match a target, if any.

    The minority includes the leader, and the majority consists of all other nodes.
    """
    followers = [node_id for node_id in node_ids if node_id != leader]
    rng.shuffle(followers)
    minority_size = (len(node_ids) - 1) // 2
    minority = [leader, *followers][:minority_size] if leader else []

    match target:
        case "leader":
            return [leader] if leader else []
        case "follower" | "other_follower":
            return [node_id for node_id in followers if node_id not in busy][:1] if leader else []
        case "minority":
            return minority
        case "majority":
            return [node_id for node_id in node_ids if node_id not in minority] if leader else []
        case "random_node":
            return [rng.choice(node_ids)]
        case "random_minority":
            return sorted(rng.sample(node_ids, max(1, minority_size)))
        case "random_majority":
            return sorted(rng.sample(node_ids, len(node_ids) - minority_size))
        case _ if target in EVERY_NODE:
            return list(node_ids)
        case _:
            return list(node_ids[int(target[1:]) - 1 :][:1])  # n1 is the first node, whatever its name


def next_name(node_id: str) -> str:
    """The name of the node that joins after this one: "n4" after "n3"."""
    prefix = node_id.rstrip("0123456789")
    return f"{prefix}{int(node_id[len(prefix) :]) + 1}"


def links(step: Step, nodes: Sequence[str], node_ids: Sequence[str]) -> frozenset[Link]:
    """The links that a partition of these nodes cuts."""
    if not step.kind.cuts_links:
        return frozenset()
    if step.target in SHAPES:
        return frozenset(network.ring(node_ids) if step.target == "ring" else network.bridge(node_ids))
    if step.target == "all":
        return frozenset(network.split([[node_id] for node_id in node_ids]))
    cut = network.split([nodes, [node_id for node_id in node_ids if node_id not in nodes]])
    return frozenset(
        (sender, to)
        for sender, to in cut
        if step.direction == "both" or (sender in nodes) == (step.direction == "from")
    )


def why_too_few(step: Step, nodes: int) -> str:
    """Why the step's topology would leave this many nodes fully connected; "" for any other step."""
    node_ids = [str(number) for number in range(nodes)]
    if step.target in SHAPES and not links(step, node_ids, node_ids):
        return f"A {step.target} of {counted(nodes, 'node')} cuts no link. Use more nodes."
    return ""


def count_restarted(steps: Iterable[Step], nodes: int) -> int:
    """The most nodes whose processes these steps can end, if each step hits other nodes than those before it."""
    node_ids = [str(number) for number in range(nodes)]
    ending = (step for step in steps if step.kind.ends_process)
    return sum(len(_nodes(step.target, node_ids, node_ids[0], (), random.Random(0))) for step in ending)


def find_leader(
    writes: Mapping[str, Sequence[float]], sent: Mapping[str, int], delayed: bool = True, forwards: bool = False
) -> tuple[str, Effect]:
    """Return the leader and the evidence for it; "" if no node acknowledged a write.

    `writes` holds the latencies of the writes that each node recently acknowledged. `delayed` says whether the lab
    could delay peer messages, which it does if several nodes acknowledge writes. `sent` is the minimum number of
    messages that a node sent to any of its peers. If the server `forwards` writes, the leader may have had no client
    recently.
    """
    if not writes:
        return "", Effect("unknown", "leader unknown: no node had recently acknowledged a write")
    first, *others = sorted(writes, key=lambda name: median(writes[name]))
    if not others and not forwards:
        count = counted(len(writes[first]), "write")
        return first, Effect("installed", f"{first} was the leader: it had just acknowledged {count}")

    # Nodes that forward writes to the leader need one more round trip.
    later_s = median(writes[others[0]]) - median(writes[first]) if others else 0.0
    if delayed and later_s > FORWARDED_S_MIN and {*sent} <= {*writes}:
        return first, Effect("installed", f"{first} was the leader: before the fault, it acknowledged writes fastest")

    # All nodes look equally fast if the client program finds the leader itself. But only the leader sends entries to
    # every peer.
    busiest = sorted({**writes, **sent}, key=lambda name: -sent.get(name, 0))
    first = busiest[0]
    second = busiest[1] if len(busiest) > 1 else "another node"
    if sent.get(first, 0) > 2 * sent.get(second, 0) + FEW:
        return first, Effect("installed", f"{first} was the leader: it sent the most messages to its peers")
    known = " and send messages to all peers" if sent.get(second) else ", and the lab cannot see their messages"
    return first, Effect("unknown", f"{first} or {second} was the leader: both acknowledge writes{known}")
