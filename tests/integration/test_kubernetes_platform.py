"""The platform `kubernetes` without Kubernetes: kubectl is a script, and the pods are processes on this machine."""

import json
import sys

import pytest

from raft_zmq.local import cluster as local
from raftlab.experiments.our_nodes import kubernetes, release_nodes
from raftlab.experiments.our_nodes.kubernetes import Kubernetes
from tests.verdicts import assert_passes

pytestmark = pytest.mark.experiments

NODES = ["raft-0", "raft-1", "raft-2"]
POD = {"containers": [{"name": "raft", "image": "raft-zmq-server:1", "securityContext": {}, "resources": {}}]}
STATEFUL_SET = {
    "metadata": {"name": "raft", "uid": "1", "annotations": {"raft-zmq/replicas": "3"}},
    "spec": {"replicas": 3, "template": {"spec": POD}},
}
READY = {"metadata": {"name": "experiment"}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
CLIENTS = "{lab: {role: none}, shop: {role: read-write}, ops: {role: admin}}"
KUBECTL = """#!{python}
import os, sys
from pathlib import Path

cluster, pod = Path({cluster!r}), {pod!r}
with open(pod + "/calls", "a") as calls:
    print(*sys.argv[2:4], file=calls)
match sys.argv[2:]:  # the first argument is the namespace
    case ["get", "statefulsets", *_]:
        print({stateful_set!r})
    case ["get", "pods", *_]:
        print({pods!r})
    case ["get", "configmap", "raft", *_]:
        print({clients!r})
    case ["exec", _, "--container=raft", "--", "raftctl", "keys", "client", "ops"]:
        print((cluster / "client.yaml").read_text())
    case ["exec", _, "--container=raft", "--", "raftctl", *words]:
        os.execl(sys.executable, sys.executable, "-m", "raft_zmq.cli.ctl", "--config", cluster / "client.yaml", *words)
    case ["attach", *_]:
        os.execl(sys.executable, sys.executable, "-m", "raftlab.experiments.control", pod)
    case ["logs", name, *_]:
        print((cluster / (name + ".log")).read_text(), end="")
    case ["exec", _, "--", "cat", _]:
        print(Path(pod, "history.jsonl").read_text(), end="")
"""


@pytest.fixture
def pod(tmp_path, monkeypatch):
    """A cluster that looks like a release; the folder of the pod with the clients."""
    cluster = tmp_path / "cluster"
    local.up(cluster, NODES, {"fault_injection": True})
    pod = tmp_path / "pod"
    pod.mkdir()
    values = {"cluster": str(cluster), "pod": str(pod), "clients": CLIENTS}
    values |= {"stateful_set": json.dumps({"items": [STATEFUL_SET]}), "pods": json.dumps({"items": [READY]})}
    (tmp_path / "kubectl").write_text(KUBECTL.format(python=sys.executable, **values))
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setattr(release_nodes, "RUNS", tmp_path)
    monkeypatch.setattr(kubernetes, "RUNS", tmp_path / "experiments")  # the backup goes beside it
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    yield pod
    local.down(cluster)


@pytest.mark.nightly
def test_experiment_runs_through_kubectl(pod, tmp_path):
    removed = tmp_path / "removed-pods" / "1"
    removed.mkdir(parents=True)
    first_line = (tmp_path / "cluster" / "raft-0.log").read_text().splitlines()[0]
    (removed / "raft-3.log").write_text(first_line.replace("raft-0", "raft-3") + "\n")
    folder = assert_passes("leader-isolated", Kubernetes, tmp_path)
    assert {f"{name}.log" for name in [*NODES, "raft-3"]} <= {path.name for path in folder.iterdir()}
    assert (pod / "calls").read_text().splitlines()[-1] == "delete pod", "no pod stays"
