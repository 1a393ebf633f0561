"""`playbooks/scale.yml` with a stand-in for kubectl, which rejects harmful commands (tests/ansible/kubectl.py)."""

import json
import sys
from pathlib import Path

import pytest

from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.scaling


@pytest.fixture
def scale(play, tmp_path):
    """Scale a release of that size, and return the result with the release's state."""
    program = tmp_path / "kubectl"
    program.write_text(f'#!/bin/sh\nexec {sys.executable} {Path(__file__).with_name("kubectl.py")} "$@"\n')
    program.chmod(0o755)
    file = tmp_path / "release.json"

    def scale(before, after, **state):
        members = [f"raft-{number}" for number in range(before)]
        volumes = [f"persistentvolumeclaim/data-{name}" for name in members]
        release = {"pods": before, "members": members, "volumes": volumes, "changes": [], "down": [], "stop_at": 0}
        if file.exists():
            release = json.loads(file.read_text())
        file.write_text(json.dumps(release | state))
        options = {"lab_tools_dir": str(tmp_path), "kube_context": "none", "scale_healthy_timeout_s": "2"}
        environment = {"RELEASE": str(file), "ANSIBLE_STDOUT_CALLBACK": "lab", "ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg"}
        # In the checkout, this callback would replace the files in `build` of a lab that runs at the same time.
        playbook = f"{ROOT}/playbooks/scale.yml"
        done = play(playbook, checkout=tmp_path, environment=environment, lab_nodes=str(after), **options)
        return done, json.loads(file.read_text())

    return scale


def test_removal_continues_after_each_interruption(scale):
    """The leader is one of the removed nodes."""
    for stop_at in (1, 2):
        done, release = scale(5, 3, stop_at=stop_at)
        assert (done.returncode, len(release["changes"])) == (2, stop_at), done.output
    done, release = scale(5, 3)
    assert done.returncode == 0, done.output
    assert release["members"] == ["raft-0", "raft-1", "raft-2"]
    assert release["pods"] == len(release["volumes"]) == 3
    assert release["changes"][0] == "exec statefulset/raft raftctl members remove raft-3 raft-4"


@pytest.mark.nightly
def test_added_nodes_get_new_volumes(scale):
    """raft-3 was removed by hand, and its volume is still there."""
    claims = [f"persistentvolumeclaim/data-raft-{number}" for number in range(4)]
    done, release = scale(3, 5, volumes=claims)
    assert done.returncode == 0, done.output
    assert release["members"] == [f"raft-{number}" for number in range(5)]


def test_unhealthy_cluster_is_left_as_it_is(scale):
    done, release = scale(5, 3, down=["raft-1"])
    assert done.returncode != 0
    assert "The cluster is not healthy: raft-1 did not become ready within 2 s. Nothing was changed." in done.output
    assert "Action failed" not in done.output
    assert release["changes"] == []
