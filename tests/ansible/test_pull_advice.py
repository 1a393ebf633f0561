"""Each tool that pulls an image reports the failure in its own words. These are from Docker 20.10 and kind 0.33."""

from types import SimpleNamespace

import pytest

from playbooks.output.failures import describe_failure

pytestmark = pytest.mark.smoke

TASK = SimpleNamespace(name="Build", action="ansible.builtin.command")
FAILED_PULLS = {
    "kind": {"stderr": 'failed to pull image "a:1": command "docker pull a:1" failed with error: exit status 1'},
    "create": {"msg": "found: Unable to find image 'a:1' locally\nError response from daemon: manifest unknown"},
    "BuildKit": {"stderr": "#3 ERROR: a:1: not found\n------\n > [internal] load metadata for a:1:\n------"},
    "classic": {"stdout": "Step 1/9 : FROM a:1 AS base", "stderr": "manifest for a:1 not found"},
}
OTHER_FAILURES = {
    "BuildKit": {"stderr": "#3 [internal] load metadata for a:1\n#3 DONE 0.0s\n------\n > [2/2] RUN false:\n------"},
    "classic": {"stdout": "Step 1/2 : FROM a:1\n ---> 5d0da3dc9764\nStep 2/2 : RUN false"},
    "pod": {"msg": 'Failed to pull image "localhost:5001/raft-zmq-server:missing"'},
}


@pytest.mark.parametrize("tool", FAILED_PULLS)
def test_failed_pull_ends_with_two_ways_on(tool):
    error = describe_failure(TASK, FAILED_PULLS[tool])

    assert "`docker login`" in error
    assert "LAB_PLATFORM=local" in error


@pytest.mark.parametrize("tool", OTHER_FAILURES)
def test_other_failure_gets_no_such_advice(tool):
    assert "docker login" not in describe_failure(TASK, OTHER_FAILURES[tool])
