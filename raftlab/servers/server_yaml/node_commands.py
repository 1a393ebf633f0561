"""Assign addresses to the nodes, and build the commands that start them.

In network namespaces, each node has its own IP address, and all placeholders expand to real addresses.

With the proxy, nodes never see each other's real addresses, only the proxy's. If each node gets its own list, there is
one proxy address per pair of nodes, so the proxy knows who is connecting. If all nodes need the same list, there is one
proxy address per node, and the proxy asks the operating system who is connecting (`senders.py`). A command may use both
kinds of list.

On Kubernetes, each pod has its own network namespace, so an address leads to the same node from every pod: the node
listens on it in its own pod, and the proxy listens on it in all others.
"""

import shlex
from collections.abc import Mapping, Sequence
from itertools import permutations
from pathlib import Path

import msgspec

from raft_zmq.local.ports import HOST, free_ports
from raftlab.clusters.linux.namespaces import ADDRESS
from raftlab.servers.server_yaml.addresses import NodeProgram, ProxyLink
from raftlab.servers.server_yaml.command_files import find_files
from raftlab.servers.server_yaml.server_format import PLACEHOLDER, ServerDescription

Ports = Mapping[str, Sequence[int]]  # each node's peer ports

POD_DATA = "/raftlab-data"  # a pod's volume; the node's data is in a subdirectory
POD_PORT, POD_CLIENT_PORT = 6000, 7000  # of the first node
PORT_SPACING = 10  # spacing between a pod's peer ports; must exceed the number of nodes


def own_hosts(count: int) -> dict[str, str]:
    """The name of each local node, and its IP address if it has a network namespace."""
    return {f"n{number}": ADDRESS.format(number) for number in range(1, count + 1)}


def plan(
    server: ServerDescription, home: Path, data: Path, count: int, hosts: Mapping[str, str] | None = None
) -> tuple[list[NodeProgram], list[ProxyLink]]:
    """Choose ports for the nodes and the proxy. `home` contains server.yaml, and `data` holds all node data.

    Nodes that have their own IP addresses, `hosts`, need no proxy.
    """
    names = [*own_hosts(count)]
    width = server.peer_ports
    pairs = [("", name) for name in names] if server.shares_addresses and not hosts else []
    if server.has_pair_addresses and not hosts:
        pairs += permutations(names, 2)
    ports = free_ports((count + len(pairs)) * width + count)
    listens = {name: [ports.pop() for _ in range(width)] for name in names}
    serves = {name: server.port or (ports.pop() if server.has_client_address else listens[name][0]) for name in names}
    links = [ProxyLink(ports.pop(), to, port, sender) for sender, to in pairs for port in listens[to]]
    proxied = {pair: [link.port for link in links if (link.sender, link.to) == pair] for pair in pairs}
    same = {to: proxied.get(("", to), listens[to]) for to in names}
    nodes = []
    for name in names:
        own = {to: proxied.get((name, to), listens[to]) for to in names}
        node = _describe(server, name, own, same, listens, serves, str((data / name).resolve()), hosts or {})
        nodes.append(msgspec.structs.replace(node, command=tuple(find_files(node.command, home))))
    return nodes, links


def plan_pods(server: ServerDescription, names: Sequence[str]) -> list[NodeProgram]:
    """Plan nodes for the pods with these names. File paths are resolved later, inside each pod."""
    listens = {
        name: [POD_PORT + PORT_SPACING * further + number for further in range(server.peer_ports)]
        for number, name in enumerate(names)
    }
    own = {name: POD_CLIENT_PORT + number for number, name in enumerate(names)}
    serves = own if server.has_client_address else {name: ports[0] for name, ports in listens.items()}
    return [_describe(server, name, listens, listens, listens, serves, f"{POD_DATA}/node", {}) for name in names]


def _describe(
    server: ServerDescription,
    name: str,
    own: Ports,
    same: Ports,
    listens: Ports,
    serves: Mapping[str, int],
    folder: str,
    hosts: Mapping[str, str],
) -> NodeProgram:
    """Build a node and its command. `own` holds this node's view of the peer ports, and `same` the shared view."""
    hosts = {to: hosts.get(to, HOST) for to in same}
    ids = {to: {"i": str(i), "number": str(i + 1), "name": to, "host": hosts[to]} for i, to in enumerate(same)}
    clients = {to: {"client": f"{hosts[to]}:{port}", "client_port": str(port)} for to, port in serves.items()}

    def entries(seen: Ports) -> dict[str, str]:
        places = {to: _numbered("peer", "peer_port", hosts[to], ports) for to, ports in seen.items()}
        return {to: fill(server.peer, ids[to] | clients[to] | places[to]) for to in seen}

    values = ids[name] | clients[name] | _numbered("listen", "port", hosts[name], listens[name])
    values |= _numbered("advertise", "advertise_port", hosts[name], same[name]) | {"data": folder}
    lists = {
        "peers": [*entries(own).values()],
        "others": [entry for to, entry in entries(own).items() if to != name],
        "cluster": [*entries(same).values()],
        "clients": [places["client"] for places in clients.values()],
    }
    command = _fill_command(server.node, values, lists, server.between)
    further = tuple(f"{hosts[name]}:{port}" for port in listens[name][1:])
    return NodeProgram(name, tuple(command), folder, values["listen"], values["client"], further)


def _numbered(address: str, port_only: str, host: str, ports: Sequence[int]) -> dict[str, str]:
    """The values of the placeholders for these ports: `{listen}` and `{port}`, then `{listen2}` and `{port2}`."""
    endings = ["", *map(str, range(2, len(ports) + 1))]
    values = {f"{address}{ending}": f"{host}:{port}" for ending, port in zip(endings, ports, strict=True)}
    return values | {f"{port_only}{ending}": str(port) for ending, port in zip(endings, ports, strict=True)}


def _fill_command(command: str, values: dict[str, str], lists: dict[str, list[str]], between: str) -> list[str]:
    """Split the command and fill in its placeholders.

    A list that forms a whole word expands to separate arguments, unless `between` is not a space.
    """
    joined = values | {name: between.join(entries) for name, entries in lists.items()}
    words = []
    for word in shlex.split(command):
        entries = lists.get(word.strip("{}")) if between == " " and PLACEHOLDER.fullmatch(word) else None
        words += [fill(word, joined)] if entries is None else entries
    return words


def fill(text: str, values: dict[str, str]) -> str:
    """Replace the placeholders that have a value. Other braces, such as those in JSON, are left alone."""
    return PLACEHOLDER.sub(lambda found: values.get(found[1], found[0]), text)
