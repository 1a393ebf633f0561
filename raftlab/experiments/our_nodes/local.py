"""The `local` platform: the nodes run as local processes, with a new cluster for each experiment.

A helper process runs the nodes. When this process exits, even on SIGKILL, the helper stops them and deletes their data.
Only logs and results remain in the run's directory.
"""

import os
import sys
from collections.abc import Sequence
from itertools import takewhile
from pathlib import Path
from typing import ClassVar

from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.client.client import RaftClient
from raft_zmq.client.config import load
from raft_zmq.errors import RaftLabError
from raft_zmq.local import folder as files
from raft_zmq.local.folder import LocalNode, Setting
from raft_zmq.local.ports import HOST
from raft_zmq.waiting import wait
from raftlab.clusters import processes
from raftlab.clusters.connection import start_process
from raftlab.clusters.linux import system_calls
from raftlab.experiments.fault_injectors import DiskFaults, ProcessFaults, breaks_disks
from raftlab.experiments.our_nodes.raft_nodes import CHANGE_S, CONTROL, NodeFaults, RaftNodes
from raftlab.experiments.our_nodes.unsupported import unsupported_by
from raftlab.experiments.plan.experiment_format import Experiment, seconds
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.verdict.parsers.lines import event_time

START_S = 60.0
SETTINGS: dict[str, Setting] = {
    "fault_injection": True,
    "segment_bytes": 1 << 20,  # otherwise short runs spend most of their time creating empty files
    # Other programs may briefly take over the CPU, which must not look like a leader failure.
    "election_timeout_s_min": 0.5,
    "election_timeout_s_max": 1.0,
}
SNAPSHOTS: dict[str, Setting] = {"snapshot_log_bytes": 16 << 10, "trailing_entries": 0}  # if the experiment needs them


class Local(RaftNodes):
    """Real processes on loopback."""

    actions = NodeFaults.actions | DiskFaults.actions
    cores: ClassVar[int] = 2

    def __init__(self, *, raft: Path | None = None) -> None:
        if raft:
            self.exclude(unsupported_by(raft))
        if not system_calls.is_possible():
            self.actions = self.actions & NodeFaults.actions
        self._settings: dict[str, Setting] = {**SETTINGS, "implementation": str(raft.resolve()) if raft else ""}

    def lacks(self, action: str) -> str:
        if action in DiskFaults.actions:
            return f"{action} is unavailable: {system_calls.problem()}"
        return super().lacks(action)

    def prepare(self, experiment: Experiment, seed: int, folder: Path) -> None:
        """Replace the previous cluster with a new one."""
        super().prepare(experiment, seed, folder)
        self.running.close()
        self._has_watched_disks = breaks_disks(experiment) and system_calls.is_possible()
        folder = folder.resolve()
        self._data = folder / processes.DATA
        self._processes: processes.ProcessControl = start_process(processes, str(folder))
        self.running.callback(self._processes.close)

        self._cluster = files.create(self._data, files.numbered(experiment.nodes))
        self._cluster.settings = self._settings | (SNAPSHOTS if "snapshot_catch_up" in experiment.situations else {})
        files.create_keys(self._data)
        files.write_client_config(self._data, self._cluster)

        self._start(self._cluster.nodes)
        with RaftClient(load(self._data / "client.yaml")) as client:
            bootstrap(client, START_S, self._check_running)

        command = [sys.executable, "-P", "-m", CONTROL, str(folder)]
        self.connect_control(command, (self._data / "client.yaml").read_text(encoding="utf-8"))

        # If the lab does not intercept syncs, the nodes inject disk faults themselves.
        disks = [DiskFaults(self._processes, self._processes.restart)] if self._has_watched_disks else []
        self.injectors = (
            ProcessFaults(self._processes, self._processes.restart),
            *disks,
            NodeFaults(self.control, self.add_node, self._stopped_from_outside),
        )

    def _stopped_from_outside(self) -> set[str]:
        faults = (fault for fault in self.active if not isinstance(self._injector(fault), NodeFaults))
        return {node_id for fault in faults if fault.step.kind.stops for node_id in fault.nodes}

    def _start(self, nodes: Sequence[LocalNode]) -> None:
        """Start new nodes, without inheriting any RAFT_* environment variables."""
        others = [word for name in os.environ if name.startswith("RAFT_") for word in ("-u", name)]
        python = ["env", *others, sys.executable, "-P", "-m", "raft_zmq.cli.node", "--config"]
        programs = [
            processes.StartCommand(
                node.node_id,
                (*python, str(files.write_node_settings(self._data, self._cluster, node))),
                str(self._data / node.node_id),
            )
            for node in nodes
        ]
        self._processes.begin(str(self._data.parent), [node.node_id for node in nodes], ".log")
        self._processes.start(programs, self._has_watched_disks)

    def _check_running(self) -> None:
        """Raise RaftLabError if a node has exited."""
        for node_id in self._processes.ended():
            lines = (self._data.parent / f"{node_id}.log").read_text(encoding="utf-8", errors="replace").splitlines()
            after_events = [*takewhile(lambda line: not event_time(line), reversed(lines))][::-1]
            problem = "\n".join(after_events or lines[-1:]) or "it logged nothing"
            raise RaftLabError(f"Node {node_id} did not start: {problem}")

    def end(self, fault: TargetedFault) -> None:
        """Clear the fault. Restarted processes count as back once they respond."""
        if fault.step.action in ProcessFaults.actions:  # a fault that started late also ends late
            self.wait_until(fault.acted_s[0] + seconds(fault.step.duration))
        super().end(fault)
        if fault.step.action in ProcessFaults.actions:
            wait(lambda: {*fault.nodes} <= {*self.control.statuses()}, START_S)
            fault.end_s = self.now_s()

    def node_ids(self) -> list[str]:
        """All nodes, including those that have stopped."""
        return [node.node_id for node in self._cluster.nodes]

    def add_node(self, node_id: str) -> str:
        """Start the node, then add it to the cluster."""
        (node,) = files.new_nodes([node_id], self._cluster.nodes)
        node.joins = True
        self._cluster.nodes.append(node)
        self._start([node])
        peer_address, client_address = (f"{HOST}:{port}" for port in (node.peer_port, node.client_port))
        return self.control.add_member(node_id, peer_address, client_address, CHANGE_S)
