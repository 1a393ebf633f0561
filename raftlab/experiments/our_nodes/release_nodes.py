"""The nodes of a Helm release as they are, with a client pod beside them.

The Helm value raft.fault_injection must be true. The nodes clear each fault themselves, and the client pod exits with
this process, so a crash leaves no fault behind.
"""

from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from pathlib import Path
from typing import Self

import yaml

from raft_zmq.errors import RaftLabError
from raftlab.clusters.evidence.journals import installed_at
from raftlab.clusters.evidence.node_logs import NodeLogs
from raftlab.clusters.kubernetes.pods import find_nodes, name_of_release, start_beside
from raftlab.clusters.kubernetes.release import NAMESPACE, Release, explain
from raftlab.experiments.our_nodes.pod_deletion import PodDeletion
from raftlab.experiments.our_nodes.raft_nodes import CONTROL, NodeFaults, RaftNodes
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.experiments.run_folder import RUNS

POD_FOLDER = "/experiment"


class ReleaseNodes(RaftNodes):
    """A platform that uses the nodes of an existing Helm release.

    It never scales the release, and never deletes a volume.
    """

    actions = NodeFaults.actions | PodDeletion.actions
    control_module = CONTROL
    _pod_suffix = "experiment"
    _awaits_cleanup = True

    def __init__(self, *, context: str = "", namespace: str = NAMESPACE, release: str = "") -> None:
        self._release = Release(context, namespace, release)

    def __enter__(self) -> Self:
        super().__enter__()
        self._set = find_nodes(self._release)
        self._release.name = name_of_release(self._set) or self._release.name
        self._name: str = self._set["metadata"]["name"]
        self._replicas = int(self._set["spec"]["replicas"])
        self.control_pod = f"{self._name}-{self._pod_suffix}"

        self._removed: Path = RUNS / "removed-pods" / self._set["metadata"]["uid"]
        self._removed.mkdir(parents=True, exist_ok=True)
        self._logs = NodeLogs(self._release, self._removed, installed_at(self._set))
        return self

    @cached_property
    def _config(self) -> str:
        """The configuration of an admin client, from the first pod that can be reached."""
        arguments = ("keys", "client", self._admin())
        problem = "The release has no pods."
        for pod in self.node_ids():
            try:
                return self._release.raftctl(pod, *arguments)
            except RaftLabError as error:
                problem = str(error)
        raise RaftLabError(problem)

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Start the client pod."""
        super().prepare(experiment, seed, folder)
        self.running.close()
        self.running.enter_context(self._release.proxied())
        self.running.callback(self._delete_pod, wait=self._awaits_cleanup)
        with ThreadPoolExecutor(1) as pool:
            config = pool.submit(lambda: self._config)
            self._delete_pod()  # left over from an interrupted run
            self._start_pod()

        attach = [*self._release.command, "attach", self.control_pod, "--stdin", "--quiet"]
        self.connect_control(attach, config.result())
        self.injectors = (NodeFaults(self.control, self.add_node), PodDeletion(self._release, self._logs))
        self._end_earlier_faults()

    def can_hold(self, fault: TargetedFault) -> bool:
        """Whether the fault can last until the lab clears it. Kubernetes recreates a deleted pod at once."""
        return fault.step.action not in PodDeletion.actions and super().can_hold(fault)

    def node_ids(self) -> list[str]:
        """The pods of the StatefulSet."""
        return [f"{self._name}-{number}" for number in range(self._replicas)]

    def _start_pod(self) -> None:
        """Start the client pod, without a Secret."""
        container = {
            "name": self.control_pod,
            "command": ["python", "-m", self.control_module, POD_FOLDER],
            "stdin": True,
            "stdinOnce": True,  # its input closes when this process exits
            "volumeMounts": [{"name": "history", "mountPath": POD_FOLDER}],
        }
        volumes = [{"name": "history", "emptyDir": {}}]
        start_beside(self._release, self._set, container, volumes=volumes, restartPolicy="Never")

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

    def _end_earlier_faults(self) -> None:
        """Clear any faults left by a killed experiment. This also verifies that the nodes allow fault injection."""
        for node_id in self.control.statuses():
            if problem := self.control.fault(node_id, "clear"):
                raise RaftLabError(explain(problem))
