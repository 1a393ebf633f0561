"""Servers that run without the lab: it breaks their pods, finds what they lose, and leaves nothing behind."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftlab.servers.pods.lab_pods import SELECTOR
from tests.conftest import LAB_CONTEXT
from tests.kind.release import QUOTA, Release
from tests.raftlab.servers.running import HTTP, SERVERS, WITHOUT_QUORUM, raftlab
from tests.support.waiting import wait_until

# The results depend on the servers' response times, which other tests would distort.
pytestmark = [pytest.mark.nightly, pytest.mark.alone, pytest.mark.timeout(900)]

NAMESPACE = "raft-test-running"
HOME = Release(LAB_CONTEXT, NAMESPACE)
PLACE = ("--server=db.yaml", "--on=kubernetes", f"--context={LAB_CONTEXT}", f"--namespace={NAMESPACE}")
FORBIDS_PRIVILEGED = {"pod-security.kubernetes.io/enforce": "baseline"}
NODES = 3
START_S = 500.0  # on a busy machine
MISTAKES = {"keeps": "none", "loses": "acknowledges-alone"}  # by server


def objects(name: str, mistake: str, image: str) -> list[dict[str, object]]:
    """Pods with volumes, as a database has them, and the service for applications."""
    labels, code = {"app": name}, f"{name}-code"
    peers = " ".join(f"{name}-{number}.{name}:6000" for number in range(NODES))
    container = {
        "name": "server",
        "image": image,
        "resources": {"requests": {"cpu": "30m"}},  # otherwise, it elects all the time on a busy machine
        "command": ["sh", "-c", f"cd /data && exec python /code/small_raft.py ${{HOSTNAME##*-}} {mistake} {peers}"],
        "volumeMounts": [{"name": "code", "mountPath": "/code"}, {"name": "data", "mountPath": "/data"}],
    }
    pod = {
        "securityContext": {"fsGroup": 10001},
        "terminationGracePeriodSeconds": 1,
        "containers": [container],
        "volumes": [{"name": "code", "configMap": {"name": code}}],
    }
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Mi"}}}
    stateful_set = {
        "serviceName": name,
        "replicas": NODES,
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
    }
    for_peers = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": labels}
    for_clients = {"selector": labels, "ports": [{"port": 6000}]}
    files = {"small_raft.py": (SERVERS / "small_raft.py").read_text()}
    return [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": code}, "data": files},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": for_peers},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": f"{name}-clients"}, "spec": for_clients},
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": stateful_set},
    ]


@pytest.fixture(scope="module", autouse=True)
def servers(lab: Release) -> Iterator[None]:
    """Start both servers in a namespace that forbids privileged pods."""
    HOME.create_namespace(**FORBIDS_PRIVILEGED)
    try:
        for name, mistake in MISTAKES.items():
            HOME.create(*objects(name, mistake, lab.image()))
        for name in MISTAKES:
            HOME.wait_until_ready(name)
        yield
    finally:
        HOME.kubectl("delete", "namespace", NAMESPACE)


def describe(folder: Path, name: str) -> None:
    (folder / "db.yaml").write_text(f"pods: app={name}\nport: 6000\nservice: {name}-clients{HTTP}")


def guests() -> str:
    """What the lab has started in this namespace, and in its own beside it."""
    columns = "--output=custom-columns=:.metadata.namespace,:.kind,:.metadata.name"
    listed = HOME.kubectl("get", "jobs,pods,namespaces,networkpolicies", SELECTOR, "--all-namespaces", columns)
    return "\n".join(line for line in listed.splitlines() if NAMESPACE in line)


@pytest.fixture
def tenant(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[str, ...]]:
    """The options for a user who has only the role `edit` in this namespace, and whose pods must have limits."""
    HOME.kubectl("create", "serviceaccount", "tenant")
    HOME.kubectl("create", "rolebinding", "tenant", "--clusterrole=edit", f"--serviceaccount={NAMESPACE}:tenant")
    HOME.kubectl("create", "quota", "tenant", QUOTA)
    config = {
        "users": [{"name": NAMESPACE, "user": {"token": HOME.kubectl("create", "token", "tenant").strip()}}],
        "contexts": [{"name": NAMESPACE, "context": {"cluster": LAB_CONTEXT, "user": NAMESPACE}}],
    }
    (tmp_path / "tenant").write_text(json.dumps({"apiVersion": "v1", "kind": "Config", **config}))
    monkeypatch.setenv("KUBECONFIG", f"{os.environ.get('KUBECONFIG', Path.home() / '.kube/config')}:{tmp_path}/tenant")
    yield *PLACE, f"--context={NAMESPACE}"
    HOME.kubectl("delete", "serviceaccount,rolebinding,quota", "tenant")


def test_tenant_cuts_with_a_policy_or_learns_why_not(tmp_path, tenant):
    """Only some networks enforce a policy. This server must not pass with any of them."""
    describe(tmp_path, "loses")
    code, output = raftlab(tmp_path, "experiment", "run", "leader-isolated", *tenant, "--yes")
    assert code == 1, output
    before, _, after = output.partition("Starting the clients")
    assert "Unavailable (kill, pause)" in before
    assert "Partitions use a NetworkPolicy" in before
    is_cut = "was not isolated: this cluster's network plugin" not in after
    assert re.search(WITHOUT_QUORUM if is_cut else "inconclusive faults", after), output
    assert not guests()


def test_killed_lab_leaves_no_policy(tmp_path, tenant):
    describe(tmp_path, "keeps")
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "leader-isolated", *tenant, "--yes"]
    with subprocess.Popen(command, cwd=tmp_path) as lab:
        try:
            wait_until(lambda: lab.poll() is not None or "NetworkPolicy" in guests(), "the cut", timeout_s=START_S)
            assert lab.poll() is None
        finally:
            lab.kill()
    wait_until(lambda: not guests(), "Kubernetes to delete the objects of the lab", timeout_s=START_S)


def test_nothing_happens_without_an_agreement(tmp_path):
    describe(tmp_path, "keeps")
    code, output = raftlab(tmp_path, "experiment", "run", "leader-isolated", *PLACE)
    assert code == 2, output
    assert f"the lab will create the namespace {NAMESPACE}-raftlab" in output
    assert "Nothing was changed" in output
    assert not guests()


def test_isolated_leader_that_acknowledges_writes_fails(tmp_path):
    """In test_running_databases.py, correct servers pass."""
    describe(tmp_path, "loses")
    code, output = raftlab(tmp_path, "experiment", "run", "leader-isolated", *PLACE, "--yes")
    assert code == 1, output
    assert re.search(WITHOUT_QUORUM, output), output
    assert not guests()


def test_killed_lab_leaves_nothing_beside_a_running_server(tmp_path):
    describe(tmp_path, "keeps")
    command = [sys.executable, "-m", "raftlab", "experiment", "run", "leader-isolated", *PLACE, "--yes"]
    environment = {**os.environ, "PYTHONUNBUFFERED": "1"}
    with subprocess.Popen(command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True) as lab:
        line = next(line for line in lab.stdout if "partition keeps-" in line)
        lab.kill()
    wait_until(lambda: not guests(), "Kubernetes to delete the pods of the lab")
    cut_off = next(word for word in line.split() if word.startswith("keeps-"))
    others = [(f"keeps-{number}.keeps", 6000) for number in range(NODES) if f"keeps-{number}" != cut_off]
    connect = f"import socket; [socket.create_connection(address, 5) for address in {others}]"
    HOME.kubectl("exec", cut_off, "--", "python", "-c", connect)
    assert "raftlab" not in HOME.kubectl("exec", cut_off, "--", "cat", "/proc/net/dev")
