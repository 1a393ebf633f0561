"""What the lab removes from Docker, and what it leaves. Containers that never run stand in for clusters."""

import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.ansible.conftest import ROOT, Play, run_playbook, write_playbook
from tests.commands import run
from tests.kind.images import newest_image

pytestmark = [pytest.mark.playbooks, pytest.mark.nightly]


@pytest.fixture
def stand_in(tmp_path: Path) -> Iterator[Callable[..., str]]:
    """Makes what `kind get clusters` takes for a cluster: a container with kind's labels that never runs."""
    image = newest_image("server")
    made = []

    def make(name: str, **files: str) -> str:
        container = f"{name}-control-plane"
        labels = [f"--label=io.x-k8s.kind.cluster={name}", "--label=io.x-k8s.kind.role=control-plane"]
        run("docker", "create", *labels, f"--name={container}", image)
        made.append(container)
        for folder, content in files.items():
            source = tmp_path / container / folder
            source.mkdir(parents=True)
            (source / {"kind": "kubeadm.conf", "kubernetes": "admin.conf"}[folder]).write_text(content)
            run("docker", "cp", str(source), f"{container}:{'/etc/' if folder == 'kubernetes' else '/'}")
        return container

    yield make
    for container in made:
        subprocess.run(["docker", "rm", "--volumes", "--force", container], capture_output=True, timeout=180)


@pytest.fixture
def play_tasks(tmp_path: Path) -> Callable[..., Play]:
    """Plays some tasks of a role, with variables of the lab."""

    def play_tasks(role: str, tasks: str, **extra: str) -> Play:
        task = {"name": tasks, "ansible.builtin.include_role": {"name": role, "tasks_from": tasks}}
        return run_playbook(write_playbook(tmp_path, [task]), **extra)

    return play_tasks


@pytest.fixture
def remove_cluster(play_tasks: Callable[..., Play]) -> Callable[[str], Play]:
    """Asks the role to remove the cluster of that name."""
    return lambda name: play_tasks("kind_cluster", "remove", kind_cluster_name=name)


@pytest.mark.parametrize(
    "files",
    [{"kind": "node-labels: managed-by=raft-zmq-lab", "kubernetes": "in use"}, {}],
    ids=["one of the lab", "one that never came up"],
)
def test_incomplete_older_lab_is_removed(
    stand_in: Callable[..., str], remove_cluster: Callable[[str], Play], files: dict[str, str]
) -> None:
    container = stand_in("raft-test-older", **files)
    assert remove_cluster("raft-test-older").returncode == 0
    assert container not in run("docker", "ps", "--all", "--format={{.Names}}").split()


@pytest.fixture
def registry() -> Iterator[Callable[[], str]]:
    """Makes what has the mark of this checkout's registry: a container that never runs."""
    name = "raft-test-older-registry"
    image = newest_image("server")

    def make() -> str:
        run(
            "docker",
            "create",
            f"--label=raft-zmq.checkout={ROOT}",
            "--label=raft-zmq.port=5999",
            f"--name={name}",
            image,
        )
        return name

    yield make
    subprocess.run(["docker", "rm", "--volumes", "--force", name], capture_output=True, timeout=180)


def test_registry_of_another_checkout_is_left_unchanged(
    registry: Callable[[], str], play_tasks: Callable[..., Play]
) -> None:
    """Two labs that start at the same time select the same name."""
    name = registry()
    done = play_tasks("registry", "main", registry_name=name, registry_checkout="/other", registry_port="5999")
    assert done.returncode == 2
    assert f"belongs to {ROOT}, not to this checkout. It started a lab at the same time." in done.error()
    assert run("docker", "inspect", "--format={{.State.Status}}", name).strip() == "created"


def test_without_kind_cluster_and_registry_stay(
    stand_in: Callable[..., str], registry: Callable[[], str], tmp_path: Path
) -> None:
    cluster = stand_in("raft-test-older", kind="node-labels: managed-by=raft-zmq-lab", kubernetes="in use")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "docker").symlink_to(str(shutil.which("docker")))
    environment = {"PATH": f"{tmp_path}/bin:/usr/bin:/bin"}
    names = {"lab_cluster_name": "raft-test-older", "lab_registry_port": "5999"}
    registry_name = registry()
    folders = {"lab_build_dir": f"{tmp_path}/build", "lab_tools_dir": f"{tmp_path}/none"}
    (tmp_path / "build" / "wheelhouse").mkdir(parents=True)

    def destroy() -> Play:
        return run_playbook("playbooks/destroy.yml", environment=environment, lab_platform="kind", **names, **folders)

    done = destroy()
    assert done.returncode == 2
    assert "kind cluster raft-test-older: removing it requires kind, which is not installed" in done.error()
    containers = run("docker", "ps", "--all", "--format={{.Names}}").split()
    assert cluster in containers
    assert registry_name in containers, "it says whose cluster that is"
    assert (tmp_path / "build" / "wheelhouse").exists()

    run("docker", "rm", "--volumes", cluster)
    assert destroy().returncode == 0, "without a cluster kind is not needed"
    assert registry_name not in run("docker", "ps", "--all", "--format={{.Names}}").split()


def test_kind_network_with_containers_is_kept(play_tasks: Callable[..., Play]) -> None:
    image = newest_image("server")
    name = "raft-test-network"

    def remove_network() -> bool:
        done = play_tasks("kind_cluster", "remove_network", kind_cluster_name="none", kind_cluster_network=name)
        assert done.returncode == 0, done.output
        return name not in run("docker", "network", "ls", "--format={{.Name}}").split()

    run("docker", "network", "create", name)
    try:
        run("docker", "create", f"--network={name}", f"--name={name}", image)
        assert not remove_network()
        run("docker", "rm", "--volumes", name)
        assert remove_network()
    finally:
        subprocess.run(["docker", "rm", "--volumes", name], capture_output=True, timeout=180)
        subprocess.run(["docker", "network", "rm", name], capture_output=True, timeout=180)
