"""A class with its own `snapshot` and `restore` is trusted, unless a restore loses all its data."""

import gzip
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from raft_zmq.errors import StorageError
from raft_zmq.state_machine.machine_snapshots import SAMPLE_BYTES
from raft_zmq.state_machine.replica import Replica
from tests.raft_zmq.state_machine.own_snapshots import Database, Generator, Pickled, Pooled, Typo


def snapshot(machine, *operations):
    replica = Replica(machine)
    for operation in operations:
        machine.apply(operation)
    return list(replica.snapshot())


def restored(machine, chunks):
    Replica(machine, sleep=lambda _seconds: None).restore(chunks)
    return machine.query(b"")


@pytest.mark.parametrize("kind", [Pickled, Generator, Pooled, Database])
@pytest.mark.parametrize("operations", [[], [b"a", b"b"], [bytes(SAMPLE_BYTES), b"a"]], ids=["none", "two", "large"])
def test_state_is_restored(kind, operations):
    assert restored(kind(), snapshot(kind(), *operations)) == b"".join(operations)


@pytest.mark.parametrize("kind", [Generator, Pooled, Database])
def test_another_thread_reads_the_state_as_it_was_at_the_call(kind):
    replica = Replica(machine := kind())
    machine.apply(b"early")
    chunks = replica.snapshot()
    machine.apply(b"late")

    with ThreadPoolExecutor() as writer:
        assert restored(kind(), writer.submit(list, chunks).result()) == b"early"


def test_snapshot_neither_creates_nor_restores_an_instance(tmp_path):
    class Invoices(Database):
        def __init__(self):
            super().__init__(tmp_path / "invoices.db")

        def restore(self, chunks):
            (tmp_path / "restored").touch()

    snapshot(machine := Invoices(), b"456")

    assert machine.query(b"") == b"456"
    assert not (tmp_path / "restored").exists()


@pytest.mark.parametrize("operation", [b"a", bytes(SAMPLE_BYTES)], ids=["small", "large"])
def test_restore_that_leaves_the_initial_state_is_an_error(operation):
    with pytest.raises(StorageError, match=r"Typo\.restore left the machine in its initial state"):
        restored(Typo(), snapshot(Typo(), operation))


def test_initial_state_in_another_order_is_not_data():
    """Each process orders a set of strings differently."""

    class Seats(Pickled):
        def __init__(self, order):
            self.order, self.free = order, {"A", "B"}

        def snapshot(self):
            return iter([json.dumps([seat for seat in self.order if seat in self.free]).encode()])

        def restore(self, chunks):
            self.free = set(json.loads(b"".join(chunks)))

    Replica(machine := Seats("AB")).restore(snapshot(Seats("BA")))
    assert machine.free == {"A", "B"}


def test_initial_state_with_another_timestamp_is_not_data():
    class Compressed(Pickled):
        def __init__(self, now_s):
            self.state, self.now_s = [], now_s

        def sleep(self, seconds):
            self.now_s += seconds

        def snapshot(self):
            return iter([gzip.compress(next(super().snapshot()), mtime=self.now_s)])

        def restore(self, chunks):
            super().restore([gzip.decompress(b"".join(chunks))])

    machine = Compressed(now_s=100)
    Replica(machine, sleep=machine.sleep).restore(snapshot(Compressed(now_s=7)))
    assert machine.state == []


def test_node_reads_each_snapshot_that_it_asks_for_to_its_end():
    """A thread that produces the chunks would otherwise wait forever."""

    class Streamed(Generator):
        def snapshot(self):
            streams.append(iter(list(self.state)))
            return streams[-1]

    streams = []
    restored(Streamed(), snapshot(Streamed(), *[bytes(SAMPLE_BYTES)] * 3))
    assert [list(stream) for stream in streams] == [[]] * 4


def test_snapshot_may_work_only_with_data():
    class Latest(Pickled):
        def snapshot(self):
            return iter([self.state[-1]])

        def restore(self, chunks):
            self.state = list(chunks)

    assert restored(Latest(), snapshot(Latest(), b"a")) == b"a"
