"""The platform `kubernetes` without Kubernetes: the pods are processes on this machine."""

import json
import sys

import pytest

from raft_zmq.local import cluster as local
from raftlab.experiments.our_nodes import kubernetes, release_nodes
from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from tests.raftlab.experiments.verdicts import assert_passes
from tests.support.kubectl import Program, chart_nodes, made

pytestmark = pytest.mark.processes


NODES = ["raft-0", "raft-1", "raft-2"]
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
CLIENTS = "{lab: {role: none}, shop: {role: read-write}, ops: {role: admin}}"


@pytest.fixture
def pod(kubectl, tmp_path, monkeypatch):
    """A cluster that looks like a release; the folder of the pod with the clients."""
    cluster = tmp_path / "cluster"
    local.up(cluster, NODES, {"fault_injection": True})
    pod = tmp_path / "pod"
    pod.mkdir()
    keys = cluster / "client.yaml"

    kubectl.objects = [chart_nodes(), made("ConfigMap", "raft") | {"data": {"clients.yaml": CLIENTS}}]
    kubectl.replies = {
        "get pods": json.dumps({"items": [made("Pod", "raft-experiment") | {"status": READY}]}),
        "-- raftctl": lambda call: Program(
            [sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={keys}", *call.program[1:]]
        ),
        "-- raftctl keys client ops": keys.read_text(),
        "-- cat": lambda _: (pod / "history.jsonl").read_text(),
        "-- sh": "",
        " attach ": Program([sys.executable, "-m", "raftlab.experiments.control", str(pod)]),
        " logs ": lambda call: (cluster / f"{call.words[1]}.log").read_text(),
    }
    monkeypatch.setattr(release_nodes, "RUNS", tmp_path)
    monkeypatch.setattr(kubernetes, "RUNS", tmp_path / "experiments")  # the backup goes beside it
    yield pod
    local.down(cluster)


@pytest.mark.nightly
def test_experiment_runs_through_kubectl(pod, kubectl, tmp_path):
    removed = tmp_path / "removed-pods" / "raft"
    removed.mkdir(parents=True)
    first_line = (tmp_path / "cluster" / "raft-0.log").read_text().splitlines()[0]
    (removed / "raft-3.log").write_text(first_line.replace("raft-0", "raft-3") + "\n")
    folder = assert_passes("leader-isolated", Kubernetes, tmp_path)
    assert {f"{name}.log" for name in [*NODES, "raft-3"]} <= {path.name for path in folder.iterdir()}
    assert kubectl.changes[-1] == "delete Pod/raft-experiment", "no pod stays"
