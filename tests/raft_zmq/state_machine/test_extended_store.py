"""The key-value store inside a custom state machine, and without a replica."""

import tracemalloc

import pytest

from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import ClaimLock, Get, GetMany, Put, Transact
from tests.raft_zmq.state_machine.applied_log import AppliedLog, encode
from tests.raft_zmq.state_machine.extended_stores import Subclass, Wrapper

WRITES = ((b"a", b"1"),)


@pytest.fixture(params=[Subclass, Wrapper])
def replica(request):
    return Replica(request.param())


def test_transaction_fails_before_the_upgrade_as_on_older_nodes(replica):
    log = AppliedLog(2, replica)
    assert "Transact requires this version" in str(log.write(Transact((), (), WRITES)).error)
    assert log.query(Get(b"a")) is None
    log.configure(3)
    assert log.write(Transact((), (), WRITES)).output is True


def test_transaction_sees_the_locks(replica):
    log = AppliedLog(replica=replica)
    token = log.add(ClaimLock(b"job", b"owner", 1000)).output
    outputs = [log.write(Transact(((b"job", used),), (), WRITES)).output for used in (token + 1, token)]
    assert outputs == [b"job", True]


def test_read_has_the_revision(replica):
    log = AppliedLog(replica=replica)
    assert log.query(GetMany((b"a",))).revision == replica.last_applied


def bytes_kept_after_10_mb(write):
    tracemalloc.start()
    try:
        for _ in range(100):
            write(Put(b"a", bytes(100_000)))
        return tracemalloc.get_traced_memory()[0]
    finally:
        tracemalloc.stop()


def test_overwritten_values_are_freed(replica):
    log = AppliedLog(replica=replica)
    replica.history.bytes_max = 100_000

    def write(operation):
        log.write(operation)
        log.entries[-1] = None

    assert bytes_kept_after_10_mb(write) < 1_000_000


def test_store_without_a_replica_frees_overwritten_values():
    store = KeyValueStore()
    assert bytes_kept_after_10_mb(lambda operation: store.apply(encode(operation))) < 1_000_000
