"""Correct but unusual set-ups, in which neither the chart nor the lab may give up."""

import json
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.infra.releases import CHART, SMALL, empty_namespace, play, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(600)]

ONE_NODE = f"--set={SMALL},replicas=1"
IMAGE = "localhost:5001/raft-zmq-server"
RESOURCES = "configmaps,secrets,services,serviceaccounts,pods,pods/log,pvc,statefulsets,jobs,networkpolicies,pdb"


@pytest.fixture
def home():
    yield from empty_namespace()


@pytest.fixture
def policy_against_the_default_account(home):
    name = f"account-{home.namespace}"
    pods = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    namespace = {"matchLabels": {"kubernetes.io/metadata.name": home.namespace}}
    policy = {
        "matchConstraints": {"resourceRules": [pods], "namespaceSelector": namespace},
        "validations": [{"expression": "object.spec.serviceAccountName != 'default'"}],
    }
    version = "admissionregistration.k8s.io/v1"
    create(home, version, "ValidatingAdmissionPolicy", name, policy)
    create(home, version, "ValidatingAdmissionPolicyBinding", name, {"policyName": name, "validationActions": ["Deny"]})
    yield
    home.kubectl("delete", "validatingadmissionpolicy,validatingadmissionpolicybinding", name)


def create(home, version, kind, name, spec, **metadata):
    manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}
    home.kubectl("create", "--filename=-", text=json.dumps(manifest))


def init_container(script):
    version = yaml.safe_load(Path(CHART, "Chart.yaml").read_text(encoding="utf-8"))["appVersion"]
    mounts = [{"name": "data", "mountPath": "/data"}]
    return {"name": "first", "image": f"{IMAGE}:{version}", "command": ["sh", "-c", script], "volumeMounts": mounts}


@pytest.mark.usefixtures("policy_against_the_default_account")
def test_chart_installs_with_limits_a_policy_a_narrow_role_and_a_late_secret(home):
    create(home, "v1", "LimitRange", "team", {"limits": [{"type": "Pod", "max": {"cpu": "2", "memory": "1Gi"}}]})
    create(home, "v1", "ResourceQuota", "team", {"scopes": ["Terminating"], "hard": {"pods": "0"}})
    home.kubectl("create", "role", "narrow", "--verb=*", f"--resource={RESOURCES}")
    home.kubectl("create", "rolebinding", "narrow", "--role=narrow", "--user=student")
    install = ["install", "raft", CHART, ONE_NODE, "--set=auth.existingSecret=late", "--kube-as-user=student"]

    with subprocess.Popen([*home.helm_command(), *install]) as helm:
        wait_for(lambda: helm.poll() is not None or "raft-0" in home.kubectl("get", "pods"), 120, "a node's pod")
        home.kubectl("create", "secret", "generic", "late", f"--from-literal=cluster.secret={'0123456789abcdef' * 4}")

    assert helm.returncode == 0
    assert "RESULT: passed" in home.kubectl("logs", "client")


def test_history_is_printed_although_the_nodes_need_over_a_minute(home):
    slow = f"--set-json=extraInitContainers={json.dumps([init_container('sleep 70')])}"

    home.helm("install", "raft", CHART, ONE_NODE, slow)

    assert '"result":"ok"' in home.kubectl("logs", "client", "--container=history")


def test_lab_waits_for_an_init_container_and_ignores_other_objects(home, tmp_path):
    small = {"resources": {"requests": {"cpu": "10m"}}}
    home.kubectl("delete", "namespace", home.namespace)  # the lab uses only a namespace that it has created
    assert play(home, "deploy", tmp_path, lab_nodes=1, lab_chart_values=small).returncode == 0

    names = {"name": "raft", "instance": "raft", "component": "init"}
    labels = {f"app.kubernetes.io/{name}": value for name, value in names.items()}
    pod = {"restartPolicy": "Never", "containers": [{"name": "init", "image": f"{IMAGE}:typo"}]}
    create(home, "batch/v1", "Job", "old", {"template": {"metadata": {"labels": labels}, "spec": pod}}, labels=labels)
    create(home, "v1", "Service", "later", {"selector": {"app": "later"}, "ports": [{"port": 80}]}, labels=labels)
    retries = init_container("echo run >>/data/runs; echo database is starting up; [ $(wc -l </data/runs) -gt 4 ]")

    values = small | {"extraInitContainers": [retries]}
    done = play(home, "deploy", tmp_path, lab_nodes=1, lab_chart_values=values, lab_converge=True)

    assert done.returncode == 0
    assert "database is starting up" in done.stdout
