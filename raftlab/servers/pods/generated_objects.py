"""The Kubernetes objects that run a server under test, as dictionaries.

The client Job owns all of them. It exits with the lab's process, even on SIGKILL, and Kubernetes then deletes
everything.
"""

from typing import NamedTuple

from raftlab.clusters.kubernetes.objects import Object
from raftlab.servers.clients import workload
from raftlab.servers.pods import portable_python
from raftlab.servers.server_yaml.node_commands import POD_DATA

NAME = "server"  # of the StatefulSet, its Service and the container; the pods are server-0, server-1, …
CLIENTS = "server-clients"
LABELS = {"app.kubernetes.io/name": NAME, "app.kubernetes.io/managed-by": "raftlab"}
SELECTOR = "--selector=" + ",".join(f"{name}={value}" for name, value in LABELS.items())
DATA = "raftlab-data"  # each node's volume claim
LAB = "/raftlab"  # directory of the lab's bundled Python
HISTORY = "/raftlab-history"
PYTHON = portable_python.command(LAB)
WAIT = "from signal import *; pthread_sigmask(SIG_BLOCK, [SIGTERM]); sigwait([SIGTERM])"
CPU_REQUEST = "50m"  # small, so that all pods fit beside the lab's nodes on two cores


# What the `restricted` Pod Security level requires of a pod and of each container
RESTRICTED_POD = {
    "runAsNonRoot": True,
    "runAsUser": 10001,
    "runAsGroup": 10001,
    "seccompProfile": {"type": "RuntimeDefault"},
}
RESTRICTED_CONTAINER = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}


class PodBasics(NamedTuple):
    """What all pods have in common: their images, and settings from the user's manifest."""

    image: str
    lab_image: str
    settings: Object
    container: Object

    def restricted(self) -> PodBasics:
        """Adapt the pod to the `restricted` Pod Security level. The user's manifest can override the user ID."""
        return self._replace(
            settings=_with_defaults(self.settings, RESTRICTED_POD),
            container=_with_defaults(self.container, RESTRICTED_CONTAINER),
        )

    def with_cpu_request(self) -> PodBasics:
        """Return the pod with a default CPU request, unless it has its own request or limit.

        Without a CPU request, a server starves on a busy machine, and cannot keep a leader.
        """
        resources = self.container.get("resources") or {}
        if "cpu" in (resources.get("limits") or {}):  # Kubernetes uses the limit as the default request
            return self

        requests = {"cpu": CPU_REQUEST, **(resources.get("requests") or {})}
        return self._replace(container={**self.container, "resources": {**resources, "requests": requests}})


def clients_job(common: PodBasics) -> Object:
    """The Job that runs the clients and owns all other objects."""
    container = {
        "name": NAME,
        "command": [*PYTHON, "-m", workload.__name__],
        "stdin": True,
        "stdinOnce": True,  # its input closes when the lab exits
        "volumeMounts": [{"name": "raftlab-history", "mountPath": HISTORY}],
    }
    pod = _pod(common, container, [{"name": "raftlab-history", "emptyDir": {}}])
    pod["spec"]["restartPolicy"] = "Never"
    spec = {"backoffLimit": 0, "ttlSecondsAfterFinished": 0, "template": pod}
    return _object("batch/v1", "Job", CLIENTS, spec)


def namespace(name: str) -> Object:
    """A namespace that `make lab` and `make destroy` may remove."""
    return {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": name, "labels": {"managed-by": "raft-zmq-lab"}},
    }


def service(owner: Object) -> Object:
    """The Service that gives the pods stable names."""
    spec = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {**LABELS, "statefulset": NAME}}
    return _object("v1", "Service", NAME, spec, owner)


def stateful_set(common: PodBasics, count: int, owner: Object) -> Object:
    """The nodes. Each pod waits until the lab starts the server in it (`node_process.py`)."""
    container = {
        "name": NAME,
        "command": [*PYTHON, "-c", WAIT],
        "volumeMounts": [{"name": DATA, "mountPath": POD_DATA}],
    }
    pod = _pod(common, container, [])
    pod["metadata"]["labels"] = {**LABELS, "statefulset": NAME}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    spec = {
        "replicas": count,
        "serviceName": NAME,
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": {"statefulset": NAME}},
        "template": pod,
        "volumeClaimTemplates": [{"metadata": {"name": DATA, "labels": LABELS}, "spec": claim}],
        "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
    }
    return _object("apps/v1", "StatefulSet", NAME, spec, owner)


def _pod(common: PodBasics, container: Object, volumes: list[Object]) -> Object:
    """A pod with the user's image, into which the lab copies its own Python."""
    settings, own = common.settings, common.container
    mount = {"name": "raftlab", "mountPath": LAB}
    copy = {
        "name": "copy-lab",
        "image": common.lab_image,
        "imagePullPolicy": "Always",  # the tag is a version number, and a checkout can change without a new version
        "command": ["python", "-m", portable_python.__name__, LAB],
        # The namespace may require both.
        "resources": own.get("resources", {}),
        "securityContext": own.get("securityContext", {}),
        "volumeMounts": [mount],
    }
    mounts = [*own.get("volumeMounts", ()), *container["volumeMounts"], {**mount, "readOnly": True}]
    volumes = [*settings.get("volumes", ()), *volumes, {"name": "raftlab", "emptyDir": {}}]
    known = {volume["name"] for volume in volumes} | {DATA}
    claimed = {str(mount["name"]) for mount in mounts} - known  # by the user's volumeClaimTemplates
    return {
        "metadata": {"labels": LABELS},
        "spec": {
            **settings,
            "initContainers": [copy],
            "containers": [{**own, **container, "image": common.image, "volumeMounts": mounts}],
            "volumes": [*volumes, *({"name": name, "emptyDir": {}} for name in sorted(claimed))],
            # Lets non-root users write to the volumes.
            "securityContext": {"fsGroup": 10001, **settings.get("securityContext", {})},
            "terminationGracePeriodSeconds": 1,
            "automountServiceAccountToken": False,
        },
    }


def _with_defaults(described: Object, context: Object) -> Object:
    return {**described, "securityContext": {**context, **described.get("securityContext", {})}}


def _object(version: str, kind: str, name: str, spec: Object, owner: Object | None = None) -> Object:
    metadata: Object = {"name": name, "labels": LABELS}
    if owner:
        reference = {"name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}
        metadata["ownerReferences"] = [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], **reference}]
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}
