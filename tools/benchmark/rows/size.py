"""Memory, restart and catch-up with 100,000 and 1,000,000 keys.

Values are 100 bytes. A follower is killed and restarted twice: first with its data and no load, then with an empty disk
while 64 clients write as fast as they can. Times run from process start until the node is a ready voter.
"""

import time
from pathlib import Path

from raft_zmq.local.readiness import get_status
from tools.benchmark.cluster import Cluster, resident_bytes
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.load import bench_command, fill, under_load
from tools.benchmark.plan import Plan

KEYS = (100_000, 1_000_000)
VALUE_BYTES = 100
CLIENTS = 64
TIMEOUT_S = 300.0
POLL_S = 0.05
RESPONSE_S_MAX = 1.0  # a node reports that its loop does not respond after this time


def measure(plan: Plan) -> Measured:
    figures: list[Figure] = []
    for keys in plan.choose(KEYS, (10_000,)):
        with plan.cluster() as cluster:
            fill(cluster.config_file, keys, VALUE_BYTES)
            cluster.wait_until_level()
            figures += _restart(cluster, f"{keys:,} keys") + _catch_up(cluster, f"{keys:,} keys")
    return Measured(figures=figures, raw={figure.what: figure.value for figure in figures})


def _restart(cluster: Cluster, label: str) -> list[Figure]:
    follower = cluster.followers()[0]
    running_mb = resident_bytes(cluster.pid(follower)) / 1e6
    cluster.kill(follower)
    seconds, _ = _start(cluster, follower)
    peak_mb = _peak_bytes(cluster.pid(follower)) / 1e6
    return [
        Figure(what=f"{label}: follower memory", value=running_mb, unit="MB"),
        Figure(what=f"{label}: peak memory during restart", value=peak_mb, unit="MB", at_most=round(running_mb * 1.1)),
        Figure(what=f"{label}: restart", value=seconds, unit="s"),
    ]


def _catch_up(cluster: Cluster, label: str) -> list[Figure]:
    leader, follower = cluster.leader(), cluster.followers()[0]
    cluster.kill(follower)
    cluster.wipe(follower)
    load = bench_command(cluster.config_file, op="write", clients=CLIENTS, size=VALUE_BYTES, seconds=2 * TIMEOUT_S)
    with under_load(load):
        time.sleep(2.0)  # until the clients write
        with cluster.client() as client:
            client.snapshot(cluster.address(leader))  # so that the follower needs a snapshot at every size
        before = cluster.status(leader)["commit_index"]
        seconds, response_s = _start(cluster, follower)
        rate = (cluster.status(leader)["commit_index"] - before) / seconds
    installed = len(cluster.events(follower, "snapshot_installed"))
    note = f"snapshots installed: {installed}; {rate:,.0f} writes/s during catch-up"
    return [
        Figure(what=f"{label}: catch-up from an empty disk", value=seconds, unit="s", note=note),
        Figure(what=f"{label}: slowest status response", value=response_s, unit="s", at_most=RESPONSE_S_MAX),
    ]


def _start(cluster: Cluster, name: str) -> tuple[float, float]:
    """Start a node. Returns the time until it is a ready voter, and the longest time between two of its responses."""
    start_s = time.monotonic()
    cluster.start(name)
    responded_s, longest_s = time.monotonic(), 0.0
    while time.monotonic() < start_s + TIMEOUT_S:
        if status := get_status(cluster.node(name), TIMEOUT_S):
            longest_s = max(longest_s, time.monotonic() - responded_s)
            if status["ready"] and name in status["voters"] and _can_lead(cluster, name):
                return time.monotonic() - start_s, longest_s
            time.sleep(POLL_S)
            responded_s = time.monotonic()
    raise TimeoutError(f"{name} is not a ready voter after {TIMEOUT_S:g} s")


def _can_lead(cluster: Cluster, name: str) -> bool:
    """A snapshot may name the node as a voter with its old disk, so only the leader knows."""
    return any(peer["node_id"] == name and peer["can_lead"] for peer in cluster.status(cluster.leader())["peers"])


def _peak_bytes(pid: int) -> int:
    fields = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines())
    return int(fields["VmHWM"].split()[0]) << 10
