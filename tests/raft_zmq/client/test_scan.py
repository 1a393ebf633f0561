"""Scans return everything, however much it is."""

import pytest

from raft_zmq.client.store import SCAN_PAIRS
from raft_zmq.wire.client_messages import Read
from raft_zmq.wire.commands import VALUE_BYTES_MAX, Put
from tests.raft_zmq.client.fake_nodes import Leader


@pytest.fixture
def client(node, connect):
    """A client of a node that stores more keys than one read returns, and two values that need a read each."""
    machine = Leader(node).replica.machine
    for number in range(2 * SCAN_PAIRS + 200):
        machine.execute(Put(b"key-%04d" % number, b"x"))
    for name in (b"large-1", b"large-2"):
        machine.execute(Put(name, bytes(VALUE_BYTES_MAX)))
    return connect(node)


def test_scan_returns_all_pairs(client):
    found = client.scan(b"key-")
    assert found == [(b"key-%04d" % number, b"x") for number in range(2 * SCAN_PAIRS + 200)]


def test_scan_returns_as_many_pairs_as_asked(client):
    found = client.scan(b"key-", limit=SCAN_PAIRS + 1, after=b"key-0009")
    assert [found[0][0], found[-1][0], len(found)] == [b"key-0010", b"key-%04d" % (SCAN_PAIRS + 10), SCAN_PAIRS + 1]
    assert client.scan(b"key-", limit=0) == []


def test_scan_reads_large_values_one_by_one(client, node):
    assert [(key, len(value)) for key, value in client.scan(b"large")] == [
        (b"large-1", VALUE_BYTES_MAX),
        (b"large-2", VALUE_BYTES_MAX),
    ]
    before = len(node.received(Read))
    assert len(client.scan(after=b"key-0999")) == SCAN_PAIRS + 202
    assert len(node.received(Read)) - before < 30, "after a large value, parts grow again"
