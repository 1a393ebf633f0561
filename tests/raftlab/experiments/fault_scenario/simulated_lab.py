"""The lab's fault scenario on simulated nodes. Only the processes, their output and the clock are stand-ins."""

import itertools
import json
import traceback
from functools import partial
from pathlib import Path

import msgspec

from raft_zmq import events
from raft_zmq.client.bootstrap import bootstrap
from raft_zmq.node.process_faults import RESPONSE_S
from raftlab.experiments.fault_scenario.clusters import LabCluster
from raftlab.experiments.fault_scenario.control import ScriptedControl
from raftlab.experiments.fault_scenario.run import run
from raftlab.experiments.our_nodes.pod_deletion import PodDeletion
from raftlab.experiments.our_nodes.raft_nodes import NodeFaults
from raftlab.experiments.plan.targets import Effect
from raftlab.learning.runtime.bootstrap import factory
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.simulation.nodes.cluster import SimulatedCluster
from raftlab.verdict.command import check_folder
from raftlab.verdict.words import utc

START_S = 0.4  # of a Python process
POD_S = 3.0


class SimulatedLab(LabCluster):
    """Nodes with the class `raft`, or with the built-in Raft. Unless it `has_volumes`, a deleted pod loses its data."""

    actions = NodeFaults.actions | PodDeletion.actions

    def __init__(self, folder: Path, nodes: int, raft=None, *, seed=1, has_volumes=True, **settings):
        self.cluster = SimulatedCluster(seed, nodes, start=False, fault_injection=True, **settings)
        self.has_volumes = has_volumes
        self._folder = folder
        self._readings = itertools.count()
        self._logs = dict.fromkeys(self.cluster.nodes, "")
        self._terms = dict.fromkeys(self.cluster.nodes, 0)
        for node in self.cluster:
            node.observers = [self._log]  # instead of the simulator's own checks
            node._run = partial(self._run_process, node, node._run)
            if raft:
                node.new_core = factory(raft)
                node.settings["implementation"] = "my_raft.py"

    def verdict(self):
        """Start the cluster as the lab does, run the scenario, and check the logs. Returns the run and its verdict."""
        with self.cluster, self:
            self.cluster.start(*self.cluster.nodes)
            with self.cluster.client() as client:
                bootstrap(client, 60)
            self.cluster.run_until(lambda: all(node.status.ready for node in self.cluster), "ready nodes", 60)
            run(self, True, lambda _: None)

        for name, text in self._logs.items():
            (self.evidence_folder / f"{name}.log").write_text(text)
        return check_folder(self.evidence_folder)

    # -- LabCluster

    @property
    def evidence_folder(self):
        return self._folder / "faults"

    def prepare(self, experiment, seed, folder):
        super().prepare(experiment, seed, folder)
        config, host = self.cluster.client_config(), self.cluster.client_host()
        self.control = ScriptedControl(config, self._folder / "history", host, self._now_ns)
        self.running.callback(self.control.close)
        self.injectors = (NodeFaults(self.control, self.add_node), SimulatedPodDeletion(self))

    def synchronize_clock(self):
        pass

    def now_s(self):
        return BEGIN_S + self.cluster.now_s

    def _now_ns(self):
        """Like a real clock, it never shows the same time twice. Operations would otherwise count as concurrent."""
        return round(self.now_s() * 1e9) + next(self._readings)

    def wait_until(self, at_s):
        self.cluster.run_for(max(0.0, at_s - self.now_s()))

    def node_ids(self):
        return list(self.cluster.nodes)

    def add_node(self, node_id):
        raise AssertionError("the scenario adds no node")

    def logs_of(self, node_id):
        return [self._logs[node_id]]

    # -- processes

    def node_clock_s(self):
        return self.now_s()

    def _run_process(self, node, run_node, host, recovers):
        host.inject_process_fault = lambda fault, **_: self.cluster.scheduler.at(RESPONSE_S, self._stop, node, fault)
        try:
            run_node(host, recovers)
        except Exception:  # noqa: BLE001 - a real process prints it and exits
            self._logs[node.name] += traceback.format_exc()
            node.kill()

    def _stop(self, node, fault):
        stop, resume = {
            "pause": (node.pause, node.resume),
            "kill": (node.kill, partial(node.start, after_s=START_S)),
            "power_failure": (node.cut_power, partial(node.start, after_s=START_S)),
        }[fault.kind]
        stop()
        self.cluster.scheduler.at(fault.duration_s, resume)

    def _log(self, node, event):
        if isinstance(event, events.NodeStarted | events.StorageRepaired):
            self._terms[node.name] = node.core.status().term
        term = getattr(event, "term", self._terms[node.name])
        self._terms[node.name] = max(self._terms[node.name], term)

        head = {"ts": utc(self.node_clock_s()), "event": events.name_of(type(event)), "node": node.name, "term": term}
        self._logs[node.name] += json.dumps(head | msgspec.to_builtins(msgspec.structs.asdict(event))) + "\n"


class SimulatedPodDeletion:
    actions = PodDeletion.actions

    def __init__(self, lab):
        self._lab = lab

    def begin(self, fault):
        for name in fault.nodes:
            node = self._lab.cluster[name]
            node.kill() if self._lab.has_volumes else node.wipe()
            node.start(after_s=POD_S)
        return ""

    def end(self, fault):
        return Effect()
