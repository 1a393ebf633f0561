"""Save the data of a release, by the chart's CronJob and from this machine, and restore it into another namespace."""

import contextlib
import secrets
import subprocess
import sys

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.infra.releases import CHART, Releases, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(600)]


def test_a_backup_is_restored_into_another_namespace(tmp_path):
    old, new = (Releases(LAB_CONTEXT, f"{name}-{secrets.token_hex(3)}") for name in ("saved", "restored"))
    raftctl = (sys.executable, "-m", "raft_zmq.cli.ctl", "--timeout-s=60")
    file = tmp_path / "release.backup"
    options = ("--create-namespace", "--set=client.enabled=false")
    try:
        old.helm("install", "raft", CHART, *options, "--set=backup.schedule=@yearly", "--wait", "--timeout=180s")
        assert old.in_pod("raftctl", "put", "color", "blue").returncode == 0
        old.kubectl("create", "job", "now", "--from=cronjob/raft-backup")
        old.kubectl("wait", "job/now", "--for=condition=complete", "--timeout=120s")
        assert "Saved /backups/" in old.kubectl("logs", "job/now")
        with old.forwarded("pod/raft-0", tmp_path) as config:
            run(*raftctl, f"--config={config}", "backup", str(file))

        new.helm("install", "raft", CHART, *options, "--set=startCluster=false")
        phase = ("get", "pod/raft-0", "--ignore-not-found", "--output=jsonpath={.status.phase}")
        wait_for(lambda: new.kubectl(*phase) == "Running", 120, "raft-0 to run")
        with new.forwarded("pod/raft-0", tmp_path) as config:
            command = (*raftctl, f"--config={config}", "restore", str(file))
            done = subprocess.run(command, capture_output=True, text=True, timeout=120)
            assert "data is restored" in done.stdout, done  # kubectl can end when the node starts again
        wait_for(lambda: new.voters() == ["raft-0", "raft-1", "raft-2"], 60, "three voters")
        assert new.in_pod("raftctl", "get", "color").stdout.strip() == "blue"
    finally:
        for home in (old, new):
            with contextlib.suppress(AssertionError):
                run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", home.namespace, timeout_s=240)
