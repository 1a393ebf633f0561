"""Code shared by the programs that run alongside the nodes during a drill, as local processes or in pods."""

import os
import time
from pathlib import Path

from raft_zmq.cli.node_config import config_beside_node
from raft_zmq.client import config
from raft_zmq.client.config import ClientConfig

STATE = "drill.json"  # exists in the drill directory until the drill ends
HOURS_MAX = 2
_UNTIL_S = time.monotonic() + HOURS_MAX * 3600


def is_running(directory: Path | None) -> bool:
    """Whether the drill is still running. When it ends, the lab deletes the state file or the pod."""
    return time.monotonic() < _UNTIL_S and (directory is None or (directory / STATE).exists())


def configuration(directory: Path | None) -> ClientConfig:
    """Read the current client configuration from the directory, or derive it from the pod's node settings."""
    return config.load(directory / "client.yaml") if directory else config_beside_node(Path(os.environ["RAFT_CONFIG"]))
