"""Upgrade a cluster of the last release, roll it back, and upgrade it for good, while that release's client writes."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft_zmq.cli.ctl import raftctl
from raft_zmq.client.client import RaftClient
from raft_zmq.errors import RejectedError
from raft_zmq.local import cluster as local
from raft_zmq.node.status import VERSION
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from raftlab.verdict.command import check_folder
from raftlab.verdict.linearizability import read_history
from raftlab.verdict.parsers.lines import read_lines
from tests.released import OldVersion, becomes_leader, from_commit
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = pytest.mark.processes


NODES = ["n1", "n2", "n3"]
HISTORY_STEP_BYTES = 10_000  # about 50 operations


@pytest.fixture
def old(tmp_path: Path) -> OldVersion:
    return OldVersion(tmp_path / "old", from_commit.build(tmp_path / "sources"))


@pytest.fixture
def folder(tmp_path: Path, old: OldVersion) -> Iterator[Path]:
    """The folder of a running cluster of the last release."""
    found = tmp_path / "cluster"
    old.run("-m", "raft_zmq.cli.ctl", "local", "up", f"--dir={found}")
    yield found
    local.down(found)


@contextmanager
def workload(old: OldVersion, folder: Path) -> Iterator[None]:
    options = (
        f"--config={folder / 'client.yaml'}",
        f"--history={folder / 'history.jsonl'}",
        f"--timeout-s={TIMEOUT_S}",
    )
    (folder / "history.jsonl").touch()
    with old.start("-m", "client", "workload", *options, "--clients=4", "--seconds=3600", "--pause-s=0.01") as process:
        try:
            wait_for_operations(folder)
            yield
        finally:
            process.terminate()


def wait_for_operations(folder: Path) -> None:
    history = folder / "history.jsonl"
    wanted_bytes = history.stat().st_size + HISTORY_STEP_BYTES
    wait_until(lambda: history.stat().st_size > wanted_bytes, "the old client completes operations")


def replace_nodes(folder: Path, client: RaftClient, start: Callable[[str], object]) -> None:
    """Restart each node. It then leads the mixed cluster, and leaves a snapshot and a log for its next version."""
    for node_id in NODES:
        address = client.address_of(node_id)
        local.stop(folder, node_id)
        start(node_id)
        wait_until(lambda at=address: client.status(at).ready, f"{node_id} is ready")
        wait_until(partial(becomes_leader, client, node_id), f"{node_id} leads")

        client.snapshot(address)
        client.append(b"replaced", node_id.encode())
        assert client.holder(b"job") is not None
        with pytest.raises(RejectedError, match="raftctl finalize"):
            client.delete_prefix(b"replaced")
        wait_for_operations(folder)


def versions_and_formats(client: RaftClient) -> set[tuple[str, int]]:
    statuses = [client.status(client.address_of(node_id)) for node_id in NODES]
    return {(status.version, status.data_format) for status in statuses}


def test_upgrade_and_rollback_lose_no_write(folder, old):
    start_new = partial(local.start, folder)
    start_old = partial(old.run, "-m", "raft_zmq.cli.ctl", "local", "start", f"--dir={folder}")
    config = folder / "client.yaml"
    with workload(old, folder), RaftClient(config, timeout_s=TIMEOUT_S) as client, client.lock(b"job", ttl_s=600):
        [(old_version, old_format)] = versions_and_formats(client)
        assert old_version != VERSION

        for start, version in ((start_new, VERSION), (start_old, old_version), (start_new, VERSION)):
            replace_nodes(folder, client, start)
            assert versions_and_formats(client) == {(version, old_format)}

        assert CliRunner().invoke(raftctl, [f"--config={config}", "finalize"]).exit_code == 0
        wait_until(lambda: versions_and_formats(client) == {(VERSION, NODE_PROTOCOL_VERSION)}, "all have finalized")
        wait_for_operations(folder)
        assert client.get(b"replaced") == b"n1n2n3" * 3

    check_history(folder)


def check_history(folder: Path) -> None:
    """The checker verifies the history together with the logs of all nodes."""
    operations = read_history(read_lines(folder / "history.jsonl"))
    assert [operation for operation in operations if operation.is_write and operation.result == "fail"] == []

    _, verdict = check_folder(folder)
    assert [check for check in verdict.checks if check.status != "pass"] == []
