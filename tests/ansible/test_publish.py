"""`make publish`: the packaged chart names the registry that the images were pushed to."""

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.ansible.conftest import Play, fake_docker
from tests.ansible.deciding import FITTING
from tests.chart.conftest import helm  # noqa: F401  (a fixture)


@pytest.mark.nightly
def test_a_registry_is_needed(play: Callable[..., Play]) -> None:
    done = play("playbooks/publish.yml", lab_registry="")
    assert "publish: expected the address of a registry, found ''" in " ".join(done.output.split())


ARM_ENGINE = """case $1 in
  version) echo arm64 ;;
  image) exit 1 ;;
  build) echo "$DOCKER_DEFAULT_PLATFORM" >> "$0.builds" ;;
esac"""


@pytest.mark.nightly
def test_images_and_their_chart_are_published(play: Callable[..., Play], tmp_path: Path, helm: str) -> None:  # noqa: F811
    (tmp_path / "helm").symlink_to(helm)
    for name in ("kind", "kubectl"):
        (tmp_path / name).write_text(f"#!/bin/sh\ntouch $0.used; echo '{FITTING[name]}'\n")
        (tmp_path / name).chmod(0o755)

    environment = {**fake_docker(tmp_path, ARM_ENGINE), "DOCKER_DEFAULT_PLATFORM": "linux/amd64"}
    folders = {"lab_build_dir": str(tmp_path), "lab_tools_dir": str(tmp_path)}
    settings = {"lab_platform": "auto", "lab_registry": "registry.example.org/team", **folders}

    done = play("playbooks/publish.yml", environment=environment, **settings)

    assert done.returncode == 0, done.output
    assert list(tmp_path.glob("*.used")) == [], "without these tools, the playbook would spend minutes compiling them"
    assert (tmp_path / "docker.builds").read_text().split() == ["linux/amd64", "linux/amd64"]
    (wheel,) = (tmp_path / "wheelhouse").glob("pyzmq-*")
    assert "x86_64" in wheel.name

    (package,) = tmp_path.glob("raft-*.tgz")
    assert f"helm install raft {package}" in done.output

    rendered = subprocess.check_output([helm, "template", "raft", package], text=True)
    images = {re.sub(r":src-\w{12}$", "", image) for image in re.findall(r'(?m)^ +image: "?([^"\s]+)', rendered)}
    assert images == {f"registry.example.org/team/raft-zmq-{name}" for name in ("server", "client")}
    assert "imagePullPolicy: Always" not in rendered
