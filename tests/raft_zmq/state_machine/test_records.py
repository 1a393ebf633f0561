"""The revisions of keys in memory and in snapshots, and the revisions that a leader skips."""

import tracemalloc

import msgspec
import pytest

from raft_zmq.state_machine.history import GAPS_MAX
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from raft_zmq.wire.commands import STAMP, ClaimLock, GetPrefix, Put, ReleaseLock, SkipRevisions
from tests.raft_zmq.state_machine.applied_log import AppliedLog
from tests.raft_zmq.state_machine.extended_stores import Wrapper

FLOOR = 10**15


def stamps(log):
    page = log.query(GetPrefix(b""))
    return {key: STAMP.unpack(stamp) for (key, _), stamp in zip(page.pairs, page.stamps, strict=True)}


def restart(log):
    chunks, log.replica = log.replica.snapshot(changes_bytes=1 << 20), Replica(type(log.replica.machine)())
    log.replica.restore(chunks)


@pytest.mark.parametrize("machine", [KeyValueStore, Wrapper])
@pytest.mark.parametrize("has_old_snapshot", [False, True])
def test_keys_from_before_format_5_have_the_first_revision(machine, has_old_snapshot):
    log = AppliedLog(4, Replica(machine()))
    log.write(Put(b"old", b"1"))
    log.write(Put(b"changed", b"1"))
    assert log.query(GetPrefix(b"")).stamps == []
    if has_old_snapshot:
        restart(log)

    log.configure(5)
    log.write(Put(b"changed", b"2"))
    restart(log)

    assert stamps(log) == {b"old": (1, 1, 0), b"changed": (1, log.replica.last_applied, 0)}


def test_snapshot_of_format_4_has_only_keys_and_values():
    log = AppliedLog(4)
    log.write(Put(b"key", b"value"))

    assert [msgspec.msgpack.decode(chunk) for chunk in log.replica.store.snapshot()] == [[b"key", b"value"]]


def test_revisions_and_tokens_continue_above_the_floor():
    log = AppliedLog()
    held = log.add(ClaimLock(b"job", b"holder", 1000)).output
    log.add(ClaimLock(b"job", b"waiter", 1000))

    log.add(SkipRevisions(FLOOR))
    restart(log)
    log.add(SkipRevisions(FLOOR // 2))  # from a leader whose clock is behind

    assert log.add(ClaimLock(b"job", b"holder", 1000)).output == held
    log.add(ReleaseLock(b"job", b"holder"))
    log.write(Put(b"key", b""))
    assert FLOOR < log.add(ClaimLock(b"job", b"waiter", 1000)).output < stamps(log)[b"key"][1]


def test_history_knows_which_revisions_were_skipped():
    log = AppliedLog()
    first = log.replica.history.revision
    for term in range(1, GAPS_MAX + 2):
        log.add(SkipRevisions(term * FLOOR))
        log.write(Put(b"key", b""))
    restart(log)

    last = log.replica.history.revision
    real = [0, first, 2 * FLOOR, 2 * FLOOR + 1, last - 1, last]
    skipped = [first + 1, 2 * FLOOR + 2, last - 2, last + 1]
    assert list(filter(log.replica.history.has_reached, real + skipped)) == real
    assert not log.replica.history.has_reached(FLOOR), "the oldest term is forgotten"


def test_history_holds_no_second_copy_of_a_large_value():
    log = AppliedLog()
    tracemalloc.start()
    log.write(Put(b"key", bytes(1_000_000)))
    log.entries[-1] = None
    used_bytes = tracemalloc.get_traced_memory()[0]
    tracemalloc.stop()

    assert used_bytes < 1_500_000
