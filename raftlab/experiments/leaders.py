"""Identify the leader from write latencies and from the traffic between nodes."""

from collections.abc import Mapping, Sequence
from statistics import median

from raftlab.checker.words import counted
from raftlab.experiments.targets import Effect

FORWARD_S = 0.04  # delay added to each peer message while the lab looks for the leader
FEW = 3  # messages that any node may send to a peer in that time, such as liveness probes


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
    if delayed and later_s > 1.5 * FORWARD_S and {*sent} <= {*writes}:
        return first, Effect(
            "installed", f"{first} was the leader: writes to {others[0]} took {1000 * later_s:.0f} ms longer"
        )
    # All nodes look equally fast if the client program finds the leader itself. But only the leader sends entries to
    # every peer.
    first, second, *_ = [*sorted({**writes, **sent}, key=lambda name: -sent.get(name, 0)), "another node"]
    if sent.get(first, 0) > 2 * sent.get(second, 0) + FEW:
        return first, Effect("installed", f"{first} was the leader: it sent the most messages to its peers")
    known = " and send messages to all peers" if sent.get(second) else ", and the lab cannot see their messages"
    return first, Effect("unknown", f"{first} or {second} was the leader: both acknowledge writes{known}")
