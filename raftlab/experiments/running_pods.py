"""A server that is already running on Kubernetes, such as a database managed by an operator."""

import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import click

from raft_zmq.errors import RaftLabError, SettingsError
from raftlab.checker.facts import Primary
from raftlab.checker.table import new_console, print_wrapped
from raftlab.checker.words import listed
from raftlab.experiments import recovery
from raftlab.experiments.deployment import DATA, Deployment, Pace
from raftlab.experiments.described_server import lacked, not_tested
from raftlab.experiments.experiment import SHAPES, Experiment, Step
from raftlab.experiments.platform import Injector
from raftlab.experiments.pod_faults import PodFaults, find_impossible, in_words
from raftlab.foreign.cluster import Cluster
from raftlab.foreign.file import read_running
from raftlab.foreign.guests import Guests
from raftlab.foreign.manifest import namespace as lab_namespace
from raftlab.foreign.running import Means, RunningCluster, database_of, find_pods, volumes_of
from raftlab.foreign.trial import Trial
from raftlab.remote.release import Release


class RunningDatabase(Deployment):
    """The pods that match the file's label selector. The lab leaves nothing behind in their namespace."""

    # Some databases take half a minute to fail over, and some have slow disks.
    pace = Pace(time_factor=20.0, all_s=900.0, write_interval_s=3.0, restart_s=60.0, rejoin_s=60.0)
    starts_nodes = False

    def __init__(self, file: Path, release: Release, is_agreed: bool) -> None:
        self._file = read_running(file)
        self._database = database_of(self._file)
        self._release, self._is_agreed = release, is_agreed
        self._damage = ""  # left by an earlier experiment
        self._pods = find_pods(self._release, self._file.pods)
        if waiting := [name for name, pod in self._pods.items() if not pod["status"].get("podIP")]:
            raise RaftLabError(
                f"Not all pods have started: {listed(waiting)}. Wait until `kubectl get pods -n {release.namespace}` "
                "shows that they are ready."
            )
        if self._file.service:
            self._release.kubectl("get", "service", self._file.service.partition(":")[0])
        self.nodes = len(self._pods)
        # Without Raft, a single primary decides and its replicas follow.
        self.behavior = self._file
        self.is_raft = self._database is None and not self._file.asynchronous
        self.primary = None if self.is_raft else Primary(self._file.asynchronous)
        like = next(iter(self._pods.values()))
        modules = self._database.installed if self._database else ()
        self._guests = Guests(self._release, like, self._file.image, modules)
        no_privileges = self._guests.find_place_for_faults(like["spec"].get("nodeName", ""))
        self._impossible = find_impossible(self._release, self._pods.values(), no_privileges)
        self.actions = PodFaults.actions - self._impossible.keys()
        cuts: Means = "policies" if "partition" in self.actions else "none"
        self._means: Means = cuts if no_privileges else "machines"

    def lacks(self, action: str) -> str:
        if action in self._impossible:
            return f"{action} is unavailable: {self._impossible[action]}"
        return f"{action} is not supported on a running database. Supported actions: {', '.join(sorted(self.actions))}."

    def forbids(self, step: Step) -> str:
        """Reject steps that cannot be applied to pods from outside, or that prove nothing about such a server."""
        if self._damage:
            return self._damage
        if step.action == "partition" and (step.target in SHAPES or step.direction != "both"):
            return "Pods can only be fully isolated; partial partitions are not supported."
        if step.action == "partition" and not self.is_raft and step.target in ("all", "majority"):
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
        actions = frozenset(step.action for one in experiments for step in one.steps)
        say(f"Namespace {self._release.namespace}: {', '.join(self._pods)}")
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

    def start(self, count: int) -> Cluster:  # noqa: ARG002
        click.echo("Starting the clients …")
        folder = DATA / os.urandom(4).hex()
        return RunningCluster(self._file, self._guests, self._release, folder, self._means)

    def injectors(self, cluster: Cluster, trial: Trial) -> Sequence[Injector]:  # noqa: ARG002
        assert isinstance(cluster, RunningCluster)
        return (PodFaults(cluster),)

    def wipes(self, action: str) -> bool:
        return action == "lose_disk"

    def check_recovery(self, seen: recovery.Responses) -> recovery.Recovery:
        self._damage = recovery.damage(seen)
        return recovery.of_pods(seen)
