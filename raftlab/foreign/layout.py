"""Addresses of the nodes, and the commands that start them with these addresses.

On this machine, no node knows the real address of another one: it gets an address of the proxy. In a list that differs
from node to node, there is one such address for each pair, so the proxy knows who connects. If all nodes need the same
list, the proxy has one address for each node, and asks the operating system who connects (`senders.py`). A command may
use both kinds of lists.

On Kubernetes, each pod has a network of its own. So an address leads to the same node in every pod: the node itself
listens there in its own pod, and the proxy in all others.
"""

import shlex
from collections.abc import Mapping, Sequence
from itertools import permutations
from pathlib import Path

import msgspec

from raft_zmq.local.ports import HOST, free_ports
from raftlab.foreign.addresses import Link, Node
from raftlab.foreign.contract import PLACEHOLDER, Server
from raftlab.foreign.programs import find_files

Ports = Mapping[str, Sequence[int]]  # of each node, for other nodes

POD_DATA = "/raftlab-data"  # the volume of a pod; the data of the node is in a folder there
POD_PORT, POD_CLIENT_PORT = 6000, 7000  # of the first node
FURTHER = 10  # from a port of a pod to its next one for other nodes; there are fewer nodes


def plan(server: Server, home: Path, data: Path, count: int) -> tuple[list[Node], list[Link]]:
    """Choose ports for all nodes and for the proxy. `home` is the folder of server.yaml, `data` that of all data."""
    names = [f"n{number}" for number in range(1, count + 1)]
    width = server.peer_ports
    pairs = [("", name) for name in names] if server.placeholders & {"advertise", "cluster"} else []
    if server.placeholders & {"peers", "others"}:
        pairs += permutations(names, 2)
    ports = free_ports((count + len(pairs)) * width + count)
    listens = {name: [ports.pop() for _ in range(width)] for name in names}
    serves = {name: ports.pop() if server.has_client_address else listens[name][0] for name in names}
    links = [Link(ports.pop(), to, port, sender) for sender, to in pairs for port in listens[to]]
    proxied = {pair: [link.port for link in links if (link.sender, link.to) == pair] for pair in pairs}
    same = {to: proxied.get(("", to), listens[to]) for to in names}
    nodes = []
    for name in names:
        own = {to: proxied.get((name, to), listens[to]) for to in names}
        node = _describe(server, name, own, same, listens, serves, str((data / name).resolve()))
        nodes.append(msgspec.structs.replace(node, command=tuple(find_files(node.command, home))))
    return nodes, links


def plan_pods(server: Server, names: Sequence[str]) -> list[Node]:
    """The nodes in pods with these names. Only a pod knows where the files of its image are (`pod.py`)."""
    listens = {
        name: [POD_PORT + FURTHER * further + number for further in range(server.peer_ports)]
        for number, name in enumerate(names)
    }
    own = {name: POD_CLIENT_PORT + number for number, name in enumerate(names)}
    serves = own if server.has_client_address else {name: ports[0] for name, ports in listens.items()}
    return [_describe(server, name, listens, listens, listens, serves, f"{POD_DATA}/node") for name in names]


def _describe(
    server: Server, name: str, own: Ports, same: Ports, listens: Ports, serves: Mapping[str, int], folder: str
) -> Node:
    """A node with its command. It finds the others at the ports in `own`, and at those in `same`, as all nodes do."""
    ids = {to: {"i": str(i), "number": str(i + 1), "name": to} for i, to in enumerate(same)}
    clients = {to: {"client": f"{HOST}:{port}", "client_port": str(port)} for to, port in serves.items()}

    def entries(seen: Ports) -> dict[str, str]:
        places = {to: _numbered("peer", "peer_port", ports) for to, ports in seen.items()}
        return {to: fill(server.peer, ids[to] | clients[to] | places[to]) for to in seen}

    values = ids[name] | clients[name] | _numbered("listen", "port", listens[name])
    values |= _numbered("advertise", "advertise_port", same[name]) | {"data": folder}
    lists = {
        "peers": [*entries(own).values()],
        "others": [entry for to, entry in entries(own).items() if to != name],
        "cluster": [*entries(same).values()],
        "clients": [places["client"] for places in clients.values()],
    }
    command = _fill_command(server.node, values, lists, server.between)
    further = tuple(f"{HOST}:{port}" for port in listens[name][1:])
    return Node(name, tuple(command), folder, values["listen"], values["client"], further)


def _numbered(address: str, port_only: str, ports: Sequence[int]) -> dict[str, str]:
    """The values of the placeholders for these ports: `{listen}` and `{port}`, then `{listen2}` and `{port2}`."""
    endings = ["", *map(str, range(2, len(ports) + 1))]
    values = {f"{address}{ending}": f"{HOST}:{port}" for ending, port in zip(endings, ports, strict=True)}
    return values | {f"{port_only}{ending}": str(port) for ending, port in zip(endings, ports, strict=True)}


def _fill_command(command: str, values: dict[str, str], lists: dict[str, list[str]], between: str) -> list[str]:
    """Split the command and fill its placeholders.

    The entries of a list that stands alone are arguments of their own, unless another text is `between` them.
    """
    joined = values | {name: between.join(entries) for name, entries in lists.items()}
    words = []
    for word in shlex.split(command):
        entries = lists.get(word.strip("{}")) if between == " " and PLACEHOLDER.fullmatch(word) else None
        words += [fill(word, joined)] if entries is None else entries
    return words


def fill(text: str, values: dict[str, str]) -> str:
    """Replace the placeholders that have a value. Other braces stay, as in JSON."""
    return PLACEHOLDER.sub(lambda found: values.get(found[1], found[0]), text)
