"""How long a write is assumed to take when it is applied. The window (window.py) needs to know that in advance."""

from typing import Final, NamedTuple

from raft_zmq.wire.commands import Append, DeletePrefix, ExtendedTransact, Operation, Transact, TransactOnPrefixes

KEY_US: Final = 50  # an operation of the built-in store on one key
UNKNOWN_US: Final = 1000  # so that the window holds 100 of them, which is the bound that the manual promises
COPIED_BYTES_PER_US: Final = 4096


class Cost(NamedTuple):
    """The estimated time to apply one write, in microseconds.

    `copied_key` is the key of an append, which also takes the time to copy its value.
    """

    fixed_us: int
    copied_key: bytes = b""

    def with_copy_us(self, copied_bytes: int) -> int:
        return min(UNKNOWN_US, self.fixed_us + copied_bytes // COPIED_BYTES_PER_US)


UNKNOWN: Final = Cost(UNKNOWN_US)
_ONE_KEY: Final = Cost(KEY_US)


def cost_of(operation: Operation) -> Cost:
    """The cost in the built-in store."""
    if type(operation) is Transact:
        keys = len(operation.locks) + len(operation.expected) + len(operation.writes)
        return Cost(min(UNKNOWN_US, KEY_US * max(1, keys)))
    if type(operation) is TransactOnPrefixes:
        return Cost(min(UNKNOWN_US, KEY_US * len(operation.prefixes) + cost_of(operation.transaction).fixed_us))
    if type(operation) is ExtendedTransact:
        keys = len(operation.prefixes) + len(operation.matches)
        return Cost(min(UNKNOWN_US, KEY_US * keys + cost_of(operation.transaction).fixed_us))
    if type(operation) is DeletePrefix:
        return UNKNOWN
    if type(operation) is Append:
        return Cost(KEY_US, operation.key)
    return _ONE_KEY
