"""What the node does when its disk becomes full or slow."""

from types import SimpleNamespace

import msgspec
import pytest

from raft_zmq.core import inputs
from raft_zmq.node.disk_watch import RETRY_S, SNAPSHOT_RETRY_S, TRANSFER_RETRY_S, DiskWatch
from raft_zmq.node.faults import Faults
from tests.raft_zmq.core.raft_server import append_reply, leader

FAST_S, LIMIT_S, SLOW_S = 0.01, 0.1, 0.2


class World:
    """A leader whose followers have good disks; the test is its log on disk."""

    def __init__(self) -> None:
        self.wal = SimpleNamespace(
            disk_full=False, free_bytes=1000, retry_allocation=self._retry, is_deleted=lambda: False
        )
        self.retries = 0
        self.events: list[str] = []
        self.stepped: list[inputs.Input] = []
        self.server = leader()
        raft = SimpleNamespace(status=self.server.raft.status, step=lambda _, item: self.stepped.append(item))
        log = SimpleNamespace(emit=lambda event: self.events.append(type(event).__name__))
        self.watch = DiskWatch(self.wal, raft, log, Faults(lambda fault: None), LIMIT_S)

    def _retry(self) -> None:
        self.retries += 1

    def followers_sync(self, now_s: float, seconds: float) -> None:
        reply = append_reply(self.server.term, self.server.raft.log.last_index)
        for name in ("n2", "n3"):
            self.server.receive(name, msgspec.structs.replace(reply, sync_ms=round(seconds * 1000)))
        self.watch.observe(now_s, self.server.raft.status())

    def sync(self, *seconds: float) -> None:
        for each in seconds:
            self.watch.synced(each)
            self.watch.check(0.0)


@pytest.fixture
def world() -> World:
    return World()


def test_full_disk_is_reported_once_and_leadership_transferred(world):
    world.wal.disk_full = True
    for _ in range(3):
        world.watch.check(0.0)
    assert world.stepped == [inputs.DiskChanged(True), inputs.TransferLeadership(0, "n3")]
    world.wal.disk_full = False
    world.watch.check(0.0)
    assert world.stepped[2:] == [inputs.DiskChanged(False)]
    assert world.events == ["DiskFull", "DiskTransferStarted", "DiskUsable"]


def test_clock_waits_behind_a_record_that_does_not_fit(world):
    world.wal.disk_full, world.wal.free_bytes = True, 1 << 20
    world.watch.check(0.0)
    assert world.watch.has_reserve
    world.watch.awaits_space = True
    assert not world.watch.has_reserve


def test_three_slow_syncs_of_five_transfer_leadership(world):
    world.sync(SLOW_S, FAST_S, FAST_S, SLOW_S, FAST_S, FAST_S)
    assert world.stepped == []
    world.sync(SLOW_S, SLOW_S)
    assert world.stepped == [inputs.TransferLeadership(0, "n3")]
    world.sync(SLOW_S)
    assert len(world.stepped) == 1, "not at once again"
    world.watch.check(TRANSFER_RETRY_S)
    assert len(world.stepped) == 2


@pytest.mark.parametrize("syncs_s", [(SLOW_S, FAST_S), (0.09,)], ids=["slow a moment ago", "hardly faster"])
def test_no_transfer_to_a_disk_that_is_no_better(world, syncs_s):
    for seconds in syncs_s:
        world.followers_sync(0.0, seconds)
    world.sync(0.15, 0.15, 0.15)
    assert world.stepped == []
    world.followers_sync(30.0, FAST_S)
    world.watch.check(30.0)
    assert world.stepped == [inputs.TransferLeadership(0, "n3")]


def test_node_checks_for_space_once_a_second(world):
    world.watch.check(0.0)
    assert world.retries == 0
    world.wal.disk_full = True
    for step in range(30):
        world.watch.check(step * RETRY_S / 10)
    assert world.retries == 2


def test_deleted_directory_is_reported_and_takes_no_writes(world):
    world.wal.is_deleted = lambda: True
    world.watch.check(0.0)
    world.watch.check(RETRY_S)
    assert (world.watch.state, world.watch.may_snapshot(RETRY_S), world.retries) == ("deleted", False, 0)
    assert world.stepped == [inputs.DiskChanged(True), inputs.TransferLeadership(0, "n3")]
    assert world.events == ["DataDeleted", "DiskTransferStarted"]


def test_snapshot_without_space_is_retried_later(world):
    assert world.watch.may_snapshot(0.0)
    world.watch.snapshot_found_no_space(5.0)
    assert not world.watch.may_snapshot(5.0)
    assert world.watch.may_snapshot(5.0 + SNAPSHOT_RETRY_S)
