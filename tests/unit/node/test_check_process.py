"""A snapshot is checked in a child process, which cannot delay or change the node."""

import fcntl
import os
import pickle
import signal
import sys
import time
from pathlib import Path

import pytest

from raft_zmq.node import check_process
from raft_zmq.node.host import NodeHost
from raft_zmq.node.memory_gauge import MemoryGauge
from raft_zmq.state_machine.errors import SnapshotError
from raft_zmq.state_machine.replica import Replica

MIB = 1 << 20


class Machine:
    """Calls `on_restore`, which only the check does here."""

    def __init__(self, on_restore=lambda: None):
        self.items, self.on_restore = [1], on_restore

    def snapshot(self):
        return iter([b"", pickle.dumps(self.items)])

    def restore(self, chunks):
        self.on_restore()
        self.items = pickle.loads(b"".join(chunks))


def start(machine, warn=pytest.fail):
    return Replica(machine, run_check=NodeHost().check_snapshot, warn=warn).snapshot()


def test_state_may_change_during_the_check():
    chunks = start(machine := Machine())
    machine.items.append(2)
    assert pickle.loads(list(chunks)[-1]) == [1]


def test_snapshot_with_later_changes_is_discarded():
    class Late(Machine):
        def snapshot(self):
            yield pickle.dumps(self.items)

    chunks = start(machine := Late())
    machine.items.append(2)
    with pytest.raises(SnapshotError, match=r"the field items .* is a generator"):
        list(chunks)


def test_second_instance_changes_nothing_in_the_node():
    shared = [1]
    list(start(Machine(lambda: shared.pop())))  # a bound method would be copied with its list
    assert shared == [1]


def test_child_holds_no_lock_of_the_node(tmp_path):
    with (tmp_path / "lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        machine = Machine()
        machine.items = [bytes(4 * MIB)]
        chunks = start(machine)
    while len(next(chunks)) < MIB:  # more than a pipe holds, so the child is running
        pass

    with (tmp_path / "lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)


def test_abandoned_snapshot_leaves_no_process(monkeypatch):
    children, fork = [], os.fork
    monkeypatch.setattr(os, "fork", lambda: children.append(fork()) or children[0])
    start(Machine())
    with pytest.raises(ChildProcessError):
        os.waitpid(children[0], os.WNOHANG)


@pytest.mark.parametrize("fault", [lambda: os.kill(os.getpid(), signal.SIGKILL), lambda: time.sleep(30)])
def test_check_that_crashes_or_hangs_is_no_pass(monkeypatch, fault):
    monkeypatch.setattr(check_process, "TIMEOUT_S", 1)
    with pytest.raises(SnapshotError, match="has crashed, or has taken more than 1 s"):
        list(start(Machine(fault)))


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has a memory limit")
@pytest.mark.parametrize(("spare_mib", "warnings"), [(-10, 1), (100, 1), (1000, 0)])
def test_check_stays_below_the_memory_limit(monkeypatch, tmp_path: Path, spare_mib, warnings):
    (limit := tmp_path / "memory.max").write_text(str(2 * MemoryGauge().used_bytes() * 100 // 85 + spare_mib * MIB))
    monkeypatch.setattr(check_process, "MemoryGauge", lambda: MemoryGauge([limit]))
    logged = []
    chunks = list(start(Machine(lambda: bytes(300 * MIB)), logged.append))
    assert pickle.loads(chunks[-1]) == [1]
    assert len(logged) == warnings
