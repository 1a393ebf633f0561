"""A full disk with a real file system. tests/raft_zmq/node/test_disks.py has the other cases."""

import contextlib

import pytest

from raft_zmq.errors import OutcomeUnknownError, RejectedError
from raft_zmq.local import cluster as local
from raft_zmq.storage.journal import JOURNAL_FILE
from raft_zmq.wire.commands import Put
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.processes, pytest.mark.mount]

SEGMENT_BYTES = 1 << 20
DISK_BYTES = 16 << 20
SETTINGS = {"segment_bytes": SEGMENT_BYTES}


def put_when_there_is_space(client, key: bytes) -> None:
    """Write b"after". The leader learns from the next replies that there is space."""

    def succeeds() -> bool:
        with contextlib.suppress(RejectedError, OutcomeUnknownError):
            client.put(key, b"after")
            return True
        return False

    wait_until(succeeds, "space on the disks")


def test_journal_has_every_line_until_the_disk_is_full(tmp_path, small_disk, start_cluster):
    disk = small_disk(tmp_path / "cluster0" / "n1", DISK_BYTES)
    journal = disk.place / JOURNAL_FILE
    cluster = start_cluster(1, **SETTINGS)
    local.down(cluster.directory)
    assert journal.read_text() == (cluster.directory / "n1.log").read_text()

    cluster.start("n1")
    with cluster.client() as client:
        client.put(b"key", b"before")
        disk.fill()
        client.put(b"key", b"full")
        wait_until(lambda: not journal.exists(), "the journal to free its space")


def test_record_waits_for_space(tmp_path, small_disk, start_cluster):
    disk = small_disk(tmp_path / "cluster0" / "n1", DISK_BYTES)
    cluster = start_cluster(1, **SETTINGS)
    with cluster.client() as client:
        client.put(b"key", b"before")
        disk.fill()
        with pytest.raises(OutcomeUnknownError):
            client.put(b"key", bytes(SEGMENT_BYTES), timeout_s=1)
        local.down(cluster.directory)
        assert cluster.events("n1", "node_stopped")[-1]["reason"] == "SIGTERM"
        cluster.start("n1")
        assert client.get(b"key") == b"before"
        command = client.open_session().next_command(Put(b"key", bytes(SEGMENT_BYTES)))
        with pytest.raises(OutcomeUnknownError):
            client.send_command(command, timeout_s=1)
        wait_until(lambda: not cluster.status("n1")["ready"], "the node to wait for space")
        with pytest.raises(RejectedError) as rejected:
            client.put(b"other", b"value")
        assert rejected.value.kind == "disk_full"
        status = cluster.status("n1")
        assert (status["disk"], status["ready"]) == ("full", False)
        disk.make_room()
        wait_until(lambda: cluster.status("n1")["ready"], "the record to be written")
        assert client.get(b"key") == bytes(SEGMENT_BYTES)
        put_when_there_is_space(client, b"key")
        assert client.get(b"key") == b"after"
    cluster.check()
