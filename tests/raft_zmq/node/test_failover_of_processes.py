"""Real processes that are stopped, paused or started twice."""

import asyncio
import json
import os
import random
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import get_args

import pytest

from raft_zmq import AsyncClient, NotDoneError, OutcomeUnknownError, RaftClient
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.wire.client_messages import Status
from raftlab.simulation.nodes.registry import Registry
from raftlab.simulation.nodes.registry_history import Kind
from tests.raft_zmq.lone_node import lone_node
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = [pytest.mark.processes, pytest.mark.smoke]


def test_client_continues_after_the_leader_gets_sigterm(start_cluster):
    """tests/raft_zmq/node/test_failover.py shows that the failover needs no election timeout."""
    cluster = start_cluster(3)

    async def count_across_a_failover():
        async with AsyncClient(cluster.config_file, timeout_s=TIMEOUT_S) as raft:
            first, leader = await raft.incr(b"count"), cluster.leader()
            os.kill(cluster.pid(leader), signal.SIGTERM)
            wait_until(lambda: not cluster.pid(leader), f"the end of {leader}")
            assert [event["reason"] for event in cluster.events(leader, "node_stopped")] == ["SIGTERM"]
            return first, await raft.incr(b"count")

    assert asyncio.run(count_across_a_failover()) == (1, 2)


def test_a_log_line_is_one_json_object(start_cluster):
    lines = start_cluster(1).log_lines("n1")
    assert json.loads(lines[0])["event"] == "node_started"
    assert all({"ts", "level", "event", "node", "term"} <= json.loads(line).keys() for line in lines)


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


def test_node_serves_and_stops_although_nobody_reads_its_log(tmp_path):
    settings = lone_node(tmp_path / "data")
    (tmp_path / "node.yaml").write_text(json.dumps(settings))
    endpoint = Endpoint("n1", f"127.0.0.1:{settings['client_port']}")
    unread, log = os.pipe()
    with os.fdopen(unread, "rb"), os.fdopen(log, "wb", buffering=0) as output:
        os.set_blocking(log, False)
        while output.write(b"\n" * 512):
            pass
        os.set_blocking(log, True)
        command = [sys.executable, "-m", "raft_zmq.cli.node", f"--config={tmp_path}/node.yaml"]
        with subprocess.Popen(command, stdout=output) as node:
            try:
                with RaftClient(ClientConfig(cluster_id="raft", endpoints=(endpoint,), keys=None)) as client:
                    bootstrap(client, TIMEOUT_S)
                    client.put(b"key", b"value", timeout_s=TIMEOUT_S)
                node.terminate()
                assert node.wait(TIMEOUT_S) == 0
            finally:
                node.kill()


@pytest.mark.slow
def test_history_with_locks_and_prefixes_is_linearizable_under_faults(start_cluster):
    cluster, registry, stop = start_cluster(3), Registry(), threading.Event()

    def work(seed):
        rng = random.Random(seed)
        with cluster.client(timeout_s=registry.timeout_s) as client:
            while not stop.wait(0.02):
                with suppress(NotDoneError, OutcomeUnknownError):
                    registry.step(client, str(seed), rng)

    def wait_for_operations():
        count = len(registry.history)
        wait_until(lambda: len(registry.history) > count + 40, "further operations")

    with ThreadPoolExecutor(3) as pool:
        workers = [pool.submit(work, seed) for seed in range(3)]
        try:
            for fault, repair in ((cluster.kill, cluster.start), (cluster.pause, cluster.resume)):
                wait_for_operations()
                fault(leader := cluster.leader())
                wait_for_operations()
                repair(leader)
        finally:
            stop.set()

    assert [worker.exception() for worker in workers] == [None] * 3
    with cluster.client() as client:
        registry.check(client)
    assert {operation.kind for operation in registry.history} == set(get_args(Kind))
    cluster.check()
