"""Find the nodes of a release, start pods beside them, and forward a port."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import yaml

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.clusters.kubernetes.diagnosis.missing_pods import rejected
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.objects import (
    Object,
    containers_of,
    field_of,
    is_chart_statefulset,
    is_ready,
    is_rolled_out,
    labels_of,
    name_of,
)
from raftlab.clusters.kubernetes.pod_states import get_pods, named, wait_until_ready
from raftlab.clusters.kubernetes.release import Release

NODES = "--selector=app.kubernetes.io/component=server"  # of the chart
SHARED = ("securityContext", "serviceAccountName", "imagePullSecrets", "nodeSelector", "tolerations")
_INSTANCE = "app.kubernetes.io/instance"
_CHART = "app.kubernetes.io/name"
_CLIENT_IMAGE = "raft-zmq/client-image"
_DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"


def find_nodes(release: Release) -> Object:
    """The nodes' StatefulSet. Raises SettingsError unless there is exactly one."""
    found = list_nodes(release)
    if len(found) == 1:
        return found[0]

    place = f"namespace {release.namespace}" + (f" of {release.context}" if release.context else "")
    if release.name:
        raise SettingsError(
            f"Expected one Raft cluster in the release {release.name} in {place}, found {len(found) or 'none'}. "
            "Check the context, the namespace and the release's name."
        )
    if not found:
        raise SettingsError(f"There is no release of the Helm chart in {place}. Choose another with --namespace.")
    names = ", ".join(name_of_release(nodes) or name_of(nodes) for nodes in found)
    raise SettingsError(f"Expected one release in {place}, found {names}. Choose one with --release.")


def list_nodes(release: Release) -> list[Object]:
    """Return the release's StatefulSets that were created by our chart.

    Other charts also have the component `server`, even in the same release.
    """
    found = json.loads(release.kubectl("get", "statefulsets", of_release(release), "--output=json"))["items"]
    return list(filter(is_chart_statefulset, found))


def releases_in_cluster(release: Release) -> list[tuple[str, str]]:
    """The namespace and name of each release of our chart in this context; none if the user may not list them."""
    try:
        found = json.loads(release.kubectl("get", "statefulsets", NODES, "--all-namespaces", "--output=json"))["items"]
    except RaftLabError:
        return []
    return [(nodes["metadata"]["namespace"], name_of_release(nodes)) for nodes in found if is_chart_statefulset(nodes)]


def node_pods(release: Release) -> list[Object]:
    return list(filter(_has_node, get_pods(release, of_release(release))))


def _has_node(pod: Object) -> bool:
    return any(container["name"] == "raft" for container in containers_of(pod))


def of_release(release: Release) -> str:
    return f"{NODES},{_INSTANCE}={release.name}" if release.name else NODES


def name_of_release(found: Object) -> str:
    return labels_of(found).get(_INSTANCE, "")


def own_objects(release: Release, node: Object) -> str:
    """The kubectl option that selects what the chart has created with this pod or template, but no parent chart."""
    labels = {_INSTANCE: release.name} | labels_of(node)
    return "--selector=" + ",".join(f"{name}={labels[name]}" for name in (_INSTANCE, _CHART) if name in labels)


def settings_of(release: Release, nodes: Object) -> Object:
    """The nodes' settings, as far as their ConfigMap and their environment show them."""
    read = ("get", "configmap", name_of(nodes), "--ignore-not-found", r"--output=jsonpath={.data.raft\.yaml}")
    settings: Object = yaml.safe_load(release.kubectl(*read)) or {}
    for variable in container_of(nodes).get("env", ()):
        if variable["name"].startswith("RAFT_"):
            settings[variable["name"].removeprefix("RAFT_").lower()] = variable.get("value", "set")
    return settings


def container_of(nodes: Object) -> Object:
    container: Object = next(
        container for container in nodes["spec"]["template"]["spec"]["containers"] if container["name"] == "raft"
    )
    return container


def start_beside(release: Release, nodes: Object, container: Object, **spec: Any) -> None:
    """Start a pod named after its container, and wait until it is running. Raises RaftLabError."""
    may_have_failed = "status" in nodes and not is_rolled_out(nodes)
    pods = node_pods(release) if may_have_failed else []

    create_pod(release, pod_beside(nodes, client_image(release, nodes, pods), container["name"], container, **spec))
    wait_until_ready(release, named(container["name"]))


def client_image(release: Release, nodes: Object, pods: list[Object]) -> str:
    """The release's image that contains the lab. Chart 0.13.0 names none, because the nodes' image does.

    After a failed upgrade, the new images may not exist, so the revision of a ready pod decides. Kubernetes copies the
    annotations of a StatefulSet to each revision.
    """
    source, image = nodes, container_of(nodes)["image"]
    ready = next(filter(is_ready, pods), None)
    if ready and (running := container_of({"spec": {"template": ready}})["image"]) != image:
        revision = labels_of(ready)["controller-revision-hash"]
        source, image = json.loads(release.kubectl("get", "controllerrevision", revision, "--output=json")), running
    return str(field_of(source, "metadata", "annotations", _CLIENT_IMAGE) or image)


def pod_beside(nodes: Object, image: str, name: str, container: Object, /, **spec: Any) -> Object:
    """A pod that is admitted like the one of `helm test`. What `container` and `spec` omit is as in a node."""
    template = nodes["spec"]["template"]
    labels = {**labels_of(template), "app.kubernetes.io/component": "test", f"{name_of(nodes)}-client": "true"}
    annotations = {**template.get("metadata", {}).get("annotations", {}), _DEFAULT_CONTAINER: container["name"]}
    inherited = pick_fields(container_of(nodes), "imagePullPolicy", "securityContext", "resources") | {"image": image}

    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": labels, "annotations": annotations},
        "spec": {
            **pick_fields(template["spec"], *SHARED, "priorityClassName", "enableServiceLinks"),
            "automountServiceAccountToken": False,
            "terminationGracePeriodSeconds": 2,
            "containers": [inherited | container],
            **spec,
        },
    }


def pick_fields(source: Object, *fields: str) -> Object:
    return {field: source[field] for field in fields if field in source}


def create_pod(release: Release, pod: Object) -> None:
    """Create a pod from its manifest. Raises DeploymentError if a quota or a policy rejects the pod."""
    try:
        release.kubectl("create", "--filename=-", text=json.dumps(pod))
    except RaftLabError as error:
        if "quota" in str(error) or "violates" in str(error):
            raise DeploymentError(release, [rejected(f"pod/{name_of(pod)}", str(error))]) from None
        raise


@contextmanager
def forwarded(release: Release, pod: str) -> Iterator[int]:
    """Forward a free local port to a node's client port."""
    command = [*release.command, "port-forward", f"pod/{pod}", ":6000"]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, encoding="utf-8"
    ) as process:
        try:
            assert process.stdout is not None
            found = re.search(r":(\d+) ->", process.stdout.readline())
            if found is None:
                raise RaftLabError(f"Cannot forward a port to {pod}. Try again.")
            yield int(found[1])
        finally:
            process.terminate()
