"""Back up a cluster while it works, and create another one with its data."""

import subprocess
import sys
import time
from functools import partial

import msgspec
import pytest

from raft_zmq.client import config
from raft_zmq.keys.key_folder import load_client_keys
from raft_zmq.wire.client_messages import ReadSnapshot, SnapshotPart
from tests.raft_zmq.keys.key_files import write

pytestmark = pytest.mark.processes


def test_a_backup_goes_through_pipes(start_cluster, tmp_path):
    """As `kubectl exec` copies it out of a pod and into another one. What is cut off creates no cluster."""
    cluster = start_cluster(1, auth="none")
    command = (sys.executable, "-m", "raft_zmq.cli.ctl", f"--config={cluster.config_file}", "--timeout-s=30")
    with cluster.client() as client:
        client.put(b"k", bytes(1_000_000))
    saved = subprocess.run((*command, "backup", "-"), capture_output=True, check=True, timeout=60).stdout
    (tmp_path / "b").write_bytes(saved)
    assert "can be restored: 1 keys" in cluster.raftctl("backup", "check", str(tmp_path / "b")).stdout

    cluster.kill("n1")
    cluster.wipe("n1")
    cluster.start("n1")
    cut_off = subprocess.run((*command, "restore", "-"), input=saved[:-99], capture_output=True, timeout=60)
    assert (cut_off.returncode, b"incomplete" in cut_off.stderr) == (2, True), cut_off
    subprocess.run((*command, "restore", "-"), input=saved, check=True, timeout=60)
    with cluster.client() as client:
        assert client.get(b"k") == bytes(1_000_000)


def test_client_without_the_role_learns_which_one_helps(start_cluster, tmp_path):
    cluster = start_cluster(1)
    keys = cluster.directory / "keys"
    write(cluster, "clients.yaml", "{admin: {role: admin}, reader: {role: read-only}}")
    reader = config.load(cluster.config_file)
    reader = msgspec.structs.replace(reader, keys=load_client_keys(keys, "reader"))
    (tmp_path / "reader.yaml").write_text(config.to_yaml(reader))
    rejected = cluster.raftctl(f"--config={tmp_path}/reader.yaml", "backup", str(tmp_path / "b"))
    assert "requires the admin role, but client reader has the read-only" in rejected.stderr


@pytest.mark.mount
def test_backups_make_room_for_the_next_one(small_disk, start_cluster, tmp_path):
    """The disk holds three of them. An interrupted command has left a fourth file."""
    cluster = start_cluster(1, auth="none")
    with cluster.client() as client:
        client.put(b"k", bytes(1_000_000))
    backups = small_disk(tmp_path / "disk", 3_500_000).place / "new"
    for _ in range(5):
        saved = cluster.raftctl("backup", "--keep=7", str(backups))
        assert saved.returncode == 0, saved
        time.sleep(1)  # the next name
        (backups / "20240101T000000Z.backup.part").write_bytes(bytes(300_000))
    assert "to make room for the new backup" in saved.stdout
    newest = max(backups.glob("*.backup"))
    assert len(list(backups.glob("*.backup"))) == 3
    assert "can be restored" in cluster.raftctl("backup", "check", str(newest)).stdout

    with cluster.client() as client:
        client.put(b"larger", bytes(3_000_000))
    failed = cluster.raftctl("backup", "--keep=7", str(backups))
    assert (failed.returncode, "no space left on device. Free up some space" in failed.stderr) == (2, True), failed
    assert len(list(backups.iterdir())) == 3, "no backup is deleted in vain"


def test_offset_beyond_any_file_stops_no_node(start_cluster):
    """Only the real `pread` rejects it."""
    cluster = start_cluster(1, auth="none")
    address = cluster.address("n1")
    with cluster.client() as client:
        read = partial(ReadSnapshot, index=client.snapshot(address), offset=2**64 - 1)
        assert client.ask(read, SnapshotPart, address, 5.0).data == b""
