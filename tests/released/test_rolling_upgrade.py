"""Upgrade a cluster of the last release, roll it back, and upgrade it for good, while clients of both versions work."""

import json
import shutil
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path
from subprocess import PIPE

import pytest
from click.testing import CliRunner, Result

from raft_zmq.cli.ctl import raftctl
from raft_zmq.client.client import RaftClient
from raft_zmq.client.lock import Lock
from raft_zmq.local import cluster as local
from raft_zmq.node.status import VERSION
from raft_zmq.wire.frames import NODE_PROTOCOL_VERSION
from raftlab.verdict.command import check_folder
from raftlab.verdict.linearizability import read_history
from raftlab.verdict.parsers.lines import read_lines
from tests.released import OldVersion, application, becomes_leader, check_revisions, unpack
from tests.released.new_calls import check_refused, new_calls
from tests.support.sampling import nightly
from tests.support.waiting import TIMEOUT_S, wait_until

pytestmark = pytest.mark.processes


NODES = ["n1", "n2", "n3"]
SETTINGS = ("--set=trailing_entries=0", f"--set=snapshot_log_bytes={64 << 20}")  # the archive has a smaller log
NEVER_FINALIZED = "0.12.0-cluster/restored"  # its nodes have one snapshot, so `unpack` keeps their digests equal
HISTORY_STEP_BYTES = 10_000  # about 50 operations


@pytest.fixture
def folder(request: pytest.FixtureRequest, tmp_path: Path, old: OldVersion) -> Iterator[Path]:
    """The folder of a running cluster of the last release: a new one, or an archived one that was never finalized."""
    found = tmp_path / "cluster" if request.param == "new" else unpack(request.param, tmp_path)
    for log in [*found.glob("*.log"), *found.glob("*/journal/*")]:
        log.unlink()  # its digests are those of the entries before `unpack` changed their ports
    old.raftctl("local", "up", f"--dir={found}", *SETTINGS)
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


@contextmanager
def applications(old: OldVersion, folder: Path) -> Iterator[Callable[[], None]]:
    """Run the application with the clients of both versions, and yield a function that lets each work for a round."""
    config = folder / "client.yaml"
    with (
        old.start(application.__file__, str(config), stdin=PIPE, stdout=PIPE, bufsize=0) as process,
        closing(application.rounds(config, b"current")) as rounds,
    ):

        def work() -> None:
            process.stdin.write(b"\n")
            next(rounds)
            assert process.stdout.readline() == b"done\n", "the old client's error is in the captured output"

        yield work
    assert process.returncode == 0


def run_raftctl(folder: Path, *arguments: str) -> Result:
    return CliRunner().invoke(raftctl, [f"--config={folder / 'client.yaml'}", *arguments])


def take_snapshots(client: RaftClient) -> int:
    """Leave a snapshot on each node for its next version. Returns a revision whose changes only the snapshots have."""
    revision = client.get_prefix(b"snapshots").revision
    client.incr(b"snapshots")
    for node_id in NODES:
        client.snapshot(client.address_of(node_id))
    return revision


def replace_nodes(folder: Path, client: RaftClient, start: Callable[[str], object], wiped: str) -> Iterator[str]:
    """Restart each node, and yield it once it leads the mixed cluster.

    The node `wiped` loses its disk, so it gets the snapshot of a leader that has not been replaced yet.
    """
    for node_id in NODES:
        address = client.address_of(node_id)
        local.stop(folder, node_id)
        if node_id == wiped:
            shutil.rmtree(folder / node_id)
        start(node_id)
        wait_until(lambda at=address: client.status(at).ready, f"{node_id} is ready")
        wait_until(partial(becomes_leader, client, node_id), f"{node_id} leads")
        if node_id == wiped:
            assert '"snapshot_installed"' in (folder / node_id / "journal/events.jsonl").read_text()

        client.append(b"replaced", node_id.encode())
        wait_for_operations(folder)
        yield node_id


def versions_and_formats(client: RaftClient) -> set[tuple[str, int]]:
    statuses = [client.status(client.address_of(node_id)) for node_id in NODES]
    return {(status.version, status.data_format) for status in statuses}


@pytest.mark.parametrize(
    ("folder", "old_format", "is_thorough"),
    [("new", 4, False), nightly("new", 4, True), nightly(NEVER_FINALIZED, 3, True)],
    indirect=["folder"],
)
def test_upgrade_and_rollback_lose_no_write(folder, old_format, is_thorough, old, tmp_path):
    start_new = partial(local.start, folder)
    start_old = partial(old.raftctl, "local", "start", f"--dir={folder}")
    with (
        workload(old, folder),
        applications(old, folder) as work,
        RaftClient(folder / "client.yaml", timeout_s=TIMEOUT_S) as client,
        client.lock(b"job", ttl_s=600) as lock,
    ):
        [(old_version, _)] = versions_and_formats(client)
        assert old_version != VERSION

        for start, version, wiped in (
            (start_new, VERSION, "n1"),
            (start_old, old_version, "n1"),
            (start_new, VERSION, ""),
        ):
            revision = take_snapshots(client)
            work()
            for leader in replace_nodes(folder, client, start, wiped):
                if is_thorough or leader == wiped:
                    work()
                with client.watch(key=b"snapshots", after=revision) as watch:
                    assert watch.next(TIMEOUT_S).value == client.get(b"snapshots")
                if leader == wiped:
                    check_mixed_cluster(folder, client, lock)
            assert versions_and_formats(client) == {(version, old_format)}

        check_refused(client, lock)
        if is_thorough:
            check_backup_opens_in(old, folder, client, tmp_path / "restored")

        assert run_raftctl(folder, "finalize").exit_code == 0
        wait_until(lambda: versions_and_formats(client) == {(VERSION, NODE_PROTOCOL_VERSION)}, "all have finalized")
        for call in new_calls(client, lock).values():
            call()
        work()
        rounds = check_revisions(client, b"old/")[b"old/rounds"]
        assert rounds.created == 1 < rounds.modified

        work()  # each of those leaders has skipped revisions
        wait_for_operations(folder)
        assert client.get(b"replaced") == b"n1n2n3" * 3

    check_history(folder)


def check_mixed_cluster(folder: Path, client: RaftClient, lock: Lock) -> None:
    check_refused(client, lock)
    if client.status().data_format == NODE_PROTOCOL_VERSION - 1:  # an old leader would raise a lower one to this
        assert "Then run `raftctl finalize`" in str(run_raftctl(folder, "finalize").exception)

    scanned = json.loads(run_raftctl(folder, "--json", "scan", "old/").stdout)
    assert {pair["key"].encode(): pair["value"].encode() for pair in scanned} == client.get_prefix(b"old/")
    assert all(pair.get("lock") == ("old" if pair["key"] == "old/owned" else None) for pair in scanned)


def check_backup_opens_in(old: OldVersion, folder: Path, client: RaftClient, restored: Path) -> None:
    backup = restored.with_suffix(".backup")
    assert run_raftctl(folder, "backup", str(backup)).exit_code == 0

    old.raftctl("local", "up", "--nodes=1", f"--dir={restored}", f"--restore={backup}")
    try:
        with RaftClient(restored / "client.yaml", timeout_s=TIMEOUT_S) as other:
            assert other.get_prefix(b"old/") == client.get_prefix(b"old/")
            assert other.holder(b"old") == client.holder(b"old")
    finally:
        local.down(restored)


def check_history(folder: Path) -> None:
    """The checker verifies the history together with the logs of all nodes."""
    operations = read_history(read_lines(folder / "history.jsonl"))
    assert [operation for operation in operations if operation.is_write and operation.result == "fail"] == []

    _, verdict = check_folder(folder)
    assert [check for check in verdict.checks if check.status != "pass"] == []
