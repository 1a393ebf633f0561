"""Nodes and clients of the last release and of this version read each other's messages.

If this fails after a change: put new fields last, with a default. A changed meaning needs a new protocol version
(raft_zmq/wire/frames.py).
"""

from typing import Any

import msgspec
from msgspec import inspect

from raft_zmq.core.membership import Membership
from raft_zmq.storage.snapshot_file import SnapshotMeta
from raft_zmq.wire.client_messages import (
    LogEntry,
    NodeStatus,
    Request,
    Response,
)
from raft_zmq.wire.commands import Command, Operation, Outcome, Query
from raft_zmq.wire.frames import ClientHeader, PeerHeader
from raft_zmq.wire.node_messages import NodeMessage
from tests.released import HERE, from_commit

TYPES = {
    "raft_zmq.wire.node_messages:NodeMessage": NodeMessage,
    "raft_zmq.wire.frames:PeerHeader": PeerHeader,
    "raft_zmq.wire.frames:ClientHeader": ClientHeader,
    "raft_zmq.wire.client_messages:Request": Request,
    "raft_zmq.wire.client_messages:Response": Response,
    "raft_zmq.wire.client_messages:NodeStatus": NodeStatus,
    "raft_zmq.wire.client_messages:LogEntry": LogEntry,
    "raft_zmq.wire.commands:Command": Command,
    "raft_zmq.wire.commands:Operation": Operation,
    "raft_zmq.wire.commands:Query": Query,
    "raft_zmq.wire.commands:Outcome": Outcome,
    "raft_zmq.core.membership:Membership": Membership,
    "raft_zmq.storage.snapshot_file:SnapshotMeta": SnapshotMeta,
}


def sample(kind: inspect.Type) -> Any:
    """A value of this type in which no field has its default."""
    match kind:
        case inspect.IntType(ge=least):
            return max(7, least or 0)
        case inspect.FloatType():
            return 0.5
        case inspect.StrType():
            return "text"
        case inspect.BytesType():
            return b"bytes"
        case inspect.BoolType():
            return True
        case inspect.LiteralType(values=values):
            return values[-1]
        case inspect.EnumType(cls=enumeration):
            return list(enumeration)[-1]
        case inspect.DictType(key_type=key, value_type=value):
            return {sample(key): sample(value)}
        case inspect.VarTupleType(item_type=item):
            return (sample(item),)
        case inspect.ListType(item_type=item):
            return [sample(item)]
        case inspect.TupleType(item_types=items):
            return tuple(map(sample, items))
        case inspect.UnionType(types=types):
            return sample(next(member_type for member_type in types if not isinstance(member_type, inspect.NoneType)))
        case inspect.StructType(cls=struct, fields=fields):
            return struct(**{field.name: sample(field.type) for field in fields})
    raise TypeError(kind)


def test_messages_are_read_in_both_directions() -> None:
    for line in (HERE / f"messages-{from_commit.VERSION}.txt").read_text().splitlines():
        place, old = line.split()[0], bytes.fromhex(line.split()[1])
        kind = type(msgspec.msgpack.decode(old, type=TYPES[place]))
        new = msgspec.msgpack.encode(sample(inspect.type_info(kind)))
        assert is_beginning(msgspec.msgpack.decode(old), msgspec.msgpack.decode(new)), f"{place}: {new!r}, {old!r}"


def is_beginning(old: Any, new: Any) -> bool:
    """Whether the old message is the new one without its last fields."""
    if isinstance(old, list):
        return len(old) <= len(new) and all(map(is_beginning, old, new, strict=False))
    if isinstance(old, dict):
        return all(name in new and is_beginning(value, new[name]) for name, value in old.items())
    return bool(old == new)
