"""The role `images` with a Raft of the user. test_filters.py has the hash of the sources."""

import os
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.ansible.conftest import Play, fake_docker, write_playbook

pytestmark = pytest.mark.packaging

Run = Callable[..., Play]


@pytest.fixture
def sources(tmp_path: Path) -> Path:
    sources = tmp_path / "sources"
    for name in ("raft_zmq/core/log.py", "client/cli.py", "experiments/first.yaml", "Dockerfile"):
        (sources / name).parent.mkdir(parents=True, exist_ok=True)
        (sources / name).write_text(f"# {name}\n")
    (sources / "chart").mkdir()
    (sources / "chart" / "Chart.yaml").write_text("version: 1.2.3\n")
    return sources


def test_default_tag_never_names_a_raft_of_the_user(play: Run, sources: Path, tmp_path: Path) -> None:
    """A plain `helm install` in the same cluster uses the default tag."""
    own = tmp_path / "my_raft.py"
    own.write_text("# a Raft\n")
    calls = tmp_path / "calls"
    docker = tmp_path / "docker"
    docker.write_text(f'#!/bin/sh\necho "$@" >> {calls}\n')
    docker.chmod(0o755)
    tasks = [{"ansible.builtin.include_role": {"name": "images", "tasks_from": step}} for step in ("tag", "push")]
    variables = {"images_source_dir": str(sources), "images_registry": "any", "images_architecture": "amd64"}
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    done = play(write_playbook(tmp_path, tasks), environment=environment, lab_raft=str(own), **variables)
    assert done.returncode == 0, done.output
    said = calls.read_text()
    _, own_tag, _ = re.findall(r"^push --quiet any/raft-zmq-server:(\S+)$", said, re.MULTILINE)
    (default_tag,) = re.findall(r"^tag any/raft-zmq-server:(\S+) any/raft-zmq-server:1.2.3$", said, re.MULTILINE)
    assert own_tag.startswith(f"{default_tag}-")


@pytest.mark.nightly
def test_first_failed_build_is_the_last(play: Run, tmp_path: Path) -> None:
    """With the user's Raft, four builds are planned."""
    docker = fake_docker(tmp_path, 'echo "$1" >> "$0.calls"; exit 1')
    playbook = write_playbook(tmp_path, [{"ansible.builtin.include_role": {"name": "images"}}])
    settings = {"lab_build_dir": str(tmp_path), "images_registry": "any", "images_architecture": "amd64"}

    done = play(playbook, environment=docker, lab_raft="examples/my_raft.py", **settings)

    assert done.returncode == 2
    assert (tmp_path / "docker.calls").read_text().split().count("build") == 1


@pytest.mark.nightly
def test_incomplete_raft_is_rejected_before_the_build(play: Run) -> None:
    own = {"lab_raft": "raftlab/learning/template.py", "images_registry": "any", "images_architecture": "amd64"}
    done = play("playbooks/build.yml", lab_platform_used="kind", lab_platform_context="kind-lab", **own)
    assert "template.py is incomplete. Line 47: current_term is 3; expected 5" in " ".join(done.output.split())
