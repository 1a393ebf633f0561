"""A StructMachine's snapshot is taken only if it restores to the same values and types."""

import dataclasses
import datetime
import enum
import logging
import math
import threading
import uuid
from collections import OrderedDict, defaultdict, deque
from decimal import Decimal
from functools import cached_property
from pathlib import Path
from typing import Any, ClassVar

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_zmq import StructMachine
from raft_zmq.state_machine.errors import SnapshotError
from raft_zmq.state_machine.replica import Replica

NOON = datetime.datetime(2027, 1, 5, 12, tzinfo=datetime.UTC)


class Color(enum.Enum):
    RED = "red"


class Order(msgspec.Struct):
    items: list


class Cents(msgspec.Struct):
    amount: int

    def __post_init__(self):
        self.amount *= 100


@dataclasses.dataclass(frozen=True)
class Price:
    cents: int

    @cached_property
    def text(self):
        return str(self.cents)


@dataclasses.dataclass
class Folder:
    children: list[Folder]

    def __post_init__(self):
        for child in self.children:
            child.parent = self


def declared(annotation):
    return msgspec.defstruct("Machine", [("state", annotation, None)], bases=(StructMachine,))()


def snapshot(annotation, state):
    replica = Replica(machine := declared(annotation))
    machine.state = state
    return list(replica.snapshot())


def reordered_set():
    """A copy of it iterates in another order, because this one has kept its large table."""
    numbers = set(range(1000))
    numbers.difference_update(range(10, 127), range(130, 1000), range(8))
    assert list(numbers) != list(set(iter(numbers)))
    return numbers


def with_attribute(owner):
    owner.note = "not a field"
    return owner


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
        (tuple[list, tuple], ((), []), "another value"),
        (list[Cents], [Cents(1)], "another value"),
        (Folder, with_attribute(Folder([])), "another value"),
        (datetime.datetime, NOON.astimezone(datetime.timezone(datetime.timedelta(hours=2))), "another value"),
        (str, 7, "Expected `str`"),
        (Any, deque(), "unsupported"),
    ],
)
def test_field_that_would_change_is_named(annotation, state, reason):
    with pytest.raises(SnapshotError, match=f"the field state .*{reason}") as raised:
        snapshot(annotation, state)
    assert raised.value.field == "state"


@pytest.mark.parametrize(
    ("annotation", "state"),
    [
        (list[tuple[str, int]], [("row", 1)] * 100),
        (dict[float, float], {math.nan: math.nan, 1.0: math.inf}),
        (dict[str, set[int]], {str(number): reordered_set() for number in range(40)}),
        (set[tuple[int, frozenset[int]]], {(number, frozenset(reordered_set())) for number in reordered_set()}),
        (dict[Color, Decimal], {Color.RED: Decimal("sNaN")}),
        (tuple[uuid.UUID, datetime.datetime, datetime.timedelta], (uuid.UUID(int=7), NOON, datetime.timedelta(1))),
        (list[Order], [Order([1])] * 2),
        (Folder, Folder([Folder([]), Folder([Folder([])])])),
        (bytearray, bytearray(b"a")),
        (int | float, 0),
    ],
)
def test_field_with_its_full_type_is_restored(annotation, state):
    Replica(restored := declared(annotation)).restore(snapshot(annotation, state))
    assert type(restored.state) is type(state)


SCALARS = st.none() | st.booleans() | st.integers(-9, 9) | st.floats() | st.text(max_size=2) | st.binary(max_size=2)


def containers(parts):
    lists = st.lists(parts, max_size=3)
    return lists | lists.map(tuple) | st.dictionaries(SCALARS | st.tuples(SCALARS), parts, max_size=3)


@given(st.recursive(SCALARS | st.just(Decimal(1)) | st.just(bytearray(b"a")), containers, max_leaves=8))
def test_untyped_field_is_refused_exactly_if_it_would_print_differently(state):
    if repr(msgspec.msgpack.decode(msgspec.msgpack.encode(state))) == repr(state):
        snapshot(Any, state)
    else:
        with pytest.raises(SnapshotError):
            snapshot(Any, state)


def test_later_changes_reach_neither_the_snapshot_nor_its_check():
    replica = Replica(machine := declared(dict[str, list[bytearray]]))
    machine.state = {"a": [bytearray(b"1")]}
    chunks = replica.snapshot()

    machine.state["a"][0] += b"2"
    machine.state["a"].append((3,))
    replica.restore(chunks)

    assert machine.state == {"a": [bytearray(b"1")]}


def test_no_code_of_the_machine_runs_for_a_second_instance():
    class Invoices(StructMachine):
        numbers: list[int] | None = None

        def __post_init__(self):
            self.numbers = []
            calls.append("created")

        def __del__(self):
            calls.append("deleted")

    calls = []
    replica = Replica(machine := Invoices())
    machine.numbers.append(456)
    replica.restore(replica.snapshot())

    assert (machine.numbers, calls) == ([456], ["created"])


class OwnRestore(StructMachine):
    counts: dict[str, int] = msgspec.field(default_factory=lambda: defaultdict(int))

    def restore(self, chunks):
        super().restore(chunks)
        self.counts = defaultdict(int, self.counts)


def test_only_a_class_with_its_own_snapshot_and_restore_may_convert_a_field():
    class OwnBoth(OwnRestore):
        def snapshot(self):
            return super().snapshot()

    with pytest.raises(SnapshotError, match="dict in place of defaultdict"):
        list(Replica(OwnRestore()).snapshot())

    replica = Replica(machine := OwnBoth())
    machine.counts["a"] += 1
    replica.restore(replica.snapshot())
    assert (machine.counts["a"], machine.counts["b"]) == (1, 0)


@pytest.mark.parametrize("option", ["frozen", "tag", "array_like", "omit_defaults", "forbid_unknown_fields"])
def test_options_of_a_struct_are_allowed(option):
    class Registered(StructMachine):
        def __init_subclass__(cls):
            names.remove(cls.__name__)

    names = ["Seats"]

    class Seats(Registered, rename="camel", **{option: True}):
        booked_seats: list[str] = []  # noqa: RUF012
        row_count: int = 7

    replica = Replica(machine := Seats(row_count=7))
    machine.booked_seats.append("A")
    Replica(restored := Seats(row_count=0)).restore(replica.snapshot())

    assert restored == machine


def test_restore_drops_what_was_cached_for_the_old_state():
    class Seats(StructMachine, dict=True):
        booked: list[str] = []  # noqa: RUF012

        @cached_property
        def taken(self):
            return set(self.booked)

    follower = Seats()
    assert not follower.taken
    follower.restore(Seats(["A"]).snapshot())
    assert follower.taken == {"A"}


def test_annotation_in_a_plain_mixin_makes_no_field():
    class Mixin:
        __slots__ = ()
        booked: list[str] = []  # noqa: RUF012

    class Seats(StructMachine, Mixin):
        pass

    replica = Replica(machine := Seats())
    machine.booked.append("A")
    with pytest.raises(SnapshotError, match="the field booked is not saved"):
        replica.snapshot()


def test_unannotated_attribute_may_be_a_constant_but_not_state():
    class Seats(StructMachine):
        booked = defaultdict(lambda: 0)  # noqa: RUF012
        log, lock, folder = logging.getLogger(__name__), threading.Lock(), Path("a/b")

    replica = Replica(Seats())
    Seats.log.debug("%s", hash(Seats.folder))  # both fill caches
    list(replica.snapshot())

    Seats.booked["A"] += 1
    with pytest.raises(SnapshotError, match="the field booked is not saved, because it has no annotation"):
        replica.snapshot()


def test_struct_machine_may_have_declared_caches_but_no_other_attributes():
    class Shop(StructMachine, dict=True):
        prices: list[Price] = []  # noqa: RUF012
        known: ClassVar[dict] = {}

        @cached_property
        def label(self):
            return self.prices[0].text

    replica = Replica(shop := Shop())
    shop.prices.append(Price(5))
    shop.known["label"] = shop.label
    list(replica.snapshot())

    shop.sold = 1
    with pytest.raises(SnapshotError, match="the field sold is not saved"):
        replica.snapshot()
