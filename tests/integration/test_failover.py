"""Real processes that are stopped, paused or started twice."""

import os
import signal
import subprocess
import sys
import time

from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.wire.client_messages import Status
from tests.integration.conftest import FIXED_LEADER
from tests.waiting import TIMEOUT_S, wait_until


def test_sigterm_transfers_leadership_and_ends_the_node(start_cluster):
    cluster = start_cluster(3, **FIXED_LEADER)
    leader = cluster.leader()
    os.kill(cluster.pid(leader), signal.SIGTERM)
    wait_until(lambda: not cluster.pid(leader), f"the end of {leader}")
    (stopped,) = cluster.events(leader, "node_stopped")
    assert stopped["reason"] == "SIGTERM"
    others = [name for name in cluster.names if name != leader]
    cluster.wait_for_leader_among(others)
    assert any(event["transfer"] for name in others for event in cluster.events(name, "became_candidate"))


def test_second_cluster_in_a_folder_is_rejected(start_cluster):
    cluster = start_cluster(1)
    command = [sys.executable, "-m", "raft_zmq.cli.ctl", "local", "up", "--nodes", "1", "--dir", str(cluster.directory)]
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    assert result.returncode == 2
    assert "are already running" in result.stderr
    assert cluster.pid("n1"), "the running cluster is not affected"


def test_paused_node_survives_a_client_that_gave_up(start_cluster):
    """libzmq 4.3.5 aborts a process that finds a heartbeat behind a full queue of a closed connection."""
    cluster = start_cluster(1, auth="none")
    connection = ClientConnection(cluster.address("n1"), None, "local")
    connection.send([Status(1)])
    assert connection.socket.poll(TIMEOUT_S * 1000)
    cluster.pause("n1")
    for request_id in range(2, 300):
        connection.send([Status(request_id)])
    time.sleep(1.3)  # until a heartbeat would be due
    connection.close()
    time.sleep(0.2)  # until the I/O thread has closed it
    cluster.resume("n1")
    with cluster.client(timeout_s=20.0) as client:
        for _ in range(10):  # meanwhile, the node reads the old requests
            client.put(b"key", b"value")
    assert len(cluster.events("n1", "node_started")) == 1
