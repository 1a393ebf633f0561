"""Soak test: twenty minutes of leader failures.

The benchmark kills and restarts the leader every 30 s. Sixteen clients generate load, and eight more record random
operations on 20 keys. At the end, the checker verifies all logs and the history. Memory is summed over the three nodes.
It grows between log compactions, so the benchmark compares peaks.
"""

import time

from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.verdict import Verdict
from tools.benchmark.cluster import Cluster, resident_bytes
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import bench_command, under_load
from tools.benchmark.plan import Plan

KILL_EVERY_S = 30.0
GROWTH_MAX = 1.1
LOST = "No acknowledged write lost"


def measure(plan: Plan) -> Measured:
    seconds = plan.choose(1200.0, 40.0)
    with plan.cluster() as cluster:
        load = {"op": "mixed", "clients": 16, "size": 256, "timeout_s": 30}
        with (
            under_load(bench_command(cluster.config_file, seconds=seconds + KILL_EVERY_S + 60, **load)),
            cluster.workload(clients=8, keys=20, ops_per_s=80.0) as recorded,
        ):
            resident, kills = _kill_leaders(cluster, seconds)
        verdict, silence_s = check_run(gather(cluster.directory)), recorded.longest_silence_s()
        cluster.wait_until_level()
    figures = [
        *_verdict_figures(verdict, kills),
        _growth(resident),
        Figure(what="longest time without an acknowledged write", value=silence_s, unit="s"),
    ]
    checks = {check.name: check.status for check in verdict.checks}
    return Measured(figures=figures, raw={"kills": kills, "resident": resident, "checks": checks, "seconds": seconds})


def _verdict_figures(verdict: Verdict, kills: int) -> list[Figure]:
    statuses = {check.name: check.status for check in verdict.checks}
    assert statuses[LOST] != "inconclusive", "the history has no acknowledged writes"
    lost = [violation for violation in verdict.violations if violation.rule == LOST]
    failed = [name for name, status in statuses.items() if status == "fail"]
    return [
        Figure(what="acknowledged writes lost", value=len(lost), at_most=0, note=f"{kills} kills"),
        Figure(what="failed checks", value=len(failed), at_most=0, note=", ".join(failed)),
    ]


def _kill_leaders(cluster: Cluster, seconds: float) -> tuple[list[int], int]:
    """Kill leaders; return the memory of all nodes at each second, and the number of kills."""
    start_s, kills = time.monotonic(), 0
    resident: list[int] = []
    while (elapsed_s := time.monotonic() - start_s) < seconds:
        if elapsed_s >= (kills + 1) * KILL_EVERY_S:
            leader = cluster.leader()
            cluster.kill(leader)
            cluster.start(leader)
            cluster.wait_until_level()
            kills += 1
            print(f"  {elapsed_s / 60:.1f} min: killed {leader}", flush=True)
        resident.append(sum(resident_bytes(cluster.pid(name)) for name in cluster.names))
        time.sleep(1.0)
    return resident, kills


def _growth(resident: list[int]) -> Figure:
    """Compare the highest memory in both halves of the run."""
    middle = len(resident) // 2
    first, second = max(resident[:middle]), max(resident[middle:])
    return Figure(
        what="peak memory, second half ÷ first half",
        value=second / first,
        at_most=GROWTH_MAX,
        note=f"{second / 1e6:.0f} MB and {first / 1e6:.0f} MB, all nodes together",
    )
