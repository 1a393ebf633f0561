"""The value size limit that applies while the cluster uses node protocol version 1.

Version 0.1.0 skipped any operation that would store a larger value. A replay of its entries must reach the same state,
so it follows the same rule. The first release, whose clusters have no bootstrap ID, had no such rule.
"""

import msgspec

from raft_zmq.core.membership import Membership
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.commands import (
    UNREADABLE,
    Append,
    CompareAndSwap,
    Get,
    Operation,
    Outcome,
    Put,
    decode_operation,
)

VALUE_BYTES_MAX = 3 << 19

_encode = msgspec.msgpack.Encoder().encode
_decode_outcome = msgspec.msgpack.Decoder(Outcome).decode


def limits_values(membership: Membership) -> bool:
    """Whether the value size limit of protocol version 1 applies under this configuration."""
    return membership.bootstrap_id != "" and membership.protocol_version == 1


def spoken_version(membership: Membership) -> int:
    """Return the protocol version that the members speak.

    The rule does not apply in a cluster created by the first release. Version 0.1.0 nodes would diverge there, so the
    members refuse to communicate with them.
    """
    is_of_first_release = membership.node_ids() and not membership.bootstrap_id
    return max(2 if is_of_first_release else 1, membership.protocol_version)


def rejection(machine: StateMachine, operation: bytes) -> bytes | None:
    """The outcome of an operation whose value is too large, None for all other operations."""
    if not isinstance(machine, KeyValueStore):
        return None
    try:
        size_bytes = _value_bytes(machine, decode_operation(operation))
    except UNREADABLE:  # the state machine describes the error
        return None
    if size_bytes <= VALUE_BYTES_MAX:
        return None
    found = f"expected a value of at most {VALUE_BYTES_MAX} bytes until all nodes are upgraded, found {size_bytes}"
    return _encode(Outcome(error=found))


def _value_bytes(machine: KeyValueStore, operation: Operation) -> int:
    """Size of the largest value in the operation or of the value that it would store."""
    match operation:
        case Put(_, value):
            return len(value)
        case CompareAndSwap(_, expected, value):
            return max(len(expected or b""), len(value))
        case Append(key, value):
            before = _decode_outcome(machine.query(_encode(Get(key)))).output
            return len(value) + (len(before) if isinstance(before, bytes) else 0)
        case _:  # it has no value, or this version does not know it
            return 0
