"""The state of the cluster, from its StatefulSet, its pods, and the nodes that responded to `raftctl status`."""

from typing import Any

Status = dict[str, Any]

_LABELS_OF_FIRST_BUILD = {  # which has no annotation
    "helm.sh/chart": "raft-0.1.0",
    "app.kubernetes.io/part-of": "raft",
    "app.kubernetes.io/component": "server",
}


def only_nodes(sets: list[dict[str, Any]]) -> dict[str, Any]:
    """The nodes' StatefulSet, or {}. Other charts in the release may also have the component `server`."""
    found = list(filter(_is_of_the_chart, sets))
    if len(found) > 1:
        names = ", ".join(each["metadata"]["name"] for each in found)
        raise ValueError(f"Expected one Raft cluster in the release, found {names}. Use helm and raftctl for these.")
    return found[0] if found else {}


def _is_of_the_chart(statefulset: dict[str, Any]) -> bool:
    """Whether our chart has created it. raftlab has the same rule, but the user's own Ansible may lack raftlab."""
    metadata = statefulset["metadata"]
    labels = metadata.get("labels", {})
    is_of_first_build = all(labels.get(name) == value for name, value in _LABELS_OF_FIRST_BUILD.items())
    return is_of_first_build or "raft-zmq/replicas" in metadata.get("annotations", {})


def newest_leader(statuses: list[Status]) -> Status:
    """The leader's status, or {}. A partitioned leader of an earlier term may not have stepped down yet."""
    leaders = [status for status in statuses if status["role"] == "leader"]
    return max(leaders, key=lambda leader: leader["term"], default={})


def unready_voters(statuses: list[Status]) -> list[str]:
    """The voters in the leader's configuration that are not ready, or did not respond."""
    voters = newest_leader(statuses).get("voters", [])
    ready = {status["node_id"] for status in statuses if status["ready"]}
    return [voter for voter in voters if voter not in ready]


def compare_images(after: str, before: str) -> str:
    """Say what an upgrade did to the images. Each line has a pod's image and, once it has been pulled, its ID."""
    new_names, new_ids = _names_and_ids(after)
    old_names, old_ids = _names_and_ids(before)

    if not new_names:
        return "Images: unknown, because kubectl lists no pods."
    if not old_names:
        return f"The nodes run {new_names}. Before, kubectl listed no pods."
    if new_names != old_names:
        return f"Images changed: the nodes run {new_names}, instead of {old_names}."
    if old_ids and new_ids - old_ids:
        return f"Images changed: the nodes run another build of {new_names}."
    return (
        f"Images unchanged: the nodes still run {new_names}. "
        "To run other code, make its images available to the cluster, and set image.tag in lab_chart_values."
    )


def _names_and_ids(listing: str) -> tuple[str, set[str]]:
    rows = [line.split() for line in listing.splitlines() if line.strip()]
    return " and ".join(sorted({row[0] for row in rows})), {row[1] for row in rows if len(row) > 1}


class FilterModule:
    """Ansible loads these filters with the role."""

    def filters(self) -> dict[str, object]:
        return {
            "operations_only_nodes": only_nodes,
            "operations_newest_leader": newest_leader,
            "operations_unready_voters": unready_voters,
            "operations_compare_images": compare_images,
        }
