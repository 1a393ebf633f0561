"""Faults of pods that run without the lab: Kubernetes starts them again, and each fault also ends without the lab."""

from collections.abc import Collection
from typing import ClassVar

from raftlab.checker.words import counted, listed
from raftlab.experiments.experiment import seconds
from raftlab.experiments.targets import Effect, Fault
from raftlab.foreign import policies
from raftlab.foreign.guests import Object
from raftlab.foreign.running import RunningCluster, owners_of
from raftlab.remote.release import Release

DELETING = frozenset(("restart", "lose_disk"))  # everybody who may delete pods can do these


def renaming(owners: Collection[str]) -> frozenset[str]:
    """The actions after which a pod has another name, so that the lab cannot find it.

    Operators without a StatefulSet keep the name with the volume. A Deployment never does.
    """
    if "ReplicaSet" in owners or not owners:
        return DELETING
    return frozenset(() if owners == {"StatefulSet"} else ("lose_disk",))


def find_impossible(release: Release, pods: Collection[Object], no_privileges: str) -> dict[str, str]:
    """The actions that are not possible, with their reasons. `no_privileges` is why no privileged pod may start."""
    found = dict.fromkeys(
        renaming(owners_of(pods)), "without a StatefulSet, these pods are recreated with different names"
    )
    if not release.may("delete", "persistentvolumeclaims"):
        found["lose_disk"] = "you lack permission to delete volumes"
    if not release.may("delete", "pods"):
        found |= dict.fromkeys(DELETING, "you lack permission to delete pods")
    if no_privileges:
        found |= dict.fromkeys(("kill", "pause"), f"Kubernetes rejects a privileged pod: {no_privileges}")
    if any(pod["spec"].get("hostNetwork") for pod in pods):
        found["partition"] = "these pods use hostNetwork"
    elif no_privileges and (obstacle := policies.obstacle(release, pods)):
        found["partition"] = f"Kubernetes rejects a privileged pod, and {obstacle}"
    return found


class PodFaults:
    """Deletes and partitions pods. With a privileged pod on their machines, it also kills and pauses them."""

    actions: ClassVar[frozenset[str]] = DELETING | {"kill", "pause", "partition"}

    def __init__(self, cluster: RunningCluster) -> None:
        self._cluster = cluster

    def begin(self, fault: Fault) -> str:
        action, nodes, planned_s = fault.step.action, fault.nodes, seconds(fault.step.duration)
        if action in DELETING:
            self._cluster.delete(nodes, with_volumes=action == "lose_disk")
            return ""
        if action == "partition":
            problems = {name: self._cluster.cut(name, _reachable(fault, name), planned_s) for name in nodes}
            return "; ".join(f"{name} was not isolated: {problem}" for name, problem in problems.items() if problem)
        act = self._cluster.kill if action == "kill" else lambda names: self._cluster.pause(names, planned_s)
        return "; ".join(f"{name} had no running process" for name, count in act(nodes).items() if not count)

    def end(self, fault: Fault) -> Effect:
        """Wait until deleted pods are back, or undo the fault."""
        action, names = fault.step.action, listed(fault.nodes)
        if action in DELETING:
            problem = self._cluster.wait_for(fault.nodes)
            return Effect("unknown", problem) if problem else Effect(what=f"Kubernetes recreated {names}")
        if action == "kill":
            return Effect(what="Kubernetes restarts killed containers immediately")
        over = [name for name in fault.nodes if not self._cluster.end_fault(_NAMES[action], name)]
        if fault.effect.state == "skipped":
            return Effect()
        if over:
            return Effect("unknown", f"the fault on {listed(over)} timed out before its planned end")
        return Effect(what=_DID[action].format(names))


_NAMES = {"pause": "pause", "partition": "cut"}  # of the calls in remote/machine.py
_DID = {"pause": "suspended all processes in {}", "partition": "only clients could reach {}"}


def _reachable(fault: Fault, name: str) -> list[str]:
    """The other pods of the fault that are on the same side of the partition."""
    return [one for one in fault.nodes if one != name and (name, one) not in fault.links]


def in_words(actions: frozenset[str], count: int) -> str:
    """What will happen to that many pods, for the user who must agree."""
    words = {
        "restart": "delete them gracefully",
        "kill": "kill their processes",
        "pause": "suspend their processes",
        "partition": "isolate them from each other and from the API server",
        "lose_disk": "DELETE THEM WITH THEIR VOLUMES",
    }
    return f"{counted(count, 'pod')}: " + "; ".join(text for action, text in words.items() if action in actions)
