"""Failover: time from leader failure to the next acknowledged write.

One client writes continuously. The benchmark kills the leader with SIGKILL and measures the time until the next write
is acknowledged. The killed node restarts before the next round.
"""

import os
import signal
import statistics
import time

from raft_zmq.client.client import RaftClient
from tools.benchmark.cluster import Cluster
from tools.benchmark.etcd import failover_s, missing, running_etcd
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

MEDIAN_S = 0.4
WORST_S = 0.8
QUIET_S = 1.0
VALUE = b"v" * 256


def measure(plan: Plan) -> Measured:
    rounds = plan.choose(20, 3)
    with plan.cluster() as cluster, cluster.client() as client:
        gaps_s = [_round(cluster, client) for _ in range(rounds)]
        elected = cluster.elections()
    figures = [
        Figure(what=f"median of {rounds}", value=statistics.median(gaps_s), unit="s", at_most=MEDIAN_S),
        Figure(what=f"worst of {rounds}", value=max(gaps_s), unit="s", at_most=WORST_S),
        Figure(what="unexpected elections", value=elected - rounds - 1, at_most=0),
    ]
    measured = Measured(figures=figures, raw={"gaps_s": gaps_s, "elections": elected})
    if not missing("etcd"):
        with running_etcd() as etcd:
            measured.raw["etcd_gaps_s"] = [failover_s(etcd, len(VALUE)) for _ in range(plan.choose(5, 2))]
        measured.etcd, median_s = etcd.version, statistics.median(measured.raw["etcd_gaps_s"])
        figures.append(Figure(what="etcd's median (election timeout 1 s)", value=median_s, unit="s"))
    return measured


def _round(cluster: Cluster, client: RaftClient) -> float:
    quiet_until_s = time.monotonic() + QUIET_S
    while time.monotonic() < quiet_until_s:
        client.put(b"failover", VALUE)
    leader = cluster.leader()
    pid = cluster.pid(leader)
    client.put(b"failover", VALUE)
    start_s = time.perf_counter()
    os.kill(pid, signal.SIGKILL)  # faster than cluster.kill
    client.put(b"failover", VALUE)
    gap_s = time.perf_counter() - start_s
    cluster.start(leader)
    cluster.wait_until_level()
    return gap_s
