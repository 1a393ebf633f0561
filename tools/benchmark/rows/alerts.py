"""Alerts: seconds from a fault to its alert.

Prometheus scrapes every 15 s and evaluates the chart's rules with their real durations. Each kind of fault gets its own
cluster. Meanwhile, a healthy cluster runs for half an hour, through a rolling upgrade and a rolling restart;
any alert there is a false positive. RaftBackupTooOld takes two days to fire, so only the integration tests cover it.
"""

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.local import cluster as local
from raft_zmq.local.folder import load
from raft_zmq.local.ports import HOST
from tests.raft_zmq.node.control_groups import MemoryLimit
from tests.raft_zmq.observability.prometheus import Prometheus
from tests.raft_zmq.storage.mounted_disks import SmallDisk
from tests.released import OldVersion, from_commit
from tests.support.background import Background
from tests.support.waiting import TIMEOUT_S, wait_until
from tools.benchmark.cluster import Cluster
from tools.benchmark.figures import Figure, Measured
from tools.benchmark.plan import Plan

ALERT_S = 1200.0  # limit for an alert, and for its end
POLL_S = 0.5
CLUSTER = "cluster"  # folder
MIB = 1 << 20


class Followed(msgspec.Struct, frozen=True):
    """An alert and its fault. `ended_s` counts from the repair."""

    alert: str
    fault: str
    fired_s: float
    ended_s: float


def measure(plan: Plan) -> Measured:
    def run[T](part: Callable[[Plan, Path], Iterator[T]]) -> list[T]:
        with tempfile.TemporaryDirectory() as folder:
            return list(part(plan, Path(folder)))

    with ThreadPoolExecutor(len(FAULTS) + 1) as threads:
        work = threads.submit(run, _work)
        followed = [alert for found in threads.map(run, FAULTS) for alert in found]
        false = sorted(set(work.result()))
    figures = [
        Figure(
            what=f"{alert.alert}: {alert.fault}",
            value=alert.fired_s,
            unit="s",
            note=f"resolved {alert.ended_s:.0f} s after the repair",
        )
        for alert in followed
    ]
    figures.append(Figure(what="false alerts", value=len(false), at_most=0, note=", ".join(false)))
    return Measured(figures=figures, raw={"followed": followed, "false": false})


def _nodes_fail(plan: Plan, folder: Path) -> Iterator[Followed]:
    with _cluster(plan, folder) as (cluster, prometheus):
        one, other = cluster.followers()
        missing = ("RaftVoterMissing", "RaftNoFailureTolerated")
        yield from _follow(prometheus, missing, "a node fails", lambda: cluster.kill(one), lambda: cluster.start(one))
        both = (one, other)
        yield from _follow(
            prometheus, ["RaftNoLeader"], "two nodes fail", lambda: cluster.kill(*both), lambda: cluster.start(*both)
        )


def _network_fails(plan: Plan, folder: Path) -> Iterator[Followed]:
    with _cluster(plan, folder) as (cluster, prometheus):
        name = cluster.followers()[0]
        cause = partial(cluster.raftctl, "fault", name, "partition", "--for=3600")
        yield from _follow(prometheus, ["RaftNodeBehind"], "a node is partitioned", cause, cluster.heal)


def _disk_is_slow(plan: Plan, folder: Path) -> Iterator[Followed]:
    with _cluster(plan, folder) as (cluster, prometheus), cluster.workload(clients=2, ops_per_s=10):
        name = cluster.followers()[0]
        cause = partial(cluster.raftctl, "fault", name, "slow_disk", "--seconds=0.3", "--for=3600")
        yield from _follow(prometheus, ["RaftSlowDisk"], "each sync takes 0.3 s", cause, cluster.heal)


def _leader_changes(plan: Plan, folder: Path) -> Iterator[Followed]:
    alert = "RaftFrequentElections"

    def transfer() -> None:
        while alert not in prometheus.firing():
            cluster.transfer(cluster.followers()[0])

    with _cluster(plan, folder) as (cluster, prometheus):
        yield from _follow(prometheus, [alert], "the leader keeps changing", transfer, lambda: None)


def _disk_fills(plan: Plan, folder: Path) -> Iterator[Followed]:
    disk = SmallDisk(folder / CLUSTER / "n1", 64 * MIB)
    try:
        with _cluster(plan, folder, nodes=1) as (_, prometheus):
            fill = partial(disk.fill, leave_bytes=5 * MIB)
            yield from _follow(prometheus, ["RaftDiskNearlyFull"], "8% free", fill, disk.make_room)
    finally:
        disk.unmount()


def _memory_fills(plan: Plan, folder: Path) -> Iterator[Followed]:
    limit = MemoryLimit(128 * MIB)

    def fill() -> None:
        with cluster.client() as client:
            while cluster.status("n1")["memory_bytes"] < 0.67 * 128 * MIB:
                client.put(os.urandom(16), bytes(100_000))

    try:
        with _cluster(plan, folder, nodes=1) as (cluster, prometheus):
            cluster.kill("n1")
            start = (sys.executable, "-m", "raft_zmq.cli.ctl", "local", "start", f"--dir={cluster.directory}", "n1")
            subprocess.run(limit.command(*start), check=True, capture_output=True)
            repair = partial(limit.set, 512 * MIB)
            yield from _follow(prometheus, ["RaftMemoryNearlyFull"], "67% in use", fill, repair)
    finally:
        limit.remove()


FAULTS = (_nodes_fail, _network_fails, _disk_is_slow, _leader_changes, _disk_fills, _memory_fills)


def _work(plan: Plan, folder: Path) -> Iterator[str]:
    """Yield the alerts of a cluster without a fault."""
    part_s = plan.choose(600.0, 5.0)
    old, directory = OldVersion(folder / "old", from_commit.build(folder / "sources")), folder / CLUSTER
    assert old.start("-m", "raft_zmq.cli.ctl", "local", "up", f"--dir={directory}").wait(TIMEOUT_S) == 0
    with _prometheus(plan, folder, directory) as prometheus:
        prometheus.expect()
        with Background(directory / "client.yaml", folder / "history.jsonl", ops_per_s=50.0):
            for restart in (True, True, False):
                until_s = time.monotonic() + part_s
                while time.monotonic() < until_s:
                    yield from prometheus.firing()
                    time.sleep(POLL_S)
                if restart:
                    _restart_all(directory)


def _restart_all(folder: Path) -> None:
    """Start one node after the other with the present version."""
    with RaftClient(config.load(folder / "client.yaml"), timeout_s=TIMEOUT_S) as client:
        for node in load(folder).nodes:
            local.stop(folder, node.node_id)
            local.start(folder, node.node_id)
            address = f"{HOST}:{node.client_port}"
            wait_until(partial(_is_ready, client, address), f"{node.node_id} is ready")


def _is_ready(client: RaftClient, address: str) -> bool:
    return client.status(address).ready


@contextmanager
def _cluster(plan: Plan, folder: Path, nodes: int = 3) -> Iterator[tuple[Cluster, Prometheus]]:
    """Run a cluster that Prometheus watches during a `with` block."""
    names = [f"n{number + 1}" for number in range(nodes)]
    cluster = Cluster(folder / CLUSTER, names, {"fault_injection": True, "segment_bytes": MIB})
    with _prometheus(plan, folder, cluster.directory) as prometheus:
        yield cluster, prometheus


@contextmanager
def _prometheus(plan: Plan, folder: Path, cluster: Path) -> Iterator[Prometheus]:
    """Watch a cluster, and stop it in the end."""
    ports = [node.http_port for node in load(cluster).nodes]
    prometheus = Prometheus(folder / "prometheus", ports, shortened=plan.quick)
    try:
        yield prometheus
    finally:
        prometheus.stop()
        local.down(cluster)


def _follow(
    prometheus: Prometheus, alerts: Sequence[str], fault: str, cause: Callable[[], object], repair: Callable[[], object]
) -> Iterator[Followed]:
    """Measure how long the alerts take to fire after the fault, and to end after its repair."""
    prometheus.expect()
    fired_s = _times_s(prometheus, alerts, cause, fires=True)
    ended_s = _times_s(prometheus, alerts, repair, fires=False)
    for alert in alerts:
        yield Followed(alert, fault, fired_s[alert], ended_s[alert])


def _times_s(
    prometheus: Prometheus, alerts: Sequence[str], act: Callable[[], object], *, fires: bool
) -> dict[str, float]:
    """Return the seconds from the beginning of an action until each alert fires, or no longer does."""
    begun_s = time.monotonic()
    act()
    found: dict[str, float] = {}
    while len(found) < len(alerts):
        firing, now_s = prometheus.firing(), time.monotonic() - begun_s
        found |= {alert: now_s for alert in alerts if alert not in found and (alert in firing) == fires}
        assert now_s < ALERT_S, f"expected {alerts} within {ALERT_S:g} s, found {firing}"
        time.sleep(POLL_S)
    return found
