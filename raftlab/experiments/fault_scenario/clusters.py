"""The lab's running cluster as a platform of the experiments: local processes, or a Helm release."""

import sys
import tempfile
from abc import abstractmethod
from pathlib import Path

from raft_zmq.client import config as client_config
from raft_zmq.local import folder as files
from raftlab.experiments.fault_scenario.control import ScriptedControl
from raftlab.experiments.our_nodes.raft_nodes import NodeFaults, RaftNodes
from raftlab.experiments.our_nodes.release_nodes import ReleaseNodes
from raftlab.experiments.plan.experiment_format import Experiment
from raftlab.verdict.reading.gather import FAULTS_FOLDER


class LabCluster(RaftNodes):
    """A cluster that is already running, and whose logs can be read at any time."""

    control: ScriptedControl

    @property
    @abstractmethod
    def evidence_folder(self) -> Path:
        """Where the scenario's files wait until the logs of this cluster are collected."""

    @abstractmethod
    def logs_of(self, node_id: str) -> list[str]:
        """Everything that the node has logged so far, split where lines may be missing."""

    def add_node(self, node_id: str) -> str:
        return f"cannot add {node_id}: lab_nodes sets the size of the lab"

    def synchronize_clock(self) -> None:
        self.control.now_s()  # the first call also waits for the process to start
        self._set_clock(self.control.now_s)


class LabProcesses(LabCluster):
    """The nodes of `raftctl local up`."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._nodes = files.load(directory).nodes
        client_config.load(directory / "client.yaml")  # the control process could report an error only as a traceback

    @property
    def evidence_folder(self) -> Path:
        return self._directory / FAULTS_FOLDER

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        super().prepare(experiment, seed, folder)
        workspace = self.running.enter_context(tempfile.TemporaryDirectory())
        command = [sys.executable, "-P", "-m", ScriptedControl.__module__, workspace]
        config = (self._directory / "client.yaml").read_text(encoding="utf-8")

        self.connect_control(command, config)
        self.injectors = (NodeFaults(self.control, self.add_node),)

    def node_ids(self) -> list[str]:
        return [node.node_id for node in self._nodes]

    def logs_of(self, node_id: str) -> list[str]:
        return [(self._directory / f"{node_id}.log").read_text(encoding="utf-8", errors="replace")]


class LabRelease(LabCluster, ReleaseNodes):
    """The pods of the lab's release."""

    control_module = ScriptedControl.__module__
    _pod_suffix = "lab-faults"
    _awaits_cleanup = False  # the pod terminates while the client starts

    def __init__(self, context: str, namespace: str, name: str) -> None:
        super().__init__(context=context, namespace=namespace, release=name)

    @property
    def evidence_folder(self) -> Path:
        return self._removed / FAULTS_FOLDER

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        super().prepare(experiment, seed, folder)
        self._logs.read(self.node_ids())
        self.running.callback(self._logs.read, self.node_ids())  # a node that has crashed will soon restart again

    def logs_of(self, node_id: str) -> list[str]:
        return self._logs.recent(node_id)
