"""The faults of `raftctl fault` that end a real process."""

import pytest

from tests.raftlab.experiments.verdicts import without_stall
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


def test_killed_node_starts_again_in_the_same_process(start_cluster):
    """A node has 0.1 s to respond before the fault. After a longer stall, raftctl reports an unknown outcome."""
    exit_codes = without_stall(
        lambda _: inject_each_fault(start_cluster(1, fault_injection=True)),
        lambda codes: "a response missed its 0.1 s" if codes - {0} == {3} else "",
    )
    assert exit_codes == {0}


def inject_each_fault(cluster):
    pid, exit_codes = cluster.pid("n1"), set()
    for kind, incarnations in (("kill", 1), ("restart", 1), ("power_failure", 1), ("lose_disk", 2)):
        starts = len(cluster.events("n1", "node_started"))
        exit_codes.add(cluster.raftctl("fault", "n1", kind, "--for", "0.5").returncode)
        wait_until(lambda starts=starts: len(cluster.events("n1", "node_started")) > starts, f"a start after {kind}")
        wait_until(lambda: cluster.status("n1"), "a response")
        found = {start["incarnation"] for start in cluster.events("n1", "node_started")}
        assert (cluster.pid("n1"), len(found)) == (pid, incarnations)
    assert [start.get("lost_bytes") for start in cluster.events("n1", "node_started")] == [None, None, None, 0, None]
    return exit_codes
