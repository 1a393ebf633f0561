"""The faults of `raftctl fault` that end a real process."""

from tests.waiting import wait_until


def test_killed_node_starts_again_in_the_same_process(start_cluster):
    cluster = start_cluster(1, fault_injection=True)
    pid, exit_codes = cluster.pid("n1"), set()
    for kind, incarnations in (("kill", 1), ("restart", 1), ("power_failure", 1), ("lose_disk", 2)):
        starts = len(cluster.events("n1", "node_started"))
        exit_codes.add(cluster.raftctl("fault", "n1", kind, "--for", "0.5").returncode)
        wait_until(lambda starts=starts: len(cluster.events("n1", "node_started")) > starts, f"a start after {kind}")
        wait_until(lambda: cluster.status("n1"), "a response")
        found = {start["incarnation"] for start in cluster.events("n1", "node_started")}
        assert (cluster.pid("n1"), len(found)) == (pid, incarnations)
    assert exit_codes in ({0}, {0, 3}), "3: the node has only 0.1 s for its response"
    assert [start["lost_bytes"] for start in cluster.events("n1", "node_started")] == [-1, -1, -1, 0, -1]
