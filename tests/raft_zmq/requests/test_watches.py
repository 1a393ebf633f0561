"""The node's side of watches and of waiting for locks, on a clock that the test advances."""

from unittest.mock import Mock

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq.measures import Counters
from raft_zmq.requests import waits
from raft_zmq.requests.responses import OVERLOADED_RETRY_S, Admission, Pending, Responses
from raft_zmq.requests.waits import LockWaits, Watches
from raft_zmq.state_machine import history
from raft_zmq.wire.client_messages import AwaitLock, Busy, Changes, Watch
from raft_zmq.wire.commands import Change, ClaimLock, Delete, Put, ReleaseLock, Transact
from tests.raft_zmq.state_machine.applied_log import AppliedLog


class Server:
    def __init__(self):
        self.log, self.now_s, self.is_busy = AppliedLog(), 0.0, True
        self.responses = Responses(Admission(10_000, 10_000), Counters())
        self.watches = Watches(self.log.replica, self.responses, lambda: self.now_s, lambda: self.is_busy, lambda: "b")

    def pending(self, request, connection=b""):
        self.responses.admission.admit("client", 1)
        return Pending(connection, "client", request, self.now_s), request

    def watch(self, prefix, after, wait_s=2.0):
        self.watches.add(*self.pending(Watch(1, prefix, after, wait_s)))

    def write(self, operation):
        self.log.write(operation)
        return self.log.replica.last_applied

    def sent(self):
        self.watches.run()
        while self.watches:
            self.watches.run()
        return [msgspec.msgpack.decode(done.body, type=Changes[Change]) for done in self.responses.take().get(b"", [])]


@pytest.fixture
def server():
    return Server()


def test_watch_waits_for_its_prefix_or_its_timeout(server):
    server.watch(b"a/", 2)
    server.watch(b"b/", 2)
    server.write(Put(b"a", b"1"))
    server.write(Delete(b"a/missing"))
    assert server.sent() == []
    revision = server.write(Put(b"a/1", b"1"))
    ((change,),) = [found.changes for found in server.sent()]
    assert (change.revision, change.key, change.value) == (revision, b"a/1", b"1")
    server.watches.expire(2.0)
    assert server.sent() == [Changes(revision, [], False, "b")]


def test_revision_that_does_not_exist_is_reported(server):
    server.watch(b"", 99)
    assert server.sent()[0].compacted


def test_snapshot_ends_the_history(server):
    revision = server.write(Put(b"a", b"1"))
    server.log.replica.restore(list(server.log.replica.snapshot()))
    server.watch(b"", revision, 0.0)
    server.watch(b"", revision - 1)
    assert [found.compacted for found in server.sent()] == [False, True]


def test_writes_elsewhere_do_not_compact_a_watch(server):
    server.watch(b"a", 2, 0.0)
    server.sent()
    server.write(Put(b"a", b"1"))
    server.write(Put(b"b", bytes(history.HISTORY_BYTES)))
    revision = server.write(Put(b"b", b""))
    server.watch(b"a", 3, 0.0)
    server.watch(b"a", 2)
    assert server.sent() == [Changes(revision, [], False, "b"), Changes(revision, [], True, "b")]


def test_responses_are_rate_limited_and_then_carry_more_changes(server):
    for _ in range(waits.RESPONSES_PER_S + 100):
        server.watch(b"", 2)
    server.write(Put(b"a", b"1"))
    first = len(server.sent())
    assert 0.99 * waits.RESPONSES_PER_S < first <= waits.RESPONSES_PER_S
    server.write(Put(b"a", b"2"))
    server.now_s += 1
    assert [len(found.changes) for found in server.sent()] == [2] * (waits.RESPONSES_PER_S + 100 - first)


@pytest.mark.parametrize("value_kib", [1, 16, 32, 63, 64, 128, 1024])
def test_watchers_get_the_documented_responses_or_bytes_per_second(server, value_kib):
    for _ in range(1100):
        server.watch(b"", 2)
    server.write(Put(b"a", bytes(value_kib << 10)))
    assert len(server.sent()) == pytest.approx(min(1000, (64 << 10) / value_kib), rel=0.03)


@pytest.mark.parametrize(("value_kib", "responses"), [(0, 5000), (8, 5000), (32, 2000), (1024, 64)])
def test_a_leader_with_time_to_spare_limits_only_the_bytes(server, value_kib, responses):
    server.is_busy = False
    for _ in range(5000):
        server.watch(b"", 2)
    server.write(Put(b"a", bytes(value_kib << 10)))
    assert len(server.sent()) == pytest.approx(responses, rel=0.02)


def test_lone_watcher_keeps_up_with_large_values(server):
    value, revision = bytes(1 << 20), 2
    for _ in range(100):
        server.watch(b"", revision)
        server.now_s += 0.05
        revision = server.write(Put(b"a", value))
        server.watches.run()
        assert len(server.responses.take()[b""]) == 1


def exhaust(server, watchers):
    """So many more watchers are due than the rate limit allows."""
    for _ in range(waits.RESPONSES_PER_S + watchers):
        server.watch(b"", 2)
    server.write(Put(b"a", b"1"))
    assert len(server.sent()) == waits.RESPONSES_PER_S


def test_the_rate_limit_refills_with_time(server):
    server.now_s = 100.0
    exhaust(server, 500)

    for _ in range(3):
        server.now_s += 0.125
        assert len(server.sent()) == waits.RESPONSES_PER_S / 8


def test_connections_take_turns_at_the_rate_limit(server):
    exhaust(server, 500)
    server.watches.add(*server.pending(Watch(1, b"", 2, 2.0), connection=b"light"))

    server.now_s += 2 / waits.RESPONSES_PER_S
    server.watches.run()

    assert server.responses.take().keys() == {b"", b"light"}


def test_a_leader_with_time_to_spare_fills_one_message_for_each_connection_in_turn(server):
    server.is_busy = False
    for connection in (b"a", b"b"):
        for _ in range(2 * waits.RESPONSES_IN_TURN):
            server.watches.add(*server.pending(Watch(1, b"", 2, 2.0), connection))
    server.write(Put(b"a", b"1"))

    receivers = []
    for _ in range(4):
        server.watches.run()
        receivers += server.responses.take()

    assert receivers == [b"a", b"b", b"a", b"b"]


def test_a_request_that_does_not_wait_bypasses_the_rate_limit(server):
    exhaust(server, 500)
    server.watch(b"", 2, 0.0)
    assert len(server.sent()) == 1


def test_a_watcher_that_the_rate_limit_holds_too_long_is_told_to_retry(server):
    exhaust(server, 1)

    server.watches.expire(waits.FEED_IDLE_S - 0.1)
    assert server.responses.take() == {}

    server.watches.expire(waits.FEED_IDLE_S)
    assert server.responses.take() == {b"": [Busy(1, OVERLOADED_RETRY_S)]}


def test_a_watcher_that_has_every_change_waits_for_the_next(server):
    revision = server.write(Put(b"a", b"1"))
    server.watch(b"a", revision - 1)
    assert len(server.sent()) == 1

    server.watch(b"a", revision)
    assert server.sent() == []


def test_an_idle_watcher_learns_the_revision_twice_per_length_of_the_history(server):
    """With an older revision, it could not resume at another node."""
    quarter = bytes(history.HISTORY_BYTES // 4)
    server.watch(b"idle", 2)

    responses = []
    for _ in range(6):
        revision = server.write(Put(b"busy", quarter))
        responses.append(len(server.sent()))
        if responses[-1]:
            server.watch(b"idle", revision)

    assert responses == [0, 1, 0, 1, 0, 1]


def test_the_changes_of_an_unwatched_prefix_are_no_longer_indexed(server):
    server.watch(b"a", 2, 0.0)
    server.sent()

    indexed = []
    for _ in range(2):
        server.now_s += waits.FEED_IDLE_S
        server.watches.expire(server.now_s)
        server.write(Put(b"a", b"1"))
        indexed.append(b"a" in server.log.replica.history.changed)
        server.sent()

    assert indexed == [True, False]


def test_a_large_response_ends_before_the_revision_that_does_not_fit(server):
    value = bytes(waits.CHANGES_BYTES_MAX // 3)
    first = server.write(Transact((), (), tuple((key, value) for key in (b"a", b"b", b"c", b"d"))))
    for _ in range(3):
        server.write(Put(b"a", value))

    server.watch(b"", first - 1)
    server.watch(b"", first)

    assert [(found.revision, len(found.changes)) for found in server.sent()] == [(first, 4), (first + 2, 2)]


KEYS = st.sampled_from([b"a", b"ab", b"abc", b"b"])
WRITES = st.dictionaries(KEYS, st.none() | st.binary(max_size=2), min_size=1)
POLLS = st.sampled_from([b"", b"a", b"ab"])


@given(st.lists(WRITES | POLLS | st.just("expire"), max_size=40))
def test_watcher_gets_whole_revisions_without_a_gap_or_is_told(steps):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(history, "HISTORY_BYTES", 6 * history.CHANGE_BYTES)
        patch.setattr(waits, "CHANGES_BYTES_MAX", 3 * history.CHANGE_BYTES)
        server, state, made, positions = Server(), {}, [], {}
        for step in steps:
            if isinstance(step, dict):
                revision = server.write(Transact((), (), tuple(step.items())))
                made += [(revision, key, new) for key, new in step.items() if (new, state.get(key)) != (None, None)]
                state |= step
            elif step == "expire":
                server.now_s += waits.FEED_IDLE_S
                server.watches.expire(server.now_s)
            else:
                after = positions.get(step, 2)
                server.watch(step, after, 0.0)
                (found,) = server.sent()
                due = [change for change in made if after < change[0] <= found.revision and change[1].startswith(step)]
                if found.compacted:
                    assert sum(change[0] > after for change in made) > 5
                else:
                    assert list(map(msgspec.structs.astuple, found.changes)) == due
                    assert found.changes or found.revision == server.log.replica.last_applied
                positions[step] = found.revision


class Queue:
    """The claims on one lock, each with an AwaitLock whose request ID is its place in the queue."""

    def __init__(self, server, claims):
        self._server = server
        self.waits = LockWaits(server.log.replica, server.responses)
        for number in range(claims):
            server.log.add(ClaimLock(b"job", b"%d" % number, 1000))
            self.waits.add(*server.pending(AwaitLock(number, b"job", b"%d" % number, 2.0)))

    def release(self, *numbers):
        for number in numbers:
            self._server.log.add(ReleaseLock(b"job", b"%d" % number))
        self.waits.applied()

    def woken(self):
        return [done.request_id for done in self._server.responses.take().get(b"", [])]


@pytest.mark.parametrize(("released", "woken"), [([0], [1]), ([2], [2]), ([0, 1], [1, 2]), ([1, 0], [1, 2])])
def test_a_waiter_is_woken_only_if_it_is_next_or_its_claim_is_gone(server, released, woken):
    queue = Queue(server, 4)
    assert queue.woken() == [0]

    queue.release(*released)
    assert queue.woken() == woken

    queue.waits.expire(2.0)
    assert queue.woken() == [number for number in (1, 2, 3) if number not in woken]


def test_a_release_does_not_visit_the_other_waiters(server):
    queue, locks = Queue(server, 100), server.log.replica.locks
    locks.is_waiting = Mock(wraps=locks.is_waiting)

    for number in range(100):
        queue.release(number)
        queue.waits.expire(1.0)

    assert queue.woken() == list(range(100))
    assert locks.is_waiting.call_count < 100
