"""A user's own chart, which Helm renders for `raftlab server new` and for the run."""

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from raft_zmq.errors import SettingsError
from raftlab.servers.draft.writing import describe_folder
from raftlab.servers.manifests.rendering import objects_of, render, render_all
from raftlab.servers.own_deployment.folder_checks import read_deployment
from raftlab.servers.server_yaml.reading import read_running
from raftlab.servers.server_yaml.server_format import Chart
from tests.released import extract

NODES = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}
spec:
  replicas: {{ .Values.replicas }}
  template:
    metadata: {labels: {app: kv, helm.sh/chart: kv-1}}
    spec:
      containers:
        - {image: "kv:dev", ports: [{containerPort: 8000}], args: [{{ required "no list" .Values.tls.list | quote }}]}
"""


@pytest.fixture(autouse=True)
def chart(helm, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(Path(helm).parent), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)
    files = {
        "deploy/chart/Chart.yaml": "apiVersion: v2\nname: kv\nversion: 0.1.0\n",
        "deploy/chart/values.yaml": "replicas: 3\ntls: {list: a}\n",
        "deploy/chart/templates/nodes.yaml": NODES,
        "five.yaml": "replicas: 5\n",
    }
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, encoding="utf-8")


def test_draft_names_the_chart_and_reads_its_output():
    Path("server.yaml").write_text(describe_folder(Path()).text, encoding="utf-8")

    server = read_running(Path("server.yaml"))

    assert server.manifests == (Chart(chart="deploy/chart", release="kv"),)
    assert (server.pods, server.port) == ("app=kv", 8000)


def test_helm_gets_the_values_the_release_and_the_namespace():
    entry = Chart(chart="deploy/chart", release="db", values=("five.yaml",), set={"tls.list": "b,c=d"})

    (nodes,) = objects_of(render_all(SimpleNamespace(manifests=(entry,), namespace="own"), Path()))

    assert (nodes["metadata"], nodes["spec"]["replicas"]) == ({"name": "db", "namespace": "own"}, 5)
    assert nodes["spec"]["template"]["spec"]["containers"][0]["args"] == ["b,c=d"]


@pytest.mark.parametrize(
    ("file", "nodes", "release"),
    [("chart/server.yaml", 3, "kv"), ("chart/by-hand.yaml", 5, "store"), ("deployments/server.yaml", 3, "")],
)
def test_released_server_file_is_read(tmp_path, file, nodes, release):
    deployment = read_deployment(extract("0.6.0-files", tmp_path) / file)

    assert (deployment.nodes, deployment.manifests[0].release) == (nodes, release)
    assert deployment.server.port_of("any") == 8000


def test_error_of_helm_is_shown():
    with pytest.raises(SettingsError, match=r"cannot render deploy/chart: .*no list"):
        render(Chart(chart="deploy/chart", set={"tls.list": ""}), Path())
