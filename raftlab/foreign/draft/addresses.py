"""Choose the port on which the nodes accept clients, and the Service that leads to it."""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from raftlab.foreign.draft.nodes import Nodes, containers_of, items_at
from raftlab.foreign.draft.text import Draft, scalar
from raftlab.foreign.manifests.inspection import POD_NAME_LABEL, mapping_at, pod_labels
from raftlab.remote.kubernetes.objects import Object, field_of, name_of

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
        """Nothing depends on containerPort, so it is often outdated and counts least."""
        is_used = self.is_in_service or self.is_configured
        return min(self.name_score, 0), self.has_cluster_ip, is_used, self.name_score, self.is_configured


def add_addresses(draft: Draft, nodes: Nodes, objects: Sequence[Object]) -> Port | None:
    services = [found for found in objects if found["kind"] == "Service" and _is_for_nodes(found, nodes, objects)]
    ports = sorted(_ports(nodes, services), key=lambda port: port.likelihood, reverse=True)

    draft.add()
    if not ports:
        draft.warn("Add `port`, on which each pod accepts clients: the manifests do not name one.")
        draft.add("# port: 6000")
        return None

    port, *others = ports
    if others and others[0].likelihood == port.likelihood:
        draft.warn(f"Check `port`: it is the first of {_listed(ports)}.")
    else:
        draft.assume(f"port: clients use {_listed([port])}{f', and not {_listed(others)}' if others else ''}.")
    draft.add(f"port: {port.number}")

    _add_service(draft, nodes, [found for found in services if not _is_for_one_node(found, nodes)], port)
    return port


def _add_service(draft: Draft, nodes: Nodes, services: Sequence[Object], port: Port) -> None:
    def exposed(service: Object) -> object:
        entries = items_at(service, "spec", "ports")
        return next((entry.get("port") for entry in entries if _target(entry, nodes) == port.number), None)

    def rank(service: Object) -> tuple[bool, ...]:
        return not exposed(service), _is_headless(service), not selects_nodes(service, nodes)

    # A headless Service does not translate ports, so it also leads to one that it does not list.
    usable = sorted((found for found in services if exposed(found) or _is_headless(found)), key=rank)
    draft.add()
    if not usable:
        draft.assume(f"service: none leads to port {port.number} of all nodes, so the clients connect to the pods.")
        return

    service, *others = usable
    if others and rank(others[0]) == rank(service):
        draft.warn(f"Check `service`: it could also be {name_of(others[0])}.")
    else:
        draft.assume(f"service: clients also connect through {name_of(service)}.")
    is_translated = not _is_headless(service) and exposed(service) != port.number
    draft.add(f"service: {scalar(name_of(service) + (f':{exposed(service)}' if is_translated else ''))}")


def _ports(nodes: Nodes, services: Sequence[Object]) -> list[Port]:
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


def _container_ports(nodes: Nodes) -> list[Object]:
    return [entry for container in containers_of(nodes.workloads[0]) for entry in items_at(container, "ports")]


def _target(entry: Object, nodes: Nodes) -> object:
    """The pod's port for a port of a Service."""
    target = entry.get("targetPort") or entry.get("port")
    return next((port.get("containerPort") for port in _container_ports(nodes) if port.get("name") == target), target)


def selects_nodes(service: Object, nodes: Nodes) -> bool:
    return any(_selects(service, pod_labels(found)) for found in nodes.workloads)


def _is_for_nodes(service: Object, nodes: Nodes, objects: Sequence[Object]) -> bool:
    """Also true if the selector matches nothing, so that the run reports this mistake."""
    with_pods = [found for found in objects if containers_of(found)]
    selected = [found for found in with_pods if _selects(service, pod_labels(found) or _labels(found))]
    has_selector = bool(mapping_at(service, "spec", "selector"))
    return has_selector and (not selected or selects_nodes(service, nodes))


def _is_for_one_node(service: Object, nodes: Nodes) -> bool:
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
