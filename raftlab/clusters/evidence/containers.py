"""Decide which containers of a release to read, what their logs are, and where to save them."""

from collections.abc import Iterator
from typing import NamedTuple

from raftlab.clusters.kubernetes.objects import Object, is_on_unready_machine
from raftlab.verdict.parsers.evidence_file import Role
from raftlab.verdict.reading.gather import CLIENT_LOG, CLUSTER_FOLDER, HISTORY

NODE_CONTAINER = "raft"


class Container(NamedTuple):
    """A container whose log belongs in the file `path`."""

    pod: str
    name: str
    role: Role
    path: str
    state: str
    restarts: int = 0
    is_waiting: bool = False
    has_run: bool = True
    is_on_unready_machine: bool = False


def former_container(node: str) -> Container:
    """Stands for the node's containers that were deleted with their pods."""
    return Container(node, NODE_CONTAINER, "node", f"{node}.log", "deleted")


def runs_node(pod: Object) -> bool:
    """Whether a pod or pod template is a Raft node. Other charts in the release may also have a `server`."""
    names = [container["name"] for container in pod["spec"]["containers"]]
    return _label(pod, "component") == "server" and NODE_CONTAINER in names


def is_client_hook(pod: Object) -> bool:
    return _label(pod, "component") == "client" and "helm.sh/hook" in pod["metadata"].get("annotations", {})


def list_containers(pods: list[Object], with_client: bool) -> Iterator[Container]:
    """Yield all containers. Unless `with_client` is set, the chart's client does not count as evidence."""
    chart = next((_label(pod, "name") for pod in pods if runs_node(pod)), "")
    for pod in pods:
        name = pod["metadata"]["name"]
        is_ours = _label(pod, "name") == chart
        evidence: dict[str, tuple[Role, str]] = {}
        if is_ours and runs_node(pod):
            evidence = {NODE_CONTAINER: ("node", f"{name}.log")}
        elif is_ours and with_client and _label(pod, "component") == "client":
            evidence = {"client": ("client", CLIENT_LOG), "history": ("history", HISTORY)}
            with_client = False  # a run has one client.log

        for container in (*pod["spec"].get("initContainers", ()), *pod["spec"]["containers"]):
            other_path = _other_path(pod, container["name"], is_beside_evidence=bool(evidence))
            role, path = evidence.get(container["name"], ("other", other_path))
            yield _describe(pod, container["name"], role, path)


def _label(pod: Object, name: str) -> str:
    return str(pod["metadata"].get("labels", {}).get(f"app.kubernetes.io/{name}", ""))


def _other_path(pod: Object, container: str, is_beside_evidence: bool) -> str:
    name = pod["metadata"]["name"]
    regular = [found["name"] for found in pod["spec"]["containers"]]
    if is_beside_evidence and container in regular:
        return f"{name}.{container}.log"
    if container == regular[0]:
        return f"{CLUSTER_FOLDER}/{name}.log"
    return f"{CLUSTER_FOLDER}/{name}.{container}.log"


def _describe(pod: Object, name: str, role: Role, path: str) -> Container:
    pod_status = pod.get("status", {})
    statuses = [*pod_status.get("initContainerStatuses", ()), *pod_status.get("containerStatuses", ())]
    status: Object = next((found for found in statuses if found["name"] == name), {})

    unscheduled = {"waiting": {"reason": pod_status.get("phase", "Pending")}}
    kind, details = next(iter((status.get("state") or unscheduled).items()))
    has_exited = status.get("lastState") or status.get("restartCount") or details.get("reason") == "CrashLoopBackOff"
    return Container(
        pod=pod["metadata"]["name"],
        name=name,
        role=role,
        path=path,
        state=details.get("reason", kind),
        restarts=status.get("restartCount", 0),
        is_waiting=kind == "waiting",
        has_run=kind != "waiting" or bool(has_exited),
        is_on_unready_machine=is_on_unready_machine(pod),
    )
