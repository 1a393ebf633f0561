"""Find out whether a restored object differs from the original, in value or in type.

`==` is not enough: a `defaultdict` equals a `dict`, NaN differs from itself, and most objects equal only themselves.

An object is first split into columns, such as the prices of all orders. That takes a few calls for each column rather
than for each value, so a node has time for it between two entries. Later changes do not reach the columns, so another
thread can compare them.
"""

from collections import Counter, deque
from collections.abc import Buffer, Iterable, Iterator, Mapping, Set
from enum import Enum
from functools import cached_property
from itertools import chain, compress, repeat
from operator import is_, methodcaller
from types import FunctionType, MemberDescriptorType, ModuleType
from typing import Any, Final, NamedTuple

_SCALARS: Final = (int, float, str, bytes)
_CODE: Final = (type, ModuleType, FunctionType, Enum)  # their attributes are not state


class Column(NamedTuple):
    """The values at one place in an object."""

    values: list[Any]
    is_encoded: bool = False  # by msgspec, which keeps the order of a dict, copies shared objects, and rejects cycles
    is_ordered: bool = True

    def of(self, values: Iterable[Any]) -> Column:
        return self._replace(values=list(values))


def columns(root: object, *, is_encoded: bool = False) -> list[Column]:
    """Split an object into columns of types, lengths, names and immutable values."""
    found = []
    seen: dict[int, object] = {}
    waiting = deque([Column([root], is_encoded)])
    while waiting:
        mixed = waiting.popleft()
        found.append(kinds := mixed.of(map(type, mixed.values)))
        for kind, column in _by_type(mixed, kinds.values):
            if issubclass(kind, _SCALARS + _CODE):
                found.append(column)
            elif parts := list(_parts(kind, column if column.is_encoded else _unseen(column, seen))):
                waiting += parts
            elif issubclass(kind, Buffer):
                found.append(column.of(map(bytes, column.values)))
            elif kind.__eq__ is not object.__eq__:  # otherwise, nothing tells whether they differ, as with two locks
                found.append(column)
    return found


def difference(original: list[Column], restored: list[Column]) -> str:
    """Describe the first difference, or return "". The text quotes no data, because it goes into logs."""
    for before, after in zip(original, restored, strict=False):  # an extra column follows a different one
        if _are_equal(before, after):
            continue
        lost, gained = _extra_type(before, after), _extra_type(after, before)
        return f"with {gained} in place of {lost}" if lost and gained else "with another value"
    return ""


def own_attributes(kind: type, owners: Iterable[object]) -> list[str]:
    """The names of the slots and attributes of these objects, without the results of `cached_property`."""
    names = {name for base in kind.__mro__ for name, slot in vars(base).items() if type(slot) is MemberDescriptorType}
    if kind.__dictoffset__:
        names.update(chain.from_iterable(map(vars, owners)))
    return sorted(name for name in names if not isinstance(getattr(kind, name, None), cached_property))


def _by_type(mixed: Column, kinds: list[type]) -> list[tuple[type, Column]]:
    distinct = sorted(set(kinds), key=repr)
    if len(distinct) == 1:
        return [(distinct[0], mixed)]
    return [(kind, mixed.of(compress(mixed.values, map(is_, kinds, repeat(kind))))) for kind in distinct]


def _unseen(column: Column, seen: dict[int, object]) -> Column:
    new = {id(value): value for value in column.values if id(value) not in seen}
    seen |= new
    return column.of(new.values())


def _parts(kind: type, column: Column) -> Iterator[Column]:
    """The lengths, items and attributes of objects of one type."""
    owners = column.values
    if issubclass(kind, list | tuple | deque | Set | Mapping):
        yield column.of(map(len, owners))
        has_order = not issubclass(kind, Set if column.is_encoded else Set | Mapping)
        items = column._replace(is_ordered=column.is_ordered and has_order)
        yield items.of(chain.from_iterable(owners))
        if issubclass(kind, Mapping):
            yield items.of(chain.from_iterable(map(methodcaller("values"), owners)))

    if names := own_attributes(kind, owners):
        yield Column(names)
        fields = _encoded_fields(kind) if column.is_encoded else set()
        for name in names:
            yield Column(list(map(getattr, owners, repeat(name), repeat(None))), name in fields, column.is_ordered)


def _encoded_fields(kind: type) -> set[str]:
    of_attrs = (field.name for field in getattr(kind, "__attrs_attrs__", ()) if not field.name.startswith("_"))
    return {*getattr(kind, "__struct_fields__", ()), *getattr(kind, "__dataclass_fields__", ()), *of_attrs}


def _are_equal(before: Column, after: Column) -> bool:
    """Compare two columns, whose types are equal unless they list types. Only `repr` tells two time zones apart."""
    is_plain = all(isinstance(value, (*_SCALARS, type)) for value in before.values[:1])
    return (is_plain and before.values == after.values) or _digest(before) == _digest(after)


def _digest(column: Column) -> int:
    places = enumerate(column.values) if column.is_ordered else zip(repeat(0), column.values)
    return sum(hash(f"{place} {value!r}") for place, value in places)


def _extra_type(column: Column, other: Column) -> str:
    """The name of a type that this column lists more often than the other, or ""."""
    extra = Counter(value for value in column.values if isinstance(value, type))
    extra -= Counter(value for value in other.values if isinstance(value, type))
    return next(iter(extra)).__name__ if extra else ""
