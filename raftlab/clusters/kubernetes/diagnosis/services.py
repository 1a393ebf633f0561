"""Services that lead to no pod, or to the wrong port."""

from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.clusters.kubernetes.diagnosis.finding import BRIEFLY_S, CERTAIN, MAY_HEAL, Finding, target_of
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.objects import (
    Object,
    all_containers_of,
    has_readiness_probe,
    is_ready,
    labels_of,
    name_of,
)


def is_headless(service: Object) -> bool:
    return bool(service["spec"].get("clusterIP") == "None")


def selects(service: Object, pod: Object) -> bool:
    selector = service["spec"].get("selector")
    return bool(selector) and selector.items() <= labels_of(pod).items()


def selectors_without_pods(objects: Objects) -> Iterator[Finding]:
    """Yield a finding for each Service that the nodes or their clients may need, but that selects no pod.

    A Service may also be meant for a pod that starts later, so only one that the nodes need is a mistake.
    """
    owners = objects.node_owners()
    governing = {owner["spec"].get("serviceName") for owner in owners}

    for service in objects.of_kind("Service") if owners else ():
        is_governing = name_of(service) in governing
        is_needed = is_governing or name_of(service) == objects.client_service
        may_be_needed = not objects.client_service and not is_headless(service)
        if (is_needed or may_be_needed) and _selects_nothing(objects, service):
            finding = _wrong_selector(objects, service, labels_of(owners[0]["spec"]["template"]), is_governing)
            is_mistake = is_needed and not finding.may_heal
            yield finding if is_mistake else replace(finding, field="", fix="", timeout_s=MAY_HEAL)


def _selects_nothing(objects: Objects, service: Object) -> bool:
    selector = service["spec"].get("selector")
    if not selector or "statefulset.kubernetes.io/pod-name" in selector:  # that pod may not exist yet
        return False

    has_endpoints = any(
        found.get("endpoints") and labels_of(found).get("kubernetes.io/service-name") == name_of(service)
        for found in objects.of_kind("EndpointSlice")
    )
    templates = [owner["spec"]["template"] for owner in objects.of_kind("StatefulSet", "ReplicaSet")]
    return not has_endpoints and not any(selects(service, pod) for pod in (*templates, *objects.pods))


def _wrong_selector(objects: Objects, service: Object, labels: dict[str, str], is_governing: bool) -> Finding:
    name, value = next(pair for pair in service["spec"]["selector"].items() if pair not in labels.items())
    found = f"have {name}={labels[name]}" if name in labels else f"have no label {name}"

    timeout_s = CERTAIN
    if name not in labels and not is_governing:  # a program may add a label while it runs, such as role=leader
        nodes = objects.node_pods()
        timeout_s = BRIEFLY_S if nodes and all(map(is_ready, nodes)) else MAY_HEAL
    return Finding(
        problem="A Service's selector matches no pod, so it has no endpoints.",
        target=target_of(service),
        field="spec.selector",
        evidence=f"It asks for {name}={value}, but the nodes {found}",
        fix="Make the selector match the labels of the nodes' pod template.",
        look=("get", "pods", "--show-labels"),
        timeout_s=timeout_s,
    )


def wrong_ports(objects: Objects) -> Iterator[Finding]:
    """Yield a finding for each Service port that forwards to the wrong port or protocol of the nodes.

    A port may be unused, so it is a mistake only if the clients' Service has no other.
    """
    for service in objects.of_kind("Service"):
        pods = [pod for pod in objects.node_pods() if selects(service, pod)]
        if not pods or is_headless(service):  # clients of a headless Service connect to the pods directly
            continue

        ports = service["spec"].get("ports", ())
        findings = [finding for port in ports if (finding := _wrong_port(objects, service, port, pods))]
        is_needed = name_of(service) == objects.client_service and len(findings) == len(ports)
        yield from (finding if is_needed else replace(finding, timeout_s=MAY_HEAL) for finding in findings)


def _wrong_port(objects: Objects, service: Object, port: Object, pods: list[Object]) -> Finding | None:
    """Return a finding if this port of the Service leads to no port on which the pods listen.

    A program may listen on a port that its container does not declare, so a number needs a refused connection.
    """
    target = port["targetPort"]
    declared = [found for pod in pods for each in all_containers_of(pod) for found in each.get("ports", ())]
    if matching := [found for found in declared if target in (found["containerPort"], found.get("name"))]:
        return _wrong_protocol(service, port, matching)

    ready = next(filter(is_ready, pods), None)
    if isinstance(target, str):
        proof, timeout_s = "no container has a port with that name", CERTAIN
    elif ready and _protocol_of(port) == "TCP" and objects.refuses(name_of(ready), target):
        proof = f"{name_of(ready)} refuses connections there"
        timeout_s = CERTAIN if has_readiness_probe(ready) else BRIEFLY_S
    else:
        return None

    numbers = ", ".join(dict.fromkeys(str(found["containerPort"]) for found in declared))
    return Finding(
        problem="A Service forwards to a port on which no pod listens.",
        target=target_of(service),
        field="spec.ports[].targetPort",
        evidence=f"Port {port['port']} goes to {target}, but {proof}. The pods declare {numbers or 'no ports'}",
        fix="Set targetPort to the port on which the program listens.",
        timeout_s=timeout_s,
    )


def _wrong_protocol(service: Object, port: Object, declared: list[Object]) -> Finding | None:
    """Return a finding if the Service forwards none of the protocols that the pods declare for the target port.

    Kubernetes resolves a port's name only for its declared protocol, but forwards to a number with any.
    """
    target = port["targetPort"]
    forwarded = {_protocol_of(each) for each in service["spec"]["ports"] if each["targetPort"] == target}
    if not forwarded.isdisjoint(map(_protocol_of, declared)):
        return None

    wanted = _protocol_of(declared[0])
    return Finding(
        problem="A Service forwards another protocol than the pods declare.",
        target=target_of(service),
        field="spec.ports[].protocol",
        evidence=f"Port {port['port']} forwards {_protocol_of(port)} to {target}, which the pods declare as {wanted}",
        fix=f"Set protocol to {wanted}.",
        timeout_s=CERTAIN if isinstance(target, str) else MAY_HEAL,
    )


def _protocol_of(port: Object) -> str:
    return str(port.get("protocol", "TCP"))
