"""Run one node of a server under test in its pod, as `clusters/processes.py` does locally.

    python -m raftlab.servers.pods.node_process

The node's output goes to the container log, where `kubectl logs` shows it. The node's exit is hidden from Kubernetes,
which would otherwise restart the container immediately, and after a few exits only with minutes of backoff.
"""

import asyncio
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.clusters.linux.sockets import TcpConnection
from raftlab.clusters.processes import NodeProcesses, main
from raftlab.servers.server_yaml.command_files import find_files
from raftlab.servers.server_yaml.node_commands import POD_DATA

LOG = Path("/proc/1/fd/1")  # stdout of the container's first process


class PodNode(NodeProcesses):
    """The methods that the lab calls remotely for this pod's node."""

    def __init__(self, name: str) -> None:
        super().__init__(Path(POD_DATA))
        self._name = name

    async def start(self, nodes: Sequence[dict[str, object]], watched: bool = False) -> dict[str, int]:
        """Start the node of this pod."""
        return await super().start([node for node in nodes if node["name"] == self._name], watched)

    def connections(self) -> dict[str, list[TcpConnection]]:
        """The connections to other pods. Connections to the proxy stay inside the pod."""
        found = super().connections()
        return {
            name: [connection for connection in own if not connection.local.startswith("127.")]
            for name, own in found.items()
        }

    def store(self, name: str, line: bytes) -> None:  # noqa: ARG002  # the pod has the name of the node
        """Write a line to the container log, which the lab reads as UTF-8 with a timestamp on every line."""
        with LOG.open("ab", buffering=0) as log:
            log.write("".join(f"{part}\n" for part in line.decode(errors="replace").splitlines() or [""]).encode())

    def locate(self, words: Sequence[str]) -> tuple[list[str], str]:
        """Resolve the command's file paths inside the image, or return the problem."""
        folder = Path.cwd()  # WORKDIR of the image
        try:
            return find_files(words, folder), ""
        except SettingsError as error:
            return [], str(error)


if __name__ == "__main__":
    asyncio.run(main(PodNode))
