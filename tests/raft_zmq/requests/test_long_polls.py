"""Watches and waits for locks, from the client's request to the response."""

import msgspec
import pytest

from raft_zmq.requests.fair_queue import RESPONSE_BYTES_MAX
from raft_zmq.requests.waits import FEED_IDLE_S, RESPONSES_IN_TURN, RESPONSES_PER_S
from raft_zmq.wire.client_messages import AwaitLock, Changes, Done, GetHolder, Holder, Redirect, Watch, Write
from raft_zmq.wire.commands import OWNER_SECRET_BYTES, Change, ClaimLock, Put, ReleaseLock
from tests.raft_zmq.core.raft_server import append
from tests.raft_zmq.requests.serving_node import Echo, encode, leading_node, outcome

NIL = encode(None)


@pytest.fixture
def node():
    return leading_node()


def changes(done):
    return msgspec.msgpack.decode(done.body, type=Changes[Change])


def claim(node, owner):
    (done,) = node.call(Write(1, encode(ClaimLock(b"job", owner, 1000))))
    return outcome(done).output


def test_a_first_watch_gets_the_revision_after_a_read_index(node):
    node.submit(Watch(1, b"", None, 5.0))
    assert node.take_responses() == []

    node.replicate()
    (done,) = node.take_responses()
    assert changes(done) == Changes(node.commit_index, [], False, "b")


def test_a_watch_that_continues_on_the_leader_needs_no_read_index(node):
    node.call(node.write(Put(b"key", b"value")))

    node.submit(Watch(1, b"", node.commit_index - 1, 5.0))

    (done,) = node.take_responses()
    assert changes(done).changes == [Change(node.commit_index, b"key", b"value")]


def test_a_revision_that_the_leader_lacks_needs_a_read_index(node):
    """A newer leader may have issued it."""
    node.submit(Watch(1, b"", node.commit_index + 1, 5.0))
    assert node.take_responses() == []

    node.replicate()
    assert [changes(done).compacted for done in node.take_responses()] == [True]


def test_a_watch_gets_a_change_together_with_its_writer(node):
    node.submit(Watch(7, b"key", node.commit_index, 5.0))
    responses = node.call(node.write(Put(b"key", b"value")))
    assert [response.request_id for response in responses] == [1, 7]


def test_each_watch_has_its_own_timeout(node):
    begun_s = node.now_s
    node.submit(*(Watch(wait_s, b"", node.commit_index, wait_s) for wait_s in (2, 1, 3)))

    ended = []
    for waited_s in (0.5, 1, 2, 3):
        node.requests.expire(begun_s + waited_s)
        ended.append([response.request_id for response in node.take_responses()])

    assert ended == [[], [1], [2], [3]]


def test_a_waiting_watch_survives_the_removal_of_idle_prefixes(node):
    node.submit(Watch(7, b"key", node.commit_index, 2 * FEED_IDLE_S))
    node.requests.expire(node.now_s + FEED_IDLE_S)

    responses = node.call(node.write(Put(b"key", b"value")))

    assert [response.request_id for response in responses] == [1, 7]


def submit_due_watches(node, count, value=b"value", wait_s=5.0):
    revision = node.commit_index
    node.call(node.write(Put(b"key", value)))
    node.submit(*(Watch(7, b"", revision, wait_s) for _ in range(count)))


def test_watches_that_do_not_wait_count_toward_the_bytes_of_a_turn(node):
    submit_due_watches(node, 20, value=bytes(RESPONSE_BYTES_MAX // 8), wait_s=0.0)
    assert len(node.take_responses()) == 8


def test_many_watchers_get_their_responses_over_several_turns(node):
    submit_due_watches(node, RESPONSES_IN_TURN + 1)
    assert (len(node.take_responses()), node.requests.has_work) == (RESPONSES_IN_TURN, True)

    node.turn()
    assert (len(node.take_responses()), node.requests.has_work) == (1, False)


def test_a_deposed_leader_ends_its_long_polls_and_redirects_the_next(node):
    claim(node, b"holder")
    claim(node, b"waiter")
    watch = Watch(1, b"", node.commit_index, 5.0)
    assert node.call(watch, AwaitLock(2, b"job", b"waiter", 5.0)) == []

    node.receive("n2", append(node.term + 1))
    assert [type(response) for response in node.take_responses()] == [Done, Done]

    assert node.call(watch) == [Redirect(1, "n2", "")]


def test_a_custom_state_machine_has_no_watches():
    node = leading_node(Echo())
    (response,) = node.call(Watch(1, b"", None, 0.0))

    assert response.kind == "invalid"
    assert "key-value store" in response.message


def test_a_waiter_is_woken_when_the_holder_releases_the_lock(node):
    claim(node, b"holder")
    claim(node, b"waiter")
    assert node.call(AwaitLock(7, b"job", b"waiter", 5.0)) == []

    assert Done(7, NIL) in node.call(Write(1, encode(ReleaseLock(b"job", b"holder"))))
    assert node.replica.locks.changed == set(), "the names of released locks do not pile up"


def test_a_waiter_waits_until_its_timeout(node):
    claim(node, b"holder")
    claim(node, b"waiter")
    node.call(AwaitLock(7, b"job", b"waiter", 5.0))

    node.requests.expire(node.now_s + 4.9)
    assert node.take_responses() == []

    node.requests.expire(node.now_s + 5.0)
    assert node.take_responses() == [Done(7, NIL)]


def test_the_holder_is_reported_without_its_secret(node):
    """With the secret, any client could release the lock."""
    assert node.call(GetHolder(1, b"job")) == [Done(1, NIL)]

    token = claim(node, bytes(OWNER_SECRET_BYTES) + b"worker")
    assert node.call(GetHolder(1, b"job")) == [Done(1, encode(Holder(token, b"worker")))]


def test_watchers_get_responses_while_a_write_waits_for_its_commit(node):
    node.is_busy = True
    submit_due_watches(node, RESPONSES_PER_S + 1)
    while node.requests.has_work:
        node.turn()
    node.take_responses()

    node.submit(node.write(Put(b"key", b"value")))
    node.wait(0.01)
    node.turn()

    assert [response.request_id for response in node.take_responses()] == [7]
