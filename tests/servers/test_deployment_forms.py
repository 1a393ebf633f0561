"""The lab drafts server.yaml for small_raft.py as a chart and as three Deployments, and both pass on kind."""

import json
import shutil
import subprocess

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.servers.foreign import SERVERS, raftlab

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]

PORTS = {"kv-a": 8080, "kv-b": 8081, "kv-c": 8082}
PASSWORD = "correct-horse"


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


def uid_of(target):
    where = (f"--context={LAB_CONTEXT}", "--namespace=forms-chart")
    return subprocess.check_output(["kubectl", *where, "get", target, "--output=jsonpath={.metadata.uid}"])


@pytest.fixture
def draft_and_test(tmp_path, request):
    namespace = f"forms-{request.node.name.split('_')[1]}"
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    shutil.copy(SERVERS / "deployments" / "Dockerfile", tmp_path)

    def draft_and_test():
        file = tmp_path / "server.yaml"
        if not file.exists():
            code, output = raftlab(tmp_path, "server", "new")
            assert code == 0, output
            file.write_text(f"{file.read_text()}namespace: {namespace}\n")

        code, output = raftlab(tmp_path, "experiment", "run", "all", "--server=server.yaml")
        assert (code, output.endswith("VERDICT: passed")) == (0, True), output
        return output

    yield draft_and_test
    run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", namespace, "--ignore-not-found")


def test_chart_that_checks_capabilities_and_forms_the_cluster_in_a_hook(draft_and_test, tmp_path):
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
