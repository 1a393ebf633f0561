"""One run of `site.yml` with local processes, checked with testinfra. Its folders are not those of the user's lab."""

import json
import sys
from pathlib import Path

import pytest
import testinfra

from tests import ROOT
from tests.support.sampling import nightly

NODES = ("raft-0", "raft-1", "raft-2")
RAFTCTL = str(Path(sys.executable).with_name("raftctl"))
LAB_OUTPUT = {"ANSIBLE_STDOUT_CALLBACK": "lab", "ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg"}


@pytest.fixture
def host():
    return testinfra.get_host("local://")


@pytest.fixture
def run_playbook(play, tmp_path):
    def run_playbook(name):
        folders = {"lab_build_dir": f"{tmp_path}/build", "lab_artifacts_dir": f"{tmp_path}/artifacts"}
        done = play(f"{ROOT}/{name}", checkout=tmp_path, environment=LAB_OUTPUT, lab_platform="local", **folders)
        assert done.returncode == 0, done.output
        return done.output

    return run_playbook


def check_artifacts(host, folder):
    assert host.file(folder).is_symlink
    for name in ("client.log", "history.jsonl", "report.html"):
        assert host.file(f"{folder}/{name}").size > 0, name
    for node in NODES:
        assert host.file(f"{folder}/{node}.log").contains(f'"event":"node_started","node":"{node}"')

    verdict = json.loads(host.file(f"{folder}/verdict.json").content_string)
    passed = {check["name"] for check in verdict["checks"] if check["status"] == "pass"}
    assert verdict["ok"]
    assert verdict["ending"]["state"] == "working", "the nodes are asked before they are stopped"
    assert passed >= {"Election Safety", "State Machine Safety", "Linearizability", "No acknowledged write lost"}


def check_safety_tests(host, folder):
    tests = json.loads(host.file(f"{folder}/safety-tests.json").content_string)

    assert tests["passed"]
    assert len(tests["not_tested"]) == 1, "every scenario ran to its end, and one line names the command for more"


def check_request(host, folder):
    request = json.loads(host.file(f"{folder}/request.json").content_string)

    assert (request["raft"], request["nodes"]) == ("built-in", len(NODES))


def check_stopped_cluster(host, folder):
    for node in NODES:
        assert any(name.startswith("wal-") for name in host.file(f"{folder}/{node}").listdir()), node
    assert host.file(f"{folder}/keys/cluster.secret").mode == 0o600

    status = host.run("%s --config %s --timeout-s 1 status", RAFTCTL, f"{folder}/client.yaml")
    assert status.rc == 3, "no node responds"


@pytest.mark.smoke
def test_lab_passes_and_is_removed(host, run_playbook, tmp_path):
    cluster, artifacts = f"{tmp_path}/build/local", f"{tmp_path}/artifacts/latest"
    try:
        shown = run_playbook("site.yml")
        assert "VERDICT: passed" in shown
        assert "raftctl local up" in shown
        assert len(shown.splitlines()) <= 40
        check_artifacts(host, artifacts)
        check_safety_tests(host, artifacts)
        check_request(host, artifacts)
        check_stopped_cluster(host, cluster)
    finally:
        run_playbook("playbooks/destroy.yml")

    assert not host.file(cluster).exists
    assert host.file(f"{artifacts}/verdict.json").is_file


@pytest.mark.parametrize(
    ("command", "stays"),
    [
        ("site.yml", False),
        nightly("playbooks/deploy.yml", False),
        nightly("site.yml --check", True),
        nightly("site.yml -t preflight", True),
        nightly("site.yml -t collect_logs", True),
        nightly("site.yml -t preflight,simulate", True),
        nightly("site.yml -t simulate,collect_logs", False),
    ],
)
def test_failed_run_does_not_show_the_previous_result(play, tmp_path, command, stays):
    (tmp_path / "earlier").mkdir()
    (tmp_path / "latest").symlink_to("earlier")

    done = play(*command.split(), lab_platform="local", lab_nodes="three", lab_artifacts_dir=str(tmp_path))

    assert done.returncode == 2
    assert (tmp_path / "latest").exists() == stays
    assert (tmp_path / "earlier").exists()


@pytest.mark.nightly
def test_failed_collection_keeps_the_previous_result(play, tmp_path):
    (tmp_path / "earlier").mkdir()
    (tmp_path / "latest").symlink_to("earlier")
    folders = {"lab_artifacts_dir": str(tmp_path), "lab_build_dir": str(tmp_path)}

    done = play("playbooks/collect_logs.yml", lab_platform="local", **folders)

    assert "expected the logs of local nodes" in done.error()
    assert (tmp_path / "latest").exists()
