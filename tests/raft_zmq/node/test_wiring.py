"""A real node uses the parts that the simulator replaces or omits: the disk's syncs, and the keys directory."""

import os
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.keys import key_folder
from raft_zmq.keys.pairs import ClientKeys, ClientRole
from raft_zmq.node import Node, key_watch
from raft_zmq.settings import Settings, load
from raft_zmq.storage.journal import JOURNAL_FILE
from tests.raft_zmq.lone_node import bootstrap, lone_node
from tests.support.waiting import TIMEOUT_S, wait_until


@contextmanager
def running_node(data_dir: Path, **more: Any) -> Iterator[Settings]:
    node = Node(load(lone_node(data_dir, segment_bytes=1 << 20, **more), {}))
    with ThreadPoolExecutor(1) as threads:
        running = threads.submit(node.run)
        try:
            yield node.settings
        finally:
            node.stop("the test has ended")
            running.result()


def client_of(settings: Settings, keys: ClientKeys | None = None) -> RaftClient:
    endpoint = Endpoint("n1", f"127.0.0.1:{settings.client_port}")
    return RaftClient(ClientConfig(cluster_id="raft", endpoints=(endpoint,), keys=keys), timeout_s=TIMEOUT_S)


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
@pytest.mark.parametrize("fault_injection", [False, True])
def test_write_and_its_file_name_are_synced_before_the_response(tmp_path, monkeypatch, fault_injection):
    synced_contents: dict[str, bytes] = {}
    synced_names: set[str] = set()

    def record_sync(descriptor: int) -> None:
        path = Path(f"/proc/self/fd/{descriptor}")
        if path.is_dir():
            synced_names.update(file.name for file in path.iterdir())
        else:
            synced_contents[path.readlink().name] = path.read_bytes()

    monkeypatch.setattr(os, "fsync", record_sync)
    monkeypatch.setattr(os, "fdatasync", record_sync)

    with running_node(tmp_path, fault_injection=fault_injection) as settings, client_of(settings) as client:
        bootstrap(settings)
        client.put(b"key", b"acknowledged")

        assert any(b"acknowledged" in synced_contents.get(name, b"") for name in synced_names.copy())


def test_running_node_accepts_a_new_cluster_secret(tmp_path, monkeypatch):
    monkeypatch.setattr(key_watch, "KEYS_INTERVAL_S", 0.01)
    keys_dir = tmp_path / "keys"
    key_folder.generate(keys_dir, {"root": ClientRole.ADMIN})
    journal = tmp_path / "data" / JOURNAL_FILE

    def reloads() -> int:
        return journal.read_text().count("The keys have changed")

    def change_secret(secret: str) -> None:
        before = reloads()
        (keys_dir / key_folder.SECRET_FILE).write_text(secret)
        wait_until(lambda: reloads() > before, "the node reloads its keys")

    with running_node(tmp_path / "data", auth="curve", keys_dir=str(keys_dir)) as settings:
        wait_until(journal.exists, "the node starts")
        change_secret("a" * 32)  # the node's first check alone could find this one
        change_secret("b" * 32)

        with client_of(settings, key_folder.load_client_keys(keys_dir, "root")) as client:
            client.bootstrap_cluster(f"127.0.0.1:{settings.client_port}", timeout_s=TIMEOUT_S)
            assert client.incr(b"counter") == 1
