"""`make publish`: the packaged chart names the registry that the images were pushed to."""

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from tests.ansible.conftest import FITTING, Play, fake_docker
from tests.chart.conftest import helm  # noqa: F401  (a fixture)


@pytest.fixture
def package(play: Callable[..., Play], tmp_path: Path, helm: str) -> Path:  # noqa: F811
    """The chart as the role packages it."""
    role = {"ansible.builtin.include_role": {"name": "publish"}}
    playbook = tmp_path / "publish.yml"
    play_of_role = {"hosts": "lab", "gather_facts": False, "environment": "{{ lab_environment }}", "tasks": [role]}
    playbook.write_text(yaml.safe_dump([play_of_role]))
    registry = "registry.example.org/team"
    lab = {"lab_platform_used": "kind", "lab_build_dir": str(tmp_path / "build"), "images_tag": "src-1"}
    done = play(str(playbook), lab_registry=registry, **lab)
    assert done.returncode == 0, done.output
    (package,) = (tmp_path / "build").glob("raft-*.tgz")
    assert f"helm install raft {package}" in done.output
    return package


def test_a_published_chart_names_its_registry(package: Path, helm: str) -> None:  # noqa: F811
    done = subprocess.run([helm, "template", "raft", str(package)], capture_output=True, text=True, timeout=180)
    images = {line.split()[-1].strip('"') for line in done.stdout.splitlines() if line.strip().startswith("image:")}
    names = {"raft-zmq-server:src-1", "raft-zmq-client:src-1"}
    assert images == {f"registry.example.org/team/{name}" for name in names}
    assert "imagePullPolicy: Always" not in done.stdout


def test_a_registry_is_needed(play: Callable[..., Play]) -> None:
    done = play("playbooks/publish.yml", lab_platform="local")
    assert "publish: expected the address of a registry, found ''" in " ".join(done.output.split())


ARM_ENGINE = """case $1 in
  version) echo arm64 ;;
  image) exit 1 ;;
  build) echo "$DOCKER_DEFAULT_PLATFORM" >> "$0.builds" ;;
esac"""


def test_images_are_published_for_the_requested_platform(play: Callable[..., Play], tmp_path: Path, helm: str) -> None:  # noqa: F811
    (tmp_path / "helm").symlink_to(helm)
    for name in ("kind", "kubectl"):
        (tmp_path / name).write_text(f"#!/bin/sh\ntouch $0.used; echo '{FITTING[name]}'\n")
        (tmp_path / name).chmod(0o755)

    environment = {**fake_docker(tmp_path, ARM_ENGINE), "DOCKER_DEFAULT_PLATFORM": "linux/amd64"}
    folders = {"lab_build_dir": str(tmp_path), "lab_tools_dir": str(tmp_path)}
    settings = {"lab_platform": "auto", "lab_registry": "registry.example.org", **folders}

    done = play("playbooks/publish.yml", environment=environment, **settings)

    assert done.returncode == 0, done.output
    assert list(tmp_path.glob("*.used")) == [], "without these tools, the playbook would spend minutes compiling them"
    assert (tmp_path / "docker.builds").read_text().split() == ["linux/amd64", "linux/amd64"]
    (wheel,) = (tmp_path / "wheelhouse").glob("pyzmq-*")
    assert "x86_64" in wheel.name
