"""`helm upgrade` from a released chart and image, `helm rollback`, and another upgrade, while the old client works."""

import secrets
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import pytest

from raftlab.checker.command import check_folder
from raftlab.foreign.pods.image import find_registry
from tests.conftest import LAB_CONTEXT
from tests.infra.conftest import newest_image, run
from tests.infra.releases import Releases, wait_for
from tests.released import HERE, from_commit

pytestmark = [pytest.mark.kind, pytest.mark.slow, pytest.mark.timeout(900)]

OBSERVE_S = 60
NEWEST_FORMAT = "Data format 3"
OLD_IMAGE = "raft-zmq-old"  # another name, as tests use the newest image raft-zmq-server
WORKLOAD = (
    'printf %s "$CONFIG" >/tmp/client.yaml && exec python -m client workload --config /tmp/client.yaml '
    "--history /tmp/history.jsonl --clients 4 --seconds 3600 --pause-s 0.1"
)


def push_image(sources: Path, name: str) -> None:
    context = sources / "dist"
    (sources / "client").rename(context / "client")
    server = f"--build-arg=SERVER={newest_image('server').name}"
    run("docker", "build", server, f"--tag={name}", f"--file={HERE / 'Dockerfile'}", str(context))
    run("docker", "push", name)


@pytest.fixture(params=from_commit.COMMITS)
def release(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Releases]:
    """A release of an old version, and the pod `load` with its client, which keeps its keys to the end."""
    sources = tmp_path_factory.mktemp("release")
    from_commit.build(request.param, sources)
    registry = find_registry(LAB_CONTEXT, "")
    push_image(sources, f"{registry.address}/{OLD_IMAGE}:{request.param}")

    release = Releases(LAB_CONTEXT, f"upgrade-{secrets.token_hex(3)}")
    try:
        release.kubectl("create", "namespace", release.namespace)
        options = f"--set=image.tag={request.param},image.server.repository={OLD_IMAGE},client.enabled=false"
        release.helm("install", "raft", str(sources / "chart"), options, "--wait", "--timeout=180s")
        settings = release.in_pod("raftctl", "keys", "client", "lab").stdout
        pod = (
            "load",
            f"--image={registry.inside}/{OLD_IMAGE}:{request.param}",
            "--labels=raft-client=true",
            f"--env=CONFIG={settings}",
        )
        release.kubectl("run", *pod, "--command", "--", "sh", "-c", WORKLOAD)
        yield release
    finally:
        run("kubectl", f"--context={LAB_CONTEXT}", "delete", "namespace", release.namespace, timeout_s=240)


def history(release: Releases) -> str:
    return release.in_pod("cat", "/tmp/history.jsonl", pod="load").stdout


def replace_pods(release: Releases, change: Callable[[], object]) -> str:
    """Wait until the client works with the new pods. Returns their version."""
    before = release.pods()
    assert [name for name, (_, restarts) in before.items() if restarts] == [], "pods that crashed"
    change()
    release.wait_until_ready()
    done = len(history(release))
    wait_for(lambda: len(history(release)) > done + 10_000, 120, "operations with the new nodes")
    after = release.pods()
    assert [name for name, (uid, restarts) in after.items() if restarts or uid == before[name][0]] == []
    return version(release)


def version(release: Releases) -> str:
    return release.kubectl("exec", "raft-0", "--", "raft-node", "--version")


def test_chart_upgrades_and_rolls_back(release: Releases, tmp_path: Path) -> None:
    wait_for(lambda: len(history(release)) > 10_000, 120, "operations of the old client")
    upgrade = partial(release.upgrade, "raft", "--set=image.tag=,image.server.repository=raft-zmq-server")
    old, new = version(release), replace_pods(release, upgrade)
    if NEWEST_FORMAT not in release.in_pod("raftctl", "status").stdout:
        time.sleep(OBSERVE_S)  # the nodes must keep the old format, or the rollback fails
    for name in release.pods():
        assert release.in_pod("raftctl", "snapshot", name).returncode == 0
    assert replace_pods(release, partial(release.helm, "rollback", "raft")) == old
    assert replace_pods(release, upgrade) == new != old
    assert release.in_pod("sh", "-c", "head -c 3000000 /dev/zero | raftctl put large -").returncode == 0
    release.wait_for_status(NEWEST_FORMAT)
    (tmp_path / "history.jsonl").write_text(history(release).rpartition("\n")[0] + "\n")
    _, verdict = check_folder(tmp_path)
    assert {check.name: check.status for check in verdict.checks}["Linearizability"] == "pass"
