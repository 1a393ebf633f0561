"""Neither a client's mistake nor a snapshot that cannot be restored stops a cluster with a custom state machine."""

import gzip
import itertools
import pickle
from typing import ClassVar, get_args

import msgspec
import pytest

from raft_zmq import RejectedError, StructMachine, events
from raft_zmq.wire import commands
from tests.raft_zmq.client.programs import restore
from tests.raft_zmq.state_machine.extended_stores import Subclass, Wrapper
from tests.raft_zmq.state_machine.own_snapshots import Database, Pickled, Pooled, Typo

OPERATIONS = (
    commands.Put(b"a", b"1"),
    commands.Delete(b"a"),
    commands.CompareAndSwap(b"a", None, b"1"),
    commands.Append(b"a", b"1"),
    commands.Increment(b"a", 1),
    commands.Transact((), (), ((b"a", b"1"),)),
    commands.TransactOnPrefixes((b"a",), commands.Transact((), (), ())),
    commands.ExtendedTransact((), commands.Transact((), (), ())),
    commands.PutWhileHeld(b"a", b"1", b"job", 1),
    commands.DeletePrefix(b"other"),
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


class Seats(StructMachine):
    booked: list = []  # noqa: RUF012

    def apply(self, operation):
        seat = tuple(operation.decode().split())
        if seat in self.booked:
            return b"taken"
        self.booked.append(seat)
        return b"booked"


class Correct(Seats):
    booked: list[tuple[str, str]] = []  # noqa: RUF012


class Unset(Seats):
    """Only its initial state does not have the declared type."""

    booked: list[tuple[str, str]] = None

    def apply(self, operation):
        self.booked = self.booked or []
        return super().apply(operation)


def test_snapshot_that_would_change_the_state_is_neither_saved_nor_sent(simulate, tmp_path):
    cluster = simulate(machine=Seats, segment_bytes=4096, snapshot_log_bytes=8192, trailing_entries=0)
    behind = cluster.followers()[0]
    cluster.kill(behind)
    client = cluster.client()
    for number in range(200):
        client.execute(b"row %d" % number)
    cluster.run_for(5.0)

    assert cluster.raftctl("snapshot").failed(1, "the field booked")
    assert "the field booked" in cluster.raftctl("backup", str(tmp_path / "backup")).error
    assert "would not restore the field booked" in cluster.raftctl("status").output

    cluster.start(behind)
    cluster.run_until(lambda: cluster[behind].is_up and len(cluster[behind].state_machine.booked) == 200)
    assert cluster[behind].state_machine.booked[0] == ("row", "0")


def test_only_the_state_at_a_snapshot_needs_its_declared_types(simulate, tmp_path):
    cluster = simulate(machine=Unset, state_machine=f"{__name__}:Unset")
    cluster.client().execute(b"row 1")
    cluster.succeed("backup", str(tmp_path / "backup"))
    cluster.kill(*cluster.nodes)
    cluster.start(*cluster.nodes)
    assert cluster.client().execute(b"row 1") == b"taken"

    restore(cluster, tmp_path / "backup")
    assert cluster.client().execute(b"row 1") == b"taken"


def backup_of(simulate, machine, folder):
    cluster = simulate(1, machine=machine)
    for seat in (b"row 1", b"row 2", b"row 3"):
        cluster.client().execute(seat)
    cluster.succeed("backup", backup := str(folder / "backup"))
    return lambda kind: cluster.raftctl("backup", "check", backup, f"--state-machine={kind.__module__}:{kind.__name__}")


class Stamped(Pooled):
    """No two of its snapshots are equal."""

    seconds: ClassVar = itertools.count()

    def snapshot(self):
        return iter([gzip.compress(b"".join(super().snapshot()), mtime=next(self.seconds))])

    def restore(self, chunks):
        super().restore([gzip.decompress(b"".join(chunks))])


@pytest.mark.parametrize("machine", [Correct, Stamped, Database])
def test_backup_check_accepts_a_correct_machine(simulate, tmp_path, machine):
    assert "can be restored" in backup_of(simulate, machine, tmp_path)(machine).output


class Forgetful(Pickled):
    def restore(self, chunks):
        super().restore(chunks)
        self.state.pop()


class Raises(Pickled):
    def restore(self, chunks):
        raise KeyError("lost")


class Appends(Pickled):
    """Its `restore` works only on a new instance, so it would fail on a follower."""

    def restore(self, chunks):
        self.state += pickle.loads(b"".join(chunks))


class Truncates(Pickled):
    """Another restore changes nothing more."""

    def restore(self, chunks):
        super().restore(chunks)
        del self.state[1:]


FAULTY = [(Forgetful, "field state"), (Appends, "field state"), (Truncates, "other data"), (Raises, "KeyError")]


@pytest.mark.parametrize(("machine", "reason"), FAULTY)
def test_backup_check_finds_a_faulty_restore(simulate, tmp_path, machine, reason):
    assert backup_of(simulate, Pickled, tmp_path)(machine).failed(1, reason)


def test_node_whose_restore_has_no_effect_stops_and_keeps_the_snapshot(simulate, monkeypatch):
    cluster = simulate(1, machine=Typo)
    cluster.client().execute(b"row 1")
    cluster.succeed("snapshot")
    cluster.kill("n1")
    cluster.start("n1")
    cluster.run_for(3.0)
    assert "left the machine in its initial state" in str(cluster["n1"].error)

    monkeypatch.delattr(Typo, "restore")
    cluster.start("n1")
    assert cluster.client().read() == b"row 1"
