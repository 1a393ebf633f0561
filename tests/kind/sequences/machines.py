"""A user's own kind cluster: three unevenly loaded machines without zones, and no registry."""

from collections.abc import Iterator
from contextlib import contextmanager

from tests.kind.release import Release
from tests.support.commands import run

CLUSTER = """
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches: ["{kind: KubeletConfiguration, failCgroupV1: false}"]
nodes: [{role: control-plane}, {role: worker}, {role: worker}]
"""
RESERVED_SHARE = 0.3


@contextmanager
def three_machines(name: str, images: list[str]) -> Iterator[None]:
    """Create a cluster with these images, as the current context of $KUBECONFIG."""
    run("kind", "create", "cluster", f"--name={name}", "--config=-", text=CLUSTER, timeout_s=600)
    try:
        run("kind", "load", "docker-image", f"--name={name}", *images, timeout_s=600)
        cluster = Release(f"kind-{name}", "default")
        cluster.kubectl("taint", "node", f"{name}-control-plane", "node-role.kubernetes.io/control-plane-")
        cluster.kubectl("wait", "nodes", "--all", "--for=condition=Ready", "--timeout=180s")
        _reserve_memory(cluster, [f"{name}-control-plane", f"{name}-worker"], images[0])
        yield
    finally:
        run("kind", "delete", "cluster", f"--name={name}")


def _reserve_memory(cluster: Release, machines: list[str], image: str) -> None:
    """Run another application on these machines, so that the scheduler prefers the remaining one."""
    memory_kib = int(cluster.get("node", machines[0])["status"]["allocatable"]["memory"].removesuffix("Ki"))
    resources = {"requests": {"memory": f"{int(memory_kib * RESERVED_SHARE)}Ki"}}
    container = {"name": "neighbor", "image": image, "command": ["sleep", "infinity"], "resources": resources}
    labels = {"app": "neighbor"}
    pod = {"metadata": {"labels": labels}, "spec": {"nodeSelector": labels, "containers": [container]}}
    spec = {"selector": {"matchLabels": labels}, "template": pod}
    daemon_set = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "neighbor"}, "spec": spec}

    cluster.kubectl("label", "nodes", *machines, "app=neighbor")
    cluster.create(daemon_set)
    cluster.kubectl("rollout", "status", "daemonset/neighbor", "--timeout=180s")
