"""Servers from somebody's folder in the lab's cluster: image, pods, faults and verdict."""

import json
import os
import re
import shutil
import subprocess
import sys
import time

import pytest

from raftlab.foreign.pods.generated_objects import SELECTOR
from tests.ansible.conftest import play  # noqa: F401  (a fixture)
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.ports import free_port
from tests.servers.foreign import HTTP, SERVERS, raftlab
from tests.waiting import wait_until

pytestmark = [pytest.mark.kind, pytest.mark.timeout(600)]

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
    """The folder has only sources. The server keeps nothing on disk, so it does not survive the end of all nodes."""
    shutil.copy(SERVERS / "srvraft.go", tmp_path)
    (tmp_path / "go.mod").write_text("module practica5/srvraft\n\ngo 1.21\n")
    raftlab(tmp_path, "server", "new", "--like", "go-rpc")
    code, output = run_in_cluster("leader-killed")
    assert code == 0, output
    code, output = run_in_cluster("power-failure")
    assert code == 1, output
    assert "lost-write" in output


DOCKERFILE = """
FROM python:3.13-slim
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
    assert "without a quorum" in output


@pytest.mark.parametrize(("mistake", "code", "says"), [("none", 0, "PASSED"), ("never-syncs", 1, "lost-write")])
def test_power_failure_in_pods_loses_unsynced_data(tmp_path, run_in_cluster, mistake, code, says):
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "server.yaml").write_text(f"node: python3 small_raft.py {{i}} {mistake} {{peers}}{HTTP}")
    found, output = run_in_cluster("power-failure")
    assert (found, says in output) == (code, True), output


def test_etcd_passes_from_a_folder_with_its_program(tmp_path, run_in_cluster):
    program = shutil.which("etcd")
    if not program:
        pytest.skip("etcd is not on PATH")
    shutil.copy(program, tmp_path)
    raftlab(tmp_path, "server", "new", "--like", "etcd")
    description = tmp_path / "server.yaml"
    description.write_text(description.read_text().replace("  etcd --name", "  ./etcd --name"))
    code, output = run_in_cluster("leader-isolated")
    assert code == 0, output


def test_pods_use_several_ports_between_them(tmp_path, run_in_cluster):
    """The servers of Redis copy data over one port. Their Sentinels agree over the other that the master is down."""
    program = shutil.which("redis-server")
    if not program:
        pytest.skip("redis-server is not on PATH")
    for file in (program, *re.findall(r"=> (\S+/lib(?![cm]\.so)\S+)", run("ldd", program))):
        shutil.copy(file, tmp_path)
    raftlab(tmp_path, "server", "new", "--like", "redis")
    description = tmp_path / "server.yaml"
    variables = "PATH={folder}:/usr/local/bin:/usr/bin:/bin LD_LIBRARY_PATH={folder}"
    description.write_text(description.read_text().replace("node: sh ", f"node: {variables} sh "))
    code, output = run_in_cluster("leader-isolated")
    assert code == 1, output
    assert "without a quorum" in output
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
    cluster = LAB_CONTEXT.removeprefix("kind-")
    name, address = f"{cluster}-test-registry", f"localhost:{free_port()}"
    port = address.removeprefix("localhost:")
    image = run("docker", "inspect", "--format={{.Config.Image}}", f"{cluster}-registry").strip()
    run("docker", "run", "--detach", f"--name={name}", "--network=kind", f"--publish=127.0.0.1:{port}:5000", image)
    folder = f"/etc/containerd/certs.d/{address}"
    write = f"mkdir -p {folder} && cat > {folder}/hosts.toml"
    hosts = f'[host."http://{name}:5000"]\n'
    for machine in run("kind", "get", "nodes", f"--name={cluster}").split():
        run("docker", "exec", "--interactive", machine, "sh", "-c", write, text=hosts)
    yield f"{address}/team"
    run("docker", "rm", "--force", "--volumes", name)


def test_another_cluster_uses_its_registry(tmp_path, play, registry):  # noqa: F811
    """The cluster is that of the lab, but `raftlab` knows only what the options say."""
    done = play("playbooks/publish.yml", lab_platform="kind", lab_registry=registry)
    assert done.returncode == 0, done.output
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "server.yaml").write_text(f"node: python3 small_raft.py {PEERS}{HTTP}")
    place = (f"--context={LAB_CONTEXT}", "--namespace=raft-test-server", f"--registry={registry}")
    try:
        code, output = raftlab(tmp_path, *IN_CLUSTER, "leader-killed", *place)
    finally:
        run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", "raft-test-server", "--ignore-not-found")
    assert code == 0, output
    assert f"with the image {registry}/" in output


def test_killed_lab_leaves_nothing_in_the_cluster(tmp_path):
    shutil.copy(SERVERS / "small_raft.py", tmp_path)
    (tmp_path / "server.yaml").write_text(f"node: python3 small_raft.py {PEERS}{HTTP}")
    command = [sys.executable, "-m", "raftlab.cli", *IN_CLUSTER, "leader-killed"]
    environment = {**os.environ, "PYTHONUNBUFFERED": "1"}
    with subprocess.Popen(command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True) as lab:
        assert next((line for line in lab.stdout if "kill server-" in line), None), "the experiment runs"
        assert "server-0" in names_in_cluster()
        lab.kill()
    wait_until(lambda: not names_in_cluster(), "Kubernetes to delete everything", EXPLAINED_S)
