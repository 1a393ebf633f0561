"""The workflows are valid, and the steps of a release that need no registry work."""

import re
import subprocess

import pytest
import yaml

from raftlab.servers.server_yaml.github_workflow import TEMPLATE
from tests.ansible.workflows import VERSION, WORKFLOWS, path_with_gh, run_step


@pytest.mark.smoke
@pytest.mark.parametrize(("release_exists", "action"), [(False, "create"), (True, "upload")])
def test_release_gets_the_wheel_whether_it_exists_or_not(tmp_path, release_exists, action):
    done = run_step("Create the release", PATH=path_with_gh(tmp_path, release_exists), REGISTRY="registry.test")

    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(f"release {action} v{VERSION} build/release/")


@pytest.mark.actionlint
def test_workflows_are_valid():
    done = subprocess.run(["actionlint", *WORKFLOWS.iterdir(), TEMPLATE], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (0, "")


@pytest.mark.smoke
@pytest.mark.parametrize("workflow", sorted(WORKFLOWS.iterdir()), ids=lambda path: path.name)
def test_runners_are_pinned(workflow):
    without_comments = str(yaml.safe_load(workflow.read_text()))
    runners = set(re.findall(r"\b(?:ubuntu|macos|windows)-[\w.-]+", without_comments, re.IGNORECASE))

    assert runners <= {"ubuntu-24.04", "ubuntu-24.04-arm", "macos-26"}, "see the comment on glibc in make.yml"


def test_tag_must_be_the_version():
    assert run_step("Check that the tag is the chart's version").returncode == 0

    refused = run_step("Check that the tag is the chart's version", GITHUB_REF_NAME="v99.0.0")
    assert refused.returncode == 1
    assert f"Expected the tag v{VERSION}, found v99.0.0" in refused.stdout
