"""The `kubernetes` platform: a Helm release on kind or any other cluster, accessed through kubectl.

The Helm value raft.fault_injection must be true. The nodes clear each fault themselves, and the client pod exits with
this process, so a crash leaves no fault behind.
"""

import contextlib
import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from pathlib import Path
from typing import Self

import click
import yaml

from raft_zmq.errors import RaftLabError
from raft_zmq.waiting import wait
from raftlab.checker.gather import HISTORY
from raftlab.experiments.describe import Experiment
from raftlab.experiments.pod_deletion import PodDeletion
from raftlab.experiments.raft_nodes import CHANGE_S, CONTROL, NodeFaults, RaftNodes, voters_of
from raftlab.experiments.run_folder import RUNS
from raftlab.experiments.targets import Fault
from raftlab.remote.pod_states import PLACE_S, START_S, PodsError, why_not_ready
from raftlab.remote.pods import NODES, find_nodes, start_beside
from raftlab.remote.release import NAMESPACE, Release, explain

POD = "experiment"
POD_FOLDER = "/experiment"
LEADER_S = 120.0


class Kubernetes(RaftNodes):
    """The nodes of a release. It is scaled to the size that an experiment needs, and scaled back afterwards."""

    actions = NodeFaults.actions | PodDeletion.actions
    why_no_overlap = "The nodes of a release inject their own faults, so random faults cannot overlap. Use --on local."
    control_module = CONTROL
    control_pod = POD
    _awaits_cleanup = True

    def __init__(self, *, context: str = "", namespace: str = NAMESPACE) -> None:
        self._release = Release(context, namespace)
        self._selector = NODES
        self._may_get_machines = True  # some clusters add machines on demand

    def cannot_reach(self, situation: str) -> str:
        if situation == "snapshot_catch_up":
            return "The lab cannot lower the snapshot threshold of a Helm release."
        return ""

    def __enter__(self) -> Self:
        super().__enter__()
        self._set = find_nodes(self._release, self._selector)
        self._name: str = self._set["metadata"]["name"]
        self._replicas = self._replicas_before = int(self._set["spec"]["replicas"])
        self._removed: Path = RUNS / "removed-pods" / self._set["metadata"]["uid"]
        self._removed.mkdir(parents=True, exist_ok=True)
        return self

    @cached_property
    def _config(self) -> str:
        return self._release.raftctl(f"{self._name}-0", "keys", "client", self._admin())

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the client pod, and scale the cluster to the size that the experiment needs."""
        super().prepare(experiment, seed, folder)
        self.running.close()
        self.running.callback(self._delete_pod, wait=self._awaits_cleanup)
        self._delete_pod()  # left over from an interrupted run
        with ThreadPoolExecutor(1) as pool:
            config = pool.submit(lambda: self._config)
            self._start_pod()

        attach = [*self._release.command, "attach", self.control_pod, "--stdin", "--quiet"]
        self.connect_control(attach, config.result())
        self.injectors = (NodeFaults(self.control, self.add_node), PodDeletion(self._release, self._removed))
        self.running.push(self._restore)
        self._end_earlier_faults()
        self._resize(experiment.nodes)

    def _restore(self, error: object, *_: object) -> None:
        """Restore the cluster's original size, unless it may be broken."""
        if error is None:
            self._resize(self._replicas_before)

    def _delete_pod(self, *, wait: bool = True) -> None:
        options = ["--ignore-not-found", "--grace-period=1", *([] if wait else ["--wait=false"])]
        self._release.kubectl("delete", "pod", self.control_pod, *options)

    def _admin(self) -> str:
        """The name of a client that is allowed to inject faults."""
        written = self._release.kubectl("get", "configmap", self._name, r"--output=jsonpath={.data.clients\.yaml}")
        if not written:  # auth.mode=none
            return "experiment"
        for name, client in yaml.safe_load(written).items():
            if client["role"] == "admin":
                return str(name)
        raise RaftLabError("This release has no client with the admin role. Add one to the Helm value auth.clients.")

    def can_hold(self, fault: Fault) -> bool:
        """Kubernetes recreates a deleted pod at once."""
        return fault.step.action not in PodDeletion.actions and super().can_hold(fault)

    def node_ids(self) -> list[str]:
        """The pods of the StatefulSet."""
        return [f"{self._name}-{number}" for number in range(self._replicas)]

    def add_node(self, node_id: str) -> str:
        """Start another pod, which joins the cluster automatically."""
        self._scale(self._replicas + 1)
        problem = self._wait_for_voters(lambda voters: node_id in voters)
        return f"{node_id} did not become a voter {problem}" if problem else ""

    def save_logs(self) -> None:
        """Copy the pod logs. They are complete, because a container keeps running when its node restarts.

        The checks need every member's log, including members that earlier experiments removed.
        """
        for path in self._removed.glob("*.log"):
            shutil.copy(path, self.folder)
        for node_id in self.node_ids():
            self._append_log(node_id, self.folder)
        history = self._release.kubectl("exec", self.control_pod, "--", "cat", f"{POD_FOLDER}/{HISTORY}")
        (self.folder / HISTORY).write_text(history, encoding="utf-8")

    def _append_log(self, node_id: str, folder: Path) -> None:
        with (folder / f"{node_id}.log").open("a", encoding="utf-8") as file:
            file.write(self._release.kubectl("logs", node_id, "--container=raft", accept=1))  # none if it never started

    def _end_earlier_faults(self) -> None:
        """Clear any faults left by a killed experiment. This also verifies that the nodes allow fault injection."""
        for node_id in self.control.statuses():
            if problem := self.control.fault(node_id, "clear"):
                raise RaftLabError(explain(problem))

    def _resize(self, nodes: int) -> None:
        """Make the first `nodes` pods the members of the cluster."""
        members = self._members()
        for node_id in set(self.node_ids()[:nodes]) - members:  # removed by an experiment; it rejoins with a new disk
            self._append_log(node_id, self._removed)
            self._release.kubectl("delete", "--wait=false", f"pod/{node_id}", f"pvc/data-{node_id}")

        if surplus := self.node_ids()[nodes:]:
            if removed := [node_id for node_id in surplus if node_id in members]:
                self.control.remove_members(removed, CHANGE_S)
            for node_id in surplus:
                self._append_log(node_id, self._removed)
            self._scale(nodes)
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

        if reason := why_not_ready(self._release, NODES, self._replicas):
            if not self._may_get_machines:
                return f"within {PLACE_S:g} s: {reason}"
            click.echo(f"{reason} Waiting up to {START_S:g} s …")
        if wait(has_happened, START_S - PLACE_S):
            return ""

        reason = why_not_ready(self._release, NODES, self._replicas)
        if reason:
            self._may_get_machines = False
        return f"within {START_S:g} s: {reason or 'check `raftctl status`.'}"

    def _members(self) -> set[str]:
        """The voters. Raises PodsError without a leader, because deleting disks is unsafe if the voters are unknown."""
        members = wait(lambda: voters_of(self.control.statuses()), LEADER_S)
        if not members:
            reason = why_not_ready(self._release, NODES, self._replicas) or "Check `raftctl status`."
            raise PodsError(f"No leader was elected within {LEADER_S:g} s. {reason}")
        return members

    def _scale(self, nodes: int) -> None:
        self._release.kubectl("scale", f"statefulset/{self._name}", f"--replicas={nodes}")
        self._replicas = nodes

    def _start_pod(self) -> None:
        """Start the client pod, without a Secret. It uses the nodes' image, which also contains this package."""
        container = {
            "name": self.control_pod,
            "command": ["python", "-m", self.control_module, POD_FOLDER],
            "stdin": True,
            "stdinOnce": True,  # its input closes when this process exits
            "volumeMounts": [{"name": "history", "mountPath": POD_FOLDER}],
        }
        volumes = [{"name": "history", "emptyDir": {}}]
        start_beside(self._release, self._set, container, volumes=volumes, restartPolicy="Never")
