"""The steps of docs/operate/recovery.md also work for a store that has filled its memory."""

import contextlib
import secrets
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import run
from tests.infra.disk_faults import lose_volume
from tests.infra.manual import CONFIRMED, NEWEST_BACKUP, replaced, steps
from tests.infra.releases import CHART, Releases, wait_for
from tests.infra.terminal import Terminal

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]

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
def follow(release: Releases, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., None]:
    """Execute the steps below a heading, in the namespace of the release."""
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(run("kubectl", "config", "view", "--minify", "--flatten", f"--context={LAB_CONTEXT}"))
    monkeypatch.setenv("KUBECONFIG", str(kubeconfig))
    terminal = Terminal(tmp_path)

    def follow(heading: str, choices: dict[str, str]) -> None:
        commands = replaced(steps("recovery.md", heading), choices | {"-n raft": f"-n {release.namespace}"})
        outputs = [terminal.enter(command.text) for command in commands]
        assert "3 of 3 voters respond" in outputs[-1]
        assert release.in_pod("raftctl", "get", "color").stdout == "blue\n"

    return follow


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
    follow("Restore a backup", NEWEST_BACKUP)
    check("restored")
    for pod in ("raft-1", "raft-2"):
        lose_volume(release, pod)
    follow("Recover from a single node", CONFIRMED)
    check("recovered")
