"""The limit for values while the cluster uses version 1 of the protocol between nodes.

Nodes of version 0.1.0 do not execute an operation that would store a larger value. All nodes must have the same state.
Newer nodes therefore follow this rule until all members are upgraded, and when they apply entries from that time again.
The first release, whose clusters have no bootstrap ID, had no such rule.
"""

import msgspec

from raft_zmq.core.membership import Membership
from raft_zmq.state_machine.interface import StateMachine
from raft_zmq.state_machine.kv import KeyValueStore
from raft_zmq.wire.commands import UNREADABLE, Append, CompareAndSwap, Get, Operation, Outcome, Put, decode_operation

VALUE_BYTES_MAX = 3 << 19

_encode = msgspec.msgpack.Encoder().encode
_decode_outcome = msgspec.msgpack.Decoder(Outcome).decode


def limits_values(membership: Membership) -> bool:
    """Whether the rule is valid under this configuration."""
    return membership.bootstrap_id != "" and membership.protocol_version == 1


def spoken_version(membership: Membership) -> int:
    """The version of the protocol between the members.

    The rule is not valid in a cluster of the first release. Nodes of version 0.1.0 would have other data there, so the
    members do not communicate with them.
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
    return 0
