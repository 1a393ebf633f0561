"""The CPU request of the pods in which the lab starts a server."""

import json

import pytest

from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.pods import started_server
from raftlab.servers.pods.generated_objects import PodBasics
from raftlab.servers.server_yaml.server_format import ServerDescription
from tests.support.kubectl import FORBIDDEN, made


def never_ready(*_):
    raise TimeoutError


@pytest.mark.parametrize(
    ("own", "policies", "expected"),
    [
        ({}, [], {"requests": {"cpu": "50m"}}),
        ({"resources": {}}, [], {"requests": {"cpu": "50m"}}),
        ({"resources": {"limits": {"cpu": "20m"}}}, [], {"limits": {"cpu": "20m"}}),
        ({"resources": {"requests": {"cpu": 0}}}, [], {"requests": {"cpu": 0}}),
        ({"resources": {"requests": None}}, [], {"requests": {"cpu": "50m"}}),
        ({"resources": {"requests": {"memory": "64Mi"}}}, [], {"requests": {"cpu": "50m", "memory": "64Mi"}}),
        ({"resources": {"limits": {"memory": "1Gi"}}}, [], {"requests": {"cpu": "50m"}, "limits": {"memory": "1Gi"}}),
        ({}, [made("LimitRange", "at-least-100m")], {}),
        ({}, [made("ResourceQuota", "only-best-effort")], {}),
        ({}, None, {}),
    ],
)
def test_pods_request_cpu_unless_the_manifest_or_the_namespace_decides(kubectl, monkeypatch, own, policies, expected):
    monkeypatch.setattr(started_server, "wait_until_ready", never_ready)
    kubectl.objects += policies or ()
    if policies is None:
        kubectl.replies[" get "] = FORBIDDEN
    server = ServerDescription(node="kv {peers}", client="cat")

    with pytest.raises(TimeoutError):
        started_server.PodCluster(server, 3, PodBasics("kv:1", "lab:1", {}, own), Release())

    created = [json.loads(call.text)["spec"] for call in kubectl.calls if call.words == ["create"]]
    pods = [spec["template"]["spec"] for spec in created if "template" in spec]
    containers = [container for pod in pods for container in pod["initContainers"] + pod["containers"]]
    assert [container.get("resources", {}) for container in containers] == [expected] * 4
