"""The pod of playbooks/check.yml, which is derived from the chart's StatefulSet."""

import json

import pytest

from raft_zmq.errors import SettingsError
from raftlab.clusters.evidence import probe_pod
from raftlab.clusters.evidence.probe_pod import ProbeReport, describe_pod, run_probe, with_missing_members
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.pods import client_image, pod_beside
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.evidence_file import Period
from tests.support.kubectl import Exit


def probe_in_a_full_namespace(kubectl, manifests):
    status = {"replicas": 3, "updatedReplicas": 3, "readyReplicas": 3}
    kubectl.objects = [manifests["StatefulSet", "raft"] | {"status": status}, manifests["ConfigMap", "raft"]]
    for found in kubectl.objects:
        found["metadata"] = found["metadata"] | {"namespace": "raft"}
    kubectl.replies[" create "] = Exit("exceeded quota")
    return run_probe(Release(), "raft")


def test_pod_is_admitted_like_the_test_pod_and_is_not_a_node(render):
    manifests = render(release="demo")
    pod = describe_pod(manifests["StatefulSet", "demo-raft"], "image")
    test_pod = manifests["Pod", "demo-raft-test"]
    assert pod["metadata"]["labels"].items() <= test_pod["metadata"]["labels"].items()
    assert pod["metadata"]["labels"]["demo-raft-client"] == "true"
    assert pod["spec"]["securityContext"] == test_pod["spec"]["securityContext"]
    assert [volume["name"] for volume in pod["spec"]["volumes"]] == ["config", "history"]


def nodes_with_tag(render, tag, *, names_client_image=True):
    nodes = render({"image": {"registry": "", "tag": tag}})["StatefulSet", "raft"]
    return nodes if names_client_image else nodes | {"metadata": {"name": "raft"}}  # as in chart 0.13.0


def test_new_client_image_restarts_no_node(render):
    assert nodes_with_tag(render, "1+2")["spec"] == nodes_with_tag(render, "1+3")["spec"]


@pytest.mark.parametrize(("names_client_image", "image"), [(True, "raft-zmq-client:2"), (False, "raft-zmq-server:1")])
def test_pod_uses_the_image_with_the_lab_even_after_a_failed_upgrade(render, kubectl, names_client_image, image):
    old = nodes_with_tag(render, "1+2", names_client_image=names_client_image)
    kubectl.replies[" controllerrevision raft-1 "] = json.dumps({"metadata": old["metadata"]})
    ready = old["spec"]["template"] | {
        "metadata": {"labels": {"controller-revision-hash": "raft-1"}},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    }

    assert client_image(Release(), old, []) == image
    assert client_image(Release(), nodes_with_tag(render, "missing"), [ready]) == image


@pytest.mark.parametrize(
    ("settings", "fix"),
    [({"state_machine": "a.py:A"}, "--namespace=raft test raft"), ({"log_level": "error"}, "log_level=info")],
)
def test_release_that_cannot_be_checked_is_rejected(kubectl, render, settings, fix):
    with pytest.raises(SettingsError, match=fix):
        probe_in_a_full_namespace(kubectl, render({"raft": settings, "client": {"enabled": False}}))


def test_state_machine_from_the_nodes_image_gets_no_operations(render, kubectl, monkeypatch):
    monkeypatch.setattr(probe_pod, "_responding", lambda *_: [{"metadata": {"name": "raft-0"}}])
    kubectl.replies["printenv RAFT_STATE_MACHINE"] = "a.py:A\n"

    (problem,) = probe_in_a_full_namespace(kubectl, render()).period.problems

    assert "custom state machine" in problem


def test_full_quota_is_a_finding(kubectl, render):
    with pytest.raises(DeploymentError, match="quota does not allow"):
        probe_in_a_full_namespace(kubectl, render())


def test_pod_that_has_not_joined_is_a_problem(render):
    report = ProbeReport(Period(begin="", members=("raft-0", "raft-1")))
    problems = with_missing_members(report, render()["StatefulSet", "raft"]).period.problems
    assert problems == ("raft-2 should run, but is not a member of the cluster.",)


def test_pod_of_the_fault_scenario_is_admitted_like_the_test_pod(render):
    manifests = render({"podLabels": {"team": "a"}, "podAnnotations": {"mesh": "off"}})

    metadata = pod_beside(manifests["StatefulSet", "raft"], "image", "faults", {"name": "faults"})["metadata"]

    assert metadata["labels"].items() <= manifests["Pod", "raft-test"]["metadata"]["labels"].items()
    assert {"team", "raft-client", "app.kubernetes.io/component"} <= metadata["labels"].keys()
    assert metadata["annotations"]["mesh"] == "off"
