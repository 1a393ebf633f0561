"""Change an input, but keep its format: the decoders are compiled code, where the fuzzer sees no branches."""

import random
from typing import Any

import msgspec

from tests.fuzz.readers import BODY_BYTES_MAX, WITH_CHECKSUMS, join, split

DEPTH = 2_000  # exceeds Python's recursion limit
NESTED = [msgspec.Raw(opening * DEPTH + b"\xc0") for opening in (b"\x91", b"\x81\xa1k")]
VALUES = [None, True, 0, 1, -1, 2**31, 2**63 - 1, 2**64 - 1, 0.5, b"", b"\xff" * 40, "", "n1", [], {}, *NESTED]


def mutate(reader: str, data: bytes, rng: random.Random) -> bytes | None:
    """Return a changed input, or None if the input has no format to keep."""
    kind, content = data[:1], data[1:]
    if reader == "wire":
        changed = mutate_message(content, rng)
        return None if changed is None else kind + changed
    if reader == "settings" or kind != WITH_CHECKSUMS:
        return None
    bodies = split(content)
    if bodies:
        at, choice = rng.randrange(len(bodies)), rng.random()
        if choice < 0.05:
            bodies.insert(at, rng.choice(bodies))
        elif choice < 0.1:
            del bodies[at]
        else:
            bodies[at] = (mutate_message(bodies[at], rng) or bodies[at])[:BODY_BYTES_MAX]
    return kind + join(bodies)


def mutate_message(data: bytes, rng: random.Random) -> bytes | None:
    """Change one value of a MessagePack message. Return None for other data."""
    try:
        return msgspec.msgpack.encode(_change(msgspec.msgpack.decode(data), rng))
    except msgspec.MsgspecError, UnicodeError, RecursionError, TypeError, OverflowError:
        return None


def _change(value: Any, rng: random.Random) -> Any:
    if isinstance(value, list) and rng.random() < 0.8:
        at = rng.randrange(len(value) + 1)  # the last position appends a value
        return [*value[:at], _change(value[at] if at < len(value) else None, rng), *value[at + 1 :]]
    if rng.random() < 0.3:
        return rng.choice(VALUES)
    if isinstance(value, bool):
        return not value
    if isinstance(value, int):
        return value + rng.choice([-1, 1, 2**32, -(2**32), -2 * value])
    if isinstance(value, str | bytes):
        cut = rng.randrange(len(value) + 1)
        return rng.choice([value[:cut], value[cut:], value * rng.choice([2, 300])])
    if isinstance(value, list) and value:
        return rng.choice([value[:-1], value[1:], value * 2, value[::-1], [value]])
    return [value]
