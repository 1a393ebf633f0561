"""A dict with constant-time snapshots, regardless of the number of keys.

Copying a dict of a million keys would block the node for 50 ms or more. The keys are therefore distributed over many
small dicts, called parts. A snapshot only marks all parts as shared. The first write to a shared part copies it, and
the snapshot keeps the original.
"""

from collections.abc import Iterator
from operator import getitem
from typing import Final
from zlib import crc32

PARTS: Final = 1 << 12
_MASK: Final = PARTS - 1


class CopyOnWriteDict:
    """Maps bytes to bytes. CRC-32 selects a key's part, so the order of the keys is the same in every process."""

    def __init__(self) -> None:
        self._parts: list[dict[bytes, bytes]] = [{}] * PARTS
        self._shared = bytearray(b"\x01" * PARTS)  # 1 if the part is shared; initially all parts are the same dict

    def __contains__(self, key: object) -> bool:
        return isinstance(key, bytes) and self.get(key) is not None

    def __iter__(self) -> Iterator[bytes]:
        for part in self._parts:
            yield from part

    def get(self, key: bytes) -> bytes | None:
        return self._parts[crc32(key) & _MASK].get(key)

    def values_of(self, keys: list[bytes]) -> list[bytes]:
        """The values of existing keys.

        The parts are scattered in memory. In short passes, the processor can wait for several of them at a time.
        """
        parts = [self._parts[checksum & _MASK] for checksum in map(crc32, keys)]
        return list(map(getitem, parts, keys, strict=True))

    def frozen(self) -> Iterator[tuple[bytes, bytes]]:
        """Return the current pairs, unaffected by later writes. Another thread may read them."""
        self._shared = bytearray(b"\x01" * PARTS)
        return _pairs(self._parts[::-1])

    def writable_part(self, key: bytes) -> dict[bytes, bytes]:
        """The dict in which to set or remove the key. A shared one is first replaced with a copy."""
        number = crc32(key) & _MASK
        if self._shared[number]:
            self._parts[number] = self._parts[number].copy()
            self._shared[number] = 0
        return self._parts[number]


def _pairs(parts_reversed: list[dict[bytes, bytes]]) -> Iterator[tuple[bytes, bytes]]:
    while parts_reversed:  # free each part after reading it: freeing all at once would block the process
        if part := parts_reversed.pop():
            yield from part.items()
