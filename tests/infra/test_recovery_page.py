"""The steps of docs/operate/recovery.md bring all nodes back, as they are written there."""

import contextlib
import os
import re
import secrets
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.infra.named_tests import ROOT
from tests.infra.releases import CHART, Releases, wait_for

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]

PAGE = (ROOT / "docs" / "operate" / "recovery.md").read_text()
NEWEST = "$(kubectl exec job/backups -n raft -- ls /backups | grep 'p$' | tail -n 1)"
AS_A_PROGRAM = {  # what a person does at the terminal
    "-it raft-0": "-i raft-0",
    "raftctl recover": "raftctl recover --yes",
    "20261222T030000Z.backup": NEWEST,
}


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


def steps(title: str) -> str:
    """The commands of the numbered steps below a heading."""
    section = PAGE.partition(f"\n## {title}\n")[2].partition("\n## ")[0]
    commands = "\n".join(re.findall("^ {7}(.+)$", section, re.MULTILINE))
    for text, typed in AS_A_PROGRAM.items():
        commands = commands.replace(text, typed)
    return re.sub(r"^(.+?) +# repeat it until .+$", r"until \1; do sleep 2; done", commands, flags=re.MULTILINE)


@pytest.fixture
def release() -> Iterator[Releases]:
    """A release with a value, and a backup of it."""
    release = Releases(LAB_CONTEXT, f"recover-{secrets.token_hex(3)}")
    try:
        options = ("--create-namespace", "--set=backup.schedule=@yearly", "--wait", "--timeout=300s")
        release.helm("install", "raft", CHART, "--set=client.enabled=false", *options)
        assert release.in_pod("raftctl", "put", "color", "blue").returncode == 0
        release.kubectl("create", "job", "now", "--from=cronjob/raft-backup")
        release.kubectl("wait", "job/now", "--for=condition=complete", "--timeout=120s")
        assert "Saved /backups/" in release.kubectl("logs", "job/now")
        yield release
    finally:
        with contextlib.suppress(AssertionError):
            run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", release.namespace, timeout_s=240)


@pytest.fixture
def follow(release: Releases, tmp_path: Path) -> Callable[[str], None]:
    """Execute the steps below a heading, in the namespace of the release."""
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(run("kubectl", "config", "view", "--minify", "--flatten", f"--context={LAB_CONTEXT}"))
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    environment = {**os.environ, "KUBECONFIG": str(kubeconfig), "PATH": path}

    def follow(title: str) -> None:
        script = steps(title).replace("-n raft", f"-n {release.namespace}")
        done = subprocess.run(["bash", "-euxc", script], cwd=tmp_path, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        assert "3 of 3 voters respond" in done.stdout
        assert release.in_pod("raftctl", "get", "color").stdout == "blue\n"

    return follow


def lose_two_volumes(release: Releases) -> None:
    for name in ("raft-1", "raft-2"):
        volume = release.kubectl("get", "pvc", f"data-{name}", "--output=jsonpath={.spec.volumeName}")
        release.kubectl("delete", "pv", volume, "--wait=false")
        release.kubectl("patch", "pv", volume, '--patch={"metadata": {"finalizers": null}}')
    release.kubectl("delete", "pod", "raft-1", "raft-2")


def test_full_store_is_restored_and_recovered_within_the_default_memory_limit(release, follow):
    release.start_client("fill", "python", "-c", FILL)
    wait_for(lambda: release.get("pod", "fill")["status"]["phase"] in ("Succeeded", "Failed"), 400, "a full store")
    keys = int(release.kubectl("logs", "fill"))
    assert keys > 1000, "half of the memory is for data"

    def check(step: str) -> None:
        assert len(release.in_pod("raftctl", "get", str(keys - 1), "--json").stdout) > 500_000
        for pod, (_, restarts) in release.pods().items():
            peak = release.in_pod("grep", "VmHWM", "/proc/1/status", pod=pod).stdout.split()[1]
            print(f"{step}: {pod} has {keys} keys, a peak of {int(peak) >> 10} MiB and {restarts} restarts")
            assert restarts == 0

    check("full")
    release.kubectl("create", "job", "full", "--from=cronjob/raft-backup")
    release.kubectl("wait", "job/full", "--for=condition=complete", "--timeout=200s")
    follow("Restore a backup")
    check("restored")
    lose_two_volumes(release)
    follow("Recover from a single node")
    check("recovered")
