"""Runs one node of somebody else's server in its pod, as `remote/processes.py` does on this machine.

    python -m raftlab.foreign.pod

What the node prints goes to the log of the container, which `kubectl logs` shows. Kubernetes does not notice that the
node ends: it would restart the container at once, and after several times only with a delay of minutes.
"""

import asyncio
from collections.abc import Sequence
from pathlib import Path

from raft_zmq.errors import SettingsError
from raftlab.foreign.layout import POD_DATA
from raftlab.foreign.programs import find_files
from raftlab.remote.calls import open_input, serve
from raftlab.remote.children import adopt_orphans
from raftlab.remote.processes import Nodes
from raftlab.remote.sockets import Connection

LOG = Path("/proc/1/fd/1")  # the output of the first process of the container


class PodNode(Nodes):
    """The calls of the lab for the node of this pod."""

    def __init__(self, name: str) -> None:
        super().__init__(Path(POD_DATA))
        self._name = name

    async def start(self, nodes: Sequence[dict[str, object]], watched: bool = False) -> dict[str, int]:
        """Start the node of this pod."""
        return await super().start([node for node in nodes if node["name"] == self._name], watched)

    def connections(self) -> dict[str, list[Connection]]:
        """The connections to other pods. Those to the proxy stay in the pod."""
        found = super().connections()
        return {name: [one for one in own if not one.local.startswith("127.")] for name, own in found.items()}

    def store(self, name: str, line: bytes) -> None:  # noqa: ARG002  # the pod has the name of the node
        """Write a line to the log. The lab reads that as UTF-8, and needs a time before each part of a line."""
        with LOG.open("ab", buffering=0) as log:
            log.write("".join(f"{part}\n" for part in line.decode(errors="replace").splitlines() or [""]).encode())

    def locate(self, words: Sequence[str]) -> tuple[list[str], str]:
        """The command with the paths of the files in the image, or what is wrong with it."""
        folder = Path.cwd()  # WORKDIR of the image
        try:
            return find_files(words, folder), ""
        except SettingsError as error:
            return [], str(error)


async def main() -> None:
    """Run the node until the input ends."""
    adopt_orphans()
    name, calls = await open_input()
    node = PodNode(name)
    try:
        await serve(calls, node)
    finally:
        await node.close()


if __name__ == "__main__":
    asyncio.run(main())
