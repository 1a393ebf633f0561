"""Each command that injects faults into pods first says where, and then addresses only that cluster."""

import json
import re

import pytest

from raftlab.cli import raftlab
from raftlab.clusters.kubernetes import release
from tests.raftlab.servers.pods import pod
from tests.support.kubectl import FORBIDDEN, chart_nodes

NODES = chart_nodes("demo", {"app": "kv"}) | {"apiVersion": "apps/v1"}
PODS = [pod(f"kv-{number}", image="kv:1") for number in range(3)]
FILES = {
    "client": "#!/bin/sh\n",
    "nodes.yaml": json.dumps(NODES),
    "running.yaml": "pods: app=kv\nport: 6000\nclient: ./client\n",
    "deployed.yaml": "manifests: [nodes.yaml]\npods: app=kv\nport: 6000\nclient: ./client\n",
    "started.yaml": "image: kv:1\nnode: ./kv {i} {listen} {peers}\nclient: ./client\n",
}
RUN = "experiment run leader-restarted --on kubernetes"
ON_ANY_CLUSTER = {
    "kill raft-1": "pod raft-1",
    RUN: "release demo",
    f"{RUN} --server running.yaml --yes": "pods app=kv",
    f"{RUN} --server started.yaml --registry example.test": "StatefulSet server",
}
ON_THE_LAB = {
    "drill start lost-disk --on kubernetes": "release raft in namespace drill",
    "experiment run all --server deployed.yaml": "pods app=kv in namespace default",
}


@pytest.fixture
def calls(kubectl, tmp_path, monkeypatch):
    """The commands sent to a cluster that rejects every change, so later output never appears."""
    kubectl.objects = [NODES, *PODS]
    is_allowed = re.compile("current-context|can-i|get (statefulsets|pods) ").search
    kubectl.replies[""] = lambda call: None if is_allowed(call.line) else FORBIDDEN
    monkeypatch.setattr(release, "KIND", tmp_path / "kind.yaml")
    release.KIND.write_text("name: lab\n")

    monkeypatch.chdir(tmp_path)
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    (tmp_path / "client").chmod(0o755)
    return kubectl.calls


def contexts(calls):
    return {call.options.get("context") for call in calls if "current-context" not in call.words}


@pytest.mark.parametrize(("command", "what"), ON_ANY_CLUSTER.items())
def test_named_context_is_announced_and_used_although_there_is_a_lab(command, what, calls, run_command):
    _, output, errors = run_command(raftlab, *command.split(), "--context=mine", "--namespace=shop")

    assert output.startswith(f"Target: {what} in namespace shop of context mine\n"), errors
    assert contexts(calls) == {"mine"}


@pytest.mark.parametrize(("command", "what"), ON_THE_LAB.items())
def test_lab_is_announced(command, what, calls, run_command):
    _, output, errors = run_command(raftlab, *command.split())

    assert output.startswith(f"Target: {what} of context kind-lab\n"), errors
    assert contexts(calls) == {"kind-lab"}


def test_current_context_is_announced_by_name(calls, run_command):
    release.KIND.unlink()

    _, output, _ = run_command(raftlab, "kill", "raft-1")

    assert output == "Target: pod raft-1 in namespace raft of context current\n"


def test_json_output_stays_one_object(calls, run_command):
    _, output, errors = run_command(raftlab, *RUN.split(), "--json")

    assert json.loads(output)["result"] == "inconclusive"
    assert errors.startswith("Target: release demo in namespace raft of context kind-lab\n")
