"""A restart applies the log while it reads it."""

import pytest

from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import Entry, EntryKind, HardState
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.storage.storage import Storage


def entries(first: int, last: int, term: int = 1) -> list[Entry]:
    return [Entry(index, term, EntryKind.NOOP, bytes(1000)) for index in range(first, last + 1)]


def replica_after(applied: list[Entry]) -> Replica:
    replica = Replica(KeyValueStore())
    replica.apply(applied)
    return replica


def write_snapshot(storage: Storage, applied: list[Entry]) -> None:
    with storage.snapshot_writer(applied[-1].index, applied[-1].term, Membership()) as writer:
        for chunk in replica_after(applied).snapshot():
            writer.write(chunk)
        writer.finish()


@pytest.fixture
def open_storage(tmp_path):
    return lambda **options: Storage(tmp_path, cluster_id="raft", node_id="n1", segment_bytes=8192, **options)


def test_only_committed_entries_are_applied(open_storage):
    with open_storage() as storage:
        storage.wal.write(HardState(1, "", 2), entries(1, 5))
        storage.wal.write(HardState(2, "", 4), entries(4, 6, term=2))
    replica = replica_after([])
    with open_storage(replica=replica) as storage:
        assert (storage.stored.applied_index, len(storage.stored.entries)) == (4, 6)
    assert replica.position() == replica_after([*entries(1, 3), *entries(4, 4, term=2)]).position()


@pytest.mark.parametrize(("old_bytes_max", "first_index"), [(0, 9), (3000, 7), (float("inf"), 1)])
def test_entries_before_the_snapshot_are_limited(open_storage, old_bytes_max, first_index):
    with open_storage() as storage:
        for entry in entries(1, 10):
            storage.wal.write(HardState(1, "", entry.index), [entry])
        write_snapshot(storage, entries(1, 8))
    replica = replica_after([])
    with open_storage(replica=replica, old_bytes_max=old_bytes_max) as storage:
        assert (storage.stored.entries, storage.stored.start_term) == (
            tuple(entries(first_index, 10)),
            min(first_index - 1, 1),
        )
    assert replica.position() == replica_after(entries(1, 10)).position()


def test_log_of_an_interrupted_installation_is_not_applied(open_storage):
    """rule 20"""
    with open_storage() as storage:
        storage.wal.write(HardState(1, "", 2), entries(1, 9))
        write_snapshot(storage, installed := [*entries(1, 2), *entries(3, 5, term=2)])
    replica = replica_after([])
    with open_storage(replica=replica, old_bytes_max=0) as storage:
        assert storage.stored.entries == ()
    assert replica.position() == replica_after(installed).position()
