"""Choose the port on which the nodes accept clients, and the Service that leads to it."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from raftlab.clusters.kubernetes.objects import Object, field_of, name_of
from raftlab.servers.draft.nodes import NodeObjects, containers_of, items_at
from raftlab.servers.draft.text import Draft, scalar
from raftlab.servers.manifests.inspection import POD_NAME_LABEL, mapping_at, pod_labels

# How likely a port is for clients, by the first pattern that its names match. Any other name has 0.
NAME_SCORES = {
    r"metric|prom|health|admin|debug|pprof": -2,
    r"client": 2,
    r"peer|raft(?!-?kv)|gossip|cluster|internal|consensus|replica": -1,
    r"http|api|rest|web|kv": 1,
}


@dataclass
class Port:
    """What the manifests say about a port of the nodes' pods."""

    number: int
    names: str = ""
    is_in_service: bool = False
    has_cluster_ip: bool = False
    is_configured: bool = False  # in the arguments, variables or probes

    @property
    def name_score(self) -> int:
        return next((score for pattern, score in NAME_SCORES.items() if re.search(pattern, self.names)), 0)

    @property
    def likelihood(self) -> tuple[int, ...]:
        """A sort key that is higher for a port that is more likely to accept clients.

        Nothing depends on containerPort, so it is often outdated and counts least.
        """
        is_used = self.is_in_service or self.is_configured
        return min(self.name_score, 0), self.has_cluster_ip, is_used, self.name_score, self.is_configured


def add_addresses(draft: Draft, nodes: NodeObjects, objects: Sequence[Object]) -> Port | None:
    """Add `port` and `service` to the draft. Returns the first node's port, or None if a node's port is unknown."""
    services = [found for found in objects if found["kind"] == "Service" and _is_for_nodes(found, nodes, objects)]
    candidates = {name_of(found): _likely_ports(NodeObjects([found]), nodes, services) for found in nodes.workloads}

    draft.add()
    if unknown := [name for name, ports in candidates.items() if not ports]:
        draft.warn(f"Add `port`, on which each pod accepts clients: the manifests name none for {', '.join(unknown)}.")
        draft.add("# port: 6000    # if the nodes have different ports: {node-a: 6000, node-b: 6001, node-c: 6002}")
        return None

    chosen = {name: ports[0].number for name, ports in candidates.items()}
    first = next(iter(candidates.values()))
    if len(set(chosen.values())) == 1:
        _explain_port(draft, first, "clients")
        draft.add(f"port: {first[0].number}")
    else:
        for name, ports in candidates.items():
            _explain_port(draft, ports, f"clients of {name}")
        draft.add(f"port: {{{', '.join(f'{scalar(name)}: {number}' for name, number in chosen.items())}}}")

    _add_service(draft, nodes, [found for found in services if not _is_for_one_node(found, nodes)], chosen)
    return first[0]


def _explain_port(draft: Draft, ports: Sequence[Port], who: str) -> None:
    port, *others = ports
    if others and others[0].likelihood == port.likelihood:
        draft.doubt(f"Check `port`: {who} use the first of {_listed(ports)}.")
    else:
        draft.assume(f"port: {who} use {_listed([port])}{f', and not {_listed(others)}' if others else ''}.")


def _likely_ports(node: NodeObjects, nodes: NodeObjects, services: Sequence[Object]) -> list[Port]:
    """The ports of one of the workloads, the most likely first. A shared Service may name the port of another."""
    own = [found for found in services if selects_nodes(found, node) or not selects_nodes(found, nodes)]
    declared = _declared(node)
    of_others = {number for found in nodes.workloads for number in _declared(NodeObjects([found]))} - declared

    ports = [port for port in _ports(node, own) if not declared or str(port.number) not in of_others]
    return sorted(ports, key=lambda port: port.likelihood, reverse=True)


def _declared(node: NodeObjects) -> set[str]:
    return {str(entry.get("containerPort")) for entry in _container_ports(node)}


def _add_service(draft: Draft, nodes: NodeObjects, services: Sequence[Object], ports: Mapping[str, int]) -> None:
    """Add the Service that best leads to the nodes' client ports to the draft. `ports` is keyed by workload name."""
    common = next(iter(ports.values())) if len(set(ports.values())) == 1 else None

    def leads_to_all(entry: Object) -> bool:
        return all(_target(entry, NodeObjects([found])) == ports[name_of(found)] for found in nodes.workloads)

    def exposed(service: Object) -> object:
        return next((entry.get("port") for entry in items_at(service, "spec", "ports") if leads_to_all(entry)), None)

    def rank(service: Object) -> tuple[bool, ...]:
        return not exposed(service), _is_headless(service), not selects_nodes(service, nodes)

    # A headless Service does not translate ports, so it leads to any port that all nodes share.
    usable = sorted((found for found in services if (common if _is_headless(found) else exposed(found))), key=rank)
    draft.add()
    if not usable:
        draft.assume("service: none leads to the client port of all nodes, so the clients connect to the pods.")
        return

    service, *others = usable
    if others and rank(others[0]) == rank(service):
        draft.doubt(f"Check `service`: it could also be {name_of(others[0])}.")
    else:
        draft.assume(f"service: clients also connect through {name_of(service)}.")
    is_translated = not _is_headless(service) and exposed(service) != common
    draft.add(f"service: {scalar(name_of(service) + (f':{exposed(service)}' if is_translated else ''))}")


def _ports(nodes: NodeObjects, services: Sequence[Object]) -> list[Port]:
    ports: dict[int, Port] = {}
    for service in services:
        for entry in items_at(service, "spec", "ports"):
            if port := _note(ports, _target(entry, nodes), entry):
                port.is_in_service = True
                port.has_cluster_ip |= not _is_headless(service)
    for entry in _container_ports(nodes):
        _note(ports, entry.get("containerPort"), entry)

    settings = [{**container, "ports": None, "image": None} for container in containers_of(nodes.workloads[0])]
    numbers = re.findall(r"\d+", str(settings))
    for port in ports.values():
        port.is_configured = str(port.number) in numbers
    return list(ports.values())


def _note(ports: dict[int, Port], number: object, entry: Object) -> Port | None:
    if not isinstance(number, int) or entry.get("protocol", "TCP") != "TCP":
        return None
    port = ports.setdefault(number, Port(number))
    port.names = " ".join(dict.fromkeys([*port.names.split(), *str(entry.get("name") or "").lower().split()]))
    return port


def _container_ports(nodes: NodeObjects) -> list[Object]:
    return [entry for container in containers_of(nodes.workloads[0]) for entry in items_at(container, "ports")]


def _target(entry: Object, nodes: NodeObjects) -> object:
    """The pod's port for a port of a Service."""
    target = entry.get("targetPort") or entry.get("port")
    return next((port.get("containerPort") for port in _container_ports(nodes) if port.get("name") == target), target)


def selects_nodes(service: Object, nodes: NodeObjects) -> bool:
    return any(_selects(service, pod_labels(found)) for found in nodes.workloads)


def _is_for_nodes(service: Object, nodes: NodeObjects, objects: Sequence[Object]) -> bool:
    """Whether the Service selects the nodes' pods.

    Also true if the selector matches nothing, so that the run reports this mistake.
    """
    with_pods = [found for found in objects if containers_of(found)]
    selected = [found for found in with_pods if _selects(service, pod_labels(found) or _labels(found))]
    has_selector = bool(mapping_at(service, "spec", "selector"))
    return has_selector and (not selected or selects_nodes(service, nodes))


def _is_for_one_node(service: Object, nodes: NodeObjects) -> bool:
    is_selected = {_selects(service, pod_labels(found)) for found in nodes.workloads}
    return len(is_selected) > 1 or POD_NAME_LABEL in mapping_at(service, "spec", "selector")


def _labels(found: Object) -> dict[str, str]:
    return mapping_at(found, "metadata", "labels")


def _selects(service: Object, labels: dict[str, str]) -> bool:
    selector = mapping_at(service, "spec", "selector")
    return bool(selector) and selector.items() <= labels.items()


def _is_headless(service: Object) -> bool:
    return bool(field_of(service, "spec", "clusterIP") == "None")


def _listed(ports: Sequence[Port]) -> str:
    return ", ".join(f"{port.number} ({port.names})" if port.names else str(port.number) for port in ports)
