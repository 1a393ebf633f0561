"""Faults for pods that the lab does not own. Kubernetes restarts the pods, and faults clear even without the lab."""

from collections.abc import Collection
from typing import ClassVar, Literal, assert_never, cast, get_args

from raftlab.checker.words import counted, listed
from raftlab.experiments.experiment import seconds
from raftlab.experiments.targets import Effect, Fault
from raftlab.foreign import policies
from raftlab.foreign.guests import Object
from raftlab.foreign.running import RunningCluster, owners_of
from raftlab.remote.release import Release

PodAction = Literal["restart", "lose_disk", "kill", "pause", "partition"]
DELETING = frozenset(("restart", "lose_disk"))  # these need only permission to delete pods


def renaming(owners: Collection[str]) -> frozenset[str]:
    """The actions after which a pod comes back under a different name, so that the lab cannot find it.

    Operators that do not use a StatefulSet keep the name as long as the volume exists. A Deployment never keeps it.
    """
    if "ReplicaSet" in owners or not owners:
        return DELETING
    return frozenset(() if owners == {"StatefulSet"} else ("lose_disk",))


def find_impossible(release: Release, pods: Collection[Object], no_privileges: str) -> dict[str, str]:
    """The unavailable actions and the reasons. `no_privileges` is the reason why privileged pods are rejected."""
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

    actions: ClassVar[frozenset[str]] = frozenset(get_args(PodAction))

    def __init__(self, cluster: RunningCluster) -> None:
        self._cluster = cluster

    def begin(self, fault: Fault) -> str:
        action, nodes, planned_s = cast(PodAction, fault.step.action), fault.nodes, seconds(fault.step.duration)
        match action:
            case "restart" | "lose_disk":
                self._cluster.delete(nodes, with_volumes=action == "lose_disk")
                return ""
            case "partition":
                problems = {name: self._cluster.cut(name, _reachable(fault, name), planned_s) for name in nodes}
                return "; ".join(f"{name} was not isolated: {problem}" for name, problem in problems.items() if problem)
            case "kill" | "pause":
                counts = self._cluster.kill(nodes) if action == "kill" else self._cluster.pause(nodes, planned_s)
                return "; ".join(f"{name} had no running process" for name, count in counts.items() if not count)
            case _:
                assert_never(action)

    def end(self, fault: Fault) -> Effect:
        """Wait until deleted pods are back, or clear the fault."""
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


_NAMES = {"pause": "pause", "partition": "cut"}  # as named in remote/machine.py
_DID = {"pause": "suspended all processes in {}", "partition": "only clients could reach {}"}


def _reachable(fault: Fault, name: str) -> list[str]:
    """The fault's other pods that are on the same side of the partition."""
    return [one for one in fault.nodes if one != name and (name, one) not in fault.links]


def in_words(actions: frozenset[str], count: int) -> str:
    """Describe what will happen to the pods, for the confirmation prompt."""
    words = {
        "restart": "delete them gracefully",
        "kill": "kill their processes",
        "pause": "suspend their processes",
        "partition": "isolate them from each other and from the API server",
        "lose_disk": "DELETE THEM WITH THEIR VOLUMES",
    }
    return f"{counted(count, 'pod')}: " + "; ".join(text for action, text in words.items() if action in actions)
