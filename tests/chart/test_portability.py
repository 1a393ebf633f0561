"""Names, values and ways of installing that Kubernetes and Helm accept, and so must the chart."""

import json
import shutil

import kubernetes_validate
import pytest
import yaml

from tests.chart.conftest import CHART, pod_spec, read_manifests, template
from tests.support.sampling import slow

VERSION = yaml.safe_load((CHART / "Chart.yaml").read_text())["version"]
DIGEST, OTHER_DIGEST = f"sha256:{'a' * 64}", f"sha256:{'b' * 64}"


@pytest.mark.parametrize(("number", "word"), [("20261234", "true"), ("1e3", "null")])
def test_names_stay_strings(helm, number, word):
    """Unquoted, YAML reads these as numbers, booleans or null, and `helm lint` does not notice."""
    values = {
        "fullnameOverride": word,
        "nameOverride": number,
        "priorityClassName": number,
        "client": {"name": "no"},
        "auth": {"existingSecret": number},
        "image": {"pullSecrets": [number]},
        "storage": {"className": number},
        "backup": {"schedule": "@daily"},
        "monitoring": {"enabled": True},
    }
    manifests = read_manifests(template(helm, f"--namespace={number}", values=json.dumps(values), release=number))
    assert ("StatefulSet", word) in manifests
    for key, manifest in manifests.items():
        assert manifest["metadata"]["namespace"] == number, key
        assert manifest["metadata"]["labels"]["app.kubernetes.io/instance"] == number, key
        if "monitoring.coreos.com" not in manifest["apiVersion"]:
            kubernetes_validate.validate(manifest, "1.27", strict=True)


@pytest.mark.parametrize(
    ("image", "server", "client"),
    [
        ({"registry": "", "tag": "1"}, "raft-zmq-server:1", "raft-zmq-client:1"),
        ({"registry": "[::1]:5", "tag": 20261226}, *(f"[::1]:5/raft-zmq-{x}:20261226" for x in ("server", "client"))),
        ({"registry": "", "tag": f"1+2@{DIGEST}"}, f"raft-zmq-server:1@{DIGEST}", "raft-zmq-client:2"),
        slow({"registry": "", "tag": f"1@{DIGEST}"}, f"raft-zmq-server:1@{DIGEST}", "raft-zmq-client:1"),
        slow(
            {"registry": "", "tag": "1", "server": {"digest": DIGEST}, "client": {"digest": OTHER_DIGEST}},
            f"raft-zmq-server:1@{DIGEST}",
            f"raft-zmq-client:1@{OTHER_DIGEST}",
        ),
    ],
)
def test_image_references(render, image, server, client):
    manifests = render({"image": image})
    found = [pod_spec(manifests[key])["containers"][0]["image"] for key in (("StatefulSet", "raft"), ("Pod", "client"))]
    assert found == [server, client]


def test_pull_secrets_are_names_or_references(render):
    pod = pod_spec(render({"image": {"pullSecrets": ["ghcr.io-pull", {"name": "other"}]}})["StatefulSet", "raft"])
    assert pod["imagePullSecrets"] == [{"name": "ghcr.io-pull"}, {"name": "other"}]


def test_volumes_without_a_class_and_with_a_size_in_bytes(render):
    manifests = render({"storage": {"className": "-", "size": 2**31}, "backup": {"schedule": "@every 6h"}})
    (claim,) = manifests["StatefulSet", "raft"]["spec"]["volumeClaimTemplates"]
    assert (claim["spec"]["storageClassName"], claim["spec"]["resources"]["requests"]["storage"]) == ("", "2147483648")
    assert manifests["PersistentVolumeClaim", "raft-backups"]["spec"]["storageClassName"] == ""


def test_all_resources_and_quantities_of_kubernetes(render):
    limits = {"cpu": ".5", "memory": "129e6", "ephemeral-storage": "1Pi", "hugepages-2Mi": "4Mi", "example.org/ssd": 1}
    values = {"resources": {"limits": limits}, "terminationGracePeriodSeconds": 3600, "tolerations": [{"effect": ""}]}
    assert pod_spec(render(values)["StatefulSet", "raft"])["containers"][0]["resources"]["limits"] == limits


@pytest.mark.parametrize("enabled", [True, False])
def test_chart_works_as_a_subchart(helm, tmp_path, enabled):
    dependency = {"name": "raft", "version": VERSION, "condition": "raft.enabled"}
    parent = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
    (tmp_path / "Chart.yaml").write_text(json.dumps(parent))
    shutil.copytree(CHART, tmp_path / "charts" / "raft")
    values = json.dumps({"raft": {"enabled": enabled}, "global": {"team": "shop"}})
    manifests = read_manifests(template(helm, values=values, release="shop", chart=tmp_path))
    assert (("StatefulSet", "shop-raft") in manifests) == enabled


@pytest.mark.parametrize(("version", "accepted"), [("1.26.9", False), ("1.27.0", True), ("1.36.1-eks-4", True)])
def test_old_kubernetes_is_rejected(helm, version, accepted):
    done = template(helm, f"--kube-version={version}")
    assert (done.returncode == 0, "kubeVersion" in done.stderr) == (accepted, not accepted)
