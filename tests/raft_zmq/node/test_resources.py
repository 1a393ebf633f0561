"""Connections that come and go leave nothing behind in a node: no open file, no growing memory."""

import contextlib
import resource
import socket
from pathlib import Path

import pytest

from raft_zmq import RaftClient
from raft_zmq.cli.node_config import config_beside_node
from raft_zmq.errors import NotDoneError, OutcomeUnknownError, RejectedError
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


MEMORY_GROWTH_MAX_KB = 8 << 10


def open_files(pid: int) -> int:
    return len(list(Path(f"/proc/{pid}/fd").iterdir()))


def memory_kb(pid: int) -> int:
    (line,) = (
        line
        for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines()
        if line.startswith("VmRSS:")
    )
    return int(line.split()[1])


def come_and_go(cluster, times):
    for _ in range(times):
        with cluster.client() as client:
            client.get(b"key")


def test_clients_that_come_and_go_leave_nothing_behind(start_cluster):
    """A node that has had two hundred clients holds no more files than one that has had ten, and about the memory."""
    cluster = start_cluster(1)
    pid = cluster.pid("n1")
    alone = open_files(pid)
    come_and_go(cluster, 10)
    wait_until(lambda: open_files(pid) <= alone, "the first ten connections to be closed")
    memory_before_kb = memory_kb(pid)
    come_and_go(cluster, 200)
    wait_until(lambda: open_files(pid) <= alone, f"{alone} open files again")
    assert memory_kb(pid) - memory_before_kb < MEMORY_GROWTH_MAX_KB


@pytest.mark.nightly
def test_restarting_peer_leaks_no_resources(start_cluster):
    """A leader whose follower has been killed and started six times holds the files that it held before."""
    cluster = start_cluster(3)
    leader = cluster.leader()
    follower = cluster.followers()[0]
    steady = open_files(cluster.pid(leader))  # both followers have replied, so all connections are there
    for _ in range(6):
        cluster.kill(follower)
        cluster.start(follower)
    cluster.wait_until_equal()
    wait_until(lambda: open_files(cluster.pid(leader)) <= steady, f"{steady} open files again")


def test_node_survives_without_free_descriptors(start_cluster):
    """The log needs one for each new segment. The node waits until some connections end."""
    cluster = start_cluster(1, segment_bytes=64 << 10)
    pid, port = cluster.pid("n1"), cluster.node("n1").client_port

    def put(times: int) -> bool:
        for _ in range(times):
            client.put(b"key", bytes(30 << 10))
        return True

    def succeeds() -> bool:
        with contextlib.suppress(RejectedError, OutcomeUnknownError):
            return put(1)
        return False

    with cluster.client() as client, contextlib.ExitStack() as others:
        put(1)
        limit, hard = open_files(pid) + 10, resource.prlimit(pid, resource.RLIMIT_NOFILE)[1]
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, hard))
        for _ in range(200):
            others.enter_context(socket.create_connection(("127.0.0.1", port)))
        wait_until(lambda: open_files(pid) >= limit, "the node to accept some of them")
        with pytest.raises((RejectedError, OutcomeUnknownError), match="Too many open files"):
            put(10)
        others.close()
        wait_until(succeeds, "a write")
    assert cluster.pid("n1") == pid


def test_leaked_clients_leave_connections_for_another_key(start_cluster):
    cluster = start_cluster(1)
    pid, limit = cluster.pid("n1"), 128
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))

    with contextlib.ExitStack() as leaked:

        def leak() -> None:
            for _ in range(limit):
                leaked.enter_context(cluster.client(timeout_s=5)).get(b"key")

        with pytest.raises(NotDoneError, match=r"too many connections.*open file limit.*Close the clients"):
            leak()
        assert open_files(pid) > limit // 2
        with RaftClient(config_beside_node(cluster.directory / "n1.yaml")) as other:
            other.put(b"key", b"value")
