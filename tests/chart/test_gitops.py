"""`helm template` without a cluster, as Argo CD renders charts: `lookup` finds nothing."""

import json

import kubernetes_validate
import pytest

from tests.chart.conftest import pod_spec, read_manifests, template, template_once
from tests.chart.pod_security import violations


@pytest.fixture
def offline(helm):
    return lambda values=None: read_manifests(template_once(helm, values=json.dumps(values or {})))


def job(manifests, name):
    (found,) = (m for (kind, full), m in manifests.items() if kind == "Job" and full.startswith(f"raft-{name}-"))
    return pod_spec(found)


def test_rendering_twice_gives_the_same_manifests(helm, offline):
    """A random secret would replace the keys of all nodes and clients with every sync."""
    first = offline()
    assert first == read_manifests(template(helm))
    assert "data" not in first["Secret", "raft-secret"]


def test_nodes_wait_for_the_generated_secret(offline):
    (volume,) = pod_spec(offline()["StatefulSet", "raft"])["volumes"]
    assert volume["projected"]["sources"][1]["secret"]["items"] == [{"key": "cluster.secret", "path": "cluster.secret"}]


def test_only_the_generator_may_use_the_api_and_only_for_its_secret(offline):
    manifests = offline()
    (rule,) = manifests["Role", "raft-keygen"]["rules"]
    assert (rule["resources"], rule["resourceNames"], rule["verbs"]) == (["secrets"], ["raft-secret"], ["get", "patch"])
    (subject,) = manifests["RoleBinding", "raft-keygen"]["subjects"]
    pods = [pod for manifest in manifests.values() if (pod := pod_spec(manifest))]
    generator = job(manifests, "keygen")
    assert [pod for pod in pods if pod["automountServiceAccountToken"]] == [generator]
    assert [pod for pod in pods if pod["serviceAccountName"] == subject["name"]] == [generator]
    assert violations(generator) == []
    for manifest in manifests.values():
        kubernetes_validate.validate(manifest, "1.27", strict=True)


@pytest.mark.parametrize("auth", [{"existingSecret": "ours"}, {"mode": "none"}])
def test_no_generator_without_a_secret_of_the_chart(offline, auth):
    assert [key for key in offline({"auth": auth}) if "keygen" in key[1]] == []


def test_helm_install_needs_no_generator(render):
    assert [key for key in render() if "keygen" in key[1]] == []


def test_init_waits_for_all_nodes_because_any_of_them_may_have_data(offline):
    """Every new image runs it again, possibly after a majority has lost its disks."""
    assert job(offline(), "init")["containers"][0]["command"][-2:] == ["init", "--yes"]
