"""Connections between nodes that bypass the lab's proxy, so that no network fault reaches them."""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from raftlab.clusters.linux.sockets import TcpConnection
from raftlab.servers.server_yaml.addresses import NodeProgram

OWN_ADDRESS = (
    "The nodes advertise their real addresses. Configure them to advertise {advertise} instead; the setting is "
    "often called advertise or announce."
)
OTHER_PORT = "The nodes use an additional peer port. Pass it with {listen2} and {peer2}."


class Shortcut(NamedTuple):
    """A direct connection from one node to another node's listening address."""

    sender: str
    to: str
    address: str
    advice: str

    def __str__(self) -> str:
        return f"{self.sender} is connected to {self.to} at {self.address}, bypassing the lab's proxy. {self.advice}"


def find_shortcuts(nodes: Iterable[NodeProgram], connections: Mapping[str, Sequence[TcpConnection]]) -> list[Shortcut]:
    """Find the direct connections between nodes. A separate client address is exempt, as nodes may act as clients."""
    owners = {(connection.local, connection.remote): name for name, own in connections.items() for connection in own}
    found = set()
    for node in nodes:
        ports = {_port(address) for address in (node.listens, *node.further)}
        for connection in connections.get(node.name, ()):
            sender, port = owners.get((connection.remote, connection.local), node.name), _port(connection.local)
            if connection.accepted and sender != node.name and (port in ports or port != _port(node.serves)):
                advice = OWN_ADDRESS if port in ports else OTHER_PORT
                found.add(Shortcut(sender, node.name, connection.local, advice))
    return sorted(found)


def _port(address: str) -> str:
    return address.rpartition(":")[2]
