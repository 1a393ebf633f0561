"""The first installation of docs/operate/kubernetes.md works from the bare sources, on the user's own cluster."""

import os
import re
import subprocess
import sys

import pytest
from packaging.utils import parse_wheel_filename

from tests import ROOT
from tests.ansible.wheelhouse import prepare_wheelhouse
from tests.support.commands import run

pytestmark = [pytest.mark.nightly, pytest.mark.alone, pytest.mark.timeout(600)]

NAME = "raft-test-own"  # of the cluster, the base image and the tag
CLUSTER = """
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
kubeadmConfigPatches: ["{kind: KubeletConfiguration, failCgroupV1: false}"]
"""
BASE = "FROM python:3.14-slim\nCOPY . /index\nENV PIP_INDEX_URL=file:///index\n"
WITH_BASE = f'docker() {{ command docker "$@" --build-arg=BASE_IMAGE={NAME}; }}\n'


def documented(command):
    """Return the page's first code block with this command, for the test's cluster and tag."""
    paragraphs = (ROOT / "docs/operate/kubernetes.md").read_text().split("\n\n")
    block = next(text for text in paragraphs if text.startswith("    ") and command in text)
    return block.replace("dev", NAME).replace("kind-kind", f"kind-{NAME}")


@pytest.fixture
def base_with_index(tmp_path):
    """Build a base image with a package index inside, because containers may have no network."""
    index = prepare_wheelhouse(tmp_path)
    for wheel in list(index.glob("*.whl")):
        project = index / parse_wheel_filename(wheel.name)[0]
        project.mkdir()
        (project / "index.html").write_text(f'<a href="../{wheel.name}">{wheel.name}</a>')
    run("docker", "build", f"--tag={NAME}", "--file=-", str(index), text=BASE)
    yield

    run("docker", "image", "rm", "--force", f"raft-zmq-server:{NAME}", f"raft-zmq-client:{NAME}", NAME)


@pytest.fixture
def own_cluster(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    monkeypatch.setenv("KIND_CLUSTER_NAME", NAME)
    run("kind", "create", "cluster", "--config=-", text=CLUSTER)
    yield

    run("kind", "delete", "cluster", f"--name={NAME}")


def enter(commands, sources):
    return subprocess.run(
        ["bash", "-euc", commands],
        cwd=sources,
        env=os.environ | {"ANSIBLE_CONFIG": str(sources / "ansible.cfg")},
        input="",
        capture_output=True,
        text=True,
    )


def check_restore(sources):
    """The default images do not exist here. The restore must say so, and its advice must work."""
    options = f"-e kube_context=kind-{NAME} -e backup=monday.backup"
    restore = f"ansible-playbook playbooks/restore.yml {options} -e lab_namespace=new"
    run("kubectl", "exec", "raft-0", "-n", "raft", "--", "raftctl", "put", "color", "blue")
    enter(f"ansible-playbook playbooks/backup.yml {options}", sources).check_returncode()

    failed = enter(f"{restore} -e restore_timeout_s=40", sources)
    said = " ".join((failed.stdout + failed.stderr).split())
    assert failed.returncode != 0
    assert "An image cannot be pulled." in said

    uninstall = re.search("`(helm .+?)`", said)[1]
    (sources / "values.yaml").write_text(run("helm", "get", "values", "raft", "-n", "raft", "-o", "yaml"))
    done = enter(f"{uninstall}\n{restore} -e lab_chart_values=values.yaml", sources)
    assert done.returncode == 0, done.stdout + done.stderr
    assert run("kubectl", "exec", "raft-0", "-n", "new", "--", "raftctl", "get", "color") == "blue\n"


def test_loaded_images_get_a_verdict_and_can_be_restored(base_with_index, own_cluster, tmp_path):
    sources = tmp_path / "sources"
    run(sys.executable, "-m", "raftlab", "init", str(sources))
    installation = documented("helm install")
    validation = documented("validate.yml").splitlines()[-1]  # the lab is already installed

    done = enter(f"{WITH_BASE}{installation}\n{validation}", sources)

    assert done.returncode == 0, done.stdout + done.stderr
    assert "VERDICT: passed" in done.stdout
    check_restore(sources)
