"""Neither a client's mistake nor a snapshot that cannot be restored stops a cluster with a custom state machine."""

from typing import get_args

import msgspec
import pytest

from raft_zmq import RejectedError, StructMachine, events
from raft_zmq.wire import commands
from tests.unit.state_machine.extended_stores import Subclass, Wrapper

OPERATIONS = (
    commands.Put(b"a", b"1"),
    commands.Delete(b"a"),
    commands.CompareAndSwap(b"a", None, b"1"),
    commands.Append(b"a", b"1"),
    commands.Increment(b"a", 1),
    commands.Transact((), (), ((b"a", b"1"),)),
)
VALUES = {b"bytes": b"job", b"none": None, b"huge": 1 << 70, b"object": object, b"text": "job"}


class Jobs(StructMachine):
    job: str = ""

    def apply(self, operation):
        self.job = VALUES[operation]
        return b"ok"

    def query(self, query):
        return repr(self.job).encode()


def test_key_value_commands_never_enter_the_log(simulate):
    assert set(map(type, OPERATIONS)) == set(get_args(commands.Operation))
    cluster = simulate(machine=Jobs)
    client = cluster.client()
    client.execute(b"text")
    last_index = client.status().last_log_index
    for operation in OPERATIONS:
        with pytest.raises(RejectedError, match=r"custom state machine.*`execute`"):
            client.write(operation)
    assert client.status().last_log_index == last_index


def test_own_operation_may_look_like_a_key_value_command(simulate, monkeypatch):
    monkeypatch.setitem(VALUES, operation := msgspec.msgpack.encode(OPERATIONS[0]), "put")
    assert simulate(1, machine=Jobs).client().execute(operation) == b"ok"


@pytest.mark.parametrize("machine", [Subclass, Wrapper])
def test_machine_that_contains_the_store_gets_its_commands(simulate, machine):
    client = simulate(1, machine=machine).client()
    for operation in OPERATIONS:
        client.write(operation)
    assert client.get(b"a") == b"1"


@pytest.mark.parametrize("operation", [b"bytes", b"none", b"huge", b"object"])
def test_log_is_kept_if_the_snapshot_could_not_be_restored(simulate, operation, tmp_path):
    cluster = simulate(1, machine=Jobs, segment_bytes=4096, snapshot_log_bytes=8192)
    client = cluster.client()
    for _ in range(100):
        client.execute(operation)
    cluster.run_for(5.0)
    assert sum("The log is kept" in event.text for event in cluster["n1"].logged(events.Message)) == 1
    assert cluster.raftctl("snapshot").failed(1, "The log is kept")
    assert "The log is kept" in cluster.raftctl("backup", "--node=n1", str(tmp_path / "backup")).error
    cluster.kill("n1")
    cluster.start("n1")
    assert client.read() == repr(VALUES[operation]).encode()
    client.execute(b"text")
    cluster.run_until(lambda: cluster["n1"].logged(events.SnapshotTaken), "a snapshot of the valid state", 70)
