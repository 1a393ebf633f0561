"""The CPU request of the pods in which the lab starts a server."""

import json

import pytest

from raft_zmq.errors import RaftLabError
from raftlab.foreign.description.server_format import ServerDescription
from raftlab.foreign.pods import started_server
from raftlab.foreign.pods.generated_objects import Pod
from raftlab.remote.kubernetes.release import Release


class Namespace(Release):
    """Records the created pods. `policies` lists its limit ranges and quotas, or is None if that is forbidden."""

    def __init__(self, policies):
        super().__init__()
        self.policies = policies
        self.pods = []

    def kubectl(self, verb, kinds, *_, text=None):
        if verb == "create":
            created = json.loads(text)
            if template := created["spec"].get("template"):
                self.pods.append(template["spec"])
            created["metadata"]["uid"] = "1"
            return json.dumps(created)

        if verb == "get" and self.policies is None:
            raise RaftLabError("Forbidden")
        return "\n".join(name for name in self.policies or () if name.partition("/")[0] in kinds)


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
        ({}, ["limitrange/at-least-100m"], {}),
        ({}, ["resourcequota/only-best-effort"], {}),
        ({}, None, {}),
    ],
)
def test_pods_request_cpu_unless_the_manifest_or_the_namespace_decides(monkeypatch, own, policies, expected):
    monkeypatch.setattr(started_server, "wait_until_ready", never_ready)
    namespace = Namespace(policies)
    server = ServerDescription(node="kv {peers}", client="cat")

    with pytest.raises(TimeoutError):
        started_server.PodCluster(server, 3, Pod("kv:1", "lab:1", {}, own), namespace)

    containers = [container for pod in namespace.pods for container in pod["initContainers"] + pod["containers"]]
    assert [container.get("resources", {}) for container in containers] == [expected] * 4
