"""A bystander is served: with a healthy majority, a light client's latency is bounded, whatever other clients send."""

from random import Random

import msgspec

from raft_zmq.client.client import RaftClient
from raft_zmq.client.session import NONCE_BYTES
from raft_zmq.wire.commands import LOCK_TTL_MS_MIN, VALUE_BYTES_MAX, ClaimLock
from raftlab.node_simulator.host import SimulatedHost
from raftlab.node_simulator.promises.costly import PATIENT_S, CostlyCluster, Write
from raftlab.simulator.simulation import Steps, TooSlowError

KIB = 1 << 10
# The bound, as docs/reference/python-guarantees.md states it:
WAIT_S = 0.5
APPLIES = 100
APPLIES_PER_CONNECTION = 4

COSTS_S = (0.01, 0.02, 0.04)
COSTLY_WRITES = 220  # they take longer than the bound, even at the lowest cost
LINK_BYTES_PER_S = 100 * KIB * KIB
SLOW_LINK_BYTES_PER_S = 2048 * KIB
SLOW_LINK_VALUE_BYTES_MAX = 256 * KIB  # a larger one would delay the heartbeats behind it
HOPS = 3  # to the leader, to a follower, and to the disks, which are faster
CHEAP_WRITES = 1000
SLOW_SYNC_S = 0.01
MIXED_SLOWDOWN_MAX = 1.25
PAUSE_S = 0.2
UNREADY_S = 0.4  # followers learn of the leader's backlog with its next heartbeat


def check_bystander_is_served(cluster: CostlyCluster, rng: Random) -> None:
    load = rng.choice((_costly_writes, _cheap_then_costly_writes, _mixed_writes, _several_imports, _large_values))
    cost_s = 0.0 if load is _large_values else rng.choice(COSTS_S)
    link_bytes_per_s = SLOW_LINK_BYTES_PER_S if load is _large_values else LINK_BYTES_PER_S
    value_bytes_max = SLOW_LINK_VALUE_BYTES_MAX if load is _large_values else VALUE_BYTES_MAX
    for name in cluster.nodes:
        cluster.set_bandwidth(name, link_bytes_per_s)

    with cluster.client(timeout_s=PATIENT_S) as client:
        client.put(b"bystander", b"")  # opens its session
        importers = load(cluster, cluster.costing(cost_s), rng)
        cluster.scheduler.play(_check_nodes_stay_ready(cluster))
        wait_s = WAIT_S + (APPLIES + APPLIES_PER_CONNECTION * len(importers)) * cost_s

        while any(host.process.threads for host in importers):
            begun_s = cluster.now_s
            what, size_bytes = _send_request(client, rng, value_bytes_max)

            bound_s = wait_s + HOPS * size_bytes / link_bytes_per_s
            if (latency_s := cluster.now_s - begun_s) > bound_s:
                during = load.__name__.strip("_").replace("_", " ")
                raise TooSlowError(f"{what} took {latency_s:.2f} s during {during}, but the bound is {bound_s:.2f} s")
            cluster.run_for(rng.uniform(0, PAUSE_S))

    if cluster.is_built_in and load is not _large_values:
        _check_no_operation_slows_the_others(cluster, rng)


def _check_nodes_stay_ready(cluster: CostlyCluster) -> Steps:
    """No load may take a healthy majority out of its Service, which a bystander needs in order to connect."""
    ready_s = cluster.now_s
    while cluster.now_s - ready_s <= UNREADY_S:
        if sum(node.status.ready for node in cluster) > len(cluster.nodes) // 2:
            ready_s = cluster.now_s
        yield UNREADY_S / 4
    raise TooSlowError(f"an import has made a healthy majority unready for over {UNREADY_S:g} s")


def _send_request(client: RaftClient, rng: Random, value_bytes_max: int) -> tuple[str, int]:
    """Returns what was sent, and its size."""
    kind = rng.choice(("read", "renewal", "write", "write"))
    if kind == "read":
        client.get(b"missing")
        return "a read", 0

    if kind == "renewal":  # it is the same command as a claim
        claim = msgspec.msgpack.encode(ClaimLock(b"bystander", bytes(NONCE_BYTES), LOCK_TTL_MS_MIN))
        client.engine.wait_for(client.engine.write(claim, PATIENT_S))
        return "a lock renewal", 0

    size_bytes = round(value_bytes_max ** rng.random())
    client.put(b"bystander", bytes(size_bytes))
    return f"a write of {size_bytes} bytes", size_bytes


_CHEAP_WRITES: tuple[Write, ...] = (
    lambda client: client.put(b"free", b""),
    lambda client: client.delete(b"free"),
    lambda client: client.cas(b"free", None, b""),
    lambda client: client.incr(b"counter"),
    lambda client: client.append(b"list", b"."),
    lambda client: client.transact(put={b"free": b""}, delete=[b"other"]),
)


def _check_no_operation_slows_the_others(cluster: CostlyCluster, rng: Random) -> None:
    """With slow syncs, the speed of an import shows how many writes the leader takes in one round trip."""
    for node in cluster:
        node.disk.sync_s = (SLOW_SYNC_S, SLOW_SYNC_S)

    def duration_s(writes: list[Write]) -> float:
        """Without connecting and closing, which take a varying number of round trips."""
        moments_s: list[float] = []

        async def note_time(_: object) -> None:
            moments_s.append(cluster.now_s)

        cluster.wait_for_imports(cluster.start_import(writes[:1], [note_time], writes, [note_time]))
        return moments_s[1] - moments_s[0]

    puts_s = duration_s([_CHEAP_WRITES[0]] * CHEAP_WRITES)
    mixed_s = duration_s(rng.choices(_CHEAP_WRITES, k=CHEAP_WRITES))
    if mixed_s > MIXED_SLOWDOWN_MAX * puts_s + SLOW_SYNC_S:  # an entry of the clock can add a sync
        raise TooSlowError(f"an import of all operations took {mixed_s:.2f} s, and one of puts {puts_s:.2f} s")


def _costly_writes(cluster: CostlyCluster, costly: Write, _: Random) -> list[SimulatedHost]:
    return [cluster.start_import([costly] * COSTLY_WRITES)]


def _cheap_then_costly_writes(cluster: CostlyCluster, costly: Write, rng: Random) -> list[SimulatedHost]:
    return [cluster.start_import(rng.choices(_CHEAP_WRITES, k=COSTLY_WRITES), [costly] * COSTLY_WRITES)]


def _mixed_writes(cluster: CostlyCluster, costly: Write, rng: Random) -> list[SimulatedHost]:
    half = COSTLY_WRITES // 2
    return [cluster.start_import((rng.choices(_CHEAP_WRITES, k=half) + [costly] * half) * 2)]


def _several_imports(cluster: CostlyCluster, costly: Write, _: Random) -> list[SimulatedHost]:
    return [cluster.start_import([costly] * (COSTLY_WRITES // 4)) for _ in range(4)]


def _large_values(cluster: CostlyCluster, _costly: Write, _: Random) -> list[SimulatedHost]:
    """They take two seconds to replicate."""
    return [cluster.start_import([lambda client: client.put(b"large", bytes(64 * KIB))] * 32) for _ in range(2)]
