"""The role `images` with a Raft of the user. test_filters.py has the hash of the sources."""

import re

import pytest

from tests.ansible.conftest import fake_docker

pytestmark = pytest.mark.packaging


@pytest.fixture
def build(play, tmp_path):
    """Run build.yml with a Docker that has these cases, and return the result with Docker's calls."""

    def build(cases, raft="examples/my_raft.py"):
        docker = fake_docker(tmp_path, f'echo "$@" >>"$0.calls"; case $1 in version) echo amd64 ;; {cases} esac')
        place = {"lab_platform": "kubernetes", "lab_kube_context": "none", "lab_registry": "any"}
        done = play("playbooks/build.yml", environment=docker, lab_raft=raft, lab_build_dir=str(tmp_path), **place)
        return done, (tmp_path / "docker.calls").read_text()

    return build


def test_default_tag_never_names_a_raft_of_the_user(build):
    """A plain `helm install` in the same cluster uses the default tag."""
    done, calls = build("")

    assert done.returncode == 0, done.output
    _, own_tag, version = re.findall(r"(?m)^push --quiet any/raft-zmq-server:(\S+)$", calls)
    (default_tag,) = re.findall(rf"(?m)^tag any/raft-zmq-server:(\S+) any/raft-zmq-server:{version}$", calls)
    assert own_tag.startswith(f"{default_tag}-")


@pytest.mark.nightly
def test_first_failed_build_is_the_last(build):
    """With the user's Raft, four builds are planned."""
    done, calls = build("*) exit 1 ;;")

    assert done.returncode == 2
    assert len(re.findall("(?m)^build ", calls)) == 1


@pytest.mark.nightly
def test_incomplete_raft_is_rejected_before_the_build(build):
    done, _ = build("", raft="raftlab/learning/template.py")

    assert "template.py is incomplete. Line 47: current_term is 3; expected 5" in done.text()
