"""kind creates the cluster in the background, and a later task or run waits for it."""

import subprocess
import sys

import pytest

from tests.ansible.conftest import ROOT

pytestmark = pytest.mark.smoke

BACKGROUND = [sys.executable, ROOT / "roles" / "kind_cluster" / "files" / "background.py"]


def run(*arguments):
    return subprocess.run([*BACKGROUND, *arguments], capture_output=True, text=True, timeout=60)


def test_start_returns_at_once_and_wait_does_not(tmp_path):
    log, go, done = tmp_path / "it's a log", tmp_path / "go", tmp_path / "done"
    run("start", log, "sh", "-c", f"until [ -e {go} ]; do sleep 0.1; done; sleep 0.5; touch {done}")
    go.touch()
    assert run("wait", log).returncode == 0
    assert done.exists()
    assert not log.exists()


def test_failure_is_reported_with_its_output(tmp_path):
    run("start", tmp_path / "log", "sh", "-c", "echo no space left >&2; exit 10")
    waited = run("wait", tmp_path / "log")
    assert waited.returncode == 1
    assert waited.stderr.split("\n")[0] == "no space left"
