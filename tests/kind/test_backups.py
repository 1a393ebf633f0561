"""Special cases of backups and restores. test_sequences.py follows the manual's ordinary procedures."""

import json
import shutil
import subprocess
import sys

import pytest

from tests.docs.manual import NEWEST_BACKUP, replaced, steps
from tests.kind.release import CHART, SMALL, WITHOUT_CLIENT, wait_for
from tests.kind.terminal import Terminal
from tests.support.commands import run

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

# A snapshot frees the memory of the log, so a single rejection does not show that the store is full.
FILL = """
import os, time
from raft_zmq import RaftClient
from raft_zmq.errors import RejectedError
client, value, keys, rejections = RaftClient("/config/client.yaml", timeout_s=60), os.urandom(500_000), 0, 0
while rejections < 15:
    try:
        client.put(b"%d" % keys, value)
        keys, rejections = keys + 1, 0
    except RejectedError as error:
        assert error.kind == "memory_full", error
        rejections += 1
        time.sleep(1)
print(keys)
"""


@pytest.mark.usefixtures("current_context")
def test_full_store_is_saved_and_restored_within_the_default_memory_limit(home, tmp_path):
    home.install(WITHOUT_CLIENT, "--set=backup.schedule=@yearly", "--wait")
    keys = fill(home)

    home.kubectl("create", "job", "full", "--from=cronjob/raft-backup")
    home.kubectl("wait", "job/full", "--for=condition=complete", "--timeout=200s")
    assert "Saved /backups/" in home.kubectl("logs", "job/full")
    check_full_store(home, keys)

    terminal = Terminal(tmp_path)
    restore = replaced(steps("recovery.md", "Restore a backup"), NEWEST_BACKUP | {"-n raft": f"-n {home.namespace}"})
    outputs = [terminal.enter(step.text) for step in restore]
    assert "3 of 3 voters respond" in outputs[-1]
    check_full_store(home, keys)


def fill(release):
    """Write until the memory is full, and return the number of keys."""
    release.start_client("fill", "python", "-c", FILL)
    wait_for(lambda: release.get("pod", "fill")["status"]["phase"] in ("Succeeded", "Failed"), 400, "a full store")

    keys = int(release.kubectl("logs", "fill"))
    assert keys > 1000, "half of the memory is for data"
    return keys


def check_full_store(release, keys):
    assert len(release.raftctl("get", str(keys - 1), "--json")) > 500_000
    assert [pod for pod, (_, restarts) in release.pods().items() if restarts] == []


def test_backup_is_saved_and_restored_through_a_forwarded_port(lab, home, tmp_path):
    raftctl = (sys.executable, "-m", "raft_zmq.cli.ctl", "--timeout-s=60")
    file = str(tmp_path / "lab.backup")
    lab.raftctl("put", "saved", "blue")
    with lab.forwarded("pod/raft-0", tmp_path) as config:
        run(*raftctl, f"--config={config}", "backup", file)

    home.install(SMALL, WITHOUT_CLIENT, "--set=startCluster=false")
    wait_for(lambda: home.in_pod("raftctl", "status", "--json").stdout.count('"role"') == 3, 120, "three nodes")
    with home.forwarded("pod/raft-0", tmp_path) as config:
        command = (*raftctl, f"--config={config}", "restore", file)
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        assert "data is restored" in done.stdout, done  # kubectl can exit when the node restarts

    home.wait_for_status("3 of 3 voters respond")
    assert home.raftctl("get", "saved") == "blue\n"


def test_subchart_with_an_alias_is_saved_before_the_lab_deletes_it(home, tmp_path):
    parent = tmp_path / "shop"
    shutil.copytree(CHART, parent / "charts" / "raft")
    dependency = {"name": "raft", "version": "*", "alias": "store"}
    chart = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
    (parent / "Chart.yaml").write_text(json.dumps(chart))
    values = "--set=store.replicas=1,store.client.enabled=false,store.resources.requests.cpu=10m"
    home.install(values, "--wait", name="shop", chart=parent)

    home.kubectl("label", "namespace", home.namespace, "managed-by=raft-zmq-lab")
    shared = {"lab_platform": "kubernetes", "lab_kube_context": home.context, "lab_registry": "registry.invalid"}

    assert home.play("playbooks/destroy.yml", lab_build_dir=str(tmp_path), **shared).returncode == 0

    assert list(home.artifacts.glob(f"*-{home.namespace}.shop.backup"))
