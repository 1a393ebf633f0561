"""Rejected messages reach the log, but no sender can fill it."""

import pytest

from raft_zmq.transport.rejections import Rejections


class World:
    def __init__(self) -> None:
        self.now_s = 0.0
        self.told: list[tuple[str, ...]] = []
        self.rejections = Rejections(lambda *rejection: self.told.append(rejection), clock=lambda: self.now_s)


@pytest.fixture
def world() -> World:
    return World()


def test_first_rejection_is_logged_and_then_one_a_minute(world: World) -> None:
    for second in range(121):
        world.now_s = float(second)
        world.rejections.note("clients", "", "unknown_key", address=f"10.0.0.{second}")
    assert [address for _, _, address, _ in world.told] == ["10.0.0.0", "10.0.0.60", "10.0.0.120"]


def test_rejections_differ_by_port_name_and_reason(world: World) -> None:
    for port, who, reason in (("peers", "n1", "a"), ("clients", "n1", "a"), ("peers", "n2", "a"), ("peers", "n1", "b")):
        world.rejections.note(port, who, reason)
    assert len(world.told) == 4


def test_invented_names_do_not_fill_the_log(world: World) -> None:
    for number in range(5000):
        world.rejections.note("peers", f"invented-{number}", "cluster_id")
    assert len(world.told) == 1001
    assert world.told[-1][1] == ""
    world.now_s = 61.0
    world.rejections.note("peers", "n2", "cluster_id")
    assert world.told[-1][1] == "n2"
