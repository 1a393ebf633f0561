"""What a leader accepts, and how it responds."""

import pytest

from raft_zmq.requests.fair_queue import ITEMS_IN_TURN, RESPONSE_BYTES_MAX
from raft_zmq.requests.reads import QUERY_BYTES_MAX
from raft_zmq.requests.responses import RETRY_AFTER_S
from raft_zmq.requests.window import BYTES_MIN
from raft_zmq.wire.client_messages import Busy, Done, Read, Redirect, Rejected, Write
from raft_zmq.wire.commands import Get, OpenSession, Put
from raft_zmq.wire.frames import COMMAND_BYTES_MAX
from tests.raft_zmq.core.raft_server import append
from tests.raft_zmq.requests.serving_node import Echo, Node, encode, leading_node, outcome

PUT = Put(b"key", b"value")
GET = encode(Get(b"key"))


@pytest.fixture
def node():
    return leading_node()


def test_a_read_sees_an_acknowledged_write(node):
    node.call(node.write(PUT))
    assert [outcome(done).output for done in node.call(Read(1, GET))] == [b"value"]


def test_a_write_that_is_resent_while_it_waits_is_applied_and_answered_once(node):
    node.submit(node.write(Put(b"large", bytes(BYTES_MIN))))
    write = node.write(PUT)
    node.submit(write, write)
    assert node.requests.levels() == {"pending_requests": 2, "queued_writes": 1, "uncommitted_writes": 1}

    assert len(node.call()) == 1
    assert [done.request_id for done in node.call()] == [write.request_id]


def test_a_write_that_is_resent_after_its_response_gets_another(node):
    write = node.write(PUT)
    assert node.call(write) == node.call(write) != []


def test_different_writes_with_the_same_request_id_both_count(node):
    first, second = node.write(PUT), node.write(PUT)
    assert len(node.call(first, Write(first.request_id, second.command))) == 2


def test_an_unreadable_operation_fails_without_entering_the_log(node):
    """A node that cannot apply a committed entry stops."""
    node.submit(node.write(b"nonsense"))

    (done,) = node.take_responses()
    assert "expected an encoded operation" in outcome(done).error
    assert node.uncommitted_writes == 0


def test_a_custom_machine_gets_store_operations_only_if_the_client_insists():
    """An unexpected operation could make `apply` raise, which stops every node."""
    node = leading_node(Echo())
    rejected, *done = node.call(node.write(PUT), node.write(PUT, is_custom=True), node.write(b"its own"))

    assert (rejected.request_id, rejected.kind, "no keys" in rejected.message) == (1, "invalid", True)
    assert [type(response) for response in done] == [Done, Done]


def test_the_size_limits_are_inclusive():
    node = leading_node(Echo())
    overhead_bytes = len(node.write(bytes(1 << 20)).command) - (1 << 20)

    responses = node.call(node.write(bytes(COMMAND_BYTES_MAX - overhead_bytes)), Read(7, bytes(QUERY_BYTES_MAX)))

    assert [type(response) for response in responses] == [Done, Done]


def test_a_redirect_prefers_the_current_address_of_the_leader():
    node = Node()
    node.receive("n2", append(1))
    node.addresses["n2"] = "moved:7000"

    assert node.call(Read(1, GET)) == [Redirect(1, "n2", "moved:7000")]


def test_large_reads_continue_in_the_next_turn(node):
    node.call(node.write(Put(b"key", bytes(RESPONSE_BYTES_MAX // 4))))

    assert len(node.call(*(Read(number, GET) for number in range(5)))) == 4
    assert node.requests.has_work

    node.turn()
    assert node.take_responses()[0].request_id == 4


def test_a_connection_with_many_reads_does_not_hold_up_another(node):
    node.call(node.write(Put(b"key", bytes(RESPONSE_BYTES_MAX // ITEMS_IN_TURN // 2))))
    node.requests.receive([(b"greedy", "client", [Read(1, GET)] * 3 * ITEMS_IN_TURN)], node.now_s)

    assert len(node.call(Read(1, GET))) == 1
    assert node.requests.has_work


def test_reads_that_wait_for_the_state_machine_are_retried_before_a_snapshot_replaces_it(node):
    node.submit(Read(1, GET))
    node.replica.last_applied -= 1
    node.replicate()

    node.requests.retry_granted_reads()
    assert node.take_responses() == [Busy(1, RETRY_AFTER_S)]

    node.requests.applied([], [], node.commit_index, node.now_s)
    assert node.take_responses() == []


def test_every_waiting_write_is_rejected_with_the_reason(node):
    node.requests.receive([(b"client", "client", [node.write(PUT), Write(2, encode(OpenSession(b"other")))])], 0.0)
    assert node.requests.levels()["queued_writes"] == 2

    node.requests.reject_waiting("disk_full", "no space")

    assert node.take_responses() == [Rejected(2, "disk_full", "no space"), Rejected(1, "disk_full", "no space")]
    assert not node.requests.has_work


def test_the_counters_add_up_proposals_reads_and_busy_responses():
    node = leading_node(waiting_bytes_max=1)
    node.call(Read(1, GET), Read(2, GET), node.write(PUT), node.write(PUT), node.write(PUT))
    node.responses.over_limit(b"client", [Read(3, GET)] * 3)

    counters = node.measures.counters
    assert (counters.proposals, counters.reads, counters.busy) == (2, 2, 5)


def test_the_commit_time_of_a_batch_is_that_of_its_oldest_write(node):
    for _ in range(2):
        node.submit(node.write(PUT))
        node.wait(0.25)
    node.replicate()

    assert (sum(node.measures.commit_s.counts), node.measures.commit_s.sum_s) == (1, 0.5)
