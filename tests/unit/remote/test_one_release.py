"""The lab reads and touches only the named release, and verifies what kubectl has done."""

import json
import sys

import pytest

from raft_zmq.errors import SettingsError
from raftlab.evidence.collect import collect
from raftlab.evidence.node_logs import NodeLogs
from raftlab.experiments.our_nodes.pod_deletion import PodDeletion
from raftlab.experiments.plan.experiment_format import Step
from raftlab.experiments.plan.targets import Fault
from raftlab.remote.kubernetes.diagnosis import diagnose
from raftlab.remote.kubernetes.diagnosis.finding import Finding
from raftlab.remote.kubernetes.diagnosis.objects import Event
from raftlab.remote.kubernetes.diagnosis.reading import read_objects
from raftlab.remote.kubernetes.diagnosis.watching import DeploymentError
from raftlab.remote.kubernetes.pods import find_nodes
from raftlab.remote.kubernetes.release import Release
from tests.unit.remote.fake_cluster import FakeCluster

# Like the real one, it honors selectors. Files in its folder hold the objects, and switch on known quirks.
KUBECTL = r"""
import json, os, pathlib, sys
here = pathlib.Path(sys.argv[0]).parent
words = [word for word in sys.argv[1:] if not word.startswith("-")]
wanted = [word.partition("=")[2].split(",") for word in sys.argv if word.startswith("--selector=")]

def selected(kind):
    found = json.loads((here / "objects.json").read_text()).get(kind, [])
    labels = lambda each: {f"{name}={value}" for name, value in each["metadata"].get("labels", {}).items()}
    return [each for each in found if not wanted or set(wanted[0]) <= labels(each)]

match words:
    case ["get", "pods"] if (here / "deleted").exists():
        print('{"items": []}')
    case ["get", "configmap", _]:
        pass
    case ["get", kinds]:
        print(json.dumps({"items": [each for kind in kinds.split(",") for each in selected(kind)]}))
    case ["delete", *_] if (here / "ignores").exists() or ((here / "kuberc").exists() and os.getenv("KUBERC") != "off"):
        print("deletion is cancelled")
    case ["delete", *_]:
        (here / "deleted").touch()
    case ["logs", pod] if "--previous" not in sys.argv:
        print(f"log of {pod}", flush=True)
        if "--follow" in sys.argv and (here / "inotify").exists():
            print("failed to create fsnotify watcher: too many open files", end="")
        elif "--follow" in sys.argv:
            print("last vote")
"""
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
def namespace(tmp_path, monkeypatch):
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
    about = [{"involvedObject": each["metadata"], "metadata": {}} for each in pods]
    events = [each | {"type": "Warning", "reason": name, "message": EVENTS[name]} for each in about for name in EVENTS]
    (tmp_path / "objects.json").write_text(json.dumps({"pods": pods, "statefulsets": sets, "events": events}))

    values = json.dumps({"vault": {"password": "s3cret"}, "store": OWN_VALUES})
    helm = f"\nimport sys\nprint({values!r} if 'values' in sys.argv else 3)"
    for name, program in {"kubectl": KUBECTL, "helm": helm}.items():
        (tmp_path / name).write_text(f"#!{sys.executable} -S{program}")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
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
    unready = Finding(problem="Not ready.", target="pod/raft-0", warning=Event("Unhealthy", EVENTS["Unhealthy"]))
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
def test_message_about_a_container_is_shown_but_not_saved(namespace, state, saved):
    cluster = FakeCluster()
    cluster.set_state(state)
    cause = DeploymentError(cluster, diagnose(read_objects(cluster, "")))

    collect(Release("prod"), "demo", namespace / "run", namespace / "removed", cause=cause)

    assert "s3cret" in str(cause)
    for name in ("diagnosis.txt", "evidence.json"):
        text = (namespace / "run" / name).read_text()
        assert saved in text
        assert "s3cret" not in text


def delete(folder, quirk):
    """The problem that the injector reports, and the saved log."""
    (folder / quirk).touch()
    release = Release(name="demo")
    logs = NodeLogs(release, folder)
    fault = Fault(Step(at="0s", action="delete_pod"), ("raft-0",), frozenset(), True, True, 0)
    problem = PodDeletion(release, logs).begin(fault)
    return problem, "".join(path.read_text() for path in folder.glob("*.log"))


def test_deleted_pod_leaves_its_last_lines_despite_a_kuberc(namespace):
    assert delete(namespace, "kuberc") == ("", "log of raft-0\nlast vote\n")


def test_deletion_without_an_effect_is_reported(namespace):
    assert delete(namespace, "ignores")[0] == "kubectl did not delete raft-0: deletion is cancelled"


def test_log_is_saved_although_it_cannot_be_followed(namespace):
    assert delete(namespace, "inotify") == ("", "log of raft-0\n")
