"""The StatefulSet of the nodes and its Services."""

import pytest
import yaml

from tests.chart.conftest import CHART
from tests.support.sampling import slow

VERSION = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"]


def test_pods_find_each_other_before_they_are_ready(render):
    """No pod is ready before the first election has a winner."""
    manifests = render()
    headless, stateful_set = manifests["Service", "raft-headless"]["spec"], manifests["StatefulSet", "raft"]["spec"]
    assert (headless["publishNotReadyAddresses"], headless["clusterIP"]) == (True, "None")
    assert (stateful_set["podManagementPolicy"], stateful_set["serviceName"]) == ("Parallel", "raft-headless")
    assert "publishNotReadyAddresses" not in manifests["Service", "service-raft"]["spec"], "clients need ready nodes"


def test_volumes_are_retained_and_configurable(render):
    def claim(storage):
        return render({"storage": storage})["StatefulSet", "raft"]["spec"]["volumeClaimTemplates"][0]["spec"]

    retention = render()["StatefulSet", "raft"]["spec"]["persistentVolumeClaimRetentionPolicy"]
    assert retention == {"whenDeleted": "Retain", "whenScaled": "Retain"}
    assert "storageClassName" not in claim({}), "the Kubernetes cluster has a default class"
    assert claim({"className": "fast"})["storageClassName"] == "fast"
    assert claim({"size": "10Gi"})["resources"]["requests"]["storage"] == "10Gi"


def test_pod_settings_suit_a_raft_node(render):
    pod = render()["StatefulSet", "raft"]["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    probe = container["startupProbe"]
    assert probe["periodSeconds"] * probe["failureThreshold"] >= 60, "reading a long log takes time"
    assert container["resources"]["limits"]["cpu"] >= 2, "a throttled leader misses its heartbeats"
    assert pod["enableServiceLinks"] is False, "variables of Kubernetes would look like settings"


@pytest.mark.parametrize(
    ("image", "expected"),
    [
        ({}, f"localhost:5001/raft-zmq-server:{VERSION}"),
        slow({"registry": "example.org", "tag": "src-1"}, "example.org/raft-zmq-server:src-1"),
        slow({"server": {"repository": "node"}}, f"localhost:5001/node:{VERSION}"),
    ],
)
def test_the_image_comes_from_registry_repository_and_tag(render, image, expected):
    (container,) = render({"image": image})["StatefulSet", "raft"]["spec"]["template"]["spec"]["containers"]
    assert container["image"] == expected
