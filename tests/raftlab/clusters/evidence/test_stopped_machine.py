"""The check of a release while the machine of raft-0 is stopped. Kubernetes still says that its container runs."""

from types import SimpleNamespace

import pytest

from raftlab.clusters.evidence import probe_pod
from raftlab.clusters.evidence.pod_survey import ask_nodes
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.pods import find_nodes
from raftlab.clusters.kubernetes.release import Release
from raftlab.verdict.parsers.evidence_file import Period
from tests.raftlab.clusters.fake_release import FakeRelease, text_of
from tests.raftlab.verdict.verify_samples import MEMBERS

KUBECTL = "kubectl --context=prod --namespace=shop"
NO_ROUTE = "Error from server: error dialing backend: dial tcp 172.18.0.3:10250: connect: no route to host"
PERIOD = Period(begin="2026-05-04T12:00:02.000000Z", members=MEMBERS)


@pytest.fixture
def release(tmp_path, kubectl):
    release = FakeRelease(tmp_path, kubectl)
    for node in MEMBERS:
        release.statuses[node] = {"leader_id": "raft-1"}
        release.pods[node]["spec"]["nodeName"] = f"machine-of-{node}"
        set_ready(release, node, status="True")

    release.statuses["raft-0"] = NO_ROUTE
    del release.logs["raft-0", "raft"]
    return release


def set_ready(release, node, **condition):
    """Change only the condition Ready, as Kubernetes does about a minute after the machine has stopped."""
    conditions = [{"type": "Ready", **condition}, {"type": "ContainersReady", "status": "True"}]
    release.pods[node]["status"]["conditions"] = conditions


def advice(verdict):
    return [remedy.command.removeprefix(f"{KUBECTL} ") for remedy in verdict.remedies if KUBECTL in remedy.command]


def wait_without_sleeping(monkeypatch):
    clock = SimpleNamespace(monotonic=lambda: 0, sleep=lambda _: pytest.fail("waited for a stopped machine"))
    monkeypatch.setattr("raftlab.clusters.kubernetes.diagnosis.watching.time", clock)

    cluster = Release("prod", "shop")
    probe_pod._wait_for_rollout(cluster, find_nodes(cluster), print)


def test_advice_uses_a_node_that_responds_before_kubernetes_notices(release):
    verdict = release.verdict(PERIOD)

    assert verdict.result == "inconclusive"
    assert advice(verdict) == ["exec raft-1 -- raftctl status"]


@pytest.mark.parametrize("metadata", [{}, {"deletionTimestamp": "2026-05-04T12:00:00Z"}], ids=["unready", "evicted"])
def test_advice_names_the_machine(release, metadata):
    set_ready(release, "raft-0", status="False")
    release.pods["raft-0"]["metadata"] |= metadata

    verdict = release.verdict()

    assert advice(verdict) == ["describe node/machine-of-raft-0"]
    assert verdict.ending.summary.endswith("raft-0 is in an unknown state.")  # it may only be partitioned


def test_readiness_gate_is_not_blamed_on_the_machine(release):
    set_ready(release, "raft-0", status="False", reason="ReadinessGatesNotReady")

    assert advice(release.verdict()) == ["get pods,nodes --output=wide"]


def test_shutdown_in_the_journal_shows_that_the_node_is_down(release):
    set_ready(release, "raft-0", status="False")
    release.journals["raft-0"] = text_of(release.sample.logs["raft-0"], stamps=False)

    verdict = release.verdict()

    assert verdict.ok
    assert verdict.ending.summary.endswith("raft-0 is not running.")


def test_check_does_not_wait_for_the_machine(release, monkeypatch):
    set_ready(release, "raft-0", status="False")

    wait_without_sleeping(monkeypatch)


def test_check_stops_if_all_machines_are_stopped(release, monkeypatch):
    for node in MEMBERS:
        set_ready(release, node, status="False")

    with pytest.raises(DeploymentError, match="describe node/machine-of-raft-0"):
        wait_without_sleeping(monkeypatch)


@pytest.mark.parametrize("error", [NO_ROUTE, "no response within 10 s"])
def test_client_prefers_the_machines_of_the_nodes_that_respond(release, monkeypatch, error):
    release.statuses["raft-0"] = error
    started = []
    monkeypatch.setattr(probe_pod, "_wait_for_rollout", lambda *_: None)
    monkeypatch.setattr(probe_pod, "_check_environment", lambda *_: None)
    monkeypatch.setattr(probe_pod, "client_image", lambda *_: "")
    monkeypatch.setattr(probe_pod, "describe_pod", lambda *_: {"spec": {}})
    monkeypatch.setattr(probe_pod, "_run_pod", lambda _, pod: started.append(pod) or "")

    probe_pod.run_probe(Release("prod", "shop"), "demo")

    terms = started[0]["spec"]["affinity"]["nodeAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"]
    assert [term["preference"]["matchFields"] for term in terms] == [
        [{"key": "metadata.name", "operator": "In", "values": [f"machine-of-{node}"]}] for node in ("raft-1", "raft-2")
    ]


def test_node_that_responds_runs_although_its_machine_is_not_ready(release):
    set_ready(release, "raft-2", status="False")

    (node,) = ask_nodes(Release("prod", "shop"), [release.pods["raft-2"]])

    assert node.state == "running"


def test_advice_prefers_a_node_that_responds_to_one_whose_log_is_readable(release):
    release.logs["raft-0", "raft"] = ""

    assert advice(release.verdict(PERIOD)) == ["exec raft-1 -- raftctl status"]
