"""Replace the nodes of version 0.1.0 (commit ea85944) one by one, while its own client works."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest

from raft_zmq.client import config
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import OperationError
from raft_zmq.local import cluster as local
from raft_zmq.local.folder import create_keys, load
from raft_zmq.local.ports import free_ports
from raft_zmq.node.status import VERSION
from raftlab.checker.command import check_folder
from tests.integration.conftest import rejection_of_put
from tests.released import OldVersion, becomes_leader, different_keys, from_commit, unpack
from tests.waiting import TIMEOUT_S, wait_until

pytestmark = pytest.mark.upgrades

NODES = ["n1", "n2", "n3"]
MIB = 1 << 20
RAFTCTL = "from raft_zmq.cli.ctl import main; main()"


@pytest.fixture
def old(tmp_path: Path) -> OldVersion:
    return OldVersion(tmp_path / "0.1.0")


@pytest.fixture
def folder(tmp_path: Path, old: OldVersion) -> Iterator[Path]:
    """The folder of a running cluster of version 0.1.0."""
    found = tmp_path / "cluster"
    # That version would choose random ports, which may belong to another test's stopped nodes.
    up = f"from raft_zmq.local import folder; folder.free_ports = lambda _: {free_ports(9)}; {RAFTCTL}"
    old.run("-c", up, "local", "up", f"--dir={found}")
    yield found
    local.down(found)


def replace(folder: Path, client: RaftClient, node_id: str) -> None:
    """Restart a node with this version, and wait until it has caught up."""
    local.stop(folder, node_id)
    local.start(folder, node_id)
    address = next(f"127.0.0.1:{node.client_port}" for node in load(folder).nodes if node.node_id == node_id)
    wait_until(lambda: client.status(address).ready, f"{node_id} is ready")


def test_nodes_are_replaced_one_by_one(folder, old):
    """The old client records a history, which the checker verifies together with the logs of all nodes."""
    history = folder / "history.jsonl"
    options = (f"--config={folder / 'client.yaml'}", f"--history={history}", "--clients=4", "--seconds=3600")
    workload = old.start("-m", "client", "workload", *options)
    try:
        wait_until(lambda: history.exists() and history.stat().st_size > 10_000, "the workload runs")
        with RaftClient(config.load(folder / "client.yaml"), timeout_s=TIMEOUT_S) as client:
            client.put(b"log", bytes(MIB))
            for node_id in NODES:
                replace(folder, client, node_id)
                client.snapshot(client.address_of(node_id))
            for node_id in NODES:  # roll back
                local.stop(folder, node_id)
                old.run("-m", "raft_zmq.cli.ctl", "local", "start", f"--dir={folder}", node_id)
            for node_id in NODES:
                assert {node.status.version for node in client.survey(timeout_s=TIMEOUT_S)} >= {"0.1.0"}
                with pytest.raises(OperationError, match="expected"):  # on each node, whatever its version
                    client.append(b"log", bytes(MIB))
                with contextlib.suppress(OperationError):  # an old leader commits the write, and each node rejects it
                    assert rejection_of_put(client, b"large", bytes(3 * MIB))
                replace(folder, client, node_id)
            wait_until(lambda: _accepts(client, bytes(10 * MIB)), "large values are accepted")
            assert client.append(b"log", bytes(MIB)) == 2 * MIB
            assert {node.status.version for node in client.survey(timeout_s=TIMEOUT_S)} == {VERSION}
            size = history.stat().st_size
            wait_until(lambda: history.stat().st_size > size + 10_000, "the old client works with the new nodes")
            for node_id in NODES:
                wait_until(lambda name=node_id: becomes_leader(client, name), f"{node_id} leads")
                assert client.get(b"large") == bytes(10 * MIB), node_id
                assert client.get(b"log") == bytes(2 * MIB), node_id
        local.stop(folder, "n1")
        assert old.start("-m", "raft_zmq.cli.ctl", "local", "start", f"--dir={folder}", "n1").wait(TIMEOUT_S) != 0
        assert "expected format 1 or older, found 3" in (folder / "n1.log").read_text()
    finally:
        workload.terminate()
        workload.wait(TIMEOUT_S)
    _, verdict = check_folder(folder)
    assert [check for check in verdict.checks if check.status == "fail"] == []


@pytest.mark.nightly
def test_first_release_upgraded_in_two_steps(tmp_path, old):
    """Version 0.1.0 hides its large values. There, nodes of both versions never work in one cluster."""
    folder = unpack("0.1.0-1-large-values", tmp_path)
    create_keys(folder)
    old.run("-m", "raft_zmq.cli.ctl", "local", "up", f"--dir={folder}")
    try:
        with RaftClient(config.load(folder / "client.yaml"), timeout_s=TIMEOUT_S) as client:
            # n1 has the values in its snapshot, and may lead again at any time.
            wait_until(lambda: becomes_leader(client, "n2") and different_keys(client, folder), "hidden values at n2")
            for node_id in NODES:
                local.stop(folder, node_id)
                local.start(folder, node_id)
                client.put(b"count", b"60")  # with a majority of one version
            for node_id in NODES:
                wait_until(lambda name=node_id: becomes_leader(client, name), f"{node_id} leads")
                assert different_keys(client, folder) == [], node_id
    finally:
        local.down(folder)


def test_last_release_opens_what_this_version_writes(tmp_path):
    """No feature of this version needs a new format, so a rollback is always possible."""
    old = OldVersion(tmp_path / "old", from_commit.build("0.3.0", tmp_path / "sources"))
    folder = tmp_path / "cluster"
    local.up(folder, ["n1"])
    try:
        with RaftClient(folder / "client.yaml", timeout_s=TIMEOUT_S) as client, client.lock(b"job", ttl_s=600) as lock:
            client.put(b"a", b"in the snapshot")
            client.snapshot(client.find_leader())
            client.put(b"b", b"in the log")
            before = client.get_many([b"a", b"b", b"absent"])
            local.stop(folder, "n1")
            old.run("-m", "raft_zmq.cli.ctl", "local", "start", f"--dir={folder}", "n1")
            assert client.status().version != VERSION
            assert client.transact(require=[lock], expect=before)
    finally:
        local.down(folder)


def _accepts(client: RaftClient, value: bytes) -> bool:
    reason = rejection_of_put(client, b"large", value)
    assert not reason or "Try again later" in reason
    return not reason
