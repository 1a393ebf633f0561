"""When a node reports that it is ready."""

import pytest

from raft_zmq.node.loop import Node
from raft_zmq.node.status import BEHIND_MAX, LAG_S, Lag, is_ready
from raft_zmq.settings import load
from raft_zmq.state_machine.kv import KeyValueStore
from tests.lone_node import lone_node
from tests.unit.raft_server import Server, append, log


def test_leader_is_ready_after_its_first_applied_entry():
    server = Server()
    assert not is_ready(server.raft.status())
    server.become_leader()
    assert not is_ready(server.raft.status())
    server.acknowledge("n2")
    assert is_ready(server.raft.status())


@pytest.mark.parametrize(("behind", "ready"), [(0, True), (1, True), (BEHIND_MAX, True), (10_000, False)])
def test_node_may_lag_by_some_entries(behind, ready):
    """Under load, a node always has some entries that it has not applied yet."""
    server = Server()
    server.become_leader()
    server.acknowledge("n2")
    state = server.raft.state
    state.commit_index = state.last_applied + behind
    assert is_ready(server.raft.status()) == ready


def test_follower_far_behind_the_leader_is_not_ready():
    """If an upgrade stopped the next node now, the cluster could lose its majority."""
    server = Server(term=1, entries=log(1, 1))
    server.receive("n2", append(1, (2, 1), commit=50_000))
    state = server.raft.state
    assert (state.commit_index, state.leader_commit_index) == (2, 50_000)
    assert not is_ready(server.raft.status())
    server.receive("n2", append(1, (2, 1), commit=3))
    assert is_ready(server.raft.status())


def test_lasting_lag_of_one_entry_counts():
    """A node that lost synced entries never gets them back by itself."""
    server = Server(term=1, entries=log(1, 1))
    lag = Lag()
    server.receive("n2", append(1, (2, 1), commit=3))
    lasting = []
    for now_s in (0.0, 1.0, LAG_S, LAG_S + 1.1):
        lag.check(now_s, server.raft.status())
        lasting.append(lag.lasting)
    assert lasting == [False, False, False, True]
    server.receive("n2", append(1, (2, 1), entries=log(1, 1, 1)[2:], commit=3))
    lag.check(LAG_S + 2, server.raft.status())
    assert not lag.lasting


def test_busy_node_that_keeps_up_is_ready():
    """Under load, it lacks the newest entries for a short time."""
    server = Server(term=1, entries=log(1, 1))
    state = server.raft.state
    lag = Lag()
    for second in range(20):
        state.commit_index, state.last_applied = 1000 * (second + 1), 1000 * second
        lag.check(float(second), server.raft.status())
        assert not lag.lasting


def test_node_that_stays_behind_is_never_ready():
    """It is as fast as the clients, so it reaches each entry eight seconds late."""
    server = Server(term=1, entries=log(1, 1))
    state = server.raft.state
    lag = Lag()
    for second in range(30):
        state.commit_index, state.last_applied = second + 8, second
        lag.check(float(second), server.raft.status())
        assert lag.lasting is (second > LAG_S)


def test_follower_with_an_empty_disk_is_not_ready():
    """A few entries may contain much data, and a snapshot may follow."""
    server = Server()
    server.receive("n2", append(1, commit=3))
    assert not is_ready(server.raft.status())
    server.receive("n2", append(1, entries=log(1, 1), commit=3))
    assert is_ready(server.raft.status())


def test_node_uses_an_empty_state_machine(tmp_path):
    """A state machine with `__len__` is false in a condition while it is empty."""
    machine = KeyValueStore()
    node = Node(load(lone_node(tmp_path), {}), machine)
    node.stop("end of the test")
    node.run()
    assert node.parts.replica.machine is machine
