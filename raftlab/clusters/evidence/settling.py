"""Wait for the node pods that are starting or stopping, because their logs and statuses are about to change."""

import json
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from raftlab.clusters.evidence.containers import NODE_CONTAINER, runs_node
from raftlab.clusters.kubernetes.objects import Object, field_of, is_pod_of, is_ready, name_of, statuses_of
from raftlab.clusters.kubernetes.pods import list_nodes
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.times import to_unix_s

ROLLOUT_S = 120
CONTROLLER_S = 10  # Kubernetes acts at once, unless something like a quota prevents it
JOIN_S = 40  # a started node waits up to 35 s for its peers before it is ready
_POLL_S = 1.0
_STARTING = ("ContainerCreating", "PodInitializing")  # any other reason to wait is an error


class _Change(NamedTuple):
    """What Kubernetes is doing, and how long that is worth waiting for."""

    text: str
    timeout_s: float = ROLLOUT_S


class Settling:
    """A release's StatefulSets and pods, as `wait` last saw them. All waits together take at most `timeout_s`."""

    def __init__(
        self, release: Release, sets: list[Object], selector: str, timeout_s: float, show: Callable[[str], None]
    ) -> None:
        self.sets = sets
        self.pods: list[Object] = []
        self.seen_s = 0.0  # Unix time
        self._release = release
        self._selector = selector
        self._timeout_s = timeout_s
        self._show = show
        self._until_s = time.monotonic() + timeout_s
        self._since_s: dict[_Change, float] = {}
        self._shown: set[_Change] = set()

    def wait(self) -> list[Object]:
        """Return the pods once none is on its way, or else at the timeout."""
        while True:
            listed = json.loads(self._release.kubectl("get", "pods", self._selector, "--output=json"))
            self.pods = list(listed["items"])
            self.seen_s = time.time()
            awaited = self._awaited()
            if not awaited or time.monotonic() >= self._until_s:
                return self.pods

            self._announce(awaited)
            time.sleep(_POLL_S)
            self.sets = list_nodes(self._release)

    def _awaited(self) -> list[_Change]:
        now_s = time.monotonic()
        changes = _changes(self.sets, list(filter(runs_node, self.pods)))
        self._since_s = {change: self._since_s.get(change, now_s) for change in changes}
        return [change for change, since_s in self._since_s.items() if now_s - since_s < change.timeout_s]

    def _announce(self, awaited: list[_Change]) -> None:
        if not self._shown:
            self._show(f"Waiting up to {self._timeout_s:g} s for the pods:")

        for change in awaited:
            if change not in self._shown:
                self._show(f"  {change.text}")
                self._shown.add(change)


def _changes(sets: list[Object], pods: list[Object]) -> Iterator[_Change]:
    deleted = [pod for pod in pods if "deletionTimestamp" in pod["metadata"]]
    for pod in pods:
        if pod in deleted and not _is_overdue(pod):
            yield _Change(f"{name_of(pod)} is stopping.")
        elif pod not in deleted and _is_starting(pod):
            yield _Change(f"{name_of(pod)} is starting.")

    if deleted:  # a StatefulSet waits for them too
        return

    for nodes in sets:
        if _has_next_step(nodes, pods):
            timeout_s = CONTROLLER_S + nodes["spec"].get("minReadySeconds", 0)
            yield _Change(f"The StatefulSet {name_of(nodes)} has pods to create or delete.", timeout_s)


def _is_overdue(pod: Object) -> bool:
    """Whether a deleted pod has outlasted its grace period, as it does forever on a machine that is down."""
    return time.time() >= to_unix_s(pod["metadata"]["deletionTimestamp"]) + CONTROLLER_S


def _has_next_step(nodes: Object, pods: list[Object]) -> bool:
    """Whether the StatefulSet is about to scale, or to replace the next pod of a rollout."""
    status, replicas = nodes.get("status", {}), nodes["spec"].get("replicas", 1)
    is_unseen = status.get("observedGeneration", 0) < nodes["metadata"].get("generation", 0)

    own = [pod for pod in pods if is_pod_of(nodes, name_of(pod))]
    revisions = {field_of(pod, "metadata", "labels", "controller-revision-hash") for pod in own}
    has_outdated_pod = bool(revisions - {status.get("updateRevision")})
    return is_unseen or len(own) != replicas or (has_outdated_pod and all(map(is_ready, own)))


def _is_starting(pod: Object) -> bool:
    """Whether the pod's node will run and join its cluster without anybody's help."""
    if _is_unschedulable(pod) or any(map(_cannot_start, statuses_of(pod))):
        return False

    node: Object = next((status for status in statuses_of(pod) if status["name"] == NODE_CONTAINER), {})
    running = field_of(node, "state", "running")
    if running is None or node.get("started") is False:
        return True
    return not is_ready(pod) and time.time() - to_unix_s(running.get("startedAt", "")) < JOIN_S


def _is_unschedulable(pod: Object) -> bool:
    conditions = field_of(pod, "status", "conditions") or ()
    return any(found["type"] == "PodScheduled" and found["status"] == "False" for found in conditions)


def _cannot_start(status: Object) -> bool:
    """Whether a container lacks its image or its configuration, or is in a crash loop.

    The kubelet restarts a container at once after its first exit. During a later back-off, it may show only the exit.
    """
    if waiting := field_of(status, "state", "waiting"):
        return waiting.get("reason") not in _STARTING

    end = field_of(status, "state", "terminated") or {}
    has_crashed = end.get("exitCode") and end.get("reason") != "Unknown"  # as after a restart of the machine
    return bool(has_crashed and status.get("restartCount"))
