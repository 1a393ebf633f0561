"""Distance: writes with delays between the nodes, and the leader's CPU time.

Separate clients write 256-byte values. The nodes delay their messages to each other by half of the round trip. A slow
follower takes 20 ms longer for each sync; it is the one that had answered first. Each figure is the median of three
runs.
"""

import statistics
from collections.abc import Callable
from functools import partial

from raft_zmq import RaftClient
from tools.benchmark.cluster import Cluster
from tools.benchmark.features.feature import cpu_s
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import bench_command
from tools.benchmark.pairs import VALUE_BYTES, WARMUP_S
from tools.benchmark.plan import Plan, run_json

CLIENTS = (1, 64)
SECONDS = 1.0
SLOW_SYNC_S = 0.02


def _delay(round_trip_s: float, cluster: Cluster, client: RaftClient) -> None:
    for name in cluster.names if round_trip_s else ():
        client.fault(cluster.address(name), "delay", seconds=round_trip_s / 2)


def _slow_follower(cluster: Cluster, client: RaftClient) -> None:
    client.put(b"first", b"")
    client.put(b"second", b"")  # only the follower that answered first gets it at once
    fastest = max(client.status().peers, key=lambda peer: peer.match_index)
    client.fault(cluster.address(fastest.node_id), "slow_disk", seconds=SLOW_SYNC_S)


SETTINGS: dict[str, Callable[[Cluster, RaftClient], None]] = {
    "no delay": partial(_delay, 0.0),
    "round trip of 1 ms": partial(_delay, 0.001),
    "round trip of 20 ms": partial(_delay, 0.02),
    "one slow follower": _slow_follower,
}


def measure(plan: Plan) -> Measured:
    measured = Measured(figures=[], raw={})
    for setting, prepare in SETTINGS.items():
        with plan.cluster(fault_injection=True) as cluster, cluster.client() as client:
            prepare(cluster, client)
            for clients in CLIENTS:
                what = f"{setting}, {clients} client{'s' * (clients > 1)}: median latency"
                measured.raw[what] = runs = [_run(cluster, clients) for _ in range(plan.choose(3, 1))]
                measured.figures.append(_figure(what, runs))
    return measured


def _run(cluster: Cluster, clients: int) -> dict[str, float]:
    leader = [cluster.pid(cluster.leader())]
    options = {"clients": clients, "connections": clients, "size": VALUE_BYTES, "warmup_s": WARMUP_S}
    before_s = cpu_s(leader)
    run = run_json(bench_command(cluster.config_file, op="write", seconds=SECONDS, **options), 120)
    return run | {"leader_us": 1e6 * (cpu_s(leader) - before_s) / (run["ops_per_s"] * (SECONDS + WARMUP_S))}


def _figure(what: str, runs: list[dict[str, float]]) -> Figure:
    p50_ms, p99_ms, rate, leader_us = (
        statistics.median(run[name] for run in runs) for name in ("p50_ms", "p99_ms", "ops_per_s", "leader_us")
    )
    note = f"p99 {p99_ms:.1f} ms, {rate:,.0f}/s, {leader_us:,.0f} \N{MICRO SIGN}s of CPU per write"
    return Figure(what=what, value=p50_ms, unit="ms", note=note)
