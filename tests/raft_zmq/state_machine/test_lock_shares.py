"""From protocol version 4 on, a client may have only its share of the lock claims."""

import itertools

import pytest

from raft_zmq.state_machine import locks
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import AdvanceClock, ClaimLock, CountedClaim, ReleaseLock
from raft_zmq.wire.descriptions import describe
from tests.raft_zmq.state_machine.applied_log import AppliedLog

TTL_MS = 1000


@pytest.fixture
def log(monkeypatch):
    monkeypatch.setattr(locks, "SHARED_CLAIMS", 16)
    monkeypatch.setattr(locks, "CLIENT_CLAIMS_MIN", 1)
    return AppliedLog()


def fill(log, client):
    """Claim one lock until the replica refuses, and return the new owners."""
    owners = []
    for index in itertools.islice(itertools.count(len(log.entries)), 20_000):
        if log.add(CountedClaim(b"job", b"%d" % index, TTL_MS, client)).error:
            break
        owners.append(b"%d" % index)
    return owners


def test_only_client_has_as_many_claims_as_all_had_before():
    assert len(fill(AppliedLog(), "shop")) == locks.CLAIMS_MAX


def test_each_client_leaves_as_many_as_it_takes_and_the_last_still_gets_some(log):
    assert [len(fill(log, client)) for client in "abcdefg"] == [8, 4, 2, 1, 1, 1, 1]


def test_refusal_names_the_client_and_its_limit(log):
    fill(log, "leaky")

    assert "client leaky has reached its limit of 8 " in log.add(CountedClaim(b"other", b"o", TTL_MS, "leaky")).error
    assert describe(log.entries[-1].data) == "claim lock other"


def test_client_above_its_limit_still_renews(log):
    holder, *_ = fill(log, "first")
    fill(log, "second")

    assert log.add(CountedClaim(b"job", holder, TTL_MS, "first")).output > 0


def test_released_and_expired_claims_do_not_count(log):
    holder, *_ = fill(log, "shop")
    log.add(ReleaseLock(b"job", holder))
    assert len(fill(log, "shop")) == 1

    for time_ms in (1, 1 + TTL_MS):
        log.add(AdvanceClock(time_ms, 900_000))
    assert len(fill(log, "shop")) == 8


def test_snapshot_keeps_the_shares(log):
    fill(log, "leaky")
    chunks, log.replica = log.replica.snapshot(), Replica(KeyValueStore())
    log.replica.restore(chunks)

    assert [len(fill(log, client)) for client in ("leaky", "shop")] == [0, 4]


def test_claims_from_before_the_upgrade_count_for_the_client_that_renews_them(log):
    owners = [b"old %d" % number for number in range(8)]
    for owner in owners:
        log.add(ClaimLock(b"job", owner, TTL_MS))
    for owner in owners:
        log.add(CountedClaim(b"job", owner, TTL_MS, "leaky"))

    assert [len(fill(log, client)) for client in ("leaky", "shop")] == [0, 4]
