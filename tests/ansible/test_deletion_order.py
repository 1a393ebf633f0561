"""Nothing is deleted until everything is checked. Stand-ins for Docker, kind and kubectl record what is done."""

import json

import pytest

from tests import ROOT
from tests.ansible.conftest import fake_docker
from tests.ansible.deciding import FITTING
from tests.chart.conftest import helm  # noqa: F401  (a fixture)
from tests.support.sampling import sweep

# A machine with a stopped lab on kind. The test's own cases come first.
MACHINE = """#!/bin/sh
echo "${{0##*/}} $*" >>"${{0%/*}}/calls"
case "${{0##*/}} $*" in
  {cases}
  "docker version"*) echo amd64 ;;
  "docker ps"*"--filter=label"*) echo raft-lab-control-plane exited ;;
  "docker ps"*) echo "raft-lab-registry||5001|{root}" ;;
  "docker container inspect"*) echo "true {root}" ;;
  "docker cp"*:/kind/kubeadm.conf*) echo managed-by=raft-zmq-lab ;;
  "docker cp"*) echo Could not find the file >&2; exit 1 ;;
  "docker manifest"*) echo same ;;
  "kind version") echo "{kind}" ;;
  "kubectl version"*) echo "{kubectl}" ;;
esac
"""
DELETIONS = ("kind delete", " uninstall ", " delete ", "docker image rm")


@pytest.fixture
def refusal(play, tmp_path, helm):  # noqa: F811
    """Run a playbook that must fail without deleting anything. Returns its output and the calls of the stand-ins."""

    def refusal(*arguments, cases="", **settings):
        for name in ("docker", "kind", "kubectl"):
            (tmp_path / name).write_text(MACHINE.format(cases=cases, root=ROOT, **FITTING))
            (tmp_path / name).chmod(0o755)
        (tmp_path / "helm").symlink_to(helm)

        folders = {"lab_tools_dir": str(tmp_path), "lab_build_dir": f"{tmp_path}/build"}
        done = play(
            *arguments, lab_artifacts_dir=f"{tmp_path}/artifacts", **{"lab_platform": "kind", **folders, **settings}
        )
        calls = (tmp_path / "calls").read_text()

        assert done.returncode == 2, done.output
        assert [deletion for deletion in DELETIONS if deletion in calls] == []
        return " ".join(done.output.split()), calls

    return refusal


def test_chart_must_accept_the_values(refusal):
    said, _ = refusal("site.yml", "--check", lab_chart_values='{"replicaCount":5}')

    assert "The release raft cannot be installed with these settings" in said
    assert "replicaCount" in said


@pytest.mark.nightly
def test_images_must_exist_if_no_step_builds_them(refusal):
    said, _ = refusal("site.yml", "--tags=cluster,deploy", cases='"docker image inspect"*) exit 1 ;;')

    assert "Build them with `ansible-playbook playbooks/build.yml`" in said


@pytest.mark.nightly
def test_safety_tests_must_pass_if_no_verdict_follows(refusal, tmp_path):
    (tmp_path / "sitecustomize.py").write_text("import os, sys\nif 'safety' in sys.orig_argv: os._exit(1)\n")

    said, _ = refusal("site.yml", "--skip-tags=validate", environment={"PYTHONPATH": str(tmp_path)})

    assert "The safety tests did not pass." in said


@pytest.mark.parametrize("tags", sweep(["cluster,build", "all"], "all"))
def test_images_must_build(refusal, tags):
    cases = '"docker version"*) echo s390x ;; "docker image inspect"*) exit 1 ;;'

    said, _ = refusal("site.yml", f"--tags={tags}", cases=cases)

    assert "s390x" in said


@pytest.mark.nightly
def test_images_of_a_server_must_build(refusal, tmp_path):
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / "Dockerfile").touch()
    (tmp_path / "mine" / "server.yaml").write_text("node: kv {peers}\nclient: cat\n")
    cases = '"docker build"*) echo unknown instruction >&2; exit 1 ;;'

    said, _ = refusal("site.yml", "--tags=cluster,build", cases=cases, lab_server=f"{tmp_path}/mine/server.yaml")

    assert "unknown instruction" in said


@pytest.mark.parametrize("playbook", ["cluster", "destroy"])
def test_volumes_of_a_stopped_cluster_must_be_copied(refusal, playbook):
    cases = '"docker cp"*local-path*) echo input/output error >&2; exit 1 ;;'

    said, calls = refusal(f"playbooks/{playbook}.yml", cases=cases)

    assert "Cannot copy the volumes of raft-lab-control-plane: input/output error Nothing was deleted." in said
    assert "docker start" not in calls


@pytest.mark.smoke
def test_saving_only_a_part_ends_the_run(refusal, tmp_path):
    (tmp_path / "build" / "local").mkdir(parents=True)
    (tmp_path / "build" / "local" / "data").touch()
    cases = '"docker cp"*local-path*) echo input/output error >&2; exit 1 ;;'

    said, _ = refusal("playbooks/destroy.yml", "--skip-tags=cluster", cases=cases)

    assert "Saved a copy of the nodes" in said
    assert "=cluster,backup`" in said, "with `make`, a second list would replace the first"
    assert (tmp_path / "build" / "local" / "data").exists()


@pytest.mark.nightly
def test_kept_cluster_must_start(refusal):
    cases = '"docker start"*) echo port is in use >&2; exit 1 ;;'

    said, _ = refusal("playbooks/cluster.yml", cases=cases, lab_converge="true")

    assert "does not start: port is in use. A run without lab_converge saves its volumes" in said


@pytest.mark.nightly
def test_users_kind_variables_select_no_other_cluster(refusal):
    theirs = {"KIND_EXPERIMENTAL_PROVIDER": "podman", "KIND_EXPERIMENTAL_DOCKER_NETWORK": "work"}
    cases = """"docker ps"*"--filter=label"*) ;;
      "kind create"*) echo "got <$KIND_EXPERIMENTAL_PROVIDER$KIND_EXPERIMENTAL_DOCKER_NETWORK>"; exit 1 ;;"""

    said, calls = refusal("playbooks/cluster.yml", cases=cases, environment=theirs)

    assert "got <>" in said
    assert "kind create cluster --name=raft-lab" in calls


@pytest.mark.nightly
def test_cluster_is_created_after_a_removal_in_the_same_run(refusal):
    cases = '"docker ps"*"--filter=label"*) ;; "kind create"*) exit 1 ;;'

    _, calls = refusal("playbooks/destroy.yml", "playbooks/cluster.yml", cases=cases)

    assert "kind create cluster" in calls


def test_cluster_must_be_the_labs(refusal):
    said, _ = refusal("playbooks/destroy.yml", cases='"docker cp"*) echo tier=web ;; "docker image ls"*) echo a:b ;;')

    assert "it already exists but does not belong to the lab, so it was left unchanged." in said


NAMESPACES = {  # the metadata of a namespace that the lab must not use, and what the refusal says
    "not-the-labs": ({"labels": {"team": "blue"}}, "it already exists but does not belong to the lab"),
    "another-checkouts": (
        {"labels": {"managed-by": "raft-zmq-lab"}, "annotations": {"raft-zmq/checkout": "other@laptop:/raft"}},
        "holds the lab of other@laptop:/raft. Choose another namespace with",
    ),
}
PLATFORMS = {
    "kind": {"lab_platform": "kind"},
    "kubernetes": {"lab_platform": "kubernetes", "lab_kube_context": "shared", "lab_registry": "registry.invalid"},
}


@pytest.mark.parametrize(
    ("playbook", "platform", "namespace"),
    [
        pytest.param("destroy", "kubernetes", "not-the-labs", marks=pytest.mark.smoke),
        ("destroy", "kubernetes", "another-checkouts"),
        ("deploy", "kubernetes", "not-the-labs"),
        ("scenario", "kubernetes", "another-checkouts"),
        ("scenario", "kind", "not-the-labs"),
    ],
)
def test_namespace_must_be_this_checkouts(refusal, playbook, platform, namespace):
    """All three playbooks use the same check, so one of them needs both of its cases."""
    metadata, problem = NAMESPACES[namespace]
    cases = f"""*"get namespace {namespace} "*) echo '{json.dumps({"metadata": metadata})}' ;;"""
    cluster = PLATFORMS[platform] | {"lab_namespace": namespace}

    said, _ = refusal(f"playbooks/{playbook}.yml", cases=cases, **cluster)

    assert problem in said


@pytest.mark.parametrize(("containers", "is_removed"), [("", True), ("echo 0123abcd", False)])
def test_network_of_kind_goes_only_if_no_container_uses_it(play, tmp_path, containers, is_removed):
    cases = f'*network=kind*) {containers} ;; "network rm"*) touch "$0.removed" ;;'
    docker = fake_docker(tmp_path, f'case "$*" in {cases} esac')

    done = play("playbooks/destroy.yml", environment=docker, lab_platform="kind", lab_build_dir=str(tmp_path))

    assert done.returncode == 0, done.output
    assert (tmp_path / "docker.removed").exists() == is_removed


def test_only_the_release_is_deleted_in_a_namespace_of_the_user(play, tmp_path):
    namespace = json.dumps({"metadata": {"labels": {"used-by": "raft-zmq-lab"}}})
    for name in ("docker", "helm", "kubectl"):
        (tmp_path / name).write_text(
            MACHINE.format(cases=f"*'get namespace'*) echo '{namespace}' ;;", root=ROOT, **FITTING)
        )
        (tmp_path / name).chmod(0o755)
    folders = dict.fromkeys(("lab_tools_dir", "lab_build_dir"), str(tmp_path))

    done = play("playbooks/destroy.yml", "--skip-tags=backup", lab_release="mine", **PLATFORMS["kubernetes"], **folders)

    assert done.returncode == 0, done.output
    calls = (tmp_path / "calls").read_text().splitlines()
    (deletion,) = [call.split() for call in calls if " delete " in call]
    assert {"--context=shared", "--namespace=raft", "--selector=app.kubernetes.io/instance=mine"} <= set(deletion)
