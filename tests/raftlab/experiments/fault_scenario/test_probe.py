"""The client of playbooks/check.yml against real nodes."""

import os
import subprocess
import sys

import pytest

from raftlab.base import rules
from raftlab.clusters.evidence.probe_pod import PROGRAM, read_report
from raftlab.verdict.checks.check_playbook import judge_period
from tests.released import OldVersion, from_commit
from tests.support.sampling import nightly

pytestmark = pytest.mark.processes


@pytest.mark.parametrize("version", ["current", nightly("last release")])
def test_probe_compares_busy_nodes_and_removes_only_its_keys(start_cluster, tmp_path, version):
    cluster = start_cluster()
    image = tmp_path / "image"  # `python -c` imports from its working directory first
    image.mkdir()
    if version != "current":
        OldVersion(image, from_commit.build(tmp_path / "sources"))

    command = [sys.executable, "-c", PROGRAM.read_text(), "check-1", str(tmp_path / "history")]
    environment = {**os.environ, "RAFT_CONFIG": str(cluster.directory / f"{cluster.names[0]}.yaml")}
    with cluster.client() as client, cluster.workload():
        client.put(b"check-1/theirs", b"kept")
        report = read_report(subprocess.check_output(command, cwd=image, env=environment, text=True, timeout=120))
        assert list(client.scan(b"check-1")) == [(b"check-1/theirs", b"kept")]

    assert not report.period.problems
    assert '"check-1/t0"' in report.history
    digests = judge_period(report.period, {})[0][rules.STATE_MACHINE_SAFETY]
    assert (digests.checked, digests.missing, digests.violations) == (3, [], [])
