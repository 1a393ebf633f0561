"""Which releases and volume claims hold data that someone may need."""

import json
import re

from raftlab.clusters.kubernetes.objects import Object, field_of, is_chart_statefulset, labels_of, name_of
from raftlab.clusters.kubernetes.release import Release


def read_objects(scope: Release, timeout_s: float) -> list[Object]:
    """The StatefulSets and claims. An empty namespace or name means all. Raises RaftLabError."""
    options = ["--output=json"]
    if not scope.namespace:
        options.append("--all-namespaces")
    if scope.name:
        options.append(f"--selector=app.kubernetes.io/instance={scope.name}")

    listed = scope.kubectl("get", "statefulsets,persistentvolumeclaims", *options, timeout_s=timeout_s)
    return list(json.loads(listed)["items"])


def needed_releases(objects: list[Object]) -> list[Object]:
    """The StatefulSets of the chart that need a backup."""
    return [nodes for nodes in filter(is_chart_statefulset, objects) if volumes_of(nodes, objects)]


def claims_by_volume(objects: list[Object]) -> dict[str, Object]:
    """Map each volume's name to its claim. A claim that was never bound has no data, and is left out."""
    return {volume: claim for claim in objects if (volume := field_of(claim, "spec", "volumeName"))}


def volumes_of(nodes: Object, objects: list[Object]) -> set[str]:
    place = (nodes["metadata"]["namespace"], name_of(nodes))
    return {
        volume
        for volume, claim in claims_by_volume(objects).items()
        if (claim["metadata"]["namespace"], statefulset_of(name_of(claim))) == place
    }


def statefulset_of(claim: str) -> str | None:
    """The owner of a claim that is named like those of the chart's nodes."""
    found = re.fullmatch(r"data-(.+)-\d+", claim)
    return found[1] if found else None


def may_be_of_a_node(claim: Object) -> bool:
    """Whether the volume claim looks like that of one of the chart's nodes.

    After `helm uninstall`, only a claim's name and labels say what used it.
    """
    return bool(statefulset_of(name_of(claim))) and labels_of(claim).get("app.kubernetes.io/component") == "server"
