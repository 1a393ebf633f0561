"""The lab's fault scenario finds a missing fsync, which only real nodes and disks can show.

tests/raftlab/learning/rafts/mistakes.py has the other mistakes, and the tutorial breaks the commit rule.
"""

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests import ROOT

pytestmark = pytest.mark.processes


SYNC = "self._disk.fdatasync(self._descriptor)"


def python(checkout, *arguments):
    command, environment = [sys.executable, "-m", *arguments], {**os.environ, "PYTHONPATH": str(checkout)}
    return subprocess.run(command, cwd=checkout, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.nightly
@pytest.mark.timeout(300)
def test_scenario_finds_a_missing_fsync(tmp_path):
    shutil.copytree(ROOT / "raft_zmq", tmp_path / "raft_zmq")
    wal = tmp_path / "raft_zmq" / "storage" / "wal.py"
    assert SYNC in wal.read_text()
    wal.write_text(wal.read_text().replace(SYNC, "pass"))

    local, folder = ("raft_zmq.cli.ctl", "local"), tmp_path / "nodes"
    try:
        started = python(tmp_path, *local, "up", f"--dir={folder}", "--set=fault_injection=true")
        assert started.returncode == 0, started.stderr
        python(tmp_path, "raftlab.experiments.fault_scenario", f"--dir={folder}", "--new-cluster")
    finally:
        python(tmp_path, *local, "down", f"--dir={folder}")

    for log in folder.glob("*.log"):
        shutil.copy(log, folder / "faults")
    verified = python(tmp_path, "raftlab", "verify", folder / "faults")

    verdict = json.loads((folder / "faults" / "verdict.json").read_text())
    failed = [check["name"] for check in verdict["checks"] if check["status"] == "fail"]
    assert "State survives restarts" in failed, verified.stdout
