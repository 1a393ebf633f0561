"""Find the workloads that may be the nodes, and a label selector for their pods."""

from collections.abc import Sequence
from typing import NamedTuple

from raft_zmq.errors import SettingsError
from raftlab.clusters.kubernetes.objects import Object, field_of
from raftlab.servers.manifests.inspection import (
    NODE_COUNTS,
    POD_NAME_LABEL,
    WORKLOAD_KINDS,
    count_nodes,
    matches,
    pod_labels,
    replicas_of,
)

VERSION_LABELS = ("helm.sh/chart", "app.kubernetes.io/version")  # the selector must survive the next release
UNPUBLISHED_TAGS = ("", "latest", "dev", "local")


class NodeObjects(NamedTuple):
    """One StatefulSet, or the Deployments that run the same image once each."""

    workloads: list[Object]

    @property
    def main_container(self) -> Object:
        return next(iter(containers_of(self.workloads[0])), {})

    @property
    def image(self) -> str:
        return str(self.main_container.get("image", ""))

    @property
    def problem(self) -> str:
        """Why the lab cannot test this many nodes; "" if it can."""
        try:
            count_nodes(self.workloads)
        except SettingsError as error:
            return str(error)
        return ""

    @property
    def rank(self) -> tuple[bool, ...]:
        """A sort key that is lower for workloads that are more likely to be the nodes.

        A database that the nodes depend on has a published image.
        """
        is_local = self.main_container.get("imagePullPolicy") == "Never" or self.image.startswith("localhost")
        tag = self.image.rpartition("/")[2].partition(":")[2]
        return bool(self.problem), not is_local, tag not in UNPUBLISHED_TAGS


def possible_nodes(objects: Sequence[Object]) -> list[NodeObjects]:
    """Return the StatefulSets and groups of Deployments that may be the nodes, the most likely first."""
    sets = [NodeObjects([found]) for found in objects if found["kind"] == "StatefulSet"]

    by_image: dict[str, list[Object]] = {}
    for found in objects:
        if found["kind"] == "Deployment" and replicas_of(found) == 1:
            by_image.setdefault(NodeObjects([found]).image, []).append(found)
    deployments = [NodeObjects(group) for group in by_image.values() if len(group) >= NODE_COUNTS[0]]
    return sorted([*sets, *deployments], key=lambda nodes: nodes.rank)


def selector_of(nodes: NodeObjects, objects: Sequence[Object]) -> str:
    """The labels that all nodes share, and one more term if those do not single out the nodes."""
    labels = [pod_labels(found) for found in nodes.workloads]
    names = [name for name in labels[0] if name not in VERSION_LABELS and all(name in each for each in labels)]
    values = {name: sorted({each[name] for each in labels}) for name in names}
    shared = [f"{name}={found[0]}" for name, found in values.items() if len(found) == 1]
    if not shared and len(labels) == 1:
        return ""

    others = [found for found in objects if found["kind"] in WORKLOAD_KINDS and found not in nodes.workloads]
    if shared and not any(matches(",".join(shared), pod_labels(found)) for found in others):
        return ",".join(shared)
    if nodes.workloads[0]["kind"] == "StatefulSet":
        return ",".join([*shared, POD_NAME_LABEL])
    differing = [f"{name} in ({','.join(found)})" for name, found in values.items() if len(found) > 1]
    return ",".join([*shared, *differing[:1]])


def containers_of(found: Object) -> list[Object]:
    pod = field_of(found, "spec", "template", "spec") or found.get("spec")
    return [*items_at(pod, "containers"), *items_at(pod, "initContainers")]


def items_at(found: object, *path: str) -> list[Object]:
    items = field_of(found, *path)
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []
