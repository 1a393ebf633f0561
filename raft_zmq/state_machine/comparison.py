"""Find where a restored object differs from the original, in value or in type.

`==` is not enough: a `defaultdict` equals a `dict`, NaN differs from itself, and most objects equal only themselves.
"""

import io
import pickle
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping, Set
from functools import cache, cached_property
from itertools import repeat
from types import MemberDescriptorType, ModuleType
from typing import Any, Final, NamedTuple

MISSING: Final = object()  # the value of an attribute that does not exist
_SCALARS: Final = frozenset({type(None), bool, int, float, str, bytes})
_DECODED: Final = frozenset({bool, int, float, str, bytes, list, tuple, dict, set})  # what decoders return
_BULK_ITEMS: Final = 32  # from this size on, it pays to compare a whole container in C first

Part = tuple[Any, Any, str]  # a part of the original, the same part of the restored object, and its name if it has one


class Difference(NamedTuple):
    """Describes a difference without quoting data, because it goes into logs."""

    text: str
    is_conversion: bool = False  # whether an encoding may have changed the type
    field: str = ""  # the outermost attribute that contains the difference


_OTHER_VALUE: Final = Difference("would be restored with another value")


def first_difference(
    original: object,
    restored: object,
    counts: Callable[[object, str], bool] = lambda _owner, _name: True,
    *,
    only_conversions: bool = False,
) -> Difference | None:
    """Walk both objects, without recursion, because a linked list can be of any length.

    `counts` is asked about each attribute of a restored object that leads to a difference.
    """
    seen: dict[tuple[int, int], Part] = {}  # the values keep the IDs from being reused
    path: list[tuple[Any, str, Iterator[Part]]] = [(None, "", iter([(original, restored, "")]))]
    while path:
        if (part := next(path[-1][2], None)) is None:
            path.pop()
            continue

        before, after, name = part
        if _is_plain_copy(before, after):
            continue

        difference = _difference(before, after)
        if difference is None:
            if _has_parts(before, after) and seen.setdefault((id(before), id(after)), part) is part:
                path.append((after, name, _parts(before, after)))
        elif difference.is_conversion or not only_conversions:
            names = [*(name for _, name, _ in path[1:]), name]
            skipped = (depth for depth, name in enumerate(names) if name and not counts(path[depth][0], name))
            if (depth := next(skipped, None)) is None:
                return difference._replace(field=next(filter(None, names), ""))
            del path[depth + 1 :]
    return None


def attributes(owner: object) -> list[str]:
    """The names of an object's own attributes, including slots, but without the results of `cached_property`."""
    kind: type = type(owner)
    names = [*getattr(owner, "__dict__", ()), *(name for name in _slots(kind) if hasattr(owner, name))]
    return [name for name in names if not isinstance(getattr(kind, name, None), cached_property)]


@cache
def _slots(kind: type) -> list[str]:
    return [name for base in kind.__mro__ for name, slot in vars(base).items() if type(slot) is MemberDescriptorType]


def _is_plain_copy(original: Any, restored: Any) -> bool:
    """A shortcut for most parts: equal scalars, or equal lists or sets with one type of scalar."""
    kinds = {type(original), type(restored)}
    if kinds == {list} or kinds == {set}:
        kinds = {*map(type, original), *map(type, restored)}
    return len(kinds) <= 1 and kinds <= _SCALARS and original == restored


def _difference(original: Any, restored: Any) -> Difference | None:
    """Compare two objects without their parts."""
    before, after = type(original), type(restored)
    if original is restored:
        return None
    if restored is MISSING:
        return Difference("would not be restored")
    if before is not after:
        text = f"would be restored with {after.__name__} in place of {before.__name__}"
        return Difference(text, is_conversion=original is not None and after in _DECODED)
    if before in _SCALARS:
        is_same = original == restored or repr(original) == repr(restored)  # NaN
    else:
        is_same = _has_parts(original, restored) or _pickled(original) == _pickled(restored)
    return None if is_same else _OTHER_VALUE


def _is_container(value: object) -> bool:
    return isinstance(value, list | tuple | deque | Mapping | Set)


def _has_parts(original: object, restored: object) -> bool:
    """Whether these are different objects with items or attributes. Classes and functions are code, not state."""
    if original is restored or type(original) in _SCALARS or isinstance(original, type | ModuleType):
        return False
    return _is_container(original) or bool(attributes(original) or attributes(restored))


def _parts(original: Any, restored: Any) -> Iterator[Part]:
    if _is_container(original) and (len(original) < _BULK_ITEMS or not _pickle_alike(original, restored)):
        yield len(original), len(restored), ""
        yield from _items(original, restored)
    if type(original) not in _DECODED:
        for name in dict.fromkeys([*attributes(original), *attributes(restored)]):
            if hasattr(original, name):  # it may be an attribute of the class
                yield getattr(original, name), getattr(restored, name, MISSING), name


def _items(original: Any, restored: Any) -> Iterator[Part]:
    """Pair the items of two containers. The order of a set or a mapping does not count."""
    if isinstance(original, Mapping):
        before, after = dict(original.items()), dict(restored.items())  # a lookup could reorder an LRU cache
        for key, restored_key, _ in _keys(before, after):
            yield key, restored_key, ""
            yield before[key], after[restored_key], ""
    elif isinstance(original, Set):
        yield from _keys(original, restored)
    else:
        yield from zip(original, restored, repeat(""))


def _keys(original: Collection[Any], restored: Collection[Any]) -> Iterator[Part]:
    unmatched = {key: key for key in restored}
    lost = []
    for key in original:
        if key in unmatched:
            yield key, unmatched.pop(key), ""
        elif hash(key) != object.__hash__(key):  # otherwise, nothing tells which restored object is its copy
            lost.append(key)
    yield from zip(sorted(lost, key=repr), sorted(unmatched, key=repr), repeat(""))  # NaN, or converted keys


def _pickle_alike(original: object, restored: object) -> bool:
    pickled = _pickled(original)
    return pickled is not None and pickled == _pickled(restored)


def _pickled(value: object) -> bytes | None:
    """The exact value and types, for comparison only. None for what cannot be pickled, such as a lock or a cycle."""
    output = io.BytesIO()
    pickler = pickle.Pickler(output)
    pickler.fast = True  # the result must not depend on which equal objects are identical
    try:
        pickler.dump(value)
    except MemoryError:
        raise
    except Exception:  # noqa: BLE001  # `__reduce__` may raise anything
        return None
    return output.getvalue()
