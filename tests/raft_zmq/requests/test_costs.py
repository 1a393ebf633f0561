"""The more a write may cost, the fewer of its kind enter the log at once."""

import pytest

from raft_zmq.requests.requests import PROPOSAL_WRITES_MAX
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.commands import Append, CompareAndSwap, Delete, Increment, Put, Transact
from tests.raft_zmq.requests.serving_node import leading_node

PUT = Put(b"key", b"value")
APPEND = Append(b"key", b"value")
UNKNOWN_WRITES = 100 + 1  # and one for the connection


class Subclass(KeyValueStore):
    """Its puts may do anything."""


def transaction(keys):
    return Transact((), (), tuple((b"%d" % number, b"") for number in range(keys)))


def proposed(machine, operations):
    """The number of writes in the first proposal, after these have arrived."""
    node = leading_node(machine)
    node.submit(*map(node.write, operations))
    return node.uncommitted_writes


@pytest.mark.parametrize(
    "operation", [PUT, APPEND, Delete(b"key"), Increment(b"key", 1), CompareAndSwap(b"key", None, b""), transaction(3)]
)
def test_operation_on_a_few_keys_is_cheap(operation):
    assert proposed(KeyValueStore(), [operation] * 300) == PROPOSAL_WRITES_MAX


def test_large_transaction_counts_like_an_unknown_operation():
    assert proposed(KeyValueStore(), [transaction(40)] * 300) == UNKNOWN_WRITES


def test_subclass_may_do_anything_in_a_put():
    assert proposed(Subclass(), [PUT] * 300) == UNKNOWN_WRITES


def test_costly_write_takes_only_its_own_share():
    assert proposed(KeyValueStore(), [transaction(40), *[PUT] * 300]) == PROPOSAL_WRITES_MAX


def test_append_pays_for_the_value_that_it_copies():
    store = KeyValueStore()
    store.execute(Put(b"key", bytes(8 << 20)))

    assert proposed(store, [APPEND] * 300) == UNKNOWN_WRITES


def test_append_pays_for_a_value_that_is_not_applied_yet():
    node = leading_node()
    node.submit(node.write(Put(b"other", bytes(8 << 20))))
    node.wait(0.001)
    node.replicate()  # which opens the window for large values

    node.submit(node.write(Put(b"key", bytes(8 << 20))), *(node.write(APPEND) for _ in range(300)))

    assert node.uncommitted_writes == 1 + UNKNOWN_WRITES
