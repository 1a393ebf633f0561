"""Keys that belong to a lock, in the built-in store and in state machines that extend it."""

import pytest

from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import (
    KEY_BYTES_MAX,
    KEYS_MAX,
    AdvanceClock,
    Append,
    ClaimLock,
    CompareAndSwap,
    Delete,
    DeletePrefix,
    GetPrefix,
    Increment,
    Put,
    PutWhileHeld,
    ReleaseLock,
    Transact,
)
from raft_zmq.wire.descriptions import describe
from raft_zmq.wire.frames import COMMAND_BYTES_MAX
from tests.raft_zmq.state_machine.applied_log import AppliedLog
from tests.raft_zmq.state_machine.extended_stores import Subclass, Wrapper

TTL_MS = 1000


@pytest.fixture
def log():
    return AppliedLog()


def hold(log, name=b"job", keys=(b"a",)):
    token = log.add(ClaimLock(name, b"owner", TTL_MS)).output
    for key in keys:
        assert log.write(PutWhileHeld(key, b"1", name, token)).error is None
    return token


def advance(log, ms):
    log.add(AdvanceClock(log.replica.cluster_time_ms + ms, 900_000))


def release(log):
    log.add(ReleaseLock(b"job", b"owner"))


def expire(log):
    advance(log, 1)
    advance(log, TTL_MS)


def values(log):
    return dict(log.query(GetPrefix(b"")).pairs)


def changes_of_last_entry(log):
    before = log.replica.last_applied - 1
    return [
        (change.key, change.value) for change in log.replica.history.newest(1 << 30).changes if change.revision > before
    ]


@pytest.mark.parametrize("machine", [KeyValueStore, Subclass, Wrapper])
@pytest.mark.parametrize("end", [release, expire])
def test_keys_are_deleted_in_the_entry_that_ends_their_lock(machine, end):
    log = AppliedLog(replica=Replica(machine()))
    log.write(Put(b"lasting", b"1"))
    hold(log, keys=(b"a", b"b"))
    assert describe(log.entries[-1].data) == "put b=1 while job is held"

    end(log)

    assert values(log) == {b"lasting": b"1"}
    assert changes_of_last_entry(log) == [(b"a", None), (b"b", None)]


def test_a_renewal_keeps_the_keys_and_a_waiter_that_leaves_takes_none(log):
    hold(log)
    log.add(ClaimLock(b"job", b"waiter", TTL_MS))
    for _ in range(4):
        advance(log, TTL_MS // 2)
        hold(log, keys=())

    assert (len(log.replica.locks), values(log)) == (1, {b"a": b"1"})


def test_a_former_holder_puts_nothing(log):
    old_token = hold(log)
    release(log)
    assert log.write(PutWhileHeld(b"a", b"2", b"job", old_token)).output == b"job"

    hold(log, keys=())
    assert log.write(PutWhileHeld(b"a", b"2", b"job", old_token)).output == b"job"
    assert values(log) == {}


def test_only_a_write_with_the_lock_changes_its_key(log):
    token, other_token = hold(log), hold(log, b"other", keys=())
    for operation in (
        Put(b"a", b"2"),
        CompareAndSwap(b"a", b"1", b"2"),
        Append(b"a", b"2"),
        Increment(b"a", 1),
        Transact(((b"other", other_token),), (), ((b"first", b"2"), (b"a", b"2"))),
        PutWhileHeld(b"a", b"2", b"other", other_token),
    ):
        assert "The key 'a' belongs to the lock 'job'" in log.write(operation).error
    assert log.write(CompareAndSwap(b"a", None, b"2")).output is False
    assert values(log) == {b"a": b"1"}

    assert log.write(PutWhileHeld(b"a", b"2", b"job", token)).error is None
    assert log.write(Transact(((b"job", token),), ((b"a", b"2"),), ((b"a", b"3"), (b"b", b"3")))).output is True
    assert log.query(GetPrefix(b"")).locks == [(b"a", b"job")]
    release(log)
    assert values(log) == {b"b": b"3"}


@pytest.mark.parametrize("delete", [Delete(b"a"), DeletePrefix(b"a"), Transact((), (), ((b"a", None),))])
def test_a_deleted_key_no_longer_belongs_to_the_lock(log, delete):
    hold(log)
    log.write(delete)
    log.write(Put(b"a", b"lasting"))

    release(log)

    assert values(log) == {b"a": b"lasting"}


def test_keys_stay_with_their_lock_in_a_snapshot_and_a_restored_backup(log):
    token = hold(log)
    chunks = log.replica.snapshot()
    log.write(Delete(b"a"))
    log.write(PutWhileHeld(b"b", b"1", b"job", token))

    log.replica = Replica(KeyValueStore())
    log.replica.restore(chunks)
    log.replica.skip_past(1000)

    assert log.query(GetPrefix(b"")).locks == [(b"a", b"job")]
    expire(log)
    assert values(log) == {}


def test_a_full_lock_can_only_change_its_keys(log):
    token = hold(log, keys=[b"%d" % number for number in range(KEYS_MAX)])

    assert "at most 1000 keys" in log.write(PutWhileHeld(b"new", b"", b"job", token)).error
    assert log.write(PutWhileHeld(b"0", b"", b"job", token)).error is None


def test_many_large_keys_expire_in_revisions_that_a_watcher_can_receive(log):
    locks = [b"%d" % number for number in range(6)]
    for name in locks:
        hold(log, name, [(name + b"/%d" % number).ljust(KEY_BYTES_MAX) for number in range(KEYS_MAX)])
    hold(log, b"without keys", ())

    expire(log)
    assert log.replica.locks.holder(b"without keys") is None
    for _ in locks:
        assert 0 < sum(len(key) for key, _ in changes_of_last_entry(log)) < COMMAND_BYTES_MAX / 2
        assert len(log.replica.store) == KEYS_MAX * len(log.replica.locks)
        advance(log, 1)
    assert values(log) == {}
