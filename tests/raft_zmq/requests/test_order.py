"""The leader logs an ordered write only after the one before it."""

import pytest

from raft_zmq.core.inputs import TransferLeadership
from raft_zmq.wire.client_messages import Busy, Done, Write
from raft_zmq.wire.commands import Increment, SessionCommand
from tests.raft_zmq.requests.serving_node import encode, leading_node


@pytest.fixture
def node():
    return leading_node()


def write(node, number, acknowledged=0, **fields):
    command = SessionCommand(node.session_id, number, acknowledged, encode(Increment(b"key", 1)))
    return Write(number, encode(command), **{"follows": number - 1} | fields)


def kinds(responses):
    return {response.request_id: type(response) for response in responses}


def test_write_behind_a_missing_one_is_rejected(node):
    assert kinds(node.call(write(node, 1), write(node, 3), write(node, 4))) == {1: Done, 3: Busy, 4: Busy}


def test_write_may_follow_one_that_the_client_has_given_up(node):
    assert kinds(node.call(write(node, 2, acknowledged=1), write(node, 3))) == {2: Done, 3: Done}


def test_write_may_skip_one_that_certainly_has_no_effect(node):
    assert kinds(node.call(write(node, 1), write(node, 3, follows=1), write(node, 4))) == {1: Done, 3: Done, 4: Done}


def test_client_of_the_last_release_may_leave_gaps(node):
    assert kinds(node.call(write(node, 3, follows=None))) == {3: Done}


def test_write_behind_one_that_the_core_has_rejected_is_rejected(node):
    node.step(TransferLeadership(0, "n2"))
    node.submit(write(node, 1))
    node.raft.state.transfer = None  # it has timed out

    assert kinds(node.call(write(node, 2))) == {1: Busy, 2: Busy}


def test_write_of_an_earlier_term_does_not_count(node):
    node.submit(write(node, 1))
    node.requests.leadership_lost()

    assert kinds(node.call(write(node, 2)))[2] is Busy
