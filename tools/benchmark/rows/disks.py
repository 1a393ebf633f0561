"""Slow disks: time from leader failure to a new leader.

All three nodes have equally slow disks. The benchmark pauses the leader and measures the time until another node is
elected. The paused node resumes before the next round. In the last two rows, sync latency varies randomly.
"""

import statistics
from random import Random

from tools.benchmark.cluster import Cluster
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

WORST_S = 10.0
SYNCS_S = {
    "0.1 s": (0.1, 0.1),
    "0.25 s": (0.25, 0.25),
    "0.5 s": (0.5, 0.5),
    "1 s": (1.0, 1.0),
    "0.05 to 0.8 s": (0.05, 0.8),
}


def measure(plan: Plan) -> Measured:
    rounds = plan.choose(3, 1)
    random = Random(1)
    measured = Measured(figures=[], raw={})
    for name, sync_s in SYNCS_S.items():
        with plan.cluster(fault_injection=True) as cluster:
            _round(cluster, sync_s, random)  # the disks become slow
            times_s = [_round(cluster, sync_s, random) for _ in range(rounds)]
        measured.raw[name] = times_s
        measured.figures += [
            Figure(what=f"syncs of {name}, median of {rounds}", value=statistics.median(times_s), unit="s"),
            Figure(what=f"syncs of {name}, worst of {rounds}", value=max(times_s), unit="s", at_most=WORST_S),
        ]
    return measured


def _round(cluster: Cluster, sync_s: tuple[float, float], random: Random) -> float:
    seconds, _ = cluster.elect_on_slow_disks(sync_s, random)
    cluster.wait_until_level()
    return seconds
