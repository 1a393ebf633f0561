"""Both clients, with keys that belong to a lock and with operations on a prefix. test_seeds.py adds random faults."""

import copy
import pickle

import pytest

from raft_zmq import LockLostError, OutcomeUnknownError, RejectedError
from raft_zmq.wire.commands import KEYS_MAX
from tests.raft_zmq.client.programs import Async, Blocking


@pytest.fixture(params=[Blocking, Async])
def program(request, simulate):
    return request.param(simulate(1))


def fill(client, count):
    for first in range(0, count, KEYS_MAX):
        client.transact(put={b"k/%06d" % number: b"" for number in range(first, min(count, first + KEYS_MAX))})


def test_key_lives_as_long_as_the_block(program):
    client, observer = program.client, program.cluster.client()
    claim = program.claim(ttl_s=1)
    assert program.call(client.put, b"worker", b"address", while_held=claim.lock) > claim.lock.token
    program.cluster.run_for(3)
    assert observer.get(b"worker") == b"address"

    claim.leave = True
    claim.wait()

    assert isinstance(program.call(client.put, b"worker", b"late", while_held=claim.lock), LockLostError)
    assert observer.get(b"worker") is None


@pytest.mark.parametrize("count", [0, KEYS_MAX, KEYS_MAX + 1])
def test_delete_prefix_returns_the_number_of_keys(program, count):
    observer = program.cluster.client()
    fill(observer, count)
    observer.put(b"k", b"")

    assert program.call(program.client.delete_prefix, b"k/") == count
    assert observer.scan() == [(b"k", b"")]


def test_an_empty_prefix_needs_everything(program):
    program.cluster.put(b"k", b"")

    assert isinstance(program.call(program.client.delete_prefix, b""), RejectedError)
    assert program.call(program.client.delete_prefix, b"", everything=True) == 1


def test_an_interrupted_deletion_is_not_reported_as_without_effect(simulate):
    cluster = simulate(1)
    fill(cluster.client(), 3 * KEYS_MAX)
    program = Blocking(cluster)
    deleting = program.start(program.client.delete_prefix, b"k/")
    cluster.run_until(lambda: len(cluster["n1"].replica.store) == KEYS_MAX)

    cluster.kill("n1")

    error = deleting.wait(10)
    assert isinstance(error, OutcomeUnknownError)
    assert "000 keys were deleted, and others may remain" in str(error)


def test_transaction_notices_a_new_key_under_a_prefix(program):
    client = program.client
    empty = program.call(client.get_prefix, b"seats/")
    assert program.call(client.transact, expect=empty, put={b"seats/1": b"ann"}) is True
    assert program.call(client.transact, expect=empty, put={b"seats/2": b"bob"}) is False
    assert program.call(client.transact, expect=dict(empty), put={b"seats/2": b"bob"}) is True


def test_prefixes_survive_copying_and_merging(simulate):
    client = simulate(1).client()
    seats, others = client.get_prefix(b"seats/"), client.get_many([b"other"])
    client.put(b"seats/1", b"")

    for values in (seats.copy(), copy.deepcopy(seats), pickle.loads(pickle.dumps(seats)), others | seats, {} | seats):
        assert client.transact(expect=values) is False
    assert client.transact(expect=seats | {b"seats/1": b""}) is True
