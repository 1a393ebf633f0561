"""The images' tag follows from the sources: the same ones give the same tag, and any change another."""

import os
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.ansible.conftest import Play, write_playbook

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


@pytest.fixture
def tags(play: Run, sources: Path, tmp_path: Path) -> Callable[..., list[str]]:
    """The tags after each of some changes to the sources, in one run of Ansible with a task for each."""

    def tags(*changes: str) -> list[str]:
        tasks: list[dict[str, object]] = []
        for change in (":", *changes):
            shell = {"cmd": change, "chdir": str(sources)}
            tasks.append({"ansible.builtin.shell": shell})
            tasks.append({"ansible.builtin.include_role": {"name": "images", "tasks_from": "tag"}})
            tasks.append({"ansible.builtin.debug": {"msg": "tag={{ images_tag }} version={{ images_version }}"}})
        playbook = write_playbook(tmp_path, tasks)
        done = play(playbook, images_source_dir=str(sources), images_registry="any", images_architecture="amd64")
        assert done.returncode == 0, done.output
        assert set(re.findall(r"version=(\S+)", done.output)) == {"1.2.3"}
        return re.findall(r"tag=(src-[0-9a-f]{12}) ", done.output)

    return tags


@pytest.mark.slow
def test_only_a_source_change_gives_a_new_image_tag(tags: Callable[..., list[str]]) -> None:
    first, with_other_files, *changed = tags(
        "mkdir tests client/__pycache__ && touch tests/test_x.py && cd client/__pycache__ && touch a.pyc b.pyc.140139",
        "echo changed >> client/cli.py",
        "touch raft_zmq/new.py",
        "echo changed >> experiments/first.yaml",
        "echo >> Dockerfile",
    )
    assert first == with_other_files
    assert len({first, *changed}) == 5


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


def test_incomplete_raft_is_rejected_before_the_build(play: Run) -> None:
    own = {"lab_raft": "raftlab/learning/template.py", "images_registry": "any", "images_architecture": "amd64"}
    done = play("playbooks/build.yml", lab_platform_used="kind", **own)
    assert "template.py is incomplete. Line 44: current_term is 3; expected 5" in " ".join(done.output.split())
