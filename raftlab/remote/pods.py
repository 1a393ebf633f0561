"""Helper pods that run alongside a release's nodes, and port forwarding to a pod."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from raft_zmq.errors import RaftLabError
from raftlab.remote.pod_states import named, wait_until_ready
from raftlab.remote.release import Release

NODES = "--selector=app.kubernetes.io/component=server"  # of the chart
SHARED = ("securityContext", "serviceAccountName", "imagePullSecrets", "nodeSelector", "tolerations")

Object = dict[str, Any]


def find_nodes(release: Release, selector: str = NODES) -> Object:
    """The nodes' StatefulSet. Raises RaftLabError."""
    found = json.loads(release.kubectl("get", "statefulset", selector, "--output=json"))["items"]
    if not found:
        raise RaftLabError("This namespace has no release of the Helm chart. Choose another one with --namespace.")
    nodes: Object = found[0]
    return nodes


def container_of(nodes: Object) -> Object:
    container: Object = next(
        container for container in nodes["spec"]["template"]["spec"]["containers"] if container["name"] == "raft"
    )
    return container


def start_beside(release: Release, nodes: Object, container: Object, **spec: Any) -> None:
    """Start a pod named after its container, and wait until it is running. Raises RaftLabError.

    It inherits a node's image and security context, unless `container` or `spec` overrides them.
    """
    pod, node = nodes["spec"]["template"]["spec"], container_of(nodes)
    described = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": container["name"], "labels": {f"{nodes['metadata']['name']}-client": "true"}},
        "spec": {
            **{name: pod[name] for name in SHARED if name in pod},
            "automountServiceAccountToken": False,
            "terminationGracePeriodSeconds": 2,
            "containers": [{**{name: node[name] for name in ("image", "securityContext", "resources")}, **container}],
            **spec,
        },
    }
    release.kubectl("create", "--filename=-", text=json.dumps(described))
    wait_until_ready(release, named(container["name"]))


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
