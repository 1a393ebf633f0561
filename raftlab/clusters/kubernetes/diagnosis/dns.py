"""Why the pods of a StatefulSet cannot find each other by their DNS names, POD.SERVICE.NAMESPACE.svc.

Pods need not use these names, and every name is unknown for a moment after its pod was created. A finding is therefore
proven only by both a setting that explains it and a log line about a name that does not resolve.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from raftlab.clusters.kubernetes.diagnosis.finding import BRIEFLY_S, CERTAIN, MAY_HEAL, Finding, target_of
from raftlab.clusters.kubernetes.diagnosis.objects import Objects
from raftlab.clusters.kubernetes.diagnosis.services import is_headless
from raftlab.clusters.kubernetes.objects import (
    Object,
    containers_of,
    has_readiness_probe,
    is_ready,
    is_rolled_out,
    name_of,
    statuses_of,
)

UNRESOLVED = re.compile(
    r"does not resolve|no such host|name or service not known|name resolution|unknown ?host|NXDOMAIN|ENOTFOUND|"
    r"bad address|failed to lookup",
    re.I,
)
DEADLOCK_S = BRIEFLY_S / 2  # the log line takes some seconds, too


class Lookup(NamedTuple):
    """A name that the pod `by` could not resolve."""

    by: str
    pod: str
    service: str
    namespace: str

    def __str__(self) -> str:
        name = ".".join(filter(None, (self.pod, self.service, self.namespace)))
        return f"{self.by} logs that {name} does not resolve"


class Cause(NamedTuple):
    """A setting that would explain a failed lookup."""

    target: Object
    field: str
    found: str
    fix: str
    timeout_s: float = CERTAIN


def names_that_do_not_resolve(objects: Objects) -> Iterator[Finding]:
    for nodes in (owner for owner in objects.node_owners() if owner["kind"] == "StatefulSet"):
        works = is_rolled_out(nodes) and has_readiness_probe(nodes["spec"]["template"])
        lookup = None if works else _failed_lookup(objects, nodes)
        cause = _wrong_name(objects, nodes, lookup) or _wrong_service(objects, nodes) or _deadlock(objects, nodes)
        if cause:
            yield _finding(cause, lookup)


def _finding(cause: Cause, lookup: Lookup | None) -> Finding:
    return Finding(
        problem=f"The pods' DNS names {'do' if lookup else 'may'} not resolve.",
        target=target_of(cause.target),
        field=cause.field,
        evidence=f"{cause.found}. {lookup}" if lookup else cause.found,
        fix=cause.fix,
        look=("logs", lookup.by) if lookup else (),
        timeout_s=cause.timeout_s if lookup else MAY_HEAL,
    )


def _failed_lookup(objects: Objects, nodes: Object) -> Lookup | None:
    name = re.compile(rf"(?<![\w-])({re.escape(name_of(nodes))}-\d+)\.([a-z0-9-]+)(?:\.([a-z0-9-]+))?")
    for pod in objects.pods_of(nodes):
        for line in reversed(_lines(objects, pod)):
            if UNRESOLVED.search(line) and (found := name.search(line)) and found[2] != objects.namespace:
                return Lookup(name_of(pod), found[1], found[2], found[3] or "")
    return None


def _lines(objects: Objects, pod: Object) -> list[str]:
    if pod["status"].get("phase") != "Running":  # what a finished pod has logged may be out of date
        return []
    return [line for status in statuses_of(pod) for line in objects.log(name_of(pod), status["name"]).splitlines()]


def _wrong_name(objects: Objects, nodes: Object, lookup: Lookup | None) -> Cause | None:
    service = nodes["spec"].get("serviceName", "")
    if lookup and lookup.service != service:
        fix = (
            f"Set serviceName to {lookup.service} and give a headless Service that name, or change the addresses. "
            "Kubernetes cannot change serviceName, so install the StatefulSet again."
        )
        return Cause(nodes, "spec.serviceName", f"It is {service or 'empty'}, not {lookup.service}", fix)

    if lookup and lookup.namespace not in ("", objects.namespace):
        fix = f"Deploy to the namespace {lookup.namespace}, or change the addresses."
        return Cause(nodes, "metadata.namespace", f"It is {objects.namespace}, not {lookup.namespace}", fix)
    return None


def _wrong_service(objects: Objects, nodes: Object) -> Cause | None:
    name = nodes["spec"].get("serviceName")
    service = objects.service(name) if name else None
    if service is None:
        return None

    if not service:
        fix = f"Create a headless Service {name} that selects the pods, or correct serviceName."
        return Cause(nodes, "spec.serviceName", f"There is no Service {name}", fix, DEADLOCK_S)
    if not is_headless(service):
        fix = "Set clusterIP to None. Kubernetes cannot change this field, so delete the Service first."
        found = f"It is {service['spec'].get('clusterIP')}, so the Service is not headless"
        timeout_s = BRIEFLY_S if _all_run(objects.pods_of(nodes)) else MAY_HEAL  # DNS may know the pods anyway
        return Cause(service, "spec.clusterIP", found, fix, timeout_s)
    return None


def _deadlock(objects: Objects, nodes: Object) -> Cause | None:
    """Find a setting that makes running pods wait for each other, so that none becomes ready.

    A node that is ready only with a quorum needs its peers to exist and to have names before that.
    """
    pods = objects.pods_of(nodes)
    if not _all_run(pods) or any(map(is_ready, pods)):
        return None

    timeout_s = DEADLOCK_S + _first_probe_s(nodes["spec"]["template"])
    service = objects.service(nodes["spec"].get("serviceName", ""))
    if service and not service["spec"].get("publishNotReadyAddresses"):
        found = "It is not set, so only ready pods get a name, and no pod is ready"
        fix = "Set publishNotReadyAddresses to true, so that the nodes can elect a leader before they are ready."
        return Cause(service, "spec.publishNotReadyAddresses", found, fix, timeout_s)

    if nodes["spec"].get("podManagementPolicy") != "Parallel" and len(pods) < nodes["spec"]["replicas"]:
        found = f"It is OrderedReady, so the other pods wait until {name_of(pods[-1])} is ready"
        fix = "Set podManagementPolicy to Parallel. Kubernetes cannot change it, so install the StatefulSet again."
        return Cause(nodes, "spec.podManagementPolicy", found, fix, timeout_s)
    return None


def _first_probe_s(pod: Object) -> float:
    """Return how long it may take until each of the pod's readiness probes has run once.

    Until its readiness probe has run, even a pod that needs no peers is not ready.
    """
    probes = [container.get("readinessProbe", {}) for container in containers_of(pod)]
    return float(max(probe.get("initialDelaySeconds", 0) + probe.get("periodSeconds", 0) for probe in probes))


def _all_run(pods: list[Object]) -> bool:
    statuses = [status for pod in pods for status in pod["status"].get("containerStatuses", [{}])]
    return bool(statuses) and all(status.get("started") for status in statuses)
