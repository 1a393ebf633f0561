"""The `kubernetes` platform: a Helm release on kind or any other cluster, accessed through kubectl."""

import contextlib
import time
from collections.abc import Callable
from pathlib import Path
from typing import Self

import click

from raft_zmq.errors import RaftLabError
from raft_zmq.own_files import make_directory
from raft_zmq.waiting import wait
from raftlab.clusters.backups import online
from raftlab.clusters.kubernetes.diagnosis.watching import PodsError
from raftlab.clusters.kubernetes.pod_states import PLACE_S, START_S, why_not_ready
from raftlab.clusters.kubernetes.pods import of_release
from raftlab.clusters.kubernetes.release import TIMEOUT_S, announce_target
from raftlab.experiments.our_nodes.raft_nodes import CHANGE_S, voters_of
from raftlab.experiments.our_nodes.release_nodes import POD_FOLDER, ReleaseNodes
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.experiments.run_folder import RUNS
from raftlab.verdict.reading.gather import HISTORY

LEADER_S = 120.0


class Kubernetes(ReleaseNodes):
    """The nodes of a release. It is scaled to the size that an experiment needs, and scaled back afterwards."""

    why_no_overlap = "The nodes of a release inject their own faults, so random faults cannot overlap. Use --on local."
    _may_get_machines = True  # some clusters add machines on demand
    _has_backup = False

    def cannot_reach(self, situation: str) -> str:
        if situation == "snapshot_catch_up":
            return "The lab cannot lower the snapshot threshold of a Helm release."
        return ""

    def __enter__(self) -> Self:
        super().__enter__()
        announce_target(self._release, f"release {self._release.name or self._name}")
        self._replicas_before = self._replicas
        return self

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the client pod, save the data, and scale the cluster to the size that the experiment needs."""
        super().prepare(experiment, seed, folder)
        if not self._has_backup:
            self._back_up()

        self.running.push(self._restore)
        self._resize(experiment.nodes)

    def _back_up(self) -> None:
        """Save the release's data, because an experiment may delete disks, and any fault can break a faulty Raft."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        file = RUNS.parent / f"{now}-{self._release.namespace}.{self._name}.backup"  # people share a run's directory
        try:
            make_directory(file.parent)
            online.back_up(online.OnlineNodes.in_pods(self._release, self.node_ids(), TIMEOUT_S), file, LEADER_S)
        except (RaftLabError, OSError) as error:
            raise RaftLabError(f"An experiment can lose data, and no backup could be saved. {error}") from None

        click.echo(f"Saved a backup in {file}.")
        self._has_backup = True

    def _restore(self, error: object, *_: object) -> None:
        """Restore the cluster's original size, unless it may be broken."""
        if error is None:
            self._resize(self._replicas_before)

    def add_node(self, node_id: str) -> str:
        """Start another pod, which joins the cluster automatically."""
        self._scale(self._replicas + 1)
        problem = self._wait_for_voters(lambda voters: node_id in voters)
        return f"{node_id} did not become a voter {problem}" if problem else ""

    def save_logs(self) -> None:
        """Copy the node logs and the client history to the run's directory.

        The checks need every member's log, including members that earlier experiments removed.
        """
        self._logs.read(self.node_ids())
        for node_id, text in self._logs.texts().items():
            (self.folder / f"{node_id}.log").write_text(text, encoding="utf-8")
        history = self._release.kubectl("exec", self.control_pod, "--", "cat", f"{POD_FOLDER}/{HISTORY}")
        (self.folder / HISTORY).write_text(history, encoding="utf-8")

    def _resize(self, nodes: int) -> None:
        """Make the first `nodes` pods the members of the cluster."""
        members = self._members()
        for node_id in set(self.node_ids()[:nodes]) - members:  # removed by an experiment; it rejoins with a new disk
            self._logs.read([node_id])
            self._release.kubectl("delete", "--wait=false", f"pod/{node_id}", f"pvc/data-{node_id}")
            self._logs.read_until_stopped([node_id])

        if surplus := self.node_ids()[nodes:]:
            if removed := [node_id for node_id in surplus if node_id in members]:
                self.control.remove_members(removed, CHANGE_S)
            self._logs.read(surplus)
            self._scale(nodes)
            self._logs.read_until_stopped(surplus)
            claims = (f"data-{node_id}" for node_id in surplus)
            self._release.kubectl("delete", "pvc", "--wait=false", "--ignore-not-found", *claims)
        elif nodes > self._replicas:
            self._scale(nodes)

        wanted = set(self.node_ids())
        if problem := self._wait_for_voters(lambda voters: voters == wanted):
            if nodes > self._replicas_before:
                with contextlib.suppress(RaftLabError):  # report the original problem instead
                    self._resize(self._replicas_before)
            raise PodsError(f"The cluster did not reach {nodes} voters {problem}")

    def _wait_for_voters(self, is_done: Callable[[set[str]], bool]) -> str:
        """Wait for the set of voters to change. Returns the reason if it does not, otherwise ""."""

        def has_happened() -> bool:
            return is_done(voters_of(self.control.statuses()))

        if wait(has_happened, PLACE_S):
            return ""

        if reason := self._why_not_ready():
            if not self._may_get_machines:
                return f"within {PLACE_S:g} s: {reason}"
            click.echo(f"{reason} Waiting up to {START_S:g} s …")
        if wait(has_happened, START_S - PLACE_S):
            return ""

        reason = self._why_not_ready()
        if reason:
            self._may_get_machines = False
        return f"within {START_S:g} s: {reason or 'check `raftctl status`.'}"

    def _members(self) -> set[str]:
        """The voters. Raises PodsError without a leader, because deleting disks is unsafe if the voters are unknown."""
        members = wait(lambda: voters_of(self.control.statuses()), LEADER_S)
        if not members:
            reason = self._why_not_ready() or "Check `raftctl status`."
            raise PodsError(f"No leader was elected within {LEADER_S:g} s. {reason}")
        return members

    def _scale(self, nodes: int) -> None:
        self._release.kubectl("scale", f"statefulset/{self._name}", f"--replicas={nodes}")
        self._replicas = nodes

    def _why_not_ready(self) -> str:
        return why_not_ready(self._release, of_release(self._release), self._replicas)
