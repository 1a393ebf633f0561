"""How long a client may wait beside a load. The bounds follow from two rules, and from the simulated hardware.

1. While the leader has time to spare, none of its limits delays anybody.
2. When it has none, each connection gets a fair share of what is scarce.

For watchers, a leader has time to spare while writes and reads wait for its work less than a third of the time.

The promised figures are in docs/reference/python-guarantees.md. None is imported from the node, so that a change
there cannot move a bound.
"""

from collections.abc import Iterator
from contextlib import contextmanager

import msgspec

from raftlab.simulation.core.simulation import TooSlowError
from raftlab.simulation.nodes.promises.costly import CostlyCluster
from raftlab.simulation.nodes.promises.loads import BackgroundLoad

WAIT_S = 0.5  # for the work that a busy leader has already accepted
APPLIES = 100  # that it accepts on trust after cheap entries, such as those that open sessions
APPLIES_PER_CONNECTION = 4
BATCH_WRITES = 256  # they share a sync
RESPONSES_PER_S = 1000  # to the watchers of a busy leader

MESSAGES = 4  # of a round trip: to the leader, to a follower, and back
SYNCS = 4  # the request, its entry and the reply may each find a node in a sync, and the entry needs its own
COPIES = 3  # of a value: to the leader, to a follower, and to the disks, which are faster
WRITE_BYTES = 100  # of a small write, with its headers
HEARTBEAT_S = 0.075
APPLY_SLICE_S = 0.01  # after this much work, a node reads its messages and syncs their entries


class Demand(msgspec.Struct, frozen=True):
    """What a client asks of the cluster."""

    round_trips: int = 1  # one after the other
    writes: int = 0
    value_bytes: int = 0
    responses: int = 0  # to watchers
    other_s: float = 0.0  # work outside the leader's loop


class Bounds:
    """The bounds beside one load, on disks that sync within `sync_s`."""

    def __init__(self, cluster: CostlyCluster, load: BackgroundLoad, sync_s: float) -> None:
        self.load = load
        self.sync_s = sync_s
        self._cluster = cluster

    @contextmanager
    def check(self, demand: Demand) -> Iterator[None]:
        """Raise TooSlowError if the block takes longer than the rules allow."""
        begun_s = self._cluster.now_s
        yield

        took_s = self._cluster.now_s - begun_s
        bound_s = self._own_s(demand) + self._others_s(demand)
        if took_s > bound_s:
            raise TooSlowError(f"the client waited {took_s:.3f} s, but the bound is {bound_s:.3f} s")

    def _own_s(self, demand: Demand) -> float:
        """Rule 1: the time that the hardware needs."""
        round_trip_s = MESSAGES * max(self._cluster.network.latency_s) + SYNCS * self.sync_s
        batches_s = demand.writes // BATCH_WRITES * self.sync_s
        work_s = self._apply_s(demand) + COPIES * self._transfer_s(demand)
        return demand.round_trips * round_trip_s + batches_s + work_s + demand.other_s

    def _others_s(self, demand: Demand) -> float:
        """Rule 2: the work that is already accepted, and for each other connection as much as the client takes."""
        load = self.load
        if load.scarce == "responses" and demand.responses:  # at the latest, the next heartbeat wakes the leader
            return HEARTBEAT_S + (1 + load.connections) * demand.responses / RESPONSES_PER_S

        if load.scarce in ("time", "responses"):  # only a busy leader limits its responses
            applies = APPLIES + APPLIES_PER_CONNECTION * load.connections
            queue_s = WAIT_S + applies * (load.apply_s + load.costly_s)
            return demand.round_trips * queue_s + load.connections * self._apply_s(demand)

        if load.scarce == "bytes":  # a value cannot be split, so a whole one may precede each batch
            batches = demand.round_trips + demand.writes // BATCH_WRITES
            share_s = self._transfer_s(demand) + batches * load.value_bytes / load.link_bytes_per_s
            return demand.round_trips * WAIT_S + load.connections * share_s
        return 0.0

    def _apply_s(self, demand: Demand) -> float:
        """The time to apply the client's writes, including the syncs in between. One thread both applies and syncs."""
        work_s = demand.writes * self.load.apply_s
        syncs = min(demand.writes, work_s // APPLY_SLICE_S)
        return work_s + syncs * self.sync_s

    def _transfer_s(self, demand: Demand) -> float:
        return (demand.value_bytes + demand.writes * WRITE_BYTES) / self.load.link_bytes_per_s
