"""When a node reports that it is ready."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from raft_zmq.core.interface import Role, Status
from raft_zmq.core.membership import Membership
from raft_zmq.core.messages import MemoryLevel
from raft_zmq.core.readiness import KEEP_UP_S
from raft_zmq.node.loop import Node
from raft_zmq.node.readiness import Lag, Readiness
from raft_zmq.settings import load
from raft_zmq.state_machine.kv import KeyValueStore
from tests.raft_zmq.lone_node import lone_node

CHECK_S = 0.1


def follower(applied, committed):
    return Status(
        role=Role.FOLLOWER,
        term=1,
        leader_id="n2",
        membership=Membership(),
        commit_index=applied,
        leader_commit_index=committed,
        last_applied=applied,
    )


def is_behind_at_each_check(statuses):
    lag = Lag()
    found = []
    for number, core in enumerate(statuses):
        lag.check(number * CHECK_S, core)
        found.append(lag.is_behind(number * CHECK_S, core))
    return found


def test_node_that_has_applied_everything_is_not_behind():
    assert is_behind_at_each_check([follower(7, 7)]) == [False]


@pytest.mark.parametrize("missing", [1, 50_000])
def test_returning_follower_is_behind_until_it_shows_otherwise(missing):
    """A few entries may contain much data, or take long to apply."""
    assert all(is_behind_at_each_check([follower(2, 2 + missing)] * 3))


def test_lasting_lag_of_one_entry_counts():
    """A node that lost synced entries never gets them back by itself."""
    checks = round(KEEP_UP_S / CHECK_S)
    found = is_behind_at_each_check([follower(2, 2), *[follower(2, 3)] * (checks + 2), follower(3, 3)])
    assert not any(found[:checks])
    assert found[-2:] == [True, False]


def test_busy_node_that_keeps_up_is_ready():
    """Under load, it lacks the newest entries for a short time, however many they are."""
    found = is_behind_at_each_check(follower(10_000 * check, 10_000 * (check + 1)) for check in range(20))
    assert not any(found[1:])


def test_node_that_stays_behind_is_never_ready():
    """It is as fast as the clients, so it reaches each entry two seconds late."""
    assert all(is_behind_at_each_check(follower(check, check + 20) for check in range(100)))


def test_node_that_lost_its_leader_must_catch_up_again():
    alone = replace(follower(2, 2), leader_id="")
    found = is_behind_at_each_check([follower(2, 2), follower(2, 2), alone, follower(2, 60)])
    assert found == [False, False, False, True]


@pytest.mark.parametrize(
    ("applied", "leader_id", "appends_no_op", "ready"),
    [(1, "n2", True, True), (0, "n2", True, False), (0, "n2", False, True), (1, "", True, False)],
)
def test_node_needs_a_leader_and_its_first_entry(applied, leader_id, appends_no_op, ready):
    disk = SimpleNamespace(awaits_space=False, state="usable", full=False)
    memory = SimpleNamespace(level=MemoryLevel.GOOD)
    idle = SimpleNamespace(is_full=False, running=False)
    readiness = Readiness(disk, memory, idle, idle, appends_no_op=appends_no_op)

    assert readiness.is_ready(0.0, replace(follower(applied, applied), leader_id=leader_id)) is ready


def test_node_uses_an_empty_state_machine(tmp_path):
    """A state machine with `__len__` is false in a condition while it is empty."""
    machine = KeyValueStore()
    node = Node(load(lone_node(tmp_path), {}), machine)
    node.stop("end of the test")
    node.run()
    assert node.parts.replica.machine is machine
