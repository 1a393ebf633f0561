"""The examples of state machines: alone, with client sessions, and with the state that earlier versions stored."""

from types import SimpleNamespace

import msgspec
import pytest
from hypothesis import given, strategies

from examples.counter import Counter
from examples.lock_service import Acquire, LockService, Release
from examples.my_service import MyService
from raft_zmq.core.messages import Entry, EntryKind
from raft_zmq.errors import StorageError
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.replica import Replica
from raft_zmq.state_machine.sessions import id_of
from raft_zmq.wire.commands import OpenSession, SessionCommand
from raftlab.service_lesson import Request
from tests.raft_zmq.client.fake_nodes import Leader

encode, decode = msgspec.msgpack.encode, msgspec.msgpack.decode


@pytest.fixture
def locks() -> LockService:
    """Ann has the lock "door" from 0 to 100 ms."""
    locks = LockService()
    assert do(locks, Acquire("door", "ann", now_ms=0, lease_ms=100)) == "ann"
    return locks


def do(locks: LockService, operation: Acquire | Release) -> object:
    return decode(locks.apply(encode(operation)))


def holder(locks: LockService, lock: str = "door") -> object:
    return decode(locks.query(lock.encode()))


def acquire(owner: str, now_ms: int) -> Acquire:
    return Acquire("door", owner, now_ms, lease_ms=100)


@pytest.mark.parametrize(
    ("operations", "owners"),
    [
        ([acquire("bob", 10), acquire("bob", 109)], ["ann"] * 2),
        ([acquire("bob", 10), acquire("bob", 110)], ["ann", "bob"]),  # the lease has ended
        ([acquire("bob", 10), acquire("ann", 90), acquire("bob", 110), acquire("bob", 210)], ["ann"] * 3 + ["bob"]),
        ([Acquire("gate", "bob", now_ms=50, lease_ms=100)], ["bob"]),
        ([Release("door", "bob", now_ms=10), Release("door", "ann", now_ms=20)], ["ann", None]),
    ],
    ids=["during the lease", "after it", "renewed", "another lock", "released"],
)
def test_lock_has_one_owner_until_its_lease_expires(locks, operations, owners):
    assert [do(locks, operation) for operation in operations] == owners


@pytest.mark.parametrize("ahead_ms", [86_400_000, 500])
def test_wrong_clock_takes_no_lock(locks, ahead_ms):
    """The clock of one client is ahead, and starts again from 0 while it waits."""
    times_ms = [ahead_ms, ahead_ms + 99, 0, 99]
    assert [do(locks, acquire("cem", now_ms)) for now_ms in times_ms] == ["ann"] * 4
    assert do(locks, acquire("cem", 100)) == "cem"


@pytest.mark.parametrize("bad", [b"", b"\xff", encode(["Acquire", "gate", "ann", -1, 1]), b"\x92\xa1\xff\xc0"])
def test_invalid_operations_do_nothing(locks, bad):
    assert isinstance(decode(locks.apply(bad)), list)
    assert (holder(locks), holder(locks, "gate")) == ("ann", None)


def test_snapshot_restores_the_locks(locks):
    copy = LockService()
    copy.restore(locks.snapshot())
    assert holder(copy) == "ann"
    with pytest.raises(StorageError):
        copy.restore([b"\xff"])
    assert holder(copy) == "ann"


def test_snapshot_of_version_0_1_0_keeps_the_locks():
    """Ann has 80 ms left. The lease of the gate has ended."""
    locks = LockService()
    locks.restore([encode((1000, {"door": ("ann", 1080), "gate": ("bob", 1000)}))])
    assert (holder(locks), holder(locks, "gate")) == ("ann", None)
    assert [do(locks, acquire("cem", now_ms)) for now_ms in (5, 84, 85)] == ["ann", "ann", "cem"]


def test_stored_snapshot_of_my_service_opens():
    """As commit 23e9ff46 wrote it."""
    service = MyService(SimpleNamespace(), '[3, {"k": "v"}, {"c1": [2, "v"]}]')
    again = Request(client="c1", number=2, op="append", key="k", value="x")
    assert (service.apply(4, again), service.values) == ("v", {"k": "v"}), "the repeated request changes nothing"


def test_repeated_command_acquires_the_lock_once():
    machine: StateMachine = LockService()
    replica = Replica(machine)
    session_id = id_of(b"ann", 1)
    acquire = SessionCommand(session_id, 1, 0, encode(Acquire("door", "ann", now_ms=0, lease_ms=100)))
    release = SessionCommand(session_id, 2, 0, encode(Release("door", "ann", now_ms=10)))
    commands = [OpenSession(b"ann"), acquire, release, acquire]
    entries = [Entry(index, 1, EntryKind.COMMAND, encode(command)) for index, command in enumerate(commands, start=1)]
    assert [decode(outcome) for outcome in replica.apply(entries)[1:]] == ["ann", None, "ann"]
    assert decode(machine.query(b"door")) is None, "the repeated command got the old response and changed nothing"


def test_client_calls_a_state_machine_in_its_own_encoding(node, connect):
    Leader(node, replica=Replica(LockService()))
    client = connect(node)
    assert decode(client.execute(encode(Acquire("door", "ann", now_ms=0, lease_ms=100)))) == "ann"
    assert decode(client.read(b"door")) == "ann"


@pytest.mark.parametrize("new_machine", [Counter, LockService])
@given(strategies.lists(strategies.binary() | strategies.integers().map(lambda number: b"%d" % number)))
def test_examples_survive_any_input(new_machine, operations):
    machine, restored = new_machine(), new_machine()
    for operation in operations:
        assert isinstance(machine.apply(operation), bytes)
    restored.restore(machine.snapshot())
    assert restored.query(b"") == machine.query(b"")
