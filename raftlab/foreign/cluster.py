"""The nodes of a server under test, and the helpers that run clients and faults. All exit with this process."""

from collections.abc import Sequence
from pathlib import Path

import msgspec

from raftlab.checker.gather import HISTORY
from raftlab.foreign import clients, layout, proxy
from raftlab.foreign.addresses import Node
from raftlab.foreign.clients import Clients
from raftlab.foreign.contract import Behavior, Server
from raftlab.foreign.programs import find_files
from raftlab.foreign.proxy import Proxy
from raftlab.foreign.shortcuts import Shortcut, find_shortcuts
from raftlab.remote import processes
from raftlab.remote.connection import Calls, start_process
from raftlab.remote.sockets import Connection


class Cluster:
    """A cluster that consecutive experiments can share. Its helpers are already running, but the server is not."""

    behavior = Behavior()
    address_fix = "Check the placeholders in `node`."  # advice if a node refuses clients

    def __init__(self, nodes: Sequence[Node], control: Calls, proxy: Calls | None, clients: Calls) -> None:
        self.nodes = nodes
        self.names = [node.name for node in nodes]
        self.control = control  # processes.py
        self.proxy: Proxy | None = proxy  # between the nodes, if the lab starts them
        self.clients: Clients = clients
        self._connections = [calls for calls in (proxy, control, clients) if calls is not None]
        self._folder = Path()  # receives the current experiment's evidence
        self._processes: dict[str, int] = {}
        self.has_watched_disks = False  # whether disk faults can be injected
        self.start_s = 0.0  # the server's startup time

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        for connection in self._connections:
            connection.close()

    def save(self) -> None:
        """Copy any remaining files to the run's directory. Local processes write there directly."""

    def start(self, folder: Path, tag: str) -> None:
        """Start the nodes if necessary, and redirect their output and the history to this directory."""
        self._write_to(folder, tag)
        if not self._processes:
            self._processes = self.control.start(msgspec.to_builtins(self.nodes), self.has_watched_disks)
            self._tell_proxy()

    def _write_to(self, folder: Path, tag: str) -> None:
        self._folder = folder
        self.clients.begin(str(folder / HISTORY), tag)
        self.control.begin(str(folder), self.names)

    def restart(self, names: Sequence[str]) -> None:
        """Restart nodes that have exited."""
        self._processes |= self.control.restart(names)
        self._tell_proxy()

    def _tell_proxy(self) -> None:
        if self.proxy:
            self.proxy.know(self._processes)

    def traffic(self) -> dict[str, int]:
        """The number of recent messages between each pair of nodes, keyed by "n1>n2"."""
        return self.proxy.traffic() if self.proxy else {}

    def shortcuts(self) -> list[Shortcut]:
        """The connections between nodes that bypass the proxy."""
        connections = msgspec.convert(self.control.connections(), dict[str, list[Connection]])
        return find_shortcuts(self.nodes, connections)


def local_cluster(server: Server, home: Path, count: int, folder: Path) -> Cluster:
    """Start a local cluster. `home` is the directory that contains server.yaml, and `folder` holds all data."""
    folder = folder.resolve()
    planned, links = layout.plan(server, home, folder / processes.DATA, count)
    addresses = {node.name: node.serves for node in planned}
    setup = clients.setup_for(server, addresses, lambda words: find_files(words, home))
    proxy_calls = start_process(proxy, links)
    cluster = Cluster(planned, start_process(processes, str(folder)), proxy_calls, start_process(clients, setup))
    cluster.behavior = server
    return cluster
