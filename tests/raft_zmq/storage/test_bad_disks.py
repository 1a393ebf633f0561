"""Read-only, failing and damaged disks: real nodes behave as docs/reference/storage.md describes."""

from pathlib import Path

import pytest

from raft_zmq.local import cluster as local
from raft_zmq.storage.record import HEADER, MAGIC
from tests.support.running_cluster import run_node

pytestmark = [pytest.mark.processes, pytest.mark.smoke]


@pytest.mark.mount
@pytest.mark.slow
def test_read_only_directory_is_rejected_at_the_start(tmp_path, small_disk, start_cluster):
    disk = small_disk(tmp_path / "cluster0" / "n1", 16 << 20)
    cluster = start_cluster(1, segment_bytes=1 << 20)
    local.down(cluster.directory)
    before = {path.name: path.read_bytes() for path in disk.place.rglob("*") if path.is_file()}
    disk.make_read_only()
    result = run_node("--config", str(cluster.directory / "n1.yaml"))
    assert result.returncode == 2, result
    assert result.stdout == ""
    (line,) = result.stderr.splitlines()
    assert "Cannot use the data directory" in line
    assert "Read-only file system" in line
    assert {path.name: path.read_bytes() for path in disk.place.rglob("*") if path.is_file()} == before
    assert run_node("--check-data", str(disk.place)).returncode == 0


def damage_log(directory: Path) -> None:
    """Flip a byte of a record in the middle of the log; padding and end marks are not checked."""
    (path,) = sorted(directory.glob("wal-*.log"))
    data = bytearray(path.read_bytes())
    record_at = data.index(MAGIC, len(data.rstrip(b"\0")) // 2)
    data[record_at + HEADER.size - 1] ^= 0xFF
    path.write_bytes(data)


@pytest.mark.slow
def test_damaged_node_is_rejected_and_rejoins_without_data(start_cluster):
    """Its error message says that deleting the files is enough."""
    cluster = start_cluster(3)
    with cluster.client() as client:
        for number in range(50):
            client.put(b"key%d" % number, b"value")
        name = cluster.followers()[0]
        directory = cluster.directory / name
        in_use = run_node("--check-data", str(directory))
        assert (in_use.returncode, "locked by another process" in in_use.stderr) == (2, True)
        cluster.wait_until_equal()
        cluster.kill(name)
        assert run_node("--check-data", str(directory)).returncode == 0
        damage_log(directory)
        for command in (["--config", str(cluster.directory / f"{name}.yaml")], ["--check-data", str(directory)]):
            rejected = run_node(*command)
            assert (rejected.returncode, "the record is corrupt" in rejected.stderr) == (1, True), rejected
        cluster.wipe(name)
        cluster.start(name)
        cluster.wait_for_voters(*cluster.names)
        client.put(b"key", b"after")
        cluster.wait_until_equal()
    cluster.check()
