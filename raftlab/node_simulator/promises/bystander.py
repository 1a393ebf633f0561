"""A bystander is served: with a healthy majority, a light client's latency is bounded, whatever other clients send."""

from collections.abc import Callable
from random import Random

import msgspec

from raft_zmq.client.client import RaftClient
from raft_zmq.client.session import NONCE_BYTES
from raft_zmq.wire.commands import LOCK_TTL_MS_MIN, ClaimLock
from raftlab.node_simulator.host import SimulatedHost
from raftlab.node_simulator.promises.costly import PATIENT_S, CostlyCluster
from raftlab.simulator.simulation import Steps, TooSlowError

KIB = 1 << 10
# The bound, as docs/python-guarantees.md states it:
WAIT_S = 0.5
APPLIES = 100
APPLIES_PER_CONNECTION = 4  # for a write of up to 2 KiB

COSTS_S = (0.01, 0.02, 0.04)
COSTLY_WRITES = 220  # they take longer than the bound, even at the lowest cost
SLOW_LINK_BYTES_PER_S = 2048 * KIB
PAUSE_S = 0.2
UNREADY_S = 0.4  # followers learn of the leader's backlog with its next heartbeat


def check_bystander_is_served(cluster: CostlyCluster, rng: Random) -> None:
    load = rng.choice((_costly_writes, _cheap_then_costly_writes, _mixed_writes, _several_imports, _large_values))
    with cluster.client(timeout_s=PATIENT_S) as client:
        client.put(b"bystander", b"")  # opens its session

        cost_s = 0.0 if load is _large_values else rng.choice(COSTS_S)
        importers = load(cluster, cost_s)
        cluster.scheduler.play(_check_nodes_stay_ready(cluster))
        bound_s = WAIT_S + (APPLIES + APPLIES_PER_CONNECTION * len(importers)) * cost_s

        while any(host.process.threads for host in importers):
            what, request = rng.choice(_REQUESTS)
            begun_s = cluster.now_s
            request(client)
            if (latency_s := cluster.now_s - begun_s) > bound_s:
                during = load.__name__.strip("_").replace("_", " ")
                raise TooSlowError(f"{what} took {latency_s:.2f} s during {during}, but the bound is {bound_s:.2f} s")
            cluster.run_for(rng.uniform(0, PAUSE_S))


def _check_nodes_stay_ready(cluster: CostlyCluster) -> Steps:
    """No load may take a healthy majority out of its Service, which a bystander needs in order to connect."""
    ready_s = cluster.now_s
    while cluster.now_s - ready_s <= UNREADY_S:
        if sum(node.status.ready for node in cluster) > len(cluster.nodes) // 2:
            ready_s = cluster.now_s
        yield UNREADY_S / 4
    raise TooSlowError(f"an import has made a healthy majority unready for over {UNREADY_S:g} s")


def _claim_lock(client: RaftClient) -> None:
    """A renewal is the same command."""
    claim = msgspec.msgpack.encode(ClaimLock(b"bystander", bytes(NONCE_BYTES), LOCK_TTL_MS_MIN))
    client.engine.wait_for(client.engine.write(claim, PATIENT_S))


_REQUESTS: tuple[tuple[str, Callable[[RaftClient], object]], ...] = (
    ("a read", lambda client: client.get(b"bystander")),
    ("a small write", lambda client: client.put(b"bystander", b"")),
    ("a write of 2 KiB", lambda client: client.put(b"bystander", bytes(2 * KIB))),
    ("a lock renewal", _claim_lock),
)


def _costly_writes(cluster: CostlyCluster, cost_s: float) -> list[SimulatedHost]:
    return [cluster.start_import([cost_s] * COSTLY_WRITES)]


def _cheap_then_costly_writes(cluster: CostlyCluster, cost_s: float) -> list[SimulatedHost]:
    return [cluster.start_import([0.0] * COSTLY_WRITES, [cost_s] * COSTLY_WRITES)]


def _mixed_writes(cluster: CostlyCluster, cost_s: float) -> list[SimulatedHost]:
    return [cluster.start_import(([0.0] * (COSTLY_WRITES // 2) + [cost_s] * (COSTLY_WRITES // 2)) * 2)]


def _several_imports(cluster: CostlyCluster, cost_s: float) -> list[SimulatedHost]:
    return [cluster.start_import([cost_s] * (COSTLY_WRITES // 4)) for _ in range(4)]


def _large_values(cluster: CostlyCluster, cost_s: float) -> list[SimulatedHost]:
    """They take two seconds to replicate."""
    for name in cluster.nodes:
        cluster.set_bandwidth(name, SLOW_LINK_BYTES_PER_S)
    return [cluster.start_import([cost_s] * 32, value_bytes=64 * KIB) for _ in range(2)]
