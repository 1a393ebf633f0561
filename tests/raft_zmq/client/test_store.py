"""Watches and transactions without faults. The seeds of test_seeds.py check them with faults."""

import pytest

from raft_zmq import CompactedError, OperationError, RejectedError


@pytest.fixture
def client(simulate):
    return simulate().client()


def test_compacted_watch_offers_the_current_values(client):
    client.put(b"gap/a", b"1")
    with pytest.raises(CompactedError) as raised:
        next(client.watch(b"gap/", after=1 << 40))
    assert raised.value.values == {b"gap/a": b"1"}
    client.delete(b"gap/a")
    assert next(client.watch(b"gap/", after=raised.value.values.revision)).value is None


@pytest.mark.parametrize("after", [None, 0])
def test_watch_notices_a_new_cluster_with_the_same_revisions(simulate, after):
    cluster = simulate(1)
    watch = cluster.client().watch(after=after)
    cluster.put(b"key", b"old")
    assert next(watch).value == b"old"

    cluster.wipe("n1")
    cluster.form()
    for _ in range(5):
        cluster.put(b"key", b"new")

    with pytest.raises(CompactedError):
        next(watch)


@pytest.mark.parametrize(
    "arguments", [{"put": {b"a": None}}, {"put": {"a": b""}}, {"delete": b"ab"}, {"put": {b"a": b""}, "delete": [b"a"]}]
)
def test_invalid_transaction_is_rejected(client, arguments):
    with pytest.raises((OperationError, RejectedError), match="expected"):
        client.transact(**arguments)
