"""The preview of a user's chart has the capabilities that `helm install` will find."""

from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from raft_zmq.errors import SettingsError
from raftlab.servers.manifests import capabilities
from raftlab.servers.manifests.rendering import render_all
from raftlab.servers.server_yaml.server_format import Chart

NEEDS = "{{ range .Values.needs }}{{ if not ($.Capabilities.APIVersions.Has .) }}{{ fail . }}{{ end }}{{ end }}"


def definition(group):
    spec = {"group": group, "names": {"kind": "Thing"}, "versions": [{"name": "v1", "served": True}]}
    return yaml.safe_dump({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "spec": spec})


@pytest.fixture
def preview(helm, tmp_path, monkeypatch):
    """Render a chart that fails unless it has these capabilities."""
    monkeypatch.setenv("PATH", str(Path(helm).parent), prepend=":")
    monkeypatch.setattr(capabilities, "lab_context", lambda: "")
    files = {
        "kv/Chart.yaml": "{apiVersion: v2, name: kv, version: 1.0.0}",
        "kv/templates/needs.yaml": NEEDS,
        "kv/crds/thing.yaml": definition("chart.example"),
        "kv/charts/sub/Chart.yaml": "{apiVersion: v2, name: sub, version: 1.0.0}",
        "kv/charts/sub/crds/thing.yaml": definition("sub.example"),
        "plain.yaml": definition("plain.example"),
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")

    def render(*needs):
        entries = [Chart(chart="kv", set={"needs": needs}), "plain.yaml"]
        return render_all(SimpleNamespace(manifests=entries, namespace=""), tmp_path)

    return render


def test_chart_sees_built_in_kinds_and_those_that_the_manifests_define(preview):
    custom = ["chart.example/v1", "chart.example/v1/Thing", "sub.example/v1/Thing", "plain.example/v1/Thing"]
    manifests = preview("v1/Service", "policy/v1/PodDisruptionBudget", *custom)
    assert [manifest.source for manifest in manifests] == ["kv", "plain.yaml"]


def test_chart_sees_another_kind_only_if_the_cluster_has_it(preview, kubectl, monkeypatch):
    with pytest.raises(SettingsError, match=r"`helm template` cannot render kv: .*a.example/v1/Thing"):
        preview("a.example/v1/Thing")

    kubectl.replies = {
        " version --output": '{"serverVersion": {"gitVersion": "v1.34.3"}}',
        "api-resources": "pods     po   v1             true   Pod\nthings        a.example/v1   true   Thing\n",
    }
    monkeypatch.setattr(capabilities, "lab_context", lambda: "kind-lab")
    assert preview("a.example/v1/Thing")
