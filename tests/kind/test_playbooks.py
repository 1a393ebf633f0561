"""site.yml and its steps in a cluster that already exists: repeated runs, and other people's objects."""

import json
import re

import pytest
import yaml

from tests.kind.release import LAST_BUILD

pytestmark = pytest.mark.nightly


def test_scenario_without_a_release_is_rejected(new_home):
    done = new_home.play("playbooks/scenario.yml")

    assert done.returncode == 2
    assert f"expected the release raft in namespace {new_home.namespace}" in done.text()
    assert "ansible-playbook playbooks/deploy.yml" in done.text()


def test_log_collection_without_a_release_is_rejected(new_home):
    done = new_home.play("playbooks/collect_logs.yml")

    assert done.returncode == 2
    assert f"expected pods of the release raft in namespace {new_home.namespace}" in done.text()
    assert not new_home.artifacts.exists()


def test_lab_keeps_a_namespace_it_did_not_create(new_home, tmp_path):
    def contents():
        kinds = "secret,pvc,pod,job,role,rolebinding,serviceaccount,service,configmap,statefulset"
        objects = set(new_home.kubectl("get", kinds, "--output=name").split())
        return objects, new_home.get("namespace", new_home.namespace)["metadata"]["labels"]

    new_home.create_namespace(**{"used-by": "raft-zmq-lab", "team": "blue"})
    new_home.kubectl("create", "secret", "generic", "theirs")
    objects, labels = contents()
    assert "secret/theirs" in objects

    settings = {"lab_nodes": 1, "lab_build_dir": str(tmp_path)}
    values = {"image": LAST_BUILD["image"] | {"pullSecrets": ["theirs"]}}
    assert new_home.play("playbooks/deploy.yml", lab_chart_values=values, **settings).returncode == 0
    assert contents()[0] >= objects | {"secret/raft-secret", "persistentvolumeclaim/data-raft-0", "pod/raft-0"}

    shared = {"lab_platform": "kubernetes", "lab_kube_context": new_home.context, "lab_registry": "registry.invalid"}
    assert new_home.play("playbooks/destroy.yml", **shared, **settings).returncode == 0
    assert contents() == (objects, labels)
    assert list(new_home.artifacts.glob(f"*-{new_home.namespace}.raft.backup"))


@pytest.mark.alone
def test_scenario_repeats_with_the_helm_diff_plugin(lab, tmp_path, monkeypatch):
    plugin = tmp_path / "diff" / "plugin.yaml"
    plugin.parent.mkdir()
    plugin.write_text(yaml.safe_dump({"name": "diff", "version": "3.9.12", "command": "true"}))
    monkeypatch.setenv("HELM_PLUGINS", str(tmp_path))
    client_uid = ("get", "pod", "client", "--ignore-not-found", "--output=jsonpath={.metadata.uid}")
    before = lab.kubectl(*client_uid)

    assert lab.play("playbooks/scenario.yml", scenario_timeout_s=90).returncode == 0

    assert lab.kubectl(*client_uid) not in ("", before)


@pytest.mark.alone
def test_logs_from_before_a_restart_are_gathered_too(lab, tmp_path):
    _, restarts = lab.pods()["raft-1"]
    lab.kubectl("exec", "raft-1", "--", "python", "-c", "import os; os.kill(1, 15)")
    restarted = f"--for=jsonpath={{.status.containerStatuses[0].restartCount}}={restarts + 1}"
    for condition in (restarted, "--for=condition=Ready"):
        lab.kubectl("wait", "pod/raft-1", "--timeout=180s", condition)

    assert lab.play("playbooks/collect_logs.yml", lab_artifacts_dir=str(tmp_path), lab_run_id="later").returncode == 0

    gathered = tmp_path / "latest"
    names = {path.name for path in gathered.iterdir()}
    assert names >= {"raft-0.log", "raft-1.log", "raft-2.log", "client.log", "history.jsonl", "cluster"}

    lines = (gathered / "raft-1.log").read_text().splitlines()
    events = [json.loads(line[line.index("{") :])["event"] for line in lines if line]
    starts_and_stops = [event for event in events if event in ("node_started", "node_stopped")]
    assert starts_and_stops[-3:] == ["node_started", "node_stopped", "node_started"]

    cluster = {path.name for path in (gathered / "cluster").iterdir()}
    assert cluster >= {"describe.txt", "events.txt", "nodes.txt", "values.yaml", "versions.yaml", "versions-helm.txt"}
    values = yaml.safe_load((gathered / "cluster" / "values.yaml").read_text().partition("\n")[2])
    assert values["replicas"] == 3


@pytest.mark.alone
@pytest.mark.timeout(900)
def test_converging_runs_apply_only_changes_and_keep_the_data(new_home):
    def changes(*options, **settings):
        done = new_home.play("site.yml", *options, lab_converge=True, **settings)
        assert done.returncode == 0
        return int(re.findall(r"changed=(\d+)", done.output)[-1])

    assert changes() > 0
    new_home.raftctl("put", "key", "kept")
    assert changes() == 0

    new_home.kubectl("delete", "service", "service-raft")
    assert changes("--tags=deploy") == 1
    assert new_home.get("service", "service-raft")

    saved = new_home.get("secret", "raft-secret")
    new_home.kubectl("delete", "secret", "raft-secret")
    assert "raft-secret" in new_home.play("playbooks/deploy.yml", "--check", lab_converge=True).text()
    new_home.create(saved | {"metadata": {field: saved["metadata"][field] for field in ("name", "annotations")}})

    values = {"raft": {"log_level": "warning"}}
    assert changes("--tags=deploy", "--check", lab_chart_values=values) == 1
    assert changes("--tags=deploy", lab_chart_values=values) == 1
    assert changes("--tags=deploy", lab_chart_values=values) == 0
    assert new_home.raftctl("get", "key") == "kept\n"

    # Without lab_converge, a deployment deletes the data, after a backup.
    assert "Saved a backup." in new_home.play("playbooks/deploy.yml").text()
    (backup,) = new_home.artifacts.glob(f"*-{new_home.namespace}.raft.backup")
    assert b"kept" in backup.read_bytes()
