"""The lab leaves somebody else's kind cluster alone, although it has the lab's name.

A container with kind's labels and files stands in for the cluster. The playbooks run in a checkout of their own, with
the real Docker and kind. They skip the backup, whose failure would also prevent a deletion.
"""

import os
import secrets
import shlex
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.ansible.conftest import Play, run_playbook
from tests.kind.images import newest_image
from tests.support.commands import run
from tests.support.ports import free_port

THEIR_LABEL, LABS_LABEL, NO_LABELS_YET = "tier=web", "managed-by=raft-zmq-lab", ""
KIND_THAT_CREATES_NOTHING = """#!/bin/sh
case " $* " in *" create "*) echo "the test refuses: kind $*" >&2; exit 1 ;; esac
exec {kind} "$@"
"""


@dataclass(frozen=True)
class Lab:
    """A checkout, and the name and port that its settings ask for."""

    folder: Path
    name: str
    port: int

    def play(self, playbook: str, path: str = "", **settings: object) -> Play:
        path = path or f"{self.folder}:{os.environ['PATH']}"
        environment = {"PATH": path, "KUBECONFIG": str(self.folder / "kubeconfig")}
        settings |= {"lab_platform": "kind", "lab_cluster_name": self.name, "lab_registry_port": self.port}
        checkout = self.folder / "checkout"
        return run_playbook(playbook, "--skip-tags=backup", checkout=checkout, environment=environment, **settings)

    def leave_registry(self) -> None:
        """Create what remains of an earlier run after `kind delete cluster`. It reserves the name for this checkout."""
        labels = {"raft-zmq.checkout": self.folder / "checkout", "raft-zmq.port": self.port}
        start_container(f"{self.name}-registry", labels)

    def create_cluster(self, node_label: str, state: str) -> None:
        node = f"{self.name}-control-plane"
        start_container(node, {"io.x-k8s.kind.cluster": self.name, "io.x-k8s.kind.role": "control-plane"})
        if node_label:
            write = f"mkdir /kind; echo 'node-labels: {node_label}' >/kind/kubeadm.conf"
            run("docker", "exec", "--user=0", node, "sh", "-ec", write)
        if state == "stopped":
            run("docker", "stop", "--time=0", node)

    def cluster(self) -> list[str]:
        """Describe the cluster's nodes, so that a deletion, a start, a stop or a written file shows."""
        nodes = run("docker", "ps", "--all", "--quiet", f"--filter=label=io.x-k8s.kind.cluster={self.name}").split()
        state = "--format={{.Id}} {{.State.Status}} {{.State.StartedAt}}"
        return [
            line
            for node in nodes
            for line in (run("docker", "inspect", state, node), *sorted(run("docker", "diff", node).splitlines()))
        ]


def start_container(name, labels):
    options = [f"--name={name}", "--network=none", *(f"--label={key}={value}" for key, value in labels.items())]
    run("docker", "run", "--detach", *options, "--entrypoint=sleep", newest_image("server"), "600")


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("owner")
    run(sys.executable, "-m", "raftlab", "init", str(folder / "checkout"))
    (folder / "kind").write_text(KIND_THAT_CREATES_NOTHING.format(kind=shlex.quote(shutil.which("kind"))))
    (folder / "kind").chmod(0o755)
    return folder


@pytest.fixture
def new_lab(folder):
    lab = Lab(folder, f"raft-test-{secrets.token_hex(4)}", free_port())
    yield lab

    for container in run("docker", "ps", "--all", "--quiet", f"--filter=name=^/?{lab.name}-").split():
        run("docker", "rm", "--force", "--volumes", container)


@pytest.mark.parametrize(("label", "state"), [(THEIR_LABEL, "running"), (NO_LABELS_YET, "stopped")])
def test_playbooks_refuse_a_cluster_that_has_taken_the_labs_name(new_lab, label, state):
    new_lab.leave_registry()
    new_lab.create_cluster(label, state)
    before = new_lab.cluster()

    for playbook in ("playbooks/destroy.yml", "playbooks/cluster.yml", "site.yml"):
        done = new_lab.play(playbook)

        assert new_lab.cluster() == before, playbook
        assert done.returncode != 0, done.output
        assert f"kind delete cluster --name {new_lab.name}" in done.text()


@pytest.mark.nightly
def test_new_lab_avoids_a_cluster_that_had_the_name_first(new_lab):
    new_lab.create_cluster(THEIR_LABEL, "running")
    before = new_lab.cluster()

    created = new_lab.play("playbooks/cluster.yml")
    destroyed = new_lab.play("playbooks/destroy.yml")

    assert new_lab.cluster() == before
    assert "the test refuses: kind create cluster" in created.text()
    assert destroyed.returncode == 0, destroyed.output


def test_same_cluster_with_the_labs_label_is_deleted(new_lab):
    """So only its owner protects the cluster in the other tests."""
    new_lab.leave_registry()
    new_lab.create_cluster(LABS_LABEL, "stopped")

    done = new_lab.play("playbooks/destroy.yml")

    assert done.returncode == 0, done.output
    assert new_lab.cluster() == []


@pytest.mark.nightly
def test_without_kind_the_cluster_and_its_registry_stay(new_lab, tmp_path):
    new_lab.leave_registry()
    new_lab.create_cluster(LABS_LABEL, "stopped")
    (tmp_path / "docker").symlink_to(shutil.which("docker"))

    done = new_lab.play("playbooks/destroy.yml", path=f"{tmp_path}:/usr/bin:/bin", lab_tools_dir=str(tmp_path))

    assert done.returncode != 0
    assert new_lab.cluster() != []
    assert run("docker", "ps", "--quiet", f"--filter=name={new_lab.name}-registry"), "it says whose cluster that is"
