"""The time that a node gives to the core."""

import threading
import time
from functools import partial
from pathlib import Path

import pytest

from raft_zmq import monotonic
from raft_zmq.core.inputs import Input
from raft_zmq.core.raft import Raft
from raft_zmq.node import Node
from raft_zmq.node.host import NodeHost
from raft_zmq.settings import load
from tests.raft_zmq.lone_node import lone_node
from tests.support.waiting import wait_until


def test_clock_includes_time_of_suspended_machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise, the lease of a leader would still be valid when its laptop wakes up (rule 19)."""
    suspended_s = 0.0
    read_clock = time.clock_gettime

    def clock_gettime(clock: int) -> float:
        return read_clock(clock) + (suspended_s if clock == monotonic._CLOCK else 0.0)

    class Spy(Raft):
        times_s: tuple[float, ...] = ()

        def step(self, now_s: float, item: Input) -> None:
            Spy.times_s += (now_s,)
            super().step(now_s, item)

    monkeypatch.setattr(NodeHost, "now_s", staticmethod(partial(clock_gettime, *NodeHost.now_s.args)))
    node = Node(load(lone_node(tmp_path), {}), make_raft=Spy)
    thread = threading.Thread(target=node.run)
    thread.start()
    wait_until(lambda: Spy.times_s, "a first tick")
    suspended_s = 3600.0
    wait_until(lambda: Spy.times_s[-1] - Spy.times_s[0] >= 3600, "a tick after the machine was suspended")
    node.stop("the test has ended")
    thread.join()
