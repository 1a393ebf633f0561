"""The pod of playbooks/check.yml, which is derived from the chart's StatefulSet."""

import pytest

from raft_zmq.errors import SettingsError
from raftlab.checker.formats.evidence_file import Period
from raftlab.evidence.probe_pod import Report, describe_pod, run_probe, with_missing_members
from raftlab.remote.kubernetes.diagnosis.watching import DeploymentError
from raftlab.remote.kubernetes.pods import pod_beside
from raftlab.remote.kubernetes.release import Release
from tests.kubectl import Exit

pytestmark = pytest.mark.playbooks


def probe_in_a_full_namespace(kubectl, manifests):
    status = {"replicas": 3, "updatedReplicas": 3, "readyReplicas": 3}
    kubectl.objects = [manifests["StatefulSet", "raft"] | {"status": status}, manifests["ConfigMap", "raft"]]
    for found in kubectl.objects:
        found["metadata"] = found["metadata"] | {"namespace": "raft"}
    kubectl.replies[" create "] = Exit("exceeded quota")
    run_probe(Release(), "raft")


def test_pod_is_admitted_like_the_test_pod_and_is_not_a_node(render):
    manifests = render(release="demo")
    pod = describe_pod(manifests["StatefulSet", "demo-raft"], [])
    test_pod = manifests["Pod", "demo-raft-test"]
    assert pod["metadata"]["labels"].items() <= test_pod["metadata"]["labels"].items()
    assert pod["metadata"]["labels"]["demo-raft-client"] == "true"
    assert pod["spec"]["securityContext"] == test_pod["spec"]["securityContext"]
    assert [volume["name"] for volume in pod["spec"]["volumes"]] == ["config", "history"]


def test_pod_uses_the_image_of_a_ready_node_after_a_failed_upgrade(render):
    ready = render()["StatefulSet", "raft"]["spec"]["template"]
    ready["status"] = {"conditions": [{"type": "Ready", "status": "True"}]}
    pod = describe_pod(render({"image": {"tag": "missing"}})["StatefulSet", "raft"], [ready])
    assert pod["spec"]["containers"][0]["image"] == ready["spec"]["containers"][0]["image"]


@pytest.mark.parametrize(
    ("settings", "fix"),
    [({"state_machine": "a.py:A"}, "--namespace=raft test raft"), ({"log_level": "error"}, "log_level=info")],
)
def test_release_that_cannot_be_checked_is_rejected(kubectl, render, settings, fix):
    with pytest.raises(SettingsError, match=fix):
        probe_in_a_full_namespace(kubectl, render({"raft": settings, "client": {"enabled": False}}))


def test_full_quota_is_a_finding(kubectl, render):
    with pytest.raises(DeploymentError, match="quota does not allow"):
        probe_in_a_full_namespace(kubectl, render())


def test_pod_that_has_not_joined_is_a_problem(render):
    report = Report(Period(begin="", members=("raft-0", "raft-1")))
    problems = with_missing_members(report, render()["StatefulSet", "raft"]).period.problems
    assert problems == ("raft-2 should run, but is not a member of the cluster.",)


def test_pod_of_the_fault_scenario_is_admitted_like_the_test_pod(render):
    manifests = render({"podLabels": {"team": "a"}, "podAnnotations": {"mesh": "off"}})

    metadata = pod_beside(manifests["StatefulSet", "raft"], [], "faults", {"name": "faults"})["metadata"]

    assert metadata["labels"].items() <= manifests["Pod", "raft-test"]["metadata"]["labels"].items()
    assert {"team", "raft-client", "app.kubernetes.io/component"} <= metadata["labels"].keys()
    assert metadata["annotations"]["mesh"] == "off"
