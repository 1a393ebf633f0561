"""A Helm release as kubectl shows it, with the logs of the correct run in verify_samples.py."""

import json
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import msgspec

from raft_zmq.waiting import wait
from raftlab.clusters.evidence.collect import collect
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.check import check_run
from raftlab.verdict.reading.gather import gather
from raftlab.verdict.times import to_unix_s
from tests.raft_zmq.node_status import STATUS
from tests.raftlab.verdict.verify_samples import MEMBERS, Sample, Writer, history_lines
from tests.support.kubectl import Exit, chart_nodes, made

INSTALLED = "2026-05-04T12:00:00Z"
CLIENTS_BEGIN_NS = int(to_unix_s("2026-05-04T12:00:02Z")) * 10**9  # they run for about 4 s
NO_ROUTE = Exit("Error from server: no route to host")
LABELS = {"app.kubernetes.io/instance": "demo"}
BOUND_CLAIM = {
    "metadata": {"annotations": {"volume.kubernetes.io/selected-node": "worker"}},
    "spec": {"volumeName": "pvc-1"},
}
UNSCHEDULABLE = {
    "phase": "Pending",
    "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}],
}


def text_of(lines, stamps=True):
    stamp = "{ts} " if stamps else ""
    return "".join(f"{stamp.format(**line)}{json.dumps(line)}\n" for line in lines)


def restarted(node, at_s):
    """The log of a node that starts with the sample's data."""
    writer = Writer(node).at(at_s)
    writer.started(2, last_log_index=600, last_log_term=2)
    writer.applied(2, 1, 600)
    return writer.lines


def use_clock(monkeypatch, now_s, sleep, monotonic_s=None):
    """Replace the clock of the collector alone, because other threads of this process need the real one."""
    clock = SimpleNamespace(time=now_s, monotonic=monotonic_s or now_s, sleep=sleep)
    monkeypatch.setattr("raftlab.clusters.evidence.settling.time", clock)
    survey_clock = SimpleNamespace(now_s=clock.monotonic, sleep=sleep)
    monkeypatch.setattr("raftlab.clusters.evidence.survey.wait", partial(wait, clock=survey_clock))


class FakeRelease:
    """A container without an entry in `logs` cannot be read."""

    def __init__(self, parent: Path, kubectl) -> None:
        self.folder = parent / "run"
        self.removed = parent / "removed"
        self.sample = Sample()
        self.pods = {}
        self.logs = kubectl.logs
        self.journals = {}
        self.statuses = {}  # by pod: the fields that differ from those of a healthy node, or an error of kubectl
        self.installed = INSTALLED
        self.context = "prod"
        self.data_dir = "/var/lib/raft/data"
        for node, lines in self.sample.logs.items():
            self.add_pod(node, "server", raft=text_of(lines))

        operations = map(_in_unix_time, self.sample.operations)
        self.history = "\n".join(history_lines(list(operations)))
        self.add_pod("demo-raft-client", "client", client=self.sample.client_log, history=self.history)

        kubectl.live_objects = self._objects
        kubectl.replies[" exec "] = lambda call: self.journals.get(call.words[1], NO_ROUTE)
        kubectl.replies[" exec .*/status"] = self._status
        kubectl.replies["^helm "] = NO_ROUTE
        kubectl.replies[" get (statefulsets,|service )"] = NO_ROUTE  # so the diagnosis judges only the pods

    def add_pod(self, name, component, **logs):
        labels = LABELS | ({"app.kubernetes.io/component": component} if component else {})
        statuses = [{"name": container, "restartCount": 0, "state": {"running": {}}} for container in logs]
        self.pods[name] = {
            "kind": "Pod",
            "metadata": {"name": name, "labels": labels, "ownerReferences": [{"uid": "set"}]},
            "spec": {"containers": [{"name": container} for container in logs]},
            "status": {"containerStatuses": statuses},
        }
        self.logs |= {(name, container): text for container, text in logs.items()}

    def set_node(self, node, lines, previous=None, **status):
        self.logs[node, "raft"] = text_of(lines)
        if previous:
            self.logs[node, "raft", "--previous"] = text_of(previous)
        self.pods[node]["status"]["containerStatuses"][0].update(status)

    def save_removed(self, node, lines):
        (self.removed / "set").mkdir(parents=True, exist_ok=True)
        with (self.removed / "set" / f"{node}.log").open("a") as file:
            file.write(text_of(lines, stamps=False))

    def _objects(self):
        nodes = chart_nodes("raft", LABELS)
        nodes["metadata"]["creationTimestamp"] = self.installed
        nodes["metadata"]["uid"] = "set"
        nodes["spec"]["replicas"] = len(self.pods.keys() & MEMBERS)
        settings = made("ConfigMap", "raft") | {"data": {"raft.yaml": f"data_dir: {self.data_dir}"}}
        claims = [made("PersistentVolumeClaim", f"data-{node}", **BOUND_CLAIM["spec"]) for node in MEMBERS]
        for claim in claims:
            claim["metadata"] |= BOUND_CLAIM["metadata"]
        return [nodes, settings, *claims, *self.pods.values()]

    def _status(self, call):
        pod = call.words[1]
        changes = self.statuses.get(pod, {})
        if isinstance(changes, str):
            return Exit(changes)

        fields = {"node_id": pod, "term": 2, "leader_id": "raft-0", "voters": MEMBERS, "peers": ()} | changes
        return msgspec.json.encode(msgspec.structs.replace(STATUS, **fields)).decode()

    def verdict(self, period=None):
        collect(Release(self.context, "shop"), "demo", self.folder, self.removed, period)
        if period:
            (self.folder / "history.jsonl").write_text(self.history)
        return check_run(gather(self.folder))


def _in_unix_time(operation):
    returned = operation.return_ and operation.return_ + CLIENTS_BEGIN_NS
    return msgspec.structs.replace(operation, call=operation.call + CLIENTS_BEGIN_NS, return_=returned)
