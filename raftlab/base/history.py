"""One line of a history: a client operation and its response. docs/reference/checks.md describes the format."""

import math
from typing import Annotated

import msgspec
from msgspec import UNSET, UnsetType

from raft_zmq.wire.invocations import Invocation, OperationName, Result

Output = str | int | bool | UnsetType | None
Int64 = Annotated[int, msgspec.Meta(ge=-(2**63), le=2**63 - 1)]

SERVICE = "service/"  # prefix of `node` for an operation that any node may have served
PROBE = "probe-"  # prefix of a `client` that asks only the node whose name follows, which the lab has usually cut off


class Operation(msgspec.Struct, frozen=True, kw_only=True, gc=False, omit_defaults=True):
    """A client operation and its response.

    `call` and `return_` are nanoseconds on a single monotonic clock; `return_` is None if there was no response. A
    `result` of "fail" means definitely not applied, and "unknown" means applied at any time after the call, or never.
    `node` is the server that received the request and `answer` is its raw response, if the client recorded them.
    """

    client: str | int
    id: str | int
    op: OperationName
    key: str
    value: str | int | None = msgspec.field(default_factory=type(None))  # null is written, unlike other defaults
    expected: str | UnsetType | None = UNSET
    call: Int64
    return_: Int64 | None = msgspec.field(name="return")
    result: Result
    output: Output = UNSET
    node: str = ""
    answer: str = ""

    @property
    def name(self) -> str:
        """Name for messages: client and number."""
        return f"{self.client}#{self.id}"

    @property
    def end(self) -> float:
        """The response time; infinite if the result is unknown, since the operation may still take effect."""
        return math.inf if self.return_ is None or self.result == "unknown" else self.return_

    @property
    def is_write(self) -> bool:
        """Whether the operation may change its key."""
        return self.op != "get"

    @property
    def is_blind(self) -> bool:
        """Whether the new value does not depend on the old one."""
        return self.op in ("put", "delete")

    @property
    def found(self) -> str | UnsetType | None:
        """The value that the operation observed (None for a missing key), if its response reveals it."""
        if self.op == "cas":
            return self.expected if self.output is True else UNSET
        if self.op == "delete":
            return None if self.output is False else UNSET
        return self.output if self.op == "get" and not isinstance(self.output, int) else UNSET

    @property
    def changed_nothing(self) -> bool:
        """Whether the operation definitely changed nothing."""
        rejected = self.output is None if self.op == "incr" else self.output is False
        return self.op == "get" or (rejected and self.op != "put" and self.result == "ok")


def begin(client: str | int, number: str | int, invocation: Invocation, call: int) -> Operation:
    """Create an operation that has no response yet."""
    fields = msgspec.structs.asdict(invocation)
    return Operation(client=client, id=number, **fields, call=call, return_=None, result="unknown", output=None)


decode = msgspec.json.Decoder(Operation).decode
_encode = msgspec.json.Encoder().encode


def to_line(operation: Operation) -> bytes:
    """Encode the operation as one line of JSON."""
    return _encode(operation) + b"\n"
