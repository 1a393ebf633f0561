"""Isolate pods with a NetworkPolicy, for users who cannot start privileged pods.

A witness pod verifies each partition (clusters/kubernetes/partition_proof.py). Its Job owns the policies, so
Kubernetes deletes them when the witness exits, which it does when the lab exits.
"""

import json
from collections.abc import Collection, Mapping

from raft_zmq.errors import RaftLabError
from raftlab.clusters.kubernetes import partition_proof
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.pods.lab_pods import LABELS, Guests

WITNESS = "raftlab-witness"
POLICY = "raftlab-cut-{}"


def obstacle(release: Release, pods: Collection[Object]) -> str:
    """Why a policy cannot isolate one of these pods; "" if the only way to find out is to try."""
    if not all(map(_own_label, pods)):
        return "a NetworkPolicy selects pods by label, but no label contains the pod's name"
    if not all(release.may(verb, "networkpolicies") for verb in ("list", "create", "delete")):
        return "you lack permission to create a NetworkPolicy"
    for policy in json.loads(release.kubectl("get", "networkpolicies", "--output=json"))["items"]:
        selected = policy["spec"].get("podSelector", {}).get("matchLabels", {}).items()
        is_foreign = not LABELS.items() <= policy["metadata"].get("labels", {}).items()
        if is_foreign and any(selected <= pod["metadata"]["labels"].items() for pod in pods):
            return (
                "policies are additive, so a new one cannot block traffic that the policy "
                f"{policy['metadata']['name']} allows"
            )
    return ""


def _own_label(pod: Object) -> dict[str, str]:
    """The label that selects only this pod. StatefulSets and most operators set one."""
    metadata = pod["metadata"]
    return {key: value for key, value in metadata.get("labels", {}).items() if value == metadata["name"]}


class Policies:
    """Partitions these pods. `clients` holds the labels of the pod that can always reach them."""

    def __init__(
        self, guests: Guests, release: Release, pods: Mapping[str, Object], clients: Mapping[str, str]
    ) -> None:
        self._release, self._clients = release, dict(clients)
        self._labels = {name: _own_label(pod) for name, pod in pods.items()}
        self._witness = guests.start(WITNESS, partition_proof, "")
        uid = release.kubectl("get", "job", WITNESS, "--output=jsonpath={.metadata.uid}")
        self._owner = {"apiVersion": "batch/v1", "kind": "Job", "name": WITNESS, "uid": uid}
        self._addresses: dict[str, str] = {}  # of the isolated pods

    def cut(self, name: str, address: str, reachable: Collection[str], timeout_s: float) -> str:
        """Allow only the clients and the `reachable` pods to reach a pod. Returns an error message, or ""."""
        problem: str = self._witness.connect(address, timeout_s)
        if problem:
            return problem
        self._addresses[name] = address
        try:
            self._release.kubectl("create", "--filename=-", text=json.dumps(self._policy(name, reachable)))
            problem = self._witness.wait_for_cut(address)
        except RaftLabError as error:
            problem = str(error)
        if problem:
            self.heal(name)
        return problem

    def heal(self, name: str) -> bool:
        """Heal a partition. Returns whether it was still active."""
        if name not in self._addresses:
            return False
        deleted = self._release.kubectl("delete", "networkpolicy", POLICY.format(name), "--ignore-not-found")
        self._witness.release(self._addresses.pop(name))
        return bool(deleted)

    def _policy(self, name: str, reachable: Collection[str]) -> Object:
        allowed = (self._clients, *(self._labels[peer] for peer in reachable))
        peers = [{"podSelector": {"matchLabels": labels}} for labels in allowed]
        return {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": POLICY.format(name), "labels": LABELS, "ownerReferences": [self._owner]},
            "spec": {
                "podSelector": {"matchLabels": self._labels[name]},
                "policyTypes": ["Ingress", "Egress"],
                "ingress": [{"from": peers}],
                "egress": [{"to": peers}],
            },
        }
