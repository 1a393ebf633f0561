"""The nodes of a server under test, and the helpers that run clients and faults. All exit with this process."""

from collections.abc import Sequence
from pathlib import Path
from typing import cast

import msgspec
from msgspec.structs import replace

from raftlab.clusters import processes
from raftlab.clusters.connection import PYTHON, Broadcast, RemoteProcess, start_process
from raftlab.clusters.linux import sockets
from raftlab.clusters.linux.namespaces import HUB
from raftlab.clusters.processes import ProcessControl
from raftlab.servers.clients import workload
from raftlab.servers.clients.drivers import ERRORS
from raftlab.servers.clients.workload import Clients
from raftlab.servers.network import proxy, switch
from raftlab.servers.network.bypasses import Shortcut, find_shortcuts
from raftlab.servers.network.choice import NetworkChoice
from raftlab.servers.network.faults import Carrier
from raftlab.servers.server_yaml import go_client_names, node_commands
from raftlab.servers.server_yaml.addresses import NodeProgram
from raftlab.servers.server_yaml.command_files import find_files
from raftlab.servers.server_yaml.server_format import Behavior, ServerDescription
from raftlab.verdict.reading.gather import HISTORY, OUTPUT


class ServerCluster:
    """A cluster that consecutive experiments can share. Its helpers are already running, but the server is not."""

    behavior = Behavior()
    address_fix = "Check the placeholders in `node`."  # advice if a node refuses clients
    unknown_names: Sequence[str] = ()  # which the Go client uses, but the server's code lacks
    has_watched_disks = False  # whether disk faults can be injected
    network: NetworkChoice | None = None  # only local nodes have a choice

    def __init__(
        self,
        nodes: Sequence[NodeProgram],
        control: ProcessControl,
        proxy: RemoteProcess | Broadcast | None,
        clients: RemoteProcess,
    ) -> None:
        self.nodes = self._programs = nodes
        self.names = [node.name for node in nodes]
        self.control = control
        self.proxy = cast(Carrier | None, proxy)  # between the nodes, if the lab starts them
        self.clients = cast(Clients, clients)
        self._closers = [calls.close for calls in (proxy, control, clients) if calls is not None]
        self._folder = Path()  # receives the current experiment's evidence
        self._processes: dict[str, int] = {}
        self.start_s = 0.0  # the server's startup time

    def __enter__(self) -> ServerCluster:
        return self

    def __exit__(self, *_: object) -> None:
        for close in self._closers:
            close()

    @property
    def has_namespaces(self) -> bool:
        """Whether the switch carries all packets between the nodes."""
        return self.network is not None and not self.network.why_proxy

    def save(self) -> None:
        """Copy any remaining files to the run's directory. Local processes write there directly."""

    def start(self, folder: Path, tag: str) -> None:
        """Start the nodes if necessary, and redirect their output and the history to this directory."""
        self._write_to(folder, tag)
        if not self._processes:
            self._processes = self.control.start(self._programs, self.has_watched_disks)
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
        if self.has_namespaces:
            return []
        connections = msgspec.convert(self.control.connections(), dict[str, list[sockets.TcpConnection]])
        return find_shortcuts(self.nodes, connections)


class ProcessCluster(ServerCluster):
    """Local processes. `home` is the directory that contains server.yaml, and `folder` holds all data."""

    network: NetworkChoice

    def __init__(self, server: ServerDescription, home: Path, count: int, folder: Path, network: NetworkChoice) -> None:
        self.behavior = self._server = server
        self._home, self._count, self._root, self.network = home, count, folder.resolve(), network
        self.unknown_names = go_client_names.unknown_in(home)
        self._start_helpers()

    def _start_helpers(self) -> None:
        hosts = node_commands.own_hosts(self._count) if self.has_namespaces else {}
        nodes, links = node_commands.plan(self._server, self._home, self._root / processes.DATA, self._count, hosts)
        addresses = {node.name: node.serves for node in nodes}
        setup = workload.setup_for(self._server, addresses, lambda words: find_files(words, self._home))
        carrier = start_process(switch, hosts) if hosts else start_process(proxy, links)
        control = start_process(processes, str(self._root))
        prefixes = carrier.prefixes() if hosts else {}
        super().__init__(nodes, control, carrier, start_process(workload, setup, [*prefixes.get(HUB, ()), *PYTHON]))
        self._programs = [replace(node, command=(*prefixes.get(node.name, ()), *node.command)) for node in nodes]

    def use_proxy(self, why: str) -> None:
        """Discard the nodes with their data and output, and prepare new ones that use the proxy."""
        self.__exit__()
        for file in (ERRORS, *(f"{name}{OUTPUT}" for name in self.names)):
            (self._folder / file).unlink(missing_ok=True)
        self.network.why_proxy = why
        self._start_helpers()


def local_cluster(
    server: ServerDescription, home: Path, count: int, folder: Path, network: NetworkChoice | None = None
) -> ServerCluster:
    """Start a local cluster. The clusters of one command share `network`."""
    return ProcessCluster(server, home, count, folder, network or NetworkChoice(server, home))
