"""The rolling update, against a model of Kubernetes on a simulated clock."""

from unittest.mock import MagicMock

import pytest
from msgspec.structs import replace

from raftlab.clusters.kubernetes.release import Release
from raftlab.experiments.plan.targets import TargetedFault
from raftlab.servers.own_deployment import rolling_update
from raftlab.servers.own_deployment.rolling_update import RollingUpdate, Span, obstacle, without_quorum
from raftlab.servers.own_deployment.stages import ROLLING_UPDATE
from raftlab.verdict.check import check_run
from raftlab.verdict.facts import Histories, Run
from tests.raftlab.servers.pods import SERVER, pod, pod_of_deployment
from tests.raftlab.verdict.histories import operation
from tests.support.kubectl import made

NODES = ("kv-0", "kv-1", "kv-2")
START_S = 10  # until a node works
PROBE = {"readinessProbe": {"httpGet": {"path": "/health?token=correct-horse", "port": 80}}}


class Kubernetes:
    """It replaces a pod one second after the previous one is ready, which is `ready_s` after its creation."""

    def __init__(self, ready_s, has_deployments=False, **container):
        self.ready_s, self.has_deployments, self.container = ready_s, has_deployments, container
        self.now_s, self.created_s, self.responded_s, self.writes, self.restarted = 1.0, {}, {}, [], []

    def sleep(self, time_s):
        self.now_s += time_s
        working = [node for node in NODES if not 0 <= self.age_s(node) < START_S]
        self.responded_s |= dict.fromkeys(working, self.now_s)
        if len(working) > 1:
            self.writes.append(operation("c1", len(self.writes), "put", 0, int(self.now_s * 1e9), value="v"))

    def age_s(self, node):
        return self.now_s - self.created_s.get(node, float("inf"))

    def restart(self, call):
        workload = call.words[2]
        self.restarted.append(workload)
        nodes = [workload.partition("/")[2]] if self.has_deployments else reversed(NODES)
        self.created_s |= {node: self.now_s + 1 + turn * (self.ready_s + 1) for turn, node in enumerate(nodes)}
        return ""

    def pod(self, node):
        age = "old" if self.age_s(node) < 0 else "new"
        options = {"ready": not 0 <= self.age_s(node) < self.ready_s, **self.container}
        return pod_of_deployment(f"{node}-{age}-x", **options) if self.has_deployments else pod(node, age, **options)

    def update(self, kubectl, monkeypatch):
        kubectl.objects = [made("StatefulSet", "kv"), *(made("Deployment", node) for node in NODES)]
        kubectl.live_objects = lambda: map(self.pod, NODES)
        kubectl.replies["rollout restart"] = self.restart
        monkeypatch.setattr(rolling_update, "time", self)
        cluster = MagicMock(clients=MagicMock(answered=self.responded_s.copy))
        update = RollingUpdate(cluster, Release(), SERVER, lambda: self.now_s)
        fault = TargetedFault(ROLLING_UPDATE.steps[0], NODES, at_s=self.now_s)
        update.begin(fault)
        return update.end(fault), " ".join(update.describe(self.writes))


@pytest.mark.parametrize("has_deployments", [False, True])
@pytest.mark.parametrize(
    ("ready_s", "container", "expected"),
    [
        (0, {}, "were restarting at the same time. Without a readinessProbe"),
        (1, PROBE, "were restarting at the same time. The readinessProbe (httpGet, port 80) succeeds too early"),
        (START_S, PROBE, "0.3 s without an acknowledged write. The pods have a readinessProbe (httpGet, port 80)."),
        (1, {"readinessProbe": {"exec": {"command": ["kv", "correct-horse"]}}}, "The readinessProbe succeeds too"),
    ],
)
def test_probe_is_named_if_the_quorum_is_lost(kubectl, monkeypatch, has_deployments, ready_s, container, expected):
    kubernetes = Kubernetes(ready_s, has_deployments, **container)

    effect, text = kubernetes.update(kubectl, monkeypatch)

    assert effect.state == "installed"
    assert expected in text
    assert "correct-horse" not in text
    assert "had not ended" not in text
    assert kubernetes.restarted == ([f"deployment/{node}" for node in NODES] if has_deployments else ["statefulset/kv"])
    assert min(map(kubernetes.age_s, NODES)) >= START_S


@pytest.mark.parametrize(("acknowledged", "outage_s"), [(0, 119), (3, 117)])
def test_outage_that_has_not_ended_counts_until_the_clients_stop(kubectl, acknowledged, outage_s):
    kubectl.objects = [*map(pod, NODES), made("StatefulSet", "kv")]
    update = RollingUpdate(MagicMock(), Release(), SERVER, lambda: 500.0)
    update.began_s = 10.0
    writes = [operation("c1", at_s, "put", at_s * 10**9, at_s * 10**9, value="v") for at_s in range(10, 130)]
    writes[acknowledged:] = [replace(write, result="unknown", return_=None) for write in writes[acknowledged:]]

    said = update.describe(writes)[0]

    assert said.startswith(f"Longest outage: {outage_s}.0 s without an acknowledged write. It had not ended")


def test_stuck_rollout_has_an_unknown_effect(kubectl, monkeypatch):
    effect, _ = Kubernetes(ready_s=1000, **PROBE).update(kubectl, monkeypatch)

    assert effect.state == "unknown"
    assert "statefulset/kv is stuck: kv-2 had no ready new pod after 90 s" in effect.what


@pytest.mark.parametrize(
    ("away", "outage", "count", "nodes"),
    [
        ({"a": (0, 9), "b": (3, 12)}, (3, 10), 3, ["a", "b"]),
        ({"a": (0, 9), "b": (3, 12)}, (3, 10), 4, ["a", "b"]),
        ({"a": (0, 9), "b": (3, 12)}, (3, 10), 5, []),  # a slow election
        ({"a": (0, 4), "b": (3, 12)}, (3, 10), 3, []),  # the lab noticed late that a was back
        ({"a": (0, 9), "b": (3, 12)}, (3, 4), 3, []),  # writes prove that there was a quorum
    ],
)
def test_lost_quorum_needs_proof(away, outage, count, nodes):
    assert without_quorum({node: Span(*span) for node, span in away.items()}, Span(*outage), count) == nodes


@pytest.mark.parametrize(
    ("strategy", "reason"),
    [
        ({"rollingUpdate": {"partition": 0}}, None),
        ({"type": "OnDelete"}, "OnDelete"),
        ({"rollingUpdate": {"partition": 2}}, "partition"),
    ],
)
def test_strategy_that_keeps_pods_is_an_obstacle(strategy, reason):
    found = obstacle({"statefulset/kv": {"spec": {"updateStrategy": strategy}}})
    assert reason in found if reason else not found


@pytest.mark.parametrize("in_memory", [False, True])
def test_lost_write_is_a_violation_unless_the_data_is_in_memory(in_memory):
    write = operation("c1", 1, "put", 0, 1, value="v", node="kv-0")
    read = operation("c1", 2, "get", 10**9, 10**9 + 1, output=None, node="kv-0")

    verdict = check_run(Run(histories=Histories([write, read]), allows_lost_writes=in_memory))

    assert (bool(verdict.violations), len(verdict.not_tested)) == ((False, 1) if in_memory else (True, 0))
