"""The lab deploys a user's folder: examples/assignment with its mistakes, a chart, and three Deployments.

A run removes the deployment of an earlier one, so these tests share a file, and never run at the same time.
"""

import json
import re
import shutil

import pytest

from tests.conftest import LAB_CONTEXT
from tests.kind.release import Release
from tests.raftlab.servers.assignment import copy_example
from tests.raftlab.servers.running import SERVERS, raftlab

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

DEFAULT = Release(LAB_CONTEXT, "default")
PORTS = {"kv-a": 8080, "kv-b": 8081, "kv-c": 8082}
PASSWORD = "correct-horse"
UNREPLICATED_WRITE = "without a quorum|is lost|missed the newer write"


@pytest.fixture
def deploy_and_test(tmp_path):
    def deploy_and_test(mistake="", settings=""):
        file = copy_example(tmp_path, mistake)
        file.write_text(file.read_text() + settings)
        return raftlab(tmp_path, "experiment", "run", "all", "--server=server.yaml")

    yield deploy_and_test
    DEFAULT.kubectl("delete", f"--filename={tmp_path / 'raft.yaml'}", "--now", "--ignore-not-found")
    DEFAULT.kubectl("delete", "persistentvolumeclaims", "--selector=app=raft")


@pytest.mark.go
def test_example_passes_and_keeps_running(deploy_and_test, tmp_path):
    code, output = deploy_and_test()

    assert (code, output.endswith("VERDICT: passed")) == (0, True), output
    assert "Longest outage" in output
    assert "pod/client exited with code 0" in output
    (folder,) = tmp_path.glob("artifacts/experiments/*-deployment")
    assert sorted(log.stem for log in folder.glob("logs/*")) == ["client", "raft-0", "raft-1", "raft-2"]
    assert len(list(folder.glob("*/report.html"))) == 6
    phases = DEFAULT.kubectl("get", "pods", "--selector=app=raft", "--output=jsonpath={.items[*].status.phase}")
    assert phases.split() == ["Running"] * 3


@pytest.mark.go
def test_example_without_a_volume_passes_if_it_is_declared_in_memory(deploy_and_test):
    code, output = deploy_and_test("no_volume", "in_memory: true\n")

    assert (code, output.endswith("VERDICT: passed")) == (0, True), output
    assert "so it starts empty" in output


@pytest.mark.go
@pytest.mark.parametrize(
    ("mistake", "evidence"),
    [
        ("wrong_selector", ["failed nodes", "service/raft-service Field spec.selector", "app=rafts"]),
        ("no_volume", ["failed all-deleted", "The nodes mount no persistent volume"]),
        ("broken_rule", [f"failed (follower-deleted|leader-deleted|leader-isolated) .*({UNREPLICATED_WRITE})"]),
    ],
    ids=["wrong_selector", "no_volume", "broken_rule"],
)
def test_mistake_fails_with_its_cause(deploy_and_test, mistake, evidence):
    code, output = deploy_and_test(mistake)

    assert (code, output.endswith("VERDICT: failed")) == (1, True), output
    summary = output.rpartition("passed images")[2]
    assert [pattern for pattern in evidence if not re.search(pattern, summary)] == [], output


def node(name):
    """A Deployment with its Service and its volume. Its probe has a password."""
    port, labels = PORTS[name], {"app": "kv", "node": name}
    peers = [f"{'0.0.0.0' if other == name else other}:{PORTS[other]}" for other in PORTS]
    container = {
        "name": "kv",
        "image": "small-raft:dev",
        "imagePullPolicy": "Never",
        "command": ["python", "/small_raft.py", str([*PORTS].index(name)), "none", *peers],
        "ports": [{"containerPort": port}],
        "readinessProbe": {"exec": {"command": ["true", f"--password={PASSWORD}"]}, "initialDelaySeconds": 2},
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": name}}
    pod = {"containers": [container], "volumes": [volume], "terminationGracePeriodSeconds": 1}
    template = {"metadata": {"labels": labels}, "spec": pod}

    deployment = {"selector": {"matchLabels": labels}, "strategy": {"type": "Recreate"}, "template": template}
    service = {"selector": labels, "ports": [{"name": "http", "port": port}]}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "100Mi"}}}
    return [
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name}, "spec": claim},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": service},
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": deployment},
    ]


@pytest.fixture
def draft_and_test(tmp_path, new_home):
    """Let the lab write server.yaml for small_raft.py, and expect a pass."""
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    shutil.copy(SERVERS / "deployments" / "Dockerfile", tmp_path)

    def draft_and_test():
        file = tmp_path / "server.yaml"
        if not file.exists():
            code, output = raftlab(tmp_path, "server", "new")
            assert code == 0, output
            file.write_text(f'{file.read_text()}namespace: "{new_home.namespace}"\n')

        code, output = raftlab(tmp_path, "experiment", "run", "all", "--server=server.yaml")
        assert (code, output.endswith("VERDICT: passed")) == (0, True), output
        return output

    return draft_and_test


def test_chart_that_checks_capabilities_and_forms_the_cluster_in_a_hook(draft_and_test, new_home, tmp_path):
    def uid_of(target):
        return new_home.kubectl("get", target, "--output=jsonpath={.metadata.uid}")

    shutil.copytree(SERVERS / "deployments" / "chart", tmp_path / "chart")

    draft_and_test()

    (log,) = tmp_path.glob("artifacts/experiments/*/logs/form-cluster-*.log")
    assert "kv-2 has joined" in log.read_text()

    claim, nodes = uid_of("pvc/backups"), uid_of("statefulset/kv")
    draft_and_test()

    assert uid_of("pvc/backups") == claim, "a second run keeps the chart's own claim"
    assert uid_of("statefulset/kv") != nodes


def test_deployments_with_a_port_each(draft_and_test, tmp_path):
    objects = [found for name in PORTS for found in node(name)]
    (tmp_path / "kv.yaml").write_text("\n---\n".join(map(json.dumps, objects)))

    output = draft_and_test()

    assert "3 pods listen on the ports 8080, 8081 and 8082" in output
    saved = [path for path in (tmp_path / "artifacts").rglob("*") if path.is_file()]
    assert [path for path in saved if PASSWORD.encode() in path.read_bytes()] == []
