"""Kubernetes objects as kubectl prints them in JSON, and the fields that several modules read."""

from typing import Any

Object = dict[str, Any]


def field_of(found: object, *path: str) -> Any:
    """A nested field; None if it is missing. Kubernetes may not have validated the object yet."""
    for name in path:
        found = found.get(name) if isinstance(found, dict) else None
    return found


def name_of(found: Object) -> str:
    return str(field_of(found, "metadata", "name"))


def labels_of(found: Object) -> dict[str, str]:
    return dict(found.get("metadata", {}).get("labels") or {})


def is_chart_statefulset(found: Object) -> bool:
    """Whether our chart has created this StatefulSet.

    Other charts may use the same labels and names, and an alias changes ours.
    """
    return field_of(found, "metadata", "annotations", "raft-zmq/replicas") is not None or _is_of_first_build(found)


def _is_of_first_build(found: Object) -> bool:
    """Whether the object has the labels of our chart's first build, which set no annotation.

    `helm create raft` gives a chart the same name and version, but not the other labels.
    """
    labels = {
        "helm.sh/chart": "raft-0.1.0",
        "app.kubernetes.io/part-of": "raft",
        "app.kubernetes.io/component": "server",
    }
    return labels.items() <= labels_of(found).items()


def is_pod_of(nodes: Object, pod: str) -> bool:
    """Whether this is the name of one of the StatefulSet's pods, which need not exist."""
    return pod.rpartition("-")[0] == name_of(nodes)


def containers_of(pod: Object) -> list[Object]:
    """The regular containers of a pod or a pod template."""
    return list(pod.get("spec", {}).get("containers", ()))


def all_containers_of(pod: Object) -> list[Object]:
    """Return all containers of a pod, including the init containers, which may be sidecars."""
    return [*pod.get("spec", {}).get("initContainers", ()), *containers_of(pod)]


def statuses_of(pod: Object) -> list[Object]:
    status = pod.get("status", {})
    return [*status.get("initContainerStatuses", ()), *status.get("containerStatuses", ())]


def is_ready(pod: Object) -> bool:
    conditions = pod.get("status", {}).get("conditions", ())
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def is_on_unready_machine(pod: Object) -> bool:
    """Whether Kubernetes has marked the pod as not ready because of its machine. Its containers' states are then stale.

    That changes only the status of the condition Ready, whereas a kubelet always adds a reason. Reading the machine
    itself would need a permission outside the namespace.
    """
    conditions = {condition["type"]: condition for condition in field_of(pod, "status", "conditions") or ()}
    were_containers_ready = field_of(conditions, "ContainersReady", "status") == "True"
    return were_containers_ready and not is_ready(pod) and not field_of(conditions, "Ready", "reason")


def has_readiness_probe(pod: Object) -> bool:
    return any("readinessProbe" in container for container in containers_of(pod))


def is_rolled_out(nodes: Object) -> bool:
    """Whether all pods of a StatefulSet have its current template and are ready."""
    status = nodes.get("status", {})
    counts = {status.get(name, 0) for name in ("replicas", "updatedReplicas", "readyReplicas")}
    is_current = status.get("observedGeneration", 0) >= nodes["metadata"].get("generation", 0)
    return is_current and counts == {nodes["spec"]["replicas"]}
