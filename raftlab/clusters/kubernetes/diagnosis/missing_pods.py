"""Pods that Kubernetes does not create."""

from collections.abc import Iterator

from msgspec.structs import replace

from raftlab.clusters.kubernetes.diagnosis.finding import BRIEFLY_S, Finding, target_of
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent, Objects
from raftlab.clusters.kubernetes.objects import Object, is_ready

# A full quota or a missing ServiceAccount may heal, but these messages are about the pod itself.
POD_IS_WRONG = (" is invalid: ", "violates PodSecurity", "must specify")


def missing_pods(objects: Objects) -> Iterator[Finding]:
    for owner in objects.of_kind("StatefulSet", "ReplicaSet", "Job"):
        events = objects.events_about(owner) if _lacks_pods(objects, owner) else []
        if message := next((event.message for event in events if event.reason == "FailedCreate"), ""):
            finding = rejected(target_of(owner), message)
            is_final = owner in objects.node_owners() and any(text in message for text in POD_IS_WRONG)
            yield replace(finding, timeout_s=BRIEFLY_S) if is_final else finding


def _lacks_pods(objects: Objects, owner: Object) -> bool:
    pods = objects.pods_of(owner)
    if owner["kind"] == "Job":
        return not pods and not owner["status"].get("conditions")

    stopping = [pod for pod in objects.pods if objects.owner_of(pod) is owner and pod not in pods]  # keep their names
    is_ordered = owner["kind"] == "StatefulSet" and owner["spec"].get("podManagementPolicy") != "Parallel"
    waits_for_a_pod = is_ordered and not all(map(is_ready, pods))
    return len(pods) + len(stopping) < owner["spec"]["replicas"] and not waits_for_a_pod


def rejected(target: str, message: str) -> Finding:
    """Build the finding for a pod or its claim that the API server has rejected with this message."""
    warning = KubernetesEvent("FailedCreate", message.rpartition(" is forbidden: ")[2])
    if not warning.message.startswith(("exceeded quota", "failed quota")):
        look = ("events", "--types=Warning")
        return Finding(problem="Kubernetes rejects the pods.", target=target, warning=warning, look=look)

    return Finding(
        problem="The namespace's quota does not allow the pods.",
        target=target,
        warning=warning,
        fix="Set requests and limits that fit the quota, delete unused pods or claims, or raise the quota.",
        look=("describe", "resourcequotas"),
    )
