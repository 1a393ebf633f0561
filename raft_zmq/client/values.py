"""The result of reading several keys, which a transaction can use as its condition."""

import copy
from collections.abc import Mapping
from typing import Any, Self


class Values(dict[bytes, bytes]):
    """Keys and their values at one `revision`. A watch with `after=revision` continues from this state.

    `transact(expect=values)` also checks that the keys in `absent`, which `get_many` did not find, do not exist. Nor
    may any other key under the `prefixes`, which `get_prefix` has read. Both survive `copy`, `update`, `|` and
    pickling, but not the conversion to a plain dict.
    """

    revision: int = 0
    absent: frozenset[bytes] = frozenset()
    prefixes: frozenset[bytes] = frozenset()

    def copy(self) -> Self:
        return copy.copy(self)

    def clear(self) -> None:
        super().clear()
        self.absent = self.prefixes = frozenset()

    def update(self, other: Any = (), /, **named: Any) -> None:
        super().update(other, **named)
        if isinstance(other, Values):
            self.absent |= other.absent
            self.prefixes |= other.prefixes

    def __ior__(self, other: Any) -> Self:  # type: ignore[override, misc]
        self.update(other)
        return self

    def __or__(self, other: Mapping[bytes, bytes | None]) -> Self:  # type: ignore[override]
        return self.copy().__ior__(other)

    def __ror__(self, other: Mapping[bytes, bytes | None]) -> Values:  # type: ignore[override]
        merged = Values() | other | self
        merged.revision = self.revision
        return merged


def conditions(expected: Mapping[bytes, bytes | None]) -> tuple[tuple[bytes, bytes | None], ...]:
    """Return every key that a transaction must check, with its value or None."""
    absent = expected.absent.difference(expected) if isinstance(expected, Values) else ()
    return (*expected.items(), *((key, None) for key in sorted(absent)))
