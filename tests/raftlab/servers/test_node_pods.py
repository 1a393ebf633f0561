"""A node keeps its identity when Kubernetes replaces its pod."""

from unittest.mock import MagicMock

import pytest
from msgspec.structs import replace

from raftlab.clusters.kubernetes.release import Release
from raftlab.servers.platforms.running_pods import find_impossible
from raftlab.servers.pods import running_server
from raftlab.servers.pods.node_pods import current_pods
from tests.raftlab.servers.pods import SERVER, pod, pod_of_deployment

EVICTED = {**pod_of_deployment("kv-1-abc-old"), "status": {"phase": "Failed"}}


@pytest.mark.parametrize(
    ("pods", "nodes"),
    [
        ([pod("kv-0"), pod("client", owner=()), pod("job-x", owner=("Job", "job"))], {"kv-0": "kv-0"}),
        (
            [pod_of_deployment("kv-1-abc-x"), pod_of_deployment("kv-2-d-y")],
            {"kv-1": "kv-1-abc-x", "kv-2": "kv-2-d-y"},
        ),
        ([pod_of_deployment("kv-abc-a", terminating=True), pod_of_deployment("kv-abc-b")], {"kv": "kv-abc-b"}),
        ([pod_of_deployment("kv-new-a", ready=False), pod_of_deployment("kv-old-b")], {"kv": "kv-old-b"}),
        ([pod("kv-0"), pod_of_deployment("client-abc-x")], {"kv-0": "kv-0"}),
        ([EVICTED, pod_of_deployment("kv-1-abc-x")], {"kv-1": "kv-1-abc-x"}),
        ([pod_of_deployment("kv-a-x"), pod_of_deployment("kv-a-y")], {"kv-a-x": "kv-a-x", "kv-a-y": "kv-a-y"}),
    ],
)
def test_nodes_are_named_after_what_outlives_a_pod(kubectl, pods, nodes):
    kubectl.objects = pods
    found = current_pods(Release(), SERVER)
    assert {node: each["metadata"]["name"] for node, each in found.items()} == nodes


def test_pods_of_a_running_database_need_no_workload(kubectl):
    kubectl.objects = [pod("db-1", owner=("Cluster", "db")), pod("db-2", owner=())]
    assert list(current_pods(Release(), replace(SERVER, manifests=()))) == ["db-1", "db-2"]


@pytest.mark.parametrize(
    ("names", "impossible"), [(["a-h-x", "b-h-y"], {"lose_disk"}), (["a-h-x", "a-h-y"], {"lose_disk", "restart"})]
)
def test_pod_can_be_deleted_if_it_has_a_deployment_of_its_own(names, impossible):
    assert find_impossible(MagicMock(), [*map(pod_of_deployment, names)], "").keys() == impossible


def test_deleted_pod_of_a_deployment_is_back_once_the_old_one_is_gone(kubectl, monkeypatch, tmp_path):
    old, new = pod_of_deployment("kv-h-old"), pod_of_deployment("kv-h-new")
    both = [pod_of_deployment("kv-h-old", terminating=True), new]
    clients = pod("clients")
    clients["metadata"]["labels"] = {"job-name": "raftlab-clients"}
    kubectl.objects = [old, clients]
    monkeypatch.setattr(running_server, "start_process", MagicMock())
    monkeypatch.setattr(running_server, "POLL_S", 0)
    cluster = running_server.RunningCluster(SERVER, MagicMock(), Release(), tmp_path, "none")

    cluster.delete(["kv"], with_volumes=False)
    assert kubectl.calls[-1].line.endswith(" delete --wait=false pod/kv-h-old")
    listings = [both, both, [new]]
    kubectl.live_objects = lambda: listings.pop(0)

    assert cluster.wait_for(["kv"]) == ""
    assert listings == []
    cluster.clients.move.assert_called_once_with("kv", "ip-of-kv-h-new:80")
    assert cluster.nodes[0].command[-2:] == ("logs", "deployment/kv")
