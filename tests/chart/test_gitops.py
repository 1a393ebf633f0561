"""`helm template` without a cluster, as Argo CD renders charts: `lookup` finds nothing."""

import json

import pytest

from tests.chart.conftest import pod_spec, read_manifests, template, template_once

WAVE = "argocd.argoproj.io/sync-wave"


@pytest.fixture
def offline(helm):
    return lambda values=None: read_manifests(template_once(helm, values=json.dumps(values or {})))


def test_rendering_twice_gives_the_same_manifests(helm, offline):
    """A random secret would replace the keys of all nodes and clients with every sync."""
    first = offline()
    assert first == read_manifests(template(helm))
    assert "data" not in first["Secret", "raft-secret"]


def test_nodes_wait_for_the_generated_secret(offline):
    (volume,) = (each for each in pod_spec(offline()["StatefulSet", "raft"])["volumes"] if "projected" in each)
    assert volume["projected"]["sources"][1]["secret"]["items"] == [{"key": "cluster.secret", "path": "cluster.secret"}]


def test_prune_spares_what_helm_keeps(offline):
    manifests = offline({"backup": {"schedule": "@daily"}})
    (job,) = (manifest for (_, name), manifest in manifests.items() if name.startswith("raft-init-"))
    record = json.loads(pod_spec(job)["containers"][0]["command"][-1])

    for kept in (manifests["Secret", "raft-secret"], manifests["PersistentVolumeClaim", "raft-backups"], record):
        assert kept["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
        assert "Prune=false" in kept["metadata"]["annotations"]["argocd.argoproj.io/sync-options"]


def test_argo_checks_the_keys_before_it_changes_the_nodes(offline):
    """The Job must run again with each change, and needs nothing from a later wave."""

    def first_wave(manifests):
        waves = {key: each["metadata"].get("annotations", {}).get(WAVE) for key, each in manifests.items()}
        return {kind: name for (kind, name), wave in waves.items() if wave == "-1"}

    before, after = first_wave(offline()), first_wave(offline({"raft": {"log_level": "debug"}}))

    assert set(before) == {"Job", "NetworkPolicy", "Role", "RoleBinding", "Secret", "ServiceAccount"}
    assert before["Job"].startswith("raft-keygen-")
    assert before["Job"] != after["Job"]
