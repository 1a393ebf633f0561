"""Servers from somebody's folder in the lab's cluster: image, pods, faults and verdict."""

import json
import os
import re
import shutil
import subprocess
import sys
import time

import pytest

from raftlab.servers.pods.generated_objects import SELECTOR
from tests.conftest import LAB_CONTEXT
from tests.kind.release import CLUSTER
from tests.raftlab.servers.running import HTTP, SERVERS, WITHOUT_QUORUM, raftlab
from tests.support.commands import run
from tests.support.ports import free_port
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(600)]

EXPLAINED_S = 200.0  # on a busy machine; the time limit of the lab is longer
PEERS = "{i} none {peers}"
IN_CLUSTER = ("experiment", "run", "--server=server.yaml", "--on=kubernetes")


def names_in_cluster():
    """The objects of the server."""
    found = run("kubectl", f"--context={LAB_CONTEXT}", "get", "all,pvc", "--all-namespaces", SELECTOR, "--output=json")
    return {item["metadata"]["name"] for item in json.loads(found)["items"]}


@pytest.fixture
def run_in_cluster(tmp_path):
    """Run an experiment with server.yaml. Nothing of it stays in the cluster."""

    def run_experiment(name):
        return raftlab(tmp_path, *IN_CLUSTER, name)

    yield run_experiment
    assert names_in_cluster() == set()


@pytest.mark.go
def test_server_of_a_course_runs_from_its_folder(tmp_path, run_in_cluster):
    """The folder has only sources."""
    shutil.copy(SERVERS / "srvraft.go", tmp_path)
    (tmp_path / "go.mod").write_text("module practica5/srvraft\n\ngo 1.21\n")
    raftlab(tmp_path, "server", "new", "--like", "go-rpc")
    code, output = run_in_cluster("leader-killed")
    assert code == 0, output


DOCKERFILE = """
FROM python:3.14-slim
RUN useradd --uid 1234 somebody
WORKDIR /srv/kv
COPY small_raft.py bin/kv.py
USER 1234
"""
MANIFEST = """
kind: ConfigMap
apiVersion: v1
metadata: {name: not-a-pod}
---
kind: StatefulSet
apiVersion: apps/v1
metadata: {name: kv}
spec:
  template:
    spec:
      containers:
        - name: kv
          command: [python3, bin/kv.py, "0", "kv-0.kv:6000", "kv-1.kv:6000", "kv-2.kv:6000"]
          env: [{name: MISTAKE, value: acknowledges-alone}]
          resources: {requests: {cpu: 10m}}
"""


def test_dockerfile_and_manifest_stay_in_use(tmp_path, run_in_cluster):
    """The server makes its mistake only with the environment of the manifest, and runs as the user of the image."""
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    (tmp_path / "kv.yaml").write_text(MANIFEST)
    command = """sh -c 'exec python3 /srv/kv/bin/kv.py {i} "${MISTAKE:-none}" {peers}'"""
    (tmp_path / "server.yaml").write_text(f"node: {command}\nmanifest: kv.yaml{HTTP}")
    code, output = run_in_cluster("leader-isolated")
    assert code == 1, output
    assert re.search(WITHOUT_QUORUM, output), output


def test_power_failure_in_pods_loses_unsynced_data(tmp_path, run_in_cluster):
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "server.yaml").write_text(f"node: python3 small_raft.py {{i}} never-syncs {{peers}}{HTTP}")
    code, output = run_in_cluster("power-failure")
    assert (code, "lost-write" in output) == (1, True), output


@pytest.mark.databases
def test_pods_use_several_ports_between_them(tmp_path, run_in_cluster):
    """The servers of Redis copy data over one port. Their Sentinels agree over the other that the master is down."""
    program = shutil.which("redis-server")
    for file in (program, *re.findall(r"=> (\S+/lib(?![cm]\.so)\S+)", run("ldd", program))):
        shutil.copy(file, tmp_path)
    raftlab(tmp_path, "server", "new", "--like", "redis")
    description = tmp_path / "server.yaml"
    variables = "PATH={folder}:/usr/local/bin:/usr/bin:/bin LD_LIBRARY_PATH={folder}"
    description.write_text(description.read_text().replace("node: sh ", f"node: {variables} sh "))
    code, output = run_in_cluster("leader-isolated")
    assert code == 1, output
    assert re.search(WITHOUT_QUORUM, output), output
    assert "#quorum 2/2" in "".join(path.read_text() for path in tmp_path.glob("artifacts/experiments/*/*.out"))


@pytest.mark.parametrize(
    ("description", "reasons"),
    [
        (f"node: python3 -c 'print(5); raise SystemExit(3)' {PEERS}", ["server-0 exited with code 3", "5"]),
        (f"node: ./kv {PEERS}", ["In the image: /server/kv does not exist"]),
        (f"node: ./kv {PEERS}\nimage: localhost:5001/no-such-image:1", ["pod/server-", "cannot be pulled"]),
    ],
    ids=["crash", "no program", "no image"],
)
def test_server_that_cannot_run_is_explained(tmp_path, run_in_cluster, description, reasons):
    (tmp_path / "server.yaml").write_text(f"{description}{HTTP}")
    began_s = time.monotonic()
    code, output = run_in_cluster("leader-killed")
    assert code == 1, output
    assert all(reason in output for reason in reasons), output
    assert time.monotonic() - began_s < EXPLAINED_S


@pytest.fixture
def registry():
    """A registry that the lab has not created, with the same address on this machine and in the cluster."""
    name, address = f"{CLUSTER}-test-registry", f"localhost:{free_port()}"
    port = address.removeprefix("localhost:")
    image = run("docker", "inspect", "--format={{.Config.Image}}", f"{CLUSTER}-registry").strip()
    run("docker", "run", "--detach", f"--name={name}", "--network=kind", f"--publish=127.0.0.1:{port}:5000", image)
    folder = f"/etc/containerd/certs.d/{address}"
    write = f"mkdir -p {folder} && cat > {folder}/hosts.toml"
    hosts = f'[host."http://{name}:5000"]\n'
    for machine in run("kind", "get", "nodes", f"--name={CLUSTER}").split():
        run("docker", "exec", "--interactive", machine, "sh", "-c", write, text=hosts)
    yield f"{address}/team"
    run("docker", "rm", "--force", "--volumes", name)


def test_correct_server_survives_a_power_failure_in_another_cluster(tmp_path, lab, new_home, registry):
    """The cluster is that of the lab, but `raftlab` knows only what the options say."""
    assert lab.play("playbooks/publish.yml", lab_registry=registry).returncode == 0
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "server.yaml").write_text(f"node: python3 small_raft.py {PEERS}{HTTP}")
    place = (f"--context={LAB_CONTEXT}", f"--namespace={new_home.namespace}", f"--registry={registry}")

    code, output = raftlab(tmp_path, *IN_CLUSTER, "power-failure", *place)

    assert (code, "PASSED" in output) == (0, True), output
    assert f"with the image {registry}/" in output


def test_killed_lab_leaves_nothing_in_the_cluster(tmp_path):
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "server.yaml").write_text(f"node: python3 small_raft.py {PEERS}{HTTP}")
    command = [sys.executable, "-m", "raftlab", *IN_CLUSTER, "leader-killed"]
    environment = {**os.environ, "PYTHONUNBUFFERED": "1"}
    with subprocess.Popen(command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True) as lab:
        assert next((line for line in lab.stdout if "kill server-" in line), None), "the experiment runs"
        assert "server-0" in names_in_cluster()
        lab.kill()
    wait_until(lambda: not names_in_cluster(), "Kubernetes to delete everything", EXPLAINED_S)
