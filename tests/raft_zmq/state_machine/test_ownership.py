"""No key becomes persistent, or stops being so, unless a write asks for it. A broken claim ends after a delay."""

import pytest

from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import (
    BROKEN_TTL_MS,
    KEYS_MAX,
    AdvanceClock,
    BreakClaim,
    CountedClaim,
    Delete,
    ExtendedTransact,
    GetPrefix,
    Put,
    PutWhileHeld,
    ReleaseLock,
    RenewClaim,
    Revoke,
    Transact,
)
from tests.raft_zmq.state_machine.applied_log import AppliedLog

HOUR_MS = 3_600_000


class Holding(AppliedLog):
    """A log in which the client `shop` holds the lock `job`, to which the key `a` belongs."""

    def __init__(self, **options):
        super().__init__(**options)
        self.token = self.claim()
        self.write(PutWhileHeld(b"a", b"1", b"job", self.token))

    def claim(self, owner=b"owner", client="shop"):
        return self.add(CountedClaim(b"job", owner, HOUR_MS, client)).output

    def transact(self, writes, owners=None):
        transaction = Transact(((b"job", self.token),), (), tuple(writes.items()))
        return self.write(ExtendedTransact((), transaction, owners=tuple(owners.items())) if owners else transaction)

    def advance(self, ms):
        self.add(AdvanceClock(self.replica.cluster_time_ms + ms, 900_000))

    def restart(self):
        chunks, self.replica = self.replica.snapshot(), Replica(KeyValueStore())
        self.replica.restore(chunks)

    def keys_after_release(self):
        self.add(ReleaseLock(b"job", b"owner"))
        return [key for key, _ in self.query(GetPrefix(b"")).pairs]


@pytest.fixture
def log():
    return Holding()


def test_transaction_gives_and_takes_keys(log):
    log.write(Put(b"b", b"persistent"))

    assert log.transact({b"a": b"", b"b": b"", b"c": b""}, {b"a": None, b"b": b"job"}).output is True

    assert log.keys_after_release() == [b"a", b"c"]


def test_only_a_required_lock_gives_or_takes_a_key(log):
    without_lock = Transact((), (), ((b"a", b""),))
    assert "belongs to the lock" in log.write(ExtendedTransact((), without_lock, owners=((b"a", None),))).error
    assert "among the required locks" in log.transact({b"b": b""}, {b"b": b"other"}).error
    assert "keys that it puts" in log.transact({b"a": None}, {b"a": b"job"}).error
    assert log.keys_after_release() == []


@pytest.mark.parametrize("delete", [lambda log: log.write(Delete(b"a")), lambda log: log.transact({b"a": None})])
def test_deleted_key_that_its_holder_rewrites_still_belongs_to_the_lock(log, delete):
    delete(log)
    log.restart()

    log.transact({b"a": b"2", b"b": b"2"})

    assert log.keys_after_release() == [b"b"]


@pytest.mark.parametrize(
    "make_persistent",
    [
        lambda log: (log.write(Delete(b"a")), log.write(Put(b"a", b""))),
        lambda log: (log.write(Delete(b"a")), log.transact({b"a": b""}, {b"a": None})),
        lambda log: (log.write(Delete(b"a")), log.transact({b"a": b""}, {b"a": None}), log.transact({b"a": None})),
    ],
    ids=["put after a delete", "detach after a delete", "and another delete"],
)
def test_key_that_was_taken_from_the_lock_stays_persistent(log, make_persistent):
    make_persistent(log)

    log.transact({b"a": b"2"})

    assert log.keys_after_release() == [b"a"]


def test_holder_can_use_any_number_of_keys_one_after_another(log):
    for number in range(KEYS_MAX + 1):
        assert log.write(PutWhileHeld(b"%d" % number, b"", b"job", log.token)).error is None
        log.write(Delete(b"%d" % number))

    assert len(log.replica.locks.holder(b"job").deleted_keys) == KEYS_MAX


def test_put_while_held_refuses_a_persistent_key(log):
    log.write(Put(b"b", b"persistent"))

    assert "belongs to no lock" in log.write(PutWhileHeld(b"b", b"", b"job", log.token)).error

    assert log.keys_after_release() == [b"b"]


def test_entries_of_format_4_keep_their_meaning():
    log = Holding(version=4)
    log.write(Delete(b"a"))
    log.write(Put(b"b", b"persistent"))
    log.write(PutWhileHeld(b"b", b"", b"job", log.token))
    log.add(Revoke(("shop",)))

    log.configure(5)  # a node that starts from an older snapshot cannot know that `a` was deleted
    assert log.transact({b"a": b"2"}).output is True

    assert log.keys_after_release() == [b"a"]


@pytest.mark.parametrize("ending", [lambda log: Revoke(("shop",)), lambda log: BreakClaim(b"job", log.token)])
def test_broken_claim_is_fenced_at_once_and_passes_on_later(log, ending):
    log.claim(b"next", "other")
    log.advance(1)

    log.add(ending(log))
    log.restart()

    assert log.transact({b"a": b"late"}).output == b"job"
    for step_ms in (1, BROKEN_TTL_MS - 1):
        log.advance(step_ms)
        assert log.add(RenewClaim(b"job", b"owner", log.token)).output is False
        assert (log.claim(), log.claim(b"next", "other")) == (0, 0)
    log.advance(1)
    assert log.claim(b"next", "other") > log.token
    assert log.query(GetPrefix(b"")).pairs == []


def test_revocation_removes_only_that_clients_waiters(log):
    log.claim(b"first", "leaver")
    log.claim(b"second", "other")

    log.add(Revoke(("leaver",)))

    assert [claim.owner for claim in log.replica.locks.frozen()] == [b"owner", b"second"]
    assert log.transact({}).output is True
