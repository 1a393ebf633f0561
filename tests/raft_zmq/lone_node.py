"""A node that is a cluster by itself, for tests that run one in their own process."""

import contextlib
from pathlib import Path
from typing import Any

from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import ClientConfig, Endpoint
from raft_zmq.errors import RaftLabError
from raft_zmq.settings import Settings
from tests.support.ports import free_port
from tests.support.waiting import TIMEOUT_S


def lone_node(data_dir: Path, **more: Any) -> dict[str, Any]:
    """Its settings, on free ports of loopback and without keys."""
    client_port, peer_port, http_port = (free_port() for _ in range(3))
    return {
        "node_id": "n1",
        "members": f"n1=127.0.0.1:{peer_port}:{client_port}",
        "data_dir": str(data_dir),
        "bind_host": "127.0.0.1",
        "client_port": client_port,
        "peer_port": peer_port,
        "http_port": http_port,
        "auth": "none",
        **more,
    }


def bootstrap(settings: Settings) -> None:
    """Have that node start its cluster; its disk may fail on the way."""
    address = f"127.0.0.1:{settings.client_port}"
    config = ClientConfig(cluster_id="raft", endpoints=(Endpoint("", address),), keys=None)
    with RaftClient(config) as client, contextlib.suppress(RaftLabError):
        client.bootstrap_cluster(address, timeout_s=TIMEOUT_S)
