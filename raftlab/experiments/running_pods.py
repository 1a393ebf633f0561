"""A server that already runs on Kubernetes, such as a database with an operator."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import ClassVar, Self

import click
import msgspec

from raft_zmq.errors import RaftLabError, SettingsError
from raft_zmq.waiting import wait
from raftlab.checker.facts import Primary
from raftlab.checker.gather import PRIMARY_FILE
from raftlab.checker.words import listed
from raftlab.experiments.expectations import Evidence, Finding
from raftlab.experiments.experiment import SHAPES, Experiment, Step
from raftlab.experiments.foreign import DATA, ForeignServer
from raftlab.experiments.platform import Injector
from raftlab.experiments.pod_faults import PodFaults, find_impossible, in_words
from raftlab.foreign.cluster import Cluster
from raftlab.foreign.contract import Behavior
from raftlab.foreign.file import read_running
from raftlab.foreign.guests import Guests
from raftlab.foreign.manifest import namespace as lab_namespace
from raftlab.foreign.running import TAKE_OVER_S, Means, RunningCluster, database_of, find_pods, volumes_of
from raftlab.remote.release import NAMESPACE, Release

SETTLE_S = 60.0  # a database may need that long after a fault, besides the time of other servers


class RunningPods(ForeignServer):
    """The pods with the labels in the file. Nothing of the lab stays in their namespace."""

    time_factor: ClassVar[float] = 20.0  # some databases replace a primary only after half a minute
    all_s = 900.0
    recent_s: ClassVar[float] = 3.0  # each pod may acknowledge writes, and some have slow disks
    is_here: ClassVar[bool] = False
    starts_nodes: ClassVar[bool] = False
    cores: ClassVar[int] = 0
    behavior = Behavior(failover_timeout_s=TAKE_OVER_S)
    _damage = ""  # that an experiment has left

    def __init__(self, *, server: Path, context: str = "", namespace: str = NAMESPACE, yes: bool = False) -> None:
        self._file = read_running(server)
        self._database = database_of(self._file)
        self._release, self._is_agreed = Release(context, namespace), yes
        self._pods = find_pods(self._release, self._file.pods)
        if waiting := [name for name, pod in self._pods.items() if not pod["status"].get("podIP")]:
            raise RaftLabError(
                f"Not all pods have started: {listed(waiting)}. Wait until `kubectl get pods -n {namespace}` shows "
                "them as ready."
            )
        if self._file.service:
            self._release.kubectl("get", "service", self._file.service.partition(":")[0])
        self.nodes = len(self._pods)
        self._in_memory = False
        self.active = []
        # Otherwise, one pod decides alone, and its replicas only follow.
        self.is_raft = self._database is None and not self._file.asynchronous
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
            return f"{action} is not possible: {self._impossible[action]}"
        return f"{action} is not possible with pods that run already. Possible: {', '.join(sorted(self.actions))}."

    def forbids(self, step: Step) -> str:
        """What cannot be done to pods from outside, or proves nothing about such a server."""
        if self._damage:
            return self._damage
        if self.active:  # an error has ended the last experiment
            return "A fault of the last experiment may still act."
        if step.action == "partition" and (step.target in SHAPES or step.direction != "both"):
            return "Pods can only be cut off completely."
        if step.action == "partition" and not self.is_raft and step.target in ("all", "majority"):
            return "A primary needs no majority."
        if step.target == "minority" and 0 < self.nodes < 3:
            return "Fewer than three pods have no minority."
        if step.action == "kill" and step.target == "majority":
            return "Kubernetes starts killed containers again at once."
        return ""

    def cannot_reach(self, situation: str) -> str:
        return "The lab writes no bulk data to a running database." if situation == "snapshot_catch_up" else ""

    def untested(self) -> list[str]:
        return []

    def agree(self, experiments: Sequence[Experiment]) -> None:
        """Show what will be broken, and ask, unless the namespace is the lab's own."""
        actions = frozenset(step.action for one in experiments for step in one.steps)
        click.echo(f"Namespace {self._release.namespace}: {', '.join(self._pods)}")
        click.echo(f"The lab writes to them, and will break {in_words(actions, self.nodes)}.")
        if "lose_disk" in actions:
            claims = [claim for pod in self._pods.values() for claim in volumes_of(pod)]
            click.echo(f"Volumes that can be deleted: {', '.join(claims) or 'none'}")
        if self._means == "machines":
            click.echo("It starts a privileged pod on each of their machines.")
        if self._guests.own_namespace:
            click.echo(
                f"{self._release.namespace} forbids such pods. For these, the lab creates the namespace "
                f"{self._guests.own_namespace}, and deletes it at the end."
            )
        for line in self._limits(actions):
            click.echo(line)
        if self._is_agreed or self._is_own_namespace():
            return
        try:
            click.confirm("Continue?", abort=True)
        except click.Abort:
            raise SettingsError("Nothing was changed. To agree without a question, add --yes.") from None

    def _limits(self, actions: frozenset[str]) -> Iterator[str]:
        """What the user's rights and these pods do not allow."""
        for why in dict.fromkeys(self._impossible.values()):
            names = sorted(action for action, reason in self._impossible.items() if reason == why)
            yield f"No {' and no '.join(names)}: {why}"
        if self._means == "policies" and "partition" in actions:
            yield (
                "A NetworkPolicy cuts pods off. If the network of this cluster ignores it, or keeps open connections, "
                "the experiment is inconclusive."
            )
        if self._means != "machines" and self.is_raft:
            yield "If all pods acknowledge writes, the lab cannot see which one leads: its faults are inconclusive."

    def _is_own_namespace(self) -> bool:
        (label, value), *_ = lab_namespace("")["metadata"]["labels"].items()
        try:
            found = self._release.kubectl(
                "get", "namespace", self._release.namespace, f"--output=jsonpath={{.metadata.labels.{label}}}"
            )
        except RaftLabError:
            return False  # not everybody may read it
        return found == str(value)

    def __enter__(self) -> Self:
        super().__enter__()
        self._guests.__enter__()
        return self

    def __exit__(self, *error: object) -> None:
        super().__exit__(*error)
        self._guests.__exit__(*error)

    def start(self, count: int) -> Cluster:  # noqa: ARG002
        click.echo("Starting the clients …")
        folder = DATA / os.urandom(4).hex()
        return RunningCluster(self._file, self._guests, self._release, folder, self._means)

    def make_injectors(self, cluster: Cluster) -> Sequence[Injector]:
        assert isinstance(cluster, RunningCluster)
        return (PodFaults(cluster),)

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Wait until the server works."""
        super().prepare(experiment, seed, folder)
        self._start_s = SETTLE_S

    def _judge_recovery(self) -> Finding:
        silent = self._silent()
        limit = f"within {SETTLE_S:.0f} s after the last fault"
        if "" in silent:
            return "failed", f"no write was acknowledged {limit}"
        if silent:  # how long a replica needs depends on Kubernetes, and on the data that it must copy
            return "inconclusive", f"{listed(silent)} did not answer {limit}, and may still be starting"
        # The second call comes after the end of the clients, so a wait would show nothing new.
        wait_s, self._damage = 0.0 if self._damage else SETTLE_S, ""
        if not wait(lambda: not self._not_back(), wait_s):  # no promise says how a pod returns without its data
            self._damage = f"{listed(self._not_back())} did not return without its volume, and may need a repair."
            return "passed", f"the other pods answered {limit}. {self._damage}"
        return "passed", f"all pods answered {limit}"

    def _not_back(self) -> list[str]:
        """The pods that have not answered since they lost their volumes."""
        lost = {name: one.end_s for one in self.faults if one.step.action == "lose_disk" for name in one.nodes}
        return [name for name, end_s in lost.items() if self._clients.answered().get(name, 0.0) < end_s]

    def evidence(self) -> Evidence:
        """A primary may acknowledge writes alone, if its replicas follow later."""
        primary = None if self.is_raft else Primary(self._file.asynchronous)
        if primary:
            (self.folder / PRIMARY_FILE).write_bytes(msgspec.json.encode(primary))
        found = super().evidence()
        found.primary = primary
        found.nodes = () if primary else found.nodes
        return found
