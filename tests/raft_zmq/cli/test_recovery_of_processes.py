"""A cluster that has lost a majority of its disks continues. tests/raft_zmq/cli/test_recovery.py has the cases."""

import pytest

from tests.support.running_cluster import run_node

pytestmark = pytest.mark.processes


@pytest.mark.parametrize("program", ["raftctl", "raft-node"])
def test_one_node_continues_the_cluster(start_cluster, program):
    cluster = start_cluster(2)
    with cluster.client() as client:
        client.put(b"key", b"acknowledged")
    cluster.kill("n1", "n2")
    cluster.wipe("n2")
    if program == "raft-node":
        recovered = run_node("--recover", str(cluster.directory / "n1"))
        assert "Start that node, then start n2 with empty data directories" in recovered.stdout, recovered
    cluster.start("n1", "n2")
    if program == "raftctl":
        recovered = cluster.raftctl("recover", "--yes")
        assert (recovered.returncode, "The cluster was recovered from n1." in recovered.stdout) == (0, True), recovered
    cluster.wait_for_voters("n1", "n2")
    with cluster.client() as client:
        assert client.get(b"key") == b"acknowledged"
    assert [len(cluster.events(node, "cluster_recovered")) for node in ("n1", "n2")] == [1, 0]
