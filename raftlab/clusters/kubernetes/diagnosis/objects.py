"""What the diagnosis knows about a deployment."""

from collections.abc import Callable
from typing import NamedTuple

import msgspec

from raftlab.clusters.kubernetes.objects import Object, labels_of


class KubernetesEvent(NamedTuple):
    """What Kubernetes has reported about an object."""

    reason: str
    message: str

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


class Objects(msgspec.Struct, frozen=True, kw_only=True):
    """A deployment's Kubernetes objects, and functions that fetch more evidence.

    The functions are called only if there is a suspicion, because each call runs kubectl.
    """

    namespace: str
    pods: list[Object]
    others: list[Object]  # StatefulSets, ReplicaSets, Jobs, Services, EndpointSlices and claims
    warnings: Callable[[], list[Object]]  # events
    log: Callable[[str, str], str]  # the last lines of a pod's container
    service: Callable[[str], Object | None]  # by name; {} if it does not exist, and None if that is unknown
    refuses: Callable[[str, int], bool]  # whether a pod certainly refuses connections on a port
    lacks: Callable[[str, str], bool]  # whether an object of this kind and name is known not to exist
    data_dir: str = ""  # where the nodes keep what must outlive their pods
    node_labels: dict[str, str] = {}  # which tell the nodes from other workloads
    client_service: str = ""  # the name of the Service through which clients reach the nodes, if it is known
    may_get_machines: bool = True

    def of_kind(self, *kinds: str) -> list[Object]:
        return [found for found in self.others if found.get("kind") in kinds]

    def live_pods(self) -> list[Object]:
        """The pods that are not being deleted."""
        return [pod for pod in self.pods if "deletionTimestamp" not in pod["metadata"]]

    def node_owners(self) -> list[Object]:
        """The StatefulSets with the nodes' labels. Without any, the ReplicaSets with those labels."""
        for kind in ("StatefulSet", "ReplicaSet"):
            if owners := [owner for owner in self.of_kind(kind) if self._creates_nodes(owner)]:
                return owners
        return []

    def _creates_nodes(self, owner: Object) -> bool:
        has_labels = self.node_labels.items() <= labels_of(owner["spec"]["template"]).items()
        return has_labels and owner["spec"].get("replicas") != 0

    def is_node(self, pod: Object) -> bool:
        """Whether the pod is one of the nodes, judging by its owner or else by its labels.

        If there is no owner of nodes, the wait is for the selected pods themselves.
        """
        owners = self.node_owners()
        return self.owner_of(pod) in owners if owners else self.node_labels.items() <= labels_of(pod).items()

    def node_pods(self) -> list[Object]:
        return list(filter(self.is_node, self.live_pods()))

    def pods_of(self, owner: Object) -> list[Object]:
        return [pod for pod in self.live_pods() if self.owner_of(pod) is owner]

    def owner_of(self, pod: Object) -> Object | None:
        uids = {owner["uid"] for owner in pod["metadata"].get("ownerReferences", ())}
        return next((found for found in self.others if found["metadata"].get("uid") in uids), None)

    def events_about(self, found: Object) -> list[KubernetesEvent]:
        """The object's warnings, beginning with the latest."""
        uid = found["metadata"].get("uid")
        events = [event for event in self.warnings() if event["involvedObject"].get("uid") == uid]
        events.sort(key=_time_of)
        return [KubernetesEvent(event["reason"], event.get("message", "")) for event in reversed(events)]


def _time_of(event: Object) -> str:
    return str(event.get("lastTimestamp") or event.get("eventTime") or "")
