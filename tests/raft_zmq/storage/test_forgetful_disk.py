"""An injected power failure takes exactly the writes that no sync followed."""

import os
from pathlib import Path

import pytest

from raft_zmq.storage.forgetful_disk import ForgetfulDisk


def test_unsynced_writes_are_undone(tmp_path):
    disk = ForgetfulDisk()
    file = os.open(tmp_path / "log", os.O_RDWR | os.O_CREAT)
    new = os.open(tmp_path / "new", os.O_WRONLY | os.O_CREAT)
    disk.pwrite(file, b"first second", 0)
    disk.fdatasync(file)
    assert disk.lose_unsynced() == 0
    disk.pwrite(file, b"FIRST", 0)
    disk.pwrite(file, b"third", 10)
    disk.pwrite(new, b"data", 0)
    for descriptor in (file, new):
        os.close(descriptor)
    assert disk.lose_unsynced() == 14
    assert [(tmp_path / name).read_bytes() for name in ("log", "new")] == [b"first second", b""]


@pytest.mark.parametrize("order", ["write close unlink", "write unlink close", "unlink write close"])
def test_deleted_file_is_not_kept_open(tmp_path: Path, order: str) -> None:
    disk = ForgetfulDisk()
    descriptor = disk.open_file(tmp_path / "snapshot", os.O_RDWR | os.O_CREAT)
    steps = {
        "write": lambda: disk.pwrite(descriptor, b"unsynced", 0),
        "close": lambda: disk.close_file(descriptor),
        "unlink": lambda: disk.unlink(tmp_path / "snapshot"),
    }

    for step in order.split():
        steps[step]()

    assert (disk._descriptors, disk.lose_unsynced()) == ({}, 0)
