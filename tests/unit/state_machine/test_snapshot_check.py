"""A custom state machine's snapshot is taken only if it restores to the same values and types."""

import contextlib
import dataclasses
import datetime
import enum
import gzip
import itertools
import json
import math
import pickle
import sqlite3
import threading
import uuid
from collections import OrderedDict, defaultdict, deque
from decimal import Decimal
from functools import cached_property, reduce
from typing import Any, ClassVar

import msgspec
import pytest

from examples.lock_service import Acquire, LockService
from raft_zmq import StructMachine
from raft_zmq.node.check_process import check_in_child
from raft_zmq.state_machine.errors import SnapshotError
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.state_machine.replica import Replica
from tests.unit.state_machine.extended_stores import Subclass, Wrapper

NOON = datetime.datetime(2027, 1, 5, 12, tzinfo=datetime.UTC)


class Color(enum.Enum):
    RED = "red"


class Order(msgspec.Struct):
    items: list


@dataclasses.dataclass(frozen=True)
class Price:
    cents: int

    @cached_property
    def text(self):
        return str(self.cents)


class Pickled:
    def __init__(self):
        self.state = None

    def snapshot(self):
        yield pickle.dumps(self.state)

    def restore(self, chunks):
        self.state = pickle.loads(b"".join(chunks))


class Json(Pickled):
    def snapshot(self):
        yield json.dumps(self.state, default=str).encode()

    def restore(self, chunks):
        self.state = json.loads(b"".join(chunks))


class Typo(Pickled):
    def restore(self, chunks):
        self.stat = pickle.loads(b"".join(chunks))


class Node:
    def __init__(self, value, following=None):
        self.value, self.following = value, following


class Index(Node):
    def __getstate__(self):
        return {"value": self.value}


def declared(annotation):
    return msgspec.defstruct("Machine", [("state", annotation, None)], bases=(StructMachine,))()


def checked(machine):
    return Replica(machine, run_check=check_in_child)


def snapshot(machine, **changes):
    replica = checked(machine)
    for name, value in changes.items():
        setattr(machine, name, value)
    return list(replica.snapshot())


def failure(machine, **changes):
    with pytest.raises(SnapshotError) as raised:
        snapshot(machine, **changes)
    return raised.value


def reordered_set():
    """A copy of it iterates in another order, because this one has kept its large table."""
    numbers = set(range(1000))
    numbers.difference_update(range(10, 127), range(130, 1000), range(8))
    assert list(numbers) != list(set(iter(numbers)))
    return numbers


@pytest.mark.parametrize(
    ("annotation", "state", "reason"),
    [
        (list, [("row", 1)], "list in place of tuple"),
        (list, [*range(100), ("row", 1)], "list in place of tuple"),
        (dict, {"a": Decimal(1)}, "str in place of Decimal"),
        (dict, {Decimal(1): 1}, "str in place of Decimal"),
        (dict[str, int], defaultdict(int), "dict in place of defaultdict"),
        (dict[str, int], OrderedDict(), "dict in place of OrderedDict"),
        (dict[str, Order], {"a": Order([{1}])}, "list in place of set"),
        (set, {Color.RED}, "str in place of Color"),
        (bytes, bytearray(), "bytes in place of bytearray"),
        (float, 0, "float in place of int"),
        (datetime.datetime, NOON.astimezone(datetime.timezone(datetime.timedelta(hours=2))), "another value"),
        (str, 7, "Expected `str`"),
        (Any, deque(), "unsupported"),
    ],
)
def test_field_that_would_change_is_named(annotation, state, reason):
    error = failure(declared(annotation), state=state)
    assert error.field == "state"
    assert "the field state " in str(error)
    assert reason in str(error)


@pytest.mark.parametrize(
    ("annotation", "state"),
    [
        (list[tuple[str, int]], [("row", 1)] * 100),
        (dict[float, float], {math.nan: math.nan, 1.0: math.inf}),
        (dict[str, set[int]], {str(number): reordered_set() for number in range(40)}),
        (dict[Color, Decimal], {Color.RED: Decimal("NaN")}),
        (tuple[uuid.UUID, datetime.datetime], (uuid.UUID(int=7), NOON)),
        (list[Order], [Order([1])]),
        (int | float, 0),
    ],
)
def test_field_with_its_full_type_is_accepted(annotation, state):
    snapshot(declared(annotation), state=state)


def test_unannotated_attribute_may_be_a_constant_but_not_state():
    class Seats(StructMachine):
        booked = []  # noqa: RUF012

    replica = checked(Seats())
    list(replica.snapshot())

    Seats.booked.append(1)
    with pytest.raises(SnapshotError, match="the field booked is not saved, because it has no annotation"):
        list(replica.snapshot())


def test_struct_machine_may_have_declared_caches_but_no_other_attributes():
    class Shop(StructMachine, dict=True):
        prices: list[Price] = []  # noqa: RUF012
        known: ClassVar[dict] = {}

        @cached_property
        def label(self):
            return self.prices[0].text

    replica = checked(shop := Shop())
    shop.prices.append(Price(5))
    shop.known["label"] = shop.label
    list(replica.snapshot())

    shop.sold = 1
    with pytest.raises(SnapshotError, match="the field sold would not be restored"):
        list(replica.snapshot())


@pytest.mark.parametrize(
    ("machine", "state", "reason"),
    [
        (Json, [("row", 1)], "list in place of tuple"),
        (Json, {1: "a"}, "str in place of int"),
        (Json, defaultdict(list), "dict in place of defaultdict"),
        (Json, {"a": Decimal(1)}, "str in place of Decimal"),
        (Typo, [1], "NoneType in place of list"),
    ],
)
def test_own_restore_that_changes_the_state_is_found(machine, state, reason):
    error = failure(machine(), state=state)
    assert error.field == "state"
    assert reason in str(error)


@pytest.mark.parametrize("state", [[1, 2], {1, 2}, {1: 1, 2: 2}])
def test_own_restore_that_loses_an_item_is_found(state):
    class Lossy(Pickled):
        def restore(self, chunks):
            super().restore(chunks)
            self.state.pop(*([1] if isinstance(self.state, dict) else []))

    assert "another value" in str(failure(Lossy(), state=state))


def test_own_restore_that_raises_is_found():
    class Raises(Pickled):
        def restore(self, chunks):
            raise KeyError("lost")

    assert "restoring it failed with KeyError" in str(failure(Raises()))


def test_old_snapshot_that_was_restored_into_the_wrong_attribute_is_found():
    replica = checked(machine := Typo())
    machine.restore([pickle.dumps([1])])
    with pytest.raises(SnapshotError, match="the field stat is set by `restore`"):
        list(replica.snapshot())


def test_own_snapshot_may_differ_in_order_and_contain_cycles():
    ring = Node(math.nan)
    ring.following = Node({Node(1), Node(2)}, ring)
    snapshot(Pickled(), state=[reordered_set(), ring])


def test_what_a_snapshot_does_not_use_may_be_a_cache():
    class Cached(Pickled):
        def __init__(self, lock):
            self.state, self.lock, self.responses, self.reads = None, lock, {}, 0

        def snapshot(self):
            with self.lock:
                return iter([pickle.dumps(self.state)])

    state = [Index(1, "a cache"), reordered_set()]
    snapshot(Cached(threading.Lock()), state=state, responses={b"a": (1,)}, reads=7, created_on_demand=[1])


def test_cache_is_recognized_although_each_snapshot_has_another_time():
    class Compressed(Pickled):
        def snapshot(self):
            yield gzip.compress(pickle.dumps(self.state), mtime=next(seconds))

        def restore(self, chunks):
            super().restore([gzip.decompress(b"".join(chunks))])

    seconds = itertools.count(1)
    snapshot(Compressed(), state=[1], cache={1: 1})


def test_same_data_may_be_restored_in_another_shape():
    class Heap(Json):
        def snapshot(self):
            yield json.dumps(sorted(self.state)).encode()

    snapshot(Heap(), state=[1, 3, 2])


def test_long_linked_list_is_compared_to_its_end():
    class Linked(Pickled):
        def snapshot(self):
            node = self.state
            while node:
                yield json.dumps(node.value).encode()
                node = node.following

        def restore(self, chunks):
            self.state = linked(map(json.loads, reversed(list(chunks))))

    def linked(values):
        return reduce(lambda last, value: Node(value, last), values, None)

    assert "list in place of tuple" in str(failure(Linked(), state=linked([(1,), *range(3000)])))


def test_machine_with_arguments_and_a_lock_is_checked():
    class Limited(Json):
        def __init__(self, limit):
            self.state, self.limit, self.lock = None, limit, threading.Lock()

    assert failure(Limited(5), state=(1,)).field == "state"


def test_machine_whose_constructor_works_only_once_is_checked():
    class Registered(Json):
        def __init__(self):
            names.remove("free")
            self.state, self.connection = None, sqlite3.connect(":memory:")

    names = ["free"]
    machine = Registered()
    with contextlib.closing(machine.connection):
        assert failure(machine, state=(1,)).field == "state"


class Database:
    def __init__(self, path=":memory:"):
        self.connection = sqlite3.connect(path)

    def __del__(self):
        if hasattr(self, "connection"):
            self.connection.close()

    def snapshot(self):
        yield "".join(self.connection.iterdump()).encode()

    def restore(self, chunks):
        self.connection.close()
        self.connection = sqlite3.connect(":memory:")
        self.connection.executescript(b"".join(chunks).decode())


class DatabaseWithArgument(Database):
    def __init__(self, path):
        super().__init__(path)


@pytest.mark.parametrize("kind", [Database, DatabaseWithArgument])
def test_check_leaves_a_state_that_cannot_be_copied_alone(kind):
    replica = checked(machine := kind(":memory:"))
    machine.connection.execute("create table seats (name)")
    assert b"seats" in list(replica.snapshot())[-1]
    assert machine.connection.execute("select * from seats").fetchall() == []


def test_check_leaves_state_in_a_class_attribute_alone():
    class InPlace(Json):
        state: ClassVar[list] = []

        def __init__(self):
            pass

        def restore(self, chunks):
            self.state[:] = json.loads(b"".join(chunks))

    replica = checked(machine := InPlace())
    machine.state.append(("row", 1))
    with pytest.raises(SnapshotError, match="the field state would be restored with list in place of tuple"):
        list(replica.snapshot())
    assert machine.state == [("row", 1)]


def test_restore_that_misses_a_class_attribute_is_found():
    class Shared(Typo):
        state: ClassVar[list] = []

        def __init__(self):
            pass

    replica = checked(machine := Shared())
    machine.state.append(1)
    with pytest.raises(SnapshotError, match="the field state would be restored with another value"):
        list(replica.snapshot())


def test_example_with_its_own_restore_is_accepted():
    replica = checked(service := LockService())
    for owner in "ab":
        service.apply(msgspec.msgpack.encode(Acquire("lock", owner, 0, 1000)))
    list(replica.snapshot())


@pytest.mark.parametrize("machine", [KeyValueStore, Subclass, Wrapper])
def test_built_in_store_is_not_checked(machine):
    assert Replica(machine()).snapshot_check is None
