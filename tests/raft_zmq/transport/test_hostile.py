"""Hostile clients at both ports: the cluster rejects them and keeps serving the others.

Everything happens on loopback, against nodes that the test started.
"""

import contextlib
from collections import Counter
from pathlib import Path

import msgspec
import pytest

from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import RaftLabError
from raft_zmq.keys import key_folder
from raft_zmq.local.ports import HOST
from raft_zmq.transport.dealer import ClientConnection
from raft_zmq.wire.client_messages import Busy, Done, Response, Status, Write
from raft_zmq.wire.commands import OpenSession
from tests.raft_zmq.transport import hostile
from tests.support.running_cluster import RunningCluster, StartCluster
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


CONNECTION_ROUNDS = 100
MESSAGE_ROUNDS = 3
MEMORY_BYTES_MAX = 700 << 20  # waiting messages, one message being read, its responses, and what malloc keeps
REJECTED_KEYS = "raft_transport_keys_rejected_total:unknown_key"
INVALID_REQUESTS = "raft_transport_requests_rejected_total:bad_request"


@pytest.fixture
def cluster(start_cluster: StartCluster) -> RunningCluster:
    """One node, which stays the leader; a client `app` that may write, and a client whose key has been revoked."""
    cluster = start_cluster(1)
    folder = cluster.directory / "keys"
    (folder / "clients.yaml").write_text("app: {role: read-write}\nadmin: {role: admin}\nrevoked: {role: none}\n")
    keys = key_folder.load_client_keys(folder, "app")
    with RaftClient(msgspec.structs.replace(config.load(cluster.config_file), keys=keys)) as client:
        wait_until(lambda: is_accepted(client), "the nodes to accept the client `app`")
    return cluster


def is_accepted(client: RaftClient) -> bool:
    try:
        client.put(b"key", b"value", timeout_s=1.0)
    except RaftLabError:
        return False
    return True


def addresses(cluster: RunningCluster, name: str) -> tuple[str, str]:
    """Return that node's addresses for clients and for nodes."""
    node = cluster.node(name)
    return f"{HOST}:{node.client_port}", f"{HOST}:{node.peer_port}"


def memory_bytes_max(pid: int) -> int:
    """The most memory that the process has had."""
    fields = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines())
    return int(fields["VmHWM"].split()[0]) << 10


def test_connections_without_a_valid_key_are_rejected(cluster: RunningCluster) -> None:
    """They get no response, change nothing, and are counted and logged, while the cluster keeps serving others."""
    leader = cluster.leader()
    attacker = hostile.UnauthenticatedClient(cluster.directory / "keys", *addresses(cluster, leader))
    with contextlib.closing(attacker):
        for name, connect in attacker.rejected_by_node.items():
            before = cluster.metrics(leader)[REJECTED_KEYS]
            connect()
            wait_until(lambda before=before: cluster.metrics(leader)[REJECTED_KEYS] > before, f"a rejection {name}")
        with cluster.workload(clients=4) as load:
            for _ in range(CONNECTION_ROUNDS):
                attacker.connect_in_each_way()
            load.wait_for_operations(50)
    assert attacker.responses == 0

    def reasons(kind: str) -> set[str]:
        return {event["reason"].partition(":")[0] for event in cluster.events(leader, kind)}

    for kind in ("client_rejected", "peer_rejected"):
        wait_until(lambda kind=kind: "unknown_key" in reasons(kind), f"a log line {kind}")
    with cluster.client() as client:
        assert client.get(b"stolen") is None
    assert max(status["term"] for status in cluster.statuses().values()) < hostile.HIGH_TERM
    cluster.check()


@pytest.mark.nightly
def test_invalid_messages_do_not_disturb_other_clients(cluster: RunningCluster) -> None:
    leader = cluster.leader()
    pid = cluster.pid(leader)
    with cluster.client() as client:
        for number in range(100):
            client.put(b"scan %d" % number, bytes(10_000))
    before_bytes = memory_bytes_max(pid)
    keys = key_folder.load_client_keys(cluster.directory / "keys", "app")
    with cluster.workload(clients=4, ops_per_s=100) as load:
        with contextlib.closing(hostile.InvalidMessages(keys, addresses(cluster, leader)[0])) as attacker:
            for _ in range(MESSAGE_ROUNDS):
                attacker.send_each_kind()
            wait_until(lambda: cluster.metrics(leader)[INVALID_REQUESTS] > 0, "a count of the invalid messages")
        load.wait_for_operations(50)
    assert cluster.pid(leader) == pid, "the node ended"
    assert memory_bytes_max(pid) - before_bytes < MEMORY_BYTES_MAX
    cluster.check()


def test_overloaded_node_responds_busy_and_recovers(start_cluster: StartCluster) -> None:
    cluster = start_cluster(1, requests_max=400, client_requests_max=300)
    leader = cluster.leader()
    admin = key_folder.load_client_keys(cluster.directory / "keys", "admin")
    connection = ClientConnection(cluster.address(leader), admin, "local")
    responses: list[Response] = []

    def all_completed(number: int) -> bool:
        connection.socket.poll(10)
        responses.extend(connection.receive())
        return len(responses) >= number

    connection.send([Status(1)])
    wait_until(lambda: all_completed(1), "the connection")
    responses.clear()
    connection.send([Write(number, hostile.encode(OpenSession(b"%d" % number))) for number in range(1200)])
    wait_until(lambda: all_completed(1200), "a response to each")
    kinds = Counter(type(response) for response in responses)
    assert kinds.keys() == {Done, Busy}
    assert cluster.metrics(leader)["raft_busy_total"] >= kinds[Busy]
    wait_until(lambda: cluster.metrics(leader)["raft_pending_requests"] == 0, "the end of all requests")
    connection.close()
    with cluster.workload(clients=8) as load:
        load.wait_for_operations(100)
    cluster.check()
