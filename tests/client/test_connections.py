"""The benchmark of separate clients."""

import contextlib

import pytest

from client import connections
from raft_zmq.client.engine import Engine
from raft_zmq.errors import NotDoneError, RejectedError
from raft_zmq.wire.client_messages import Busy, Done, Read, Write
from tests.client.bench_samples import KEYS, load
from tests.raft_zmq.client.fake_nodes import Leader, config


def measure(node, **changes):
    with contextlib.closing(Engine(config(node))) as engine:
        return connections.run(engine, config(node), load(connections=2, **changes))


@pytest.mark.parametrize("op", ["write", "read", "mixed"])
def test_each_connection_has_its_own_clients(op, real_node):
    Leader(real_node)
    figures = measure(real_node, op=op, warmup_s=0)
    assert list(figures) == KEYS
    assert (figures["clients"], figures["connections"], figures["errors"]) == (4, 2, 0)
    of_clients = [
        {request.request_id % 2 for request in batch} for batch in real_node.batches if type(batch[0]) is Write
    ]
    assert {0} in of_clients
    assert {1} in of_clients
    assert {0, 1} not in of_clients


def test_response_other_than_success_ends_the_measurement(real_node):
    Leader(real_node).responders[Write] = lambda request: Busy(request.request_id, 0.1)
    with pytest.raises(RejectedError, match="Busy"):
        measure(real_node)


def test_wrong_value_ends_the_measurement(real_node):
    leader = Leader(real_node)
    leader.responders[Read] = lambda request: Done(request.request_id, b"\x91\xc4\x01x")
    with pytest.raises(RejectedError, match="Client 0 received"):
        measure(real_node, op="read", clients=1)


def test_silent_leader_ends_the_measurement(real_node):
    Leader(real_node).responders[Write] = lambda request: None
    with pytest.raises(NotDoneError, match="No response"):
        measure(real_node, timeout_s=1.0)
