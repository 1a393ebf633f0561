"""The values that most charts offer."""

import json

import pytest

from tests.chart.conftest import pod_spec, pod_template, template
from tests.support.sampling import slow

ALL_OBJECTS = {"backup": {"schedule": "0 3 * * *"}, "monitoring": {"enabled": True}}


@pytest.mark.parametrize(
    ("account", "used", "created"),
    [
        ({}, "raft", ["raft"]),
        ({"name": "ours"}, "ours", ["ours"]),
        slow({"create": False, "name": "ours"}, "ours", []),
        slow({"create": False}, "default", []),
    ],
)
def test_all_pods_use_the_service_account(render, account, used, created):
    manifests = render({**ALL_OBJECTS, "serviceAccount": account})
    own_accounts = ("raft-pull-images", "raft-record", "raft-init", "raft-keygen")
    manifests = {key: manifest for key, manifest in manifests.items() if not key[1].startswith(own_accounts)}

    pods = filter(None, map(pod_spec, manifests.values()))
    assert {pod["serviceAccountName"] for pod in pods} == {used}
    assert [name for kind, name in manifests if kind == "ServiceAccount"] == created


def test_service_account_has_annotations(render):
    manifests = render({"serviceAccount": {"annotations": {"role": "backup"}}})
    assert manifests["ServiceAccount", "raft"]["metadata"]["annotations"] == {"role": "backup"}


def test_common_labels_reach_every_object_and_pod(render):
    manifests = render({**ALL_OBJECTS, "commonLabels": {"team": "7", "app.kubernetes.io/name": "other"}}).values()

    for labeled in [*manifests, *filter(None, map(pod_template, manifests))]:
        assert labeled["metadata"]["labels"]["team"] == "7"
        assert labeled["metadata"]["labels"]["app.kubernetes.io/name"] == "raft", "selectors depend on it"


def test_common_labels_change_no_immutable_field(render):
    before = render()["StatefulSet", "raft"]["spec"]
    after = render({"commonLabels": {"team": "7"}})["StatefulSet", "raft"]["spec"]
    assert [field for field in after if after[field] != before[field]] == ["template"]


def test_specific_labels_override_common_labels(render):
    monitoring = {"enabled": True, "labels": {"team": "metrics"}}
    manifests = render({"commonLabels": {"team": "all"}, "podLabels": {"team": "pods"}, "monitoring": monitoring})

    assert manifests["Pod", "raft-test"]["metadata"]["labels"]["team"] == "pods"
    assert manifests["ServiceMonitor", "raft"]["metadata"]["labels"]["team"] == "metrics"


def test_spread_constraints_select_the_nodes_by_default(render):
    rack = {"maxSkew": 1, "topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule"}
    room = {**rack, "topologyKey": "room", "labelSelector": {"matchLabels": {"team": "storage"}}}

    nodes = render({"topologySpreadConstraints": [rack, room]})["StatefulSet", "raft"]

    assert pod_spec(nodes)["topologySpreadConstraints"] == [{**rack, "labelSelector": nodes["spec"]["selector"]}, room]


@pytest.mark.parametrize("unavailable", [0, 2])
def test_disruption_budget_can_be_changed(render, unavailable):
    manifests = render({"replicas": 5, "podDisruptionBudget": {"maxUnavailable": unavailable}})
    assert manifests["PodDisruptionBudget", "raft"]["spec"]["maxUnavailable"] == unavailable


def test_disruption_budget_can_be_disabled(render):
    assert ("PodDisruptionBudget", "raft") not in render({"podDisruptionBudget": {"enabled": False}})


def test_node_port_can_be_fixed(render):
    service = render({"service": {"type": "NodePort", "nodePort": 30600}})["Service", "service-raft"]
    assert service["spec"]["ports"][0]["nodePort"] == 30600


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ({"service": {"nodePort": 30600}}, "service.nodePort: expected service.type NodePort or LoadBalancer"),
        ({"replicas": 4, "podDisruptionBudget": {"maxUnavailable": 2}}, "maxUnavailable: expected at most 1"),
    ],
)
def test_conflicts_are_rejected(helm, values, error):
    assert error in template(helm, values=json.dumps(values)).stderr


def test_policies_can_open_the_port_of_a_service_mesh(render):
    tunnel = {"ports": [{"port": 15008}]}

    manifests = render({"networkPolicy": {"extraIngress": [tunnel], "extraEgress": [tunnel]}})

    assert tunnel in manifests["NetworkPolicy", "raft"]["spec"]["ingress"]
    assert tunnel in manifests["NetworkPolicy", "raft"]["spec"]["egress"]
    assert tunnel in manifests["NetworkPolicy", "raft-clients"]["spec"]["egress"]
