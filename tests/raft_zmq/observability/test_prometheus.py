"""A real Prometheus scrapes nodes that run out of space. test_alerts.py has the other alerts."""

import pytest

from tests.raft_zmq.node.control_groups import memory_limits  # noqa: F401  (a fixture)
from tests.raft_zmq.observability.prometheus import Prometheus

pytestmark = pytest.mark.processes


@pytest.fixture
def watch(tmp_path):
    started = []

    def start(*clusters):
        ports = [cluster.node(name).http_port for cluster in clusters for name in cluster.names]
        started.append(Prometheus(tmp_path / "prometheus", ports))
        return started[0]

    yield start
    for each in started:
        each.stop()


@pytest.mark.prometheus
@pytest.mark.mount
@pytest.mark.cgroup
@pytest.mark.nightly
def test_alerts_about_space_come_before_it_ends(tmp_path, small_disk, memory_limits, start_cluster, watch):  # noqa: F811
    disk = small_disk(tmp_path / "cluster0" / "n1", 64 << 20)
    clusters = [start_cluster(1, auth="none", segment_bytes=1 << 20)]
    with memory_limits[0].around():
        clusters.append(start_cluster(1, auth="none"))
    prometheus = watch(*clusters)
    prometheus.expect()

    disk.fill(leave_bytes=5 << 20)
    prometheus.expect("RaftDiskNearlyFull")
    assert clusters[0].status("n1")["disk"] == "usable"
    disk.make_room()
    prometheus.expect()

    with clusters[1].client() as client:
        for number in range(1000):
            client.put(b"%d" % number, bytes(100_000))
            if clusters[1].status("n1")["memory_bytes"] > 0.67 * (128 << 20):
                break
        prometheus.expect("RaftMemoryNearlyFull")
        client.put(b"more", b"is accepted")
    memory_limits[0].set(512 << 20)
    prometheus.expect()
