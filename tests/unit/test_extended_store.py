"""The key-value store inside a custom state machine, and without a replica."""

import pytest

from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import Get, Transact
from tests.unit.applied_log import AppliedLog

WRITES = ((b"a", b"1"),)


class Subclass(KeyValueStore):
    def apply(self, operation):
        return super().apply(operation)


class Wrapper:
    def __init__(self):
        store = KeyValueStore()
        self.apply, self.query, self.snapshot, self.restore = store.apply, store.query, store.snapshot, store.restore


@pytest.fixture(params=[Subclass, Wrapper])
def replica(request):
    return Replica(request.param())


def test_transaction_fails_before_the_upgrade_as_on_older_nodes(replica):
    log = AppliedLog(2, replica)
    assert "Transact needs this version" in str(log.write(Transact((), (), WRITES)).error)
    assert log.query(Get(b"a")) is None
    log.configure(3)
    assert log.write(Transact((), (), WRITES)).output is True
