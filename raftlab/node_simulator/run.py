"""Run one seed: inject faults under client load, clear them, then check liveness and the clients' results."""

import gc
import traceback
from collections import Counter
from random import Random
from typing import Any

import msgspec

from raft_zmq.errors import InvariantError
from raftlab.node_simulator.cluster import WAIT_S, SimulatedCluster
from raftlab.node_simulator.faults import KINDS, Faults
from raftlab.node_simulator.situations import Situations
from raftlab.node_simulator.store_workloads import STORE_WORKLOADS
from raftlab.node_simulator.workloads import WORKLOADS, Workload, Writes
from raftlab.simulator.simulation import TooSlowError
from raftlab.simulator.trace import Line

KIB, MIB = 1 << 10, 1 << 20
FAULTS_S = 6.0  # duration of the faults
BURST_S = 0.005  # about the duration of a write: all clients start a step within this time before a fault
CATCH_UP_S = 2 * WAIT_S  # after the faults; a node backs off up to 10 s when a snapshot runs out of space
CLOCK_DRIFT_MAX = 0.02  # keeps the drift between any two clocks within what leases tolerate
LOADS = (*["light"] * 6, *["large"] * 4, "heavy", "filling", "store", "store")
NETWORK_BYTES_PER_S = 4 * MIB  # slow, so that few writes saturate it
SLOW_DISK_BYTES_PER_S = 3 * MIB
SLOW_CATCH_UP_S = 90.0  # such a disk needs about 12 s, and each election under heavy load restarts the transfer
MEMORY_LIMIT_BYTES = 16 * MIB


class Plan(msgspec.Struct, frozen=True):
    """The parameters generated from a seed. `load` is one of:

    - light: small writes, on tiny segments and snapshots;
    - large: also enough data for snapshots of several chunks;
    - heavy: also writes that saturate the network;
    - filling: also more data than the memory limit allows;
    - store: locks, transactions and watches instead.
    """

    seed: int
    nodes: int
    load: str
    faults: tuple[str, ...]  # the kinds; each seed omits some, so that the rest coincide more often
    fault_interval_s: float
    client_timeout_s: float
    settings: dict[str, Any]


class Result(msgspec.Struct):
    """The result of a seed. `failure` is "" if it passed."""

    seed: int
    failure: str = ""
    counts: Counter[str] = msgspec.field(default_factory=Counter)  # of faults and situations
    simulated_s: float = 0.0


def draw(seed: int, load: str = "") -> Plan:
    """The plan of a seed, optionally with this load."""
    rng = Random(f"{seed}/plan")
    load = rng.choice((load,) * len(LOADS) if load else LOADS)
    scale = {"light": 4 * KIB, "large": 64 * KIB, "heavy": 256 * KIB, "filling": MIB, "store": 4 * KIB}[load]
    settings = {
        "segment_bytes": scale * rng.choice((1, 2)),
        "snapshot_log_bytes": scale * rng.choice((2, 4, 8)),
        "trailing_entries": rng.choice((0, 10, 5000)),
        "lease_reads": rng.random() < 0.3,
        "session_ttl_s": rng.choice((2.0, 900.0)),
        "fault_injection": True,
    }
    faults = tuple(rng.sample(sorted(KINDS), rng.randint(2, 8)))
    nodes = rng.choice((1, 3, 3, 3, 3, 3, 3, 5))
    return Plan(seed, nodes, load, faults, rng.choice((0.3, 0.6)), rng.choice((0.5, 5.0)), settings)


def run_seed(seed: int) -> Result:
    result = run_plan(draw(seed))[0]
    gc.collect()  # a cluster has reference cycles, and holds many megabytes in too few objects to trigger a collection
    return result


def run_plan(plan: Plan) -> tuple[Result, list[Line]]:
    """Run the plan to completion or to its first failure. Returns the result and all events."""
    limit_bytes = MEMORY_LIMIT_BYTES if plan.load == "filling" else 0
    options = {"network_bytes_per_s": NETWORK_BYTES_PER_S, "memory_limit_bytes": limit_bytes, **plan.settings}
    result = Result(plan.seed)
    with SimulatedCluster(plan.seed, plan.nodes, start=False, **options) as cluster:
        situations = Situations(cluster)
        try:
            _run(plan, cluster)
        except (InvariantError, TooSlowError) as error:
            result.failure = f"{type(error).__name__}: {error}"
        except Exception as error:  # noqa: BLE001  # any exception in a node or client fails the run
            frame = traceback.extract_tb(error.__traceback__)[-1]
            result.failure = f"{type(error).__name__}: {error} at {frame.filename}:{frame.lineno}"
        faults = {what: count for what, count in cluster.scheduler.counts.items() if what.startswith("fault ")}
        result.counts, result.simulated_s = situations.counts() + Counter(faults), cluster.now_s
        return result, cluster.scheduler.trace


def _run(plan: Plan, cluster: SimulatedCluster) -> None:
    faults = Faults(cluster)
    for node in cluster:
        node.clock_rate = 1 + faults.rng.uniform(-CLOCK_DRIFT_MAX, CLOCK_DRIFT_MAX)
    cluster.form()
    for workload in _workloads(plan):
        cluster.start_workload(workload)
    until_s = cluster.now_s + FAULTS_S
    while cluster.now_s < until_s:
        cluster.run_for(faults.rng.uniform(0, 2 * plan.fault_interval_s))
        cluster.wake_clients(BURST_S)
        faults.inject(faults.rng.choice(plan.faults))
    faults.end()
    _check_catch_up(cluster)
    if plan.load == "heavy" and plan.nodes > 1:
        _check_catch_up_from_empty_disk(cluster, faults)
    if plan.load != "filling":  # a node that is out of memory may reject all writes
        cluster.stop_workloads(after_steps=5)
    cluster.check()


def _workloads(plan: Plan) -> list[Workload]:
    workloads = [new() for new in (STORE_WORKLOADS if plan.load == "store" else WORKLOADS)]
    for workload in workloads:
        workload.timeout_s = plan.client_timeout_s
    match plan.load:
        case "light":
            workloads.append(Writes(clients=1, value_bytes=2 * KIB, keys=4, pause_s=0.1))  # records of several sectors
        case "large":
            workloads.append(Writes(clients=1, value_bytes=64 * KIB, keys=12, pause_s=0.05))
        case "heavy":
            workloads.append(Writes(clients=4, value_bytes=256 * KIB, keys=16))
        case "filling":
            workloads.append(Writes(clients=2, value_bytes=256 * KIB, keys=2 * MEMORY_LIMIT_BYTES // (256 * KIB)))
        case other:
            assert other == "store", f"unknown load: {other}"
    return workloads


def _check_catch_up(cluster: SimulatedCluster, within_s: float = CATCH_UP_S) -> None:
    """While writes continue, every node must become a voter and apply everything committed so far."""
    committed = cluster[cluster.leader(CATCH_UP_S)].status.commit_index

    def have_caught_up() -> bool:
        return cluster.are_voters() and all(node.status.last_applied >= committed for node in cluster)

    cluster.run_until(have_caught_up, "all nodes to catch up while clients write", within_s)


def _check_catch_up_from_empty_disk(cluster: SimulatedCluster, faults: Faults) -> None:
    """A follower must catch up even if its new disk is slower than the clients, and their writes must continue."""
    follower = cluster[cluster.followers()[0]]
    usual_bytes_per_s = follower.disk.bytes_per_s
    cases = (usual_bytes_per_s, CATCH_UP_S), (SLOW_DISK_BYTES_PER_S, SLOW_CATCH_UP_S)
    follower.disk.bytes_per_s, within_s = faults.rng.choice(cases)
    writes = next(workload for workload in cluster.workloads if isinstance(workload, Writes))
    steps = writes.steps
    faults.begin("lose_disk", follower)
    _check_catch_up(cluster, within_s)
    if writes.steps == steps:
        raise TooSlowError(f"no write succeeded while {follower.name} caught up")
    follower.disk.bytes_per_s = usual_bytes_per_s
