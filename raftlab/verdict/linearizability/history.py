"""Read and validate the recorded operations of a run: one JSON object per line."""

from collections import defaultdict
from collections.abc import Iterable

import msgspec
from msgspec import UNSET
from msgspec.structs import force_setattr

from raft_zmq.errors import RaftLabError
from raft_zmq.wire.invocations import OperationName
from raftlab.base.history import Int64, Operation, decode
from raftlab.verdict.parsers.lines import text_problem


class HistoryError(RaftLabError):
    """The history is invalid: a line is not an operation, or contradicts itself or another line."""


OUTPUTS: dict[OperationName, tuple[type, ...]] = {
    "get": (str, type(None)),
    "delete": (bool,),
    "cas": (bool,),
    "append": (int,),
    "incr": (int, type(None)),  # null: the value was not an integer or the sum overflowed, so nothing changed
}


def read_history(lines: Iterable[tuple[str, str]]) -> list[Operation]:
    """Parse the operations and sort them by call time. Each line is a location ("history.jsonl:7") and its text.

    Raises HistoryError if a line is not an operation, contradicts itself, or duplicates another line.
    """
    operations: list[Operation] = []
    names: dict[object, object] = {}  # interns client and key names to save memory
    places: dict[object, dict[str | int, str]] = defaultdict(dict)  # by client and id
    for place, text in lines:
        try:
            operation = decode(text)
        except UnicodeEncodeError:
            raise HistoryError(text_problem(place, text)) from None
        except (msgspec.DecodeError, RecursionError) as error:
            raise HistoryError(
                f"{place}: not a valid operation: {text[:80]!r} ({error}). Expected the fields client, id, op, "
                "key, call, return and result."
            ) from None
        if contradiction := _contradiction(operation):
            raise HistoryError(f"{place}: {operation.name} ({operation.op}): {contradiction}.")

        if operation.result == "unknown":  # it may take effect at any time since the call
            force_setattr(operation, "return_", None)
        force_setattr(operation, "client", names.setdefault(operation.client, operation.client))
        force_setattr(operation, "key", names.setdefault(operation.key, operation.key))

        first_place = places[operation.client].setdefault(operation.id, place)
        if first_place != place:
            raise HistoryError(
                f"{place}: operation {operation.name} is already recorded at {first_place}. Give every client a "
                "unique name, and record a retried operation only once."
            )
        operations.append(operation)
    return sorted(operations, key=lambda operation: operation.call)


def _contradiction(operation: Operation) -> str:
    """Describe a contradiction between the fields; "" if there is none."""
    op = operation.op
    value = operation.value
    output = operation.output

    if operation.return_ is not None and operation.return_ < operation.call:
        return f"expected return at or after call {operation.call}, found {operation.return_}"
    if op in ("put", "append", "cas") and not isinstance(value, str):
        return f"expected a string value, found {value!r}"
    if op == "cas" and operation.expected is UNSET:
        return "expected the field `expected` (null for an absent key), found none"
    if op == "incr" and not _is_int64(value):
        return f"expected a 64-bit integer value, found {str(value)[:80]!r}"

    if operation.result != "ok":
        return ""
    if operation.return_ is None:
        return "expected a return time because the result is ok, found null"
    if op in ("append", "incr") and output is UNSET:  # not every server returns the new length or number
        return ""
    if op != "put" and type(output) not in OUTPUTS[op]:  # isinstance would accept a bool as an int
        found = "none" if output is UNSET else repr(output)
        wanted = " or ".join("null" if kind is type(None) else kind.__name__ for kind in OUTPUTS[op])
        return f"expected the output of a successful {op} ({wanted}), found {found}"
    return ""


def _is_int64(value: object) -> bool:
    try:
        msgspec.convert(value, Int64, strict=False)
    except msgspec.ValidationError:
        return False
    return True
