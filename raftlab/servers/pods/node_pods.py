"""Find the pods of a server's nodes. A node keeps its name when Kubernetes replaces its pod.

A Deployment with one replica is a node, and has the Deployment's name. Any other node has the name of its pod.
"""

import json
from collections import Counter
from collections.abc import Iterable

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes.objects import Object, is_ready, name_of
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.server_yaml.server_format import RunningServer

TEMPLATE_HASH = "pod-template-hash"  # a Deployment appends this label's value to the names of its ReplicaSets


def list_pods(release: Release, selector: str) -> list[Object]:
    found = json.loads(release.kubectl("get", "pods", f"--selector={selector}", "--output=json"))["items"]
    return sorted(found, key=name_of)


def no_pods_error(release: Release, selector: str) -> RaftLabError:
    return RaftLabError(
        f"No pod in the namespace {release.namespace} has the labels {selector}. List the labels with `kubectl "
        f"get pods -n {release.namespace} --show-labels`."
    )


def current_pods(release: Release, server: RunningServer) -> dict[str, Object]:
    """The pod that serves as each node. Raises RaftLabError if there are none."""
    if not (found := pods_by_node(release, server)):
        raise no_pods_error(release, server.pods)
    return {node: pods[0] for node, pods in found.items()}


def pods_by_node(release: Release, server: RunningServer) -> dict[str, list[Object]]:
    """Each node's pods, the serving one first. A Deployment starts a new pod while the old one still runs."""
    pods = [pod for pod in list_pods(release, server.pods) if not _is_leftover(pod)]
    if server.manifests:  # the user's client may have the nodes' labels
        pods = [pod for pod in pods if _owner(pod, "StatefulSet")] or [pod for pod in pods if deployment_of(pod)]

    replicas = Counter(_owner(pod, "ReplicaSet") for pod in pods if not is_terminating(pod))
    found: dict[str, list[Object]] = {}
    for pod in sorted(pods, key=lambda pod: (is_terminating(pod), not is_ready(pod))):
        is_only_replica = replicas[_owner(pod, "ReplicaSet")] <= 1
        node = (is_only_replica and deployment_of(pod)) or name_of(pod)
        found.setdefault(node, []).append(pod)
    return dict(sorted(found.items()))


def deployment_of(pod: Object) -> str:
    """The name of the pod's Deployment; "" if it has none."""
    suffix = f"-{pod['metadata'].get('labels', {}).get(TEMPLATE_HASH)}"
    replica_set = _owner(pod, "ReplicaSet")
    return replica_set.removesuffix(suffix) if replica_set.endswith(suffix) else ""


def workload_of(pod: Object) -> str:
    """The pod's StatefulSet or Deployment as kubectl names it, such as statefulset/raft; "" if it has neither."""
    if name := deployment_of(pod):
        return f"deployment/{name}"
    name = _owner(pod, "StatefulSet")
    return f"statefulset/{name}" if name else ""


def is_terminating(pod: Object) -> bool:
    return "deletionTimestamp" in pod["metadata"]


def uids_of(pods: Iterable[Object]) -> set[str]:
    return {pod["metadata"]["uid"] for pod in pods}


def _is_leftover(pod: Object) -> bool:
    """Whether this is a Deployment's pod that has terminated.

    A Deployment keeps an evicted pod beside its replacement.
    """
    return bool(deployment_of(pod)) and pod["status"].get("phase") in ("Failed", "Succeeded")


def _owner(pod: Object, kind: str) -> str:
    owners = pod["metadata"].get("ownerReferences", ())
    return next((str(owner["name"]) for owner in owners if owner["kind"] == kind), "")
