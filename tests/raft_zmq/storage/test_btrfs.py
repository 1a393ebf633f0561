"""The log on btrfs, which writes changed data to another place."""

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from raft_zmq.storage.errors import DiskFullError
from tests.raft_zmq.storage.failing_disks import log, opened, put, put_each
from tests.raft_zmq.storage.mounted_disks import run

pytestmark = pytest.mark.processes


@pytest.fixture
def btrfs(tmp_path: Path) -> Iterator[Path]:
    image, place = tmp_path / "image", tmp_path / "disk"
    with image.open("wb") as file:
        file.truncate(32 << 20)
    run("mkfs.btrfs", "--mixed", str(image))
    place.mkdir()
    run("mount", "-o", "loop", str(image), str(place))
    yield place
    run("umount", "--lazy", str(place))


def fill(ballast: Path) -> None:
    with ballast.open("wb", buffering=0) as file:
        for size_bytes in (1 << 20, 4096):
            with contextlib.suppress(OSError):
                while True:
                    file.write(os.urandom(size_bytes))


@pytest.mark.nightly
@pytest.mark.btrfs
def test_allocated_segment_is_usable_on_a_full_disk(btrfs):
    """Nodes need it for elections, and to report the full disk."""
    with opened(btrfs / "data", segment_bytes=64 << 10) as storage:
        put(storage, entries=log(1, 1))
        fill(btrfs / "ballast")
        with pytest.raises(DiskFullError):
            put_each(storage, log(2, 10_000))
        assert storage.wal.free_bytes < 1000
