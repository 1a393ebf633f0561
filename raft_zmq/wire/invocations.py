"""Convert an operation from its history representation to its wire format."""

from typing import Literal, assert_never

import msgspec

from raft_zmq.wire.commands import Append, CompareAndSwap, Delete, Get, Increment, Operation, Put

OperationName = Literal["put", "get", "delete", "cas", "append", "incr"]
Result = Literal["ok", "fail", "unknown"]


class Invocation(msgspec.Struct, frozen=True):
    """An operation that a client requests; `value` is a number for incr and None for get and delete."""

    op: OperationName
    key: str
    value: str | int | None = None
    expected: str | None = None


def to_wire(invocation: Invocation) -> Operation | Get:
    key = invocation.key.encode()
    if invocation.op == "get":
        return Get(key)
    if invocation.op == "delete":
        return Delete(key)
    if invocation.op == "incr":
        assert isinstance(invocation.value, int)
        return Increment(key, invocation.value)
    assert isinstance(invocation.value, str)
    value = invocation.value.encode()
    if invocation.op == "put":
        return Put(key, value)
    if invocation.op == "append":
        return Append(key, value)
    if invocation.op == "cas":
        return CompareAndSwap(key, None if invocation.expected is None else invocation.expected.encode(), value)
    assert_never(invocation.op)
