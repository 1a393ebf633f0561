"""Locks, transactions and the end of sessions, as a replica applies them from protocol version 3 on."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.state_machine import locks, sessions
from raft_zmq.state_machine.clock import ClusterClock
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import SESSION_EXPIRED, Replica
from raft_zmq.state_machine.snapshot_format import CHUNK_BYTES
from raft_zmq.wire.commands import (
    AdvanceClock,
    ClaimLock,
    CloseSession,
    GetMany,
    GetPrefix,
    OpenSession,
    Put,
    ReleaseLock,
    Transact,
)
from raft_zmq.wire.descriptions import describe
from tests.raft_zmq.state_machine.applied_log import AppliedLog, encode

TTL_MS = 1000


@pytest.fixture
def log():
    return AppliedLog()


def claim(log, owner, name=b"job"):
    return log.add(ClaimLock(name, owner, TTL_MS)).output


def advance(log, ms):
    log.add(AdvanceClock(log.replica.cluster_time_ms + ms, 900_000))


def test_waiters_get_the_lock_in_order_with_increasing_tokens(log):
    first = claim(log, b"a")
    assert [claim(log, b"c"), claim(log, b"b"), claim(log, b"a")] == [0, 0, first]
    log.add(ReleaseLock(b"job", b"a"))
    assert [claim(log, b"a"), claim(log, b"b")] == [0, 0]
    assert claim(log, b"c") > first > 0
    assert claim(log, b"b", name=b"other") > 0


def test_time_before_a_renewal_does_not_count(log):
    token = claim(log, b"a")
    advance(log, 90_000)  # this step was planned before there was a lock
    advance(log, TTL_MS - 1)
    assert log.replica.locks.is_held(b"job", token)
    advance(log, 1)
    assert len(log.replica.locks) == 0
    assert claim(log, b"a") > token


def test_waiter_that_does_not_renew_leaves_the_queue(log):
    for owner in (b"a", b"dead", b"c"):
        claim(log, owner)
    for _ in range(3):
        advance(log, TTL_MS // 2)
        claim(log, b"c")
    assert claim(log, b"c") > 0


@given(st.floats(0, 100), st.lists(st.floats(0.001, 3), min_size=1, max_size=100), st.integers(0, 5))
def test_lock_lasts_at_least_its_ttl_in_real_time(claimed_s, pauses_s, in_flight_max):
    log, clock, now_s, in_flight = AppliedLog(), ClusterClock(900), claimed_s, []
    clock.restart(0.0)
    claim(log, b"a")
    for pause_s in pauses_s:
        now_s += pause_s
        if step := clock.due(now_s, log.replica.cluster_time_ms, 0, log.replica.locks.shortest_ttl_ms()):
            in_flight.append(step)
        if len(in_flight) > in_flight_max:
            log.add(in_flight.pop(0))
        assert len(log.replica.locks) or now_s - claimed_s > TTL_MS / 1000 - 1e-6


def test_number_of_claims_is_limited(log, monkeypatch):
    monkeypatch.setattr(locks, "CLAIMS_MAX", 1)
    token = claim(log, b"a")
    assert "holders and waiters" in log.add(ClaimLock(b"other", b"b", TTL_MS)).error
    assert claim(log, b"a") == token


def test_transaction_writes_all_or_nothing(log):
    log.write(Put(b"a", b"1"))
    token = claim(log, b"a")
    writes = ((b"a", None), (b"b", b"2"))
    assert log.write(Transact(((b"job", token + 1),), (), writes)).output == b"job"
    assert log.write(Transact((), ((b"a", b"1"), (b"b", b"")), writes)).output is False
    assert log.query(GetMany((b"a", b"b"))).pairs == [(b"a", b"1")]
    assert log.write(Transact(((b"job", token),), ((b"a", b"1"), (b"b", None)), writes)).output is True
    assert log.query(GetMany((b"a", b"b"))).pairs == [(b"b", b"2")]
    assert describe(log.entries[-1].data) == "transact a, b"


def test_snapshot_keeps_the_queues_and_their_expiry(log):
    token = claim(log, b"b")
    advance(log, 1)
    claim(log, b"a")
    chunks = log.replica.snapshot()
    log.add(ReleaseLock(b"job", b"b"))
    log.replica = Replica(KeyValueStore())
    log.replica.restore(chunks)
    assert log.write(Transact(((b"job", token),), (), ())).output is True
    advance(log, TTL_MS)
    assert claim(log, b"a") > token


def test_closed_session_accepts_no_write(log):
    log.add(CloseSession(log.session_id))
    assert log.replica.sessions == 0
    assert log.apply(log.command(Put(b"a", b"1"))) is SESSION_EXPIRED
    assert log.add(CloseSession(log.session_id)).error is None


def test_new_session_replaces_the_least_recently_used_one(log, monkeypatch):
    monkeypatch.setattr(sessions, "SESSIONS_MAX", 3)
    for number in range(10):
        assert log.add(OpenSession(encode(number))).error is None
        assert log.write(Put(b"a", b"1")).error is None, "the oldest session is in use"
        chunks, log.replica = log.replica.snapshot(), Replica(KeyValueStore())
        log.replica.restore(chunks)
    assert log.replica.sessions == 3


def test_queued_claim_expires_and_a_late_renewal_acquires_again(log):
    """As docs/reference/wire-protocol.md tells the authors of clients."""
    token = claim(log, b"holder")
    assert claim(log, b"waiter") == 0
    advance(log, 1)
    advance(log, TTL_MS)
    assert claim(log, b"holder") > token


def test_a_released_lock_fences_off_its_last_holder(log):
    token = claim(log, b"a")
    log.add(ReleaseLock(b"job", b"a"))
    assert log.write(Transact(((b"job", token),), (), ())).output == b"job"


def test_only_a_queued_claim_is_waiting(log):
    claim(log, b"holder")
    claim(log, b"waiter")

    waiting = [log.replica.locks.is_waiting(b"job", owner) for owner in (b"holder", b"waiter", b"other")]
    assert waiting == [False, True, False]
    assert not log.replica.locks.is_waiting(b"free", b"waiter")


def test_only_the_release_of_a_claim_changes_a_lock(log):
    claim(log, b"a")
    claim(log, b"b")
    log.add(ReleaseLock(b"job", b"other"))
    log.add(ReleaseLock(b"free", b"a"))
    assert (len(log.replica.locks), log.replica.locks.changed) == (2, set())

    log.add(ReleaseLock(b"job", b"a"))
    assert (len(log.replica.locks), log.replica.locks.changed) == (1, {(b"job", b"a"), (b"job", b"b")})


def test_the_clock_follows_the_shortest_ttl_of_the_latest_renewals(log):
    assert log.replica.locks.shortest_ttl_ms() is None

    claim(log, b"a")
    log.add(ClaimLock(b"other", b"b", 5 * TTL_MS))
    assert log.replica.locks.shortest_ttl_ms() == TTL_MS

    log.add(ClaimLock(b"job", b"a", 3 * TTL_MS))
    assert log.replica.locks.shortest_ttl_ms() == 3 * TTL_MS


def test_tokens_and_revisions_do_not_repeat_after_a_restore(log):
    """rule 37: the old cluster may have issued any number up to 100, but a holder keeps its token"""
    token = claim(log, b"holder")
    claim(log, b"waiter")

    log.replica.skip_past(100)
    assert log.replica.locks.is_held(b"job", token)

    claim(log, b"newcomer")
    tokens = [queued.token for queued in log.replica.locks.frozen()]
    assert 100 < tokens[1] < tokens[2] == log.query(GetPrefix(b"")).revision


def test_many_claims_are_restored_from_several_chunks(log):
    names = [b"%04d" % number * 1000 for number in range(40)]
    tokens = [claim(log, b"a", name) for name in names]
    chunks = list(log.replica.snapshot())

    restored = Replica(KeyValueStore())
    restored.restore(chunks)

    assert max(map(len, chunks)) < 2 * CHUNK_BYTES
    assert [restored.locks.holder(name).token for name in names] == tokens
