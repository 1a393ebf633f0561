"""A server that is already running on Kubernetes, such as a database managed by an operator."""

import os
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import ClassVar, Literal, assert_never, cast, get_args

import click

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.base.actions import action_named
from raftlab.clusters.kubernetes.objects import Object
from raftlab.clusters.kubernetes.release import Release, announce_target
from raftlab.experiments.judging import recovery
from raftlab.experiments.plan.experiment_format import SHAPES, Experiment, Step, seconds
from raftlab.experiments.plan.targets import Effect, TargetedFault
from raftlab.experiments.platform import Injector
from raftlab.servers.cluster import ServerCluster
from raftlab.servers.platforms.deployment import DATA, Deployment, Pace
from raftlab.servers.platforms.described_server import lacked, not_tested
from raftlab.servers.pods import network_policies
from raftlab.servers.pods.client_files import add_client_files
from raftlab.servers.pods.generated_objects import namespace as lab_namespace
from raftlab.servers.pods.image import find_registry
from raftlab.servers.pods.kind_cluster import own_release
from raftlab.servers.pods.lab_pods import Guests
from raftlab.servers.pods.node_pods import current_pods, deployment_of
from raftlab.servers.pods.running_server import Means, RunningCluster, database_of, owners_of, volumes_of
from raftlab.servers.server_yaml.reading import read_running
from raftlab.servers.smoke_test.first_operations import Trial
from raftlab.verdict.facts import Primary
from raftlab.verdict.printed_verdict import new_console, print_wrapped
from raftlab.verdict.words import counted, listed

PodAction = Literal["restart", "lose_disk", "kill", "pause", "partition"]
DELETING = frozenset(("restart", "lose_disk"))  # these need only permission to delete pods


def renaming(owners: Collection[str]) -> frozenset[str]:
    """The actions after which a pod comes back under a different name, so that the lab cannot find it.

    Operators that do not use a StatefulSet keep the name as long as the volume exists. A ReplicaSet never keeps it.
    """
    if "ReplicaSet" in owners or not owners:
        return DELETING
    return frozenset(() if owners == {"StatefulSet"} else ("lose_disk",))


def find_impossible(release: Release, pods: Collection[Object], no_privileges: str) -> dict[str, str]:
    """The unavailable actions and the reasons. `no_privileges` is the reason why privileged pods are rejected."""
    deployments = {deployment_of(pod) for pod in pods} - {""}
    if len(deployments) == len(pods):
        found = {"lose_disk": "a Deployment does not recreate a deleted volume"}
    else:
        why = "these pods are recreated with different names. Use a StatefulSet, or one Deployment for each node"
        found = dict.fromkeys(renaming(owners_of(pods)), why)

    if not release.may("delete", "persistentvolumeclaims"):
        found["lose_disk"] = "you lack permission to delete volumes"
    if not release.may("delete", "pods"):
        found |= dict.fromkeys(DELETING, "you lack permission to delete pods")
    if no_privileges:
        found |= dict.fromkeys(("kill", "pause"), f"Kubernetes rejects a privileged pod: {no_privileges}")
    if any(pod["spec"].get("hostNetwork") for pod in pods):
        found["partition"] = "these pods use hostNetwork"
    elif no_privileges and (obstacle := network_policies.obstacle(release, pods)):
        found["partition"] = f"Kubernetes rejects a privileged pod, and {obstacle}"
    return found


class PodFaults:
    """Deletes and partitions pods. With a privileged pod on their machines, it also kills and pauses them."""

    actions: ClassVar[frozenset[str]] = frozenset(get_args(PodAction))

    def __init__(self, cluster: RunningCluster) -> None:
        self._cluster = cluster

    def begin(self, fault: TargetedFault) -> str:
        action = cast(PodAction, fault.step.action)
        nodes = fault.nodes
        planned_s = seconds(fault.step.duration)
        match action:
            case "restart" | "lose_disk":
                self._cluster.delete(nodes, with_volumes=fault.step.kind.wipes)
                return ""
            case "partition":
                problems = {name: self._cluster.cut(name, _reachable(fault, name), planned_s) for name in nodes}
                return "; ".join(f"{name} was not isolated: {problem}" for name, problem in problems.items() if problem)
            case "kill" | "pause":
                counts = self._cluster.kill(nodes) if action == "kill" else self._cluster.pause(nodes, planned_s)
                return "; ".join(f"{name} had no running process" for name, count in counts.items() if not count)
            case _:
                assert_never(action)

    def end(self, fault: TargetedFault) -> Effect:
        """Wait until deleted pods are back, or clear the fault."""
        action = fault.step.action
        names = listed(fault.nodes)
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


_NAMES = {"pause": "pause", "partition": "cut"}  # as named in clusters/kubernetes/privileged_faults.py
_DID = {"pause": "suspended all processes in {}", "partition": "only clients could reach {}"}


def _reachable(fault: TargetedFault, name: str) -> list[str]:
    """The fault's other pods that are on the same side of the partition."""
    return [node for node in fault.nodes if node != name and (name, node) not in fault.links]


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


class RunningDatabase(Deployment):
    """The pods that match the file's label selector. The lab leaves nothing behind in their namespace."""

    # Some databases take half a minute to fail over, and some have slow disks.
    pace = Pace(time_factor=20.0, all_s=900.0, write_interval_s=3.0, restart_s=60.0, rejoin_s=60.0)
    starts_nodes = False
    why_no_overlap = "The lab does not overlap random faults in a running database, because it cannot repair one."

    def __init__(self, file: Path, release: Release, is_agreed: bool) -> None:
        self._file = read_running(file)
        self._database = database_of(self._file)
        self._release = own_release(file, self._file, release.context) if self._file.manifests else release
        self._is_agreed = is_agreed or bool(self._file.manifests)
        self._damage = ""  # left by an earlier experiment

        self._pods = current_pods(self._release, self._file)
        if waiting := [name for name, pod in self._pods.items() if not pod["status"].get("podIP")]:
            raise RaftLabError(
                f"Not all pods have started: {listed(waiting)}. Wait until `kubectl get pods -n "
                f"{self._release.namespace}` shows that they are ready."
            )
        if self._file.service:
            self._release.kubectl("get", "service", self._file.service.partition(":")[0])
        self.nodes = len(self._pods)

        # Without Raft, a single primary decides and its replicas follow.
        self.behavior = self._file
        self.is_raft = self._database is None and not self._file.asynchronous
        self.primary = None if self.is_raft else Primary(self._file.asynchronous)

        like = next(iter(self._pods.values()))
        self._guests = self._plan_guests(file.parent, like)
        no_privileges = self._guests.find_place_for_faults(like["spec"].get("nodeName", ""))

        self._impossible = find_impossible(self._release, self._pods.values(), no_privileges)
        self.actions = PodFaults.actions - self._impossible.keys()
        cuts: Means = "policies" if "partition" in self.actions else "none"
        self._means: Means = cuts if no_privileges else "machines"

    def _plan_guests(self, home: Path, like: Object) -> Guests:
        modules = self._database.modules if self._database else ()
        if not self._file.manifests:
            return Guests(self._release, like, self._file.image, modules)

        image = self._file.image or find_registry(self._release.context, "").lab_image  # theirs may have no shell
        return Guests(self._release, like, image, modules, partial(add_client_files, self._file, home))

    def lacks(self, action: str) -> str:
        if action in self._impossible:
            return f"{action} is unavailable: {self._impossible[action]}"
        return f"{action} is not supported on a running database. Supported actions: {', '.join(sorted(self.actions))}."

    def forbids(self, step: Step) -> str:
        """Reject steps that cannot be applied to pods from outside, or that prove nothing about such a server."""
        if self._damage:
            return self._damage
        if step.kind.cuts_links and (step.target in SHAPES or step.direction != "both"):
            return "Pods can only be fully isolated; partial partitions are not supported."
        if step.kind.cuts_links and not self.is_raft and step.target in ("all", "majority"):
            return "A primary-replica database does not need a quorum."
        if step.target == "minority" and 0 < self.nodes < 3:
            return "A minority requires at least three pods."
        if step.action == "kill" and step.target == "majority":
            return "Kubernetes restarts killed containers immediately."
        return ""

    def cannot_reach(self, situation: str) -> str:
        if situation == "snapshot_catch_up":
            return "The lab does not write bulk data to a running database."
        return lacked(self.behavior, situation)

    def untested(self) -> list[str]:
        return not_tested(self.behavior)

    def agree(self, experiments: Sequence[Experiment]) -> None:
        """List the planned faults and ask for confirmation, unless the lab owns the namespace."""
        say = partial(print_wrapped, new_console())
        actions = frozenset(step.action for experiment in experiments for step in experiment.steps)
        announce_target(self._release, f"pods {self._file.pods}")
        say(f"Pods: {', '.join(self._pods)}")
        say(f"The lab will write to them, and inject faults into {in_words(actions, self.nodes)}.")
        if "lose_disk" in actions:
            claims = [claim for pod in self._pods.values() for claim in volumes_of(pod)]
            say(f"Volumes that may be deleted: {', '.join(claims) or 'none'}")
        if self._means == "machines":
            say("The lab will start a privileged pod on each of their machines.")
        if self._guests.own_namespace:
            say(
                f"{self._release.namespace} forbids privileged pods, so the lab will create the namespace "
                f"{self._guests.own_namespace} for them and delete it afterwards."
            )
        for line in self._limits(actions):
            say(line)

        if self._is_agreed or self._is_own_namespace():
            return
        try:
            click.confirm("Continue?", abort=True)
        except click.Abort:
            raise SettingsError("Nothing was changed. To skip the confirmation, add --yes.") from None

    def _limits(self, actions: frozenset[str]) -> Iterator[str]:
        """Describe the restrictions that follow from the user's permissions and from the pods."""
        for why in dict.fromkeys(self._impossible.values()):
            names = sorted(action for action, reason in self._impossible.items() if reason == why)
            yield f"Unavailable ({', '.join(names)}): {why}"
        if self._means == "policies" and "partition" in actions:
            yield (
                "Partitions use a NetworkPolicy. If the cluster's network plugin ignores it or keeps established "
                "connections open, the experiment is inconclusive."
            )
        if self._means != "machines" and self.is_raft:
            yield (
                "If all pods acknowledge writes, the lab cannot identify the leader, so faults that target it are "
                "inconclusive."
            )

    def _is_own_namespace(self) -> bool:
        (label, value), *_ = lab_namespace("")["metadata"]["labels"].items()
        try:
            found = self._release.kubectl(
                "get", "namespace", self._release.namespace, f"--output=jsonpath={{.metadata.labels.{label}}}"
            )
        except RaftLabError:
            return False  # the user may lack permission to read it
        return found == str(value)

    def open(self, cleanup: ExitStack) -> None:
        cleanup.enter_context(self._guests)

    def start(self, count: int) -> ServerCluster:  # noqa: ARG002
        click.echo("Starting the clients …")
        folder = DATA / os.urandom(4).hex()
        return RunningCluster(self._file, self._guests, self._release, folder, self._means)

    def injectors(self, cluster: ServerCluster, trial: Trial) -> Sequence[Injector]:  # noqa: ARG002
        assert isinstance(cluster, RunningCluster)
        return (PodFaults(cluster),)

    def wipes(self, action: str) -> bool:
        return action_named(action).wipes

    def check_recovery(self, seen: recovery.NodeResponses) -> recovery.Recovery:
        self._damage = recovery.damage(seen)
        return recovery.of_processes(seen) if seen.exit_codes else recovery.of_pods(seen)
