"""The result of reading several keys, which a transaction can use as its condition."""

# ruff: noqa: SLF001  # the revisions in `Values` are private to this module

import copy
from collections.abc import Iterable, Mapping
from operator import itemgetter
from typing import Any, NamedTuple, Self

from raft_zmq.errors import RejectedError
from raft_zmq.wire.client_messages import not_upgraded
from raft_zmq.wire.commands import STAMP, Page, StampedChange


class KeyInfo(NamedTuple):
    """What the store knows about a key besides its value."""

    created: int  # the revision; keys from before data format 5 have 1
    modified: int  # the revision of its last change
    flags: int  # 64 bits for your own use; 0 unless a transaction has set them
    lock: bytes  # the name of the lock to which it belongs; empty if it is persistent
    leases: int = 0  # how often a lease has taken it since its creation


class Values(dict[bytes, bytes]):
    """Keys and their values at one `revision`. A watch with `after=revision` continues from this state.

    `transact(expect=values)` fails if one of the keys was written since, even with the same value. A value that you
    have set yourself is only compared. The keys in `absent`, which `get_many` did not find, must not exist. Nor may any
    other key under the `prefixes`, which `get_prefix` has read. All this survives `copy`, `update`, `|` and pickling,
    but not the conversion to a plain dict.
    """

    revision: int = 0
    absent: frozenset[bytes] = frozenset()
    prefixes: frozenset[bytes] = frozenset()
    _stamps: dict[bytes, bytes]  # of the keys that were read; empty ones before data format 5
    _locks: dict[bytes, bytes]
    _leases: dict[bytes, int]

    def __new__(cls, /, *_: Any, **_named: Any) -> Self:
        values = super().__new__(cls)
        values._stamps, values._locks, values._leases = {}, {}, {}
        return values

    def __reduce__(self) -> tuple[Any, ...]:
        """Pass the items to the constructor, because setting them would drop their revisions."""
        tables = {"_stamps": self._stamps.copy(), "_locks": self._locks.copy(), "_leases": self._leases.copy()}
        return type(self), (dict(self),), vars(self) | tables

    def __setitem__(self, key: bytes, value: bytes) -> None:
        super().__setitem__(key, value)
        self._stamps.pop(key, None)

    def info(self, key: bytes) -> KeyInfo:
        """Return what the store knows about a key that was read. Raises KeyError for any other."""
        if not (stamp := self._stamps[key]):
            raise RejectedError("not_upgraded", not_upgraded("A key's revision"))
        return KeyInfo._make((*STAMP.unpack(stamp), self._locks.get(key, b""), self._leases.get(key, 0)))

    def copy(self) -> Self:
        return copy.copy(self)

    def clear(self) -> None:
        super().clear()
        self._stamps.clear()
        self.absent = self.prefixes = frozenset()

    def update(self, other: Any = (), /, **named: Any) -> None:
        items = dict(other, **named)
        super().update(items)
        for key in items:
            self._stamps.pop(key, None)
            self._locks.pop(key, None)
            self._leases.pop(key, None)
        if isinstance(other, Values):
            self._stamps |= {key: stamp for key, stamp in other._stamps.items() if key in other}
            self._locks |= {key: lock for key, lock in other._locks.items() if key in other}
            self._leases |= {key: count for key, count in other._leases.items() if key in other}
            self.absent |= other.absent
            self.prefixes |= other.prefixes

    def __ior__(self, other: Any) -> Self:  # type: ignore[override, misc]
        self.update(other)
        return self

    def __or__(self, other: Mapping[bytes, Any]) -> Self:  # type: ignore[override]
        return self.copy().__ior__(other)

    def __ror__(self, other: Mapping[bytes, Any]) -> Values:  # type: ignore[override]
        merged = Values() | other | self
        merged.revision = self.revision
        return merged


class ValuesBuilder:
    """Assembles `Values` from what a node has sent."""

    is_full = False

    def __init__(self, values: Values) -> None:
        self._values, self._stamps, self._locks, self._leases = values, values._stamps, values._locks, values._leases
        self._is_sorted = True

    def add(self, page: Page) -> None:
        dict.update(self._values, page.pairs)
        stamps = page.stamps or [b""] * len(page.pairs)
        self._stamps.update(zip(map(itemgetter(0), page.pairs), stamps, strict=True))
        self._locks.update(page.locks)
        self._leases.update(page.leases)

    def apply(self, changes: Iterable[StampedChange]) -> None:
        for change in changes:
            key = change.key
            self._locks.pop(key, None)
            self._leases.pop(key, None)
            if change.value is None:
                self._values.pop(key, None)
                self._stamps.pop(key, None)
                continue

            self._is_sorted &= key in self._values
            self._values[key] = change.value
            self._stamps[key] = STAMP.pack(change.created, change.revision, change.flags) if change.created else b""
            if change.lock:
                self._locks[key] = change.lock
            if change.leases:
                self._leases[key] = change.leases

    def finish(self, revision: int) -> Values:
        """Return the values, in key order if they came from a prefix."""
        if not self._is_sorted:
            pairs = sorted(self._values.items())
            dict.clear(self._values)
            dict.update(self._values, pairs)
        self._values.revision = revision
        return self._values


def read_revisions(values: Values) -> dict[bytes, int]:
    """Return the revision of the last change of each key that still is as it was read."""
    return {key: STAMP.unpack(stamp)[1] for key, stamp in values._stamps.items() if stamp and key in values}
