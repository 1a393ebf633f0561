"""The lab reads and touches only the named release, and verifies what kubectl has done."""

import json
import os

import pytest

from raft_zmq.errors import SettingsError
from raftlab.clusters.evidence.collect import collect
from raftlab.clusters.evidence.node_logs import NodeLogs
from raftlab.clusters.kubernetes.diagnosis import diagnose
from raftlab.clusters.kubernetes.diagnosis.finding import Finding
from raftlab.clusters.kubernetes.diagnosis.objects import KubernetesEvent
from raftlab.clusters.kubernetes.diagnosis.reading import read_objects
from raftlab.clusters.kubernetes.diagnosis.watching import DeploymentError
from raftlab.clusters.kubernetes.pods import find_nodes
from raftlab.clusters.kubernetes.release import Release
from raftlab.experiments.our_nodes.pod_deletion import PodDeletion
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import TargetedFault
from tests.raftlab.clusters.fake_cluster import FakeCluster

CONTAINER = {
    "command": ["sh", "-c", "set -e\n\nexec ship --token s3cret"],
    "livenessProbe": {"exec": {"command": ["ship", "s3cret"]}, "httpGet": {"path": "/?token=s3cret"}},
    "env": [
        {"name": "RAFT_CONFIG", "value": "/etc/raft/raft.yaml"},
        {"name": "CA_BUNDLE", "value": "two\nlines\n"},
        {"name": "RAFT_LICENSE", "value": "s3cret"},
    ],
    "volumeMounts": [{"name": "data", "mountPath": "/var/lib/raft"}],
    "fieldOfAFutureVersion": "s3cret",
}
EVENTS = {"Started": "Started", "Unhealthy": 'Liveness probe failed: "ship s3cret" timed out', "Novel": "s3cret"}
OWN_VALUES = {"replicas": 3, "raft": {}, "auth": {}, "storage": {}, "extraEnv": [{"value": "s3cret"}]}
OWN_VALUES |= {"client": {"args": ["s3cret"]}, "livenessProbe": {"httpGet": {"httpHeaders": ["s3cret"]}}}


def pod(name, release, product):
    labels = {"instance": release, "name": product, "component": "server"}
    metadata = {"name": name, "uid": name, "labels": {f"app.kubernetes.io/{key}": labels[key] for key in labels}}
    metadata |= {"namespace": "raft", "annotations": {"token": "s3cret"}}
    return {"kind": "Pod", "metadata": metadata, "spec": {"containers": [{"name": product, **CONTAINER}]}}


@pytest.fixture
def namespace(kubectl, tmp_path, monkeypatch):
    """Has the release `demo`, whose parent chart also runs a vault, and the release `neighbor`."""
    pods = [pod("vault-0", "demo", "vault"), pod("neighbor-0", "neighbor", "raft"), pod("raft-0", "demo", "raft")]
    sets = [
        {
            "kind": "StatefulSet",
            "metadata": each["metadata"] | {"name": each["metadata"]["name"][:-2]},
            "spec": {"template": each},
        }
        for each in pods
    ]
    for ours in sets[1:]:
        ours["metadata"]["annotations"] = {"token": "s3cret", "raft-zmq/replicas": "1"}
    about = [{"kind": "Event", "involvedObject": each["metadata"], "metadata": {}} for each in pods]
    events = [each | {"type": "Warning", "reason": name, "message": EVENTS[name]} for each in about for name in EVENTS]
    kubectl.objects = pods + sets + events

    kubectl.replies[" logs "] = lambda call: "" if "previous" in call.options else f"log of {call.words[1]}\n"
    kubectl.replies[" exec "] = ""
    kubectl.replies["^helm "] = "3"
    kubectl.replies["^helm .* values "] = json.dumps({"vault": {"password": "s3cret"}, "store": OWN_VALUES})
    monkeypatch.delenv("KUBERC", raising=False)
    return tmp_path


def test_nodes_are_found_by_release_and_never_guessed(namespace):
    assert find_nodes(Release(name="demo"))["metadata"]["name"] == "raft"
    with pytest.raises(SettingsError, match=r"found neighbor, demo\. Choose one with --release"):
        find_nodes(Release())


def test_absent_release_gets_the_options_for_those_that_exist(namespace):
    with pytest.raises(SettingsError, match="-e lab_namespace=raft -e lab_release=demo") as raised:
        collect(Release("prod"), "typo", namespace / "run", namespace / "removed")

    assert "deploy.yml" not in str(raised.value)


def test_run_folder_has_no_secret_and_no_other_workload(namespace):
    unready = Finding(
        problem="Not ready.", target="pod/raft-0", warning=KubernetesEvent("Unhealthy", EVENTS["Unhealthy"])
    )
    cause = DeploymentError(Release("prod"), [unready])
    collect(Release("prod"), "demo", namespace / "run", namespace / "removed", cause=cause)

    files = {path.name: path.read_text() for path in (namespace / "run").rglob("*") if path.is_file()}
    for word in ("s3cret", "vault", "neighbor"):
        assert [name for name, text in files.items() if word in name + text] == []
    assert "value: /etc/raft/raft.yaml" in files["describe.txt"]
    assert "mountPath: /var/lib/raft" in files["describe.txt"]
    assert "raft-0: Liveness probe failed … timed out" in files["events.txt"]
    assert "raft-0: Started" in files["events.txt"]
    assert "replicas: 3" in files["values.yaml"]


NO_PROGRAM = 'exec: "ship --token s3cret": executable file not found in $PATH'


@pytest.mark.parametrize(
    ("state", "saved"),
    [
        ({"terminated": {"exitCode": 128, "reason": "StartError", "message": NO_PROGRAM}}, "executable file not found"),
        ({"terminated": {"exitCode": 3, "reason": "Error", "message": "token s3cret is wrong"}}, "exit code 3"),
        ({"waiting": {"reason": "PostStartHookError", "message": "[ship s3cret] failed"}}, "PostStartHookError"),
    ],
    ids=["command", "termination message", "hook"],
)
def test_message_about_a_container_is_shown_but_not_saved(namespace, kubectl, state, saved):
    cluster = FakeCluster(kubectl)
    cluster.set_state(state)
    cause = DeploymentError(cluster.release, diagnose(read_objects(cluster.release, "")))
    kubectl.live_objects = list

    collect(Release("prod"), "demo", namespace / "run", namespace / "removed", cause=cause)

    assert "s3cret" in str(cause)
    for name in ("diagnosis.txt", "evidence.json"):
        text = (namespace / "run" / name).read_text()
        assert saved in text
        assert "s3cret" not in text


def delete(folder):
    """The problem that the injector reports, and the saved log."""
    release = Release(name="demo")
    logs = NodeLogs(release, folder)
    fault = TargetedFault(Step(at="0s", action="delete_pod"), ("raft-0",), frozenset(), True, True, 0)
    problem = PodDeletion(release, logs).begin(fault)
    return problem, "".join(path.read_text() for path in folder.glob("*.log"))


def test_deleted_pod_leaves_its_last_lines_despite_a_kuberc(namespace, kubectl):
    kubectl.replies[" delete "] = lambda _: None if os.getenv("KUBERC") == "off" else "deletion is cancelled"
    kubectl.replies["--follow"] = "log of raft-0\nlast vote\n"

    assert delete(namespace) == ("", "log of raft-0\nlast vote\n")


def test_deletion_without_an_effect_is_reported(namespace, kubectl):
    kubectl.replies[" delete "] = "deletion is cancelled"

    assert delete(namespace)[0] == "kubectl did not delete raft-0: deletion is cancelled"


def test_log_is_saved_although_it_cannot_be_followed(namespace, kubectl):
    kubectl.replies["--follow"] = "log of raft-0\nfailed to create fsnotify watcher: too many open files"

    assert delete(namespace) == ("", "log of raft-0\n")
