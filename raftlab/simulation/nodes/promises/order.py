"""Writes keep their order: those of one client take effect in the order in which they were started."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from itertools import pairwise
from random import Random

from raft_zmq.client.async_client import AsyncClient
from raft_zmq.errors import InvariantError, NotDoneError, OutcomeUnknownError, RejectedError
from raft_zmq.keys.pairs import ANONYMOUS
from raftlab.simulation.nodes.cluster import CLIENTS
from raftlab.simulation.nodes.promises.costly import PATIENT_S, CostlyCluster
from raftlab.simulation.nodes.workloads import CLIENT_ERRORS

KEY = b"order"
FAULTS = 2  # besides an overload
SPARE_REQUESTS = 1
FAULT_S = (0.01, 0.6)  # up to more than an election
CALM_S = 0.05  # before and after each fault
PAUSE_S = 0.003  # on average between writes, which is less than a write takes
PENDING_MAX = 30  # so that an outage costs the simulator little
TIMEOUTS_S = (0.002, 0.1, PATIENT_S, PATIENT_S, PATIENT_S, PATIENT_S)  # so that some writes give up between others


class _Program:
    """Starts writes without waiting for earlier ones. Each appends its number to one key."""

    def __init__(self, rng: Random) -> None:
        self.is_stopped = False
        self.succeeded: set[int] = set()
        self.failed: set[int] = set()  # definitely
        self._rng = rng

    async def run(self, client: AsyncClient) -> None:
        room = asyncio.Semaphore(PENDING_MAX)
        number = 0
        async with asyncio.TaskGroup() as writes:
            while not self.is_stopped:
                await room.acquire()
                number += 1
                writes.create_task(self._append(client, number)).add_done_callback(lambda _: room.release())
                await asyncio.sleep(self._rng.uniform(0, 2 * PAUSE_S))

    async def _append(self, client: AsyncClient, number: int) -> None:
        try:
            await client.append(KEY, b"%d " % number, timeout_s=self._rng.choice(TIMEOUTS_S))
        except NotDoneError, RejectedError:
            self.failed.add(number)
        except OutcomeUnknownError:
            pass
        else:
            self.succeeded.add(number)


def check_writes_keep_their_order(cluster: CostlyCluster, rng: Random) -> None:
    """Check the order of a client's pipelined writes while the leader rejects, misses or loses some of them.

    A write with an unknown outcome may be missing, but never out of place.
    """
    program = _Program(rng)
    host = cluster.start_client(program.run)
    for fault in (_overload, *rng.sample(_FAULTS, FAULTS)):
        cluster.run_for(CALM_S)
        end_fault = fault(cluster, cluster.leader())
        cluster.run_for(rng.uniform(*FAULT_S))
        end_fault()
    cluster.run_for(CALM_S)
    program.is_stopped = True
    cluster.wait_for_client(host)

    with cluster.client(timeout_s=PATIENT_S) as client:
        applied = [int(number) for number in (client.get(KEY) or b"").split()]
    for earlier, later in pairwise(applied):
        if earlier >= later:
            raise InvariantError(f"a client's write number {later} took effect after its write number {earlier}")
    if not program.succeeded.issubset(applied) or program.failed.intersection(applied):
        raise InvariantError("a pipelined write was lost, or took effect after an error")


def _overload(cluster: CostlyCluster, leader: str) -> Callable[[], None]:
    """Other requests have almost used up the leader's limit, so it rejects some writes and has room for later ones."""
    node = cluster[leader].node
    assert node is not None
    admission = node.parts.admission
    taken = admission.admit(ANONYMOUS.name, node.settings.client_requests_max - admission.pending - SPARE_REQUESTS)

    def end() -> None:
        for _ in range(taken):
            admission.ended(ANONYMOUS.name)

    return end


def _transfer(cluster: CostlyCluster, _leader: str) -> Callable[[], None]:
    with cluster.client() as client, suppress(*CLIENT_ERRORS):
        client.transfer()
    return lambda: None


def _fail_to_transfer(cluster: CostlyCluster, _leader: str) -> Callable[[], None]:
    """The leader rejects writes for a while, and then accepts them again."""
    target = cluster[cluster.followers()[0]]
    target.pause()
    with cluster.client() as client, suppress(*CLIENT_ERRORS):
        client.transfer(target.name)
    target.resume()
    return lambda: None


def _kill(cluster: CostlyCluster, leader: str) -> Callable[[], None]:
    cluster.kill(leader)
    return lambda: cluster.start(leader)


def _pause(cluster: CostlyCluster, leader: str) -> Callable[[], None]:
    cluster[leader].pause()
    return cluster[leader].resume


def _isolate(cluster: CostlyCluster, leader: str) -> Callable[[], None]:
    cluster.partition([leader], [name for name in cluster.nodes if name != leader])
    return cluster.heal


def _force_relay(cluster: CostlyCluster, leader: str) -> Callable[[], None]:
    """The client loses its connection to the leader, with all messages in flight, and needs another node."""
    cluster.partition([leader], [CLIENTS])
    cluster.network.reset_connections(leader, CLIENTS)
    return cluster.heal


_FAULTS = (_transfer, _fail_to_transfer, _kill, _pause, _isolate, _force_relay)
