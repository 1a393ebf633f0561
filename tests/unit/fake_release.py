"""A Helm release as kubectl shows it, with the logs of the correct run in verify_samples.py."""

import json
import re
from functools import partial
from pathlib import Path
from subprocess import CompletedProcess
from types import SimpleNamespace

import msgspec

from raft_zmq.waiting import wait
from raftlab.checker.check import check_run
from raftlab.checker.reading.gather import gather
from raftlab.checker.times import to_unix_s
from raftlab.evidence.collect import collect
from raftlab.remote.kubernetes.release import Release
from tests.unit.node_status import STATUS
from tests.unit.verify_samples import MEMBERS, Sample, Writer, history_lines

INSTALLED = "2026-05-04T12:00:00Z"
CLIENTS_BEGIN_NS = int(to_unix_s("2026-05-04T12:00:02Z")) * 10**9  # they run for about 4 s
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
    monkeypatch.setattr("raftlab.evidence.settling.time", clock)
    survey_clock = SimpleNamespace(now_s=clock.monotonic, sleep=sleep)
    monkeypatch.setattr("raftlab.evidence.survey.wait", partial(wait, clock=survey_clock))


class FakeRelease:
    """`run` replaces the function that starts programs. A container without an entry in `logs` cannot be read."""

    def __init__(self, parent: Path) -> None:
        self.folder = parent / "run"
        self.removed = parent / "removed"
        self.sample = Sample()
        self.pods = {}
        self.logs = {}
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

    def add_pod(self, name, component, **logs):
        labels = {"app.kubernetes.io/component": component} if component else {}
        statuses = [{"name": container, "restartCount": 0, "state": {"running": {}}} for container in logs]
        self.pods[name] = {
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

    def run(self, command, **_):
        match [word for word in command[3:] if word != "--timestamps"]:
            case ["get", "pods", *_]:
                return CompletedProcess(command, 0, json.dumps({"items": list(self.pods.values())}), "")
            case ["get", "statefulsets", *_]:
                nodes = {
                    "metadata": {
                        "name": "raft",
                        "creationTimestamp": self.installed,
                        "annotations": {"raft-zmq/replicas": "3"},
                    },
                    "spec": {"replicas": len(self.pods.keys() & MEMBERS), "template": self.pods["raft-0"]},
                }
                return CompletedProcess(command, 0, json.dumps({"items": [nodes]}), "")
            case ["get", "configmap", *_]:
                return CompletedProcess(command, 0, f"data_dir: {self.data_dir}", "")
            case ["get", "persistentvolumeclaim", *_]:
                return CompletedProcess(command, 0, json.dumps(BOUND_CLAIM), "")
            case ["exec", pod, *_, program] if "/status" in program:
                return self._status_of(pod, command)
            case ["exec", pod, *_] if pod in self.journals:
                return CompletedProcess(command, 0, self.journals[pod], "")
            case ["logs", pod, container, *options]:
                text = self.logs.get((pod, container.removeprefix("--container="), *options))
                if text is not None:
                    text = text if "--timestamps" in command else re.sub(r"(?m)^2\S+Z ", "", text)
                    return CompletedProcess(command, 0, text, "")
        return CompletedProcess(command, 1, "", "Error from server: no route to host")

    def _status_of(self, pod, command):
        changes = self.statuses.get(pod, {})
        if isinstance(changes, str):
            return CompletedProcess(command, 1, "", changes)

        fields = {"node_id": pod, "term": 2, "leader_id": "raft-0", "voters": MEMBERS, "peers": ()} | changes
        return CompletedProcess(command, 0, msgspec.json.encode(msgspec.structs.replace(STATUS, **fields)).decode(), "")

    def verdict(self, period=None):
        collect(Release(self.context, "shop"), "demo", self.folder, self.removed, period)
        if period:
            (self.folder / "history.jsonl").write_text(self.history)
        return check_run(gather(self.folder))


def _in_unix_time(operation):
    returned = operation.return_ and operation.return_ + CLIENTS_BEGIN_NS
    return msgspec.structs.replace(operation, call=operation.call + CLIENTS_BEGIN_NS, return_=returned)
