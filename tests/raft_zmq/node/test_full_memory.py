"""A node whose state reaches its memory limit: the kernel would end it, and again after each restart."""

import json
import shutil
import subprocess
import sys
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from raft_zmq.cli.backup import restore_file
from raft_zmq.cli.backup_files import save
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint
from tests.raft_zmq.lone_node import lone_node
from tests.raft_zmq.node.control_groups import MemoryLimit, memory_limits  # noqa: F401  (a fixture)
from tests.support.running_cluster import rejection_of_put
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = [pytest.mark.processes, pytest.mark.cgroup]
VALUE_BYTES = 50_000


class LimitedNode:
    """A node that runs inside a control group."""

    def __init__(self, folder: Path, limit: MemoryLimit) -> None:
        self.settings = lone_node(folder / "data")
        self._file = folder / "node.yaml"
        self._file.write_text(json.dumps(self.settings))
        self._limit = limit
        endpoint = Endpoint("n1", f"127.0.0.1:{self.settings['client_port']}")
        self.config = ClientConfig(cluster_id="raft", endpoints=(endpoint,), keys=None)

    def start(self) -> None:
        self.spawn()
        with RaftClient(self.config) as client:
            bootstrap(client, TIMEOUT_S)
        wait_until(lambda: self.status().get("ready"), "the node to be ready")

    def spawn(self) -> None:
        command = [sys.executable, "-m", "raft_zmq.cli.node", "--config", str(self._file)]
        self.process = subprocess.Popen(self._limit.command(*command), stdout=subprocess.DEVNULL)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def status(self) -> dict[str, Any]:
        assert self.process.poll() is None, "the kernel has ended the node"
        try:
            with urllib.request.urlopen(
                f"http://127.0.0.1:{self.settings['http_port']}/status", timeout=TIMEOUT_S
            ) as page:
                return json.load(page)
        except OSError:
            return {}


@pytest.fixture
def node(tmp_path: Path, memory_limits: list[MemoryLimit]) -> Iterator[LimitedNode]:  # noqa: F811
    limited = LimitedNode(tmp_path, memory_limits[0])
    try:
        limited.start()
        yield limited
    finally:
        limited.kill()


def put_until_rejected(client: RaftClient, is_full: Callable[[], bool] = lambda: True) -> int:
    """Write until a write is rejected while `is_full`. Return how many values the node took before the first rejection.

    A snapshot frees the memory of the log, so memory may be full for only a second.
    """
    rejected = []
    for number in range(10_000):  # 500 MB
        if not is_accepted(client, b"%d" % number, number.to_bytes(4, "big") * (VALUE_BYTES // 4)):
            rejected.append(number)
            if is_full():
                return rejected[0]
    pytest.fail(f"The memory was never full. Rejections: {len(rejected)}")


def test_full_memory_rejects_writes_until_raised(node, memory_limits):  # noqa: F811
    def is_full() -> bool:
        status = node.status()
        return [status.get(name) for name in ("memory", "memory_limit_bytes", "ready")] == ["full", 128 << 20, True]

    with RaftClient(node.config, timeout_s=TIMEOUT_S) as client:
        assert put_until_rejected(client) > 500, "half of the memory is for data"
        node.kill()
        node.start()  # reads the whole state and the log within the same limit
        assert client.get(b"1") == (1).to_bytes(4, "big") * (VALUE_BYTES // 4)

        put_until_rejected(client, is_full)
        assert len(client.get(b"0")) == VALUE_BYTES
        assert client.delete(b"0")

        memory_limits[0].set(512 << 20)
        wait_until(lambda: node.status().get("memory") == "good", "the raised limit to count")
        client.put(b"after", b"value")


@pytest.mark.nightly
def test_backup_is_restored_within_the_same_limit(node, tmp_path):
    """60 MB of data: the limit is too small for two copies of it."""
    with RaftClient(node.config, timeout_s=TIMEOUT_S) as client:
        for number in range(60):
            key = b"%d" % number
            wait_until(partial(is_accepted, client, key, key.ljust(1_000_000)), "a snapshot to free the log")
        save(client, tmp_path / "full.backup")
    node.kill()
    shutil.rmtree(node.settings["data_dir"])
    node.spawn()
    wait_until(node.status, "the empty node")
    with RaftClient(node.config, timeout_s=TIMEOUT_S) as client:
        restore_file(tmp_path / "full.backup", client, TIMEOUT_S)
    assert node.status()["keys"] == 60


def is_accepted(client: RaftClient, key: bytes, value: bytes) -> bool:
    reason = rejection_of_put(client, key, value)
    assert not reason or "raise the memory limit" in reason
    return not reason
