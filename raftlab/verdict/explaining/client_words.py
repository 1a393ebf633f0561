"""Describe client operations in sentences."""

from collections.abc import Callable

from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.base.texts import Text
from raftlab.verdict.words import counted, shortened

VALUE_LENGTH_MAX = 60  # characters of a value to show
OF_PROGRAM = '{"ok"'  # prefix of a client program's responses

Utc = Callable[[int], str]  # converts a history timestamp to UTC


# How to describe each operation as a request, and once it has succeeded.
DONE = {
    "get": ("read the key", "read {output}"),
    "put": ("write {value}", "wrote {value}"),
    "cas": ("replace {expected} with {value}", "replaced {expected} with {value}"),
    "append": ("append {value}", "appended {value}"),
    "incr": ("add {value}", "added {value}"),
    "delete": ("delete the key", "deleted the key"),
}
GAVE = {"appended {value}": "{done}, which gave {output} bytes", "added {value}": "{done}, which gave {output}"}
FOUND_NOTHING = {  # for a response of null or false
    "get": "read that the key does not exist",
    "cas": "did not find {expected}, so it did not write {value}",
    "delete": "deleted a key that did not exist",
    "incr": "could not add {value}",
}
# A `cas` that expects no value: as a request, once it has succeeded, and for a response of false.
CREATION = (
    "create the key with {value}",
    "created the key with {value}",
    "found that the key exists, so it did not write {value}",
)


def describe(operation: Operation) -> str:
    """What the client did, without the key: "client c1 read 'x'"."""
    request, done, in_vain = _templates(operation)
    if operation.result != "ok":
        done = request
    elif operation.output is None or operation.output is False:
        done = in_vain

    text = Text(
        done,
        value=operation.value if operation.op == "incr" else short(operation.value),
        expected=short(operation.expected),
        output=short(operation.output) if operation.op == "get" else operation.output,
    )

    if operation.result == "unknown":
        text = Text(t"asked to {text}, no response")
    elif operation.result != "ok":
        text = Text(t"asked to {text}, which failed")
    elif done in GAVE and operation.output is not UNSET:  # other programs may not record it
        text = Text(GAVE[done], done=text, output=operation.output)

    if operation.node:
        return Text(t"client {operation.client} {text} at {operation.node}")
    return Text(t"client {operation.client} {text}")


def _templates(operation: Operation) -> tuple[str, str, str]:
    """The words for the request, for its success, and for a response of null or false."""
    if operation.op == "cas" and operation.expected is None:
        return CREATION

    request, done = DONE[operation.op]
    return request, done, FOUND_NOTHING.get(operation.op, done)


def short(value: object) -> str:
    """Quote the value. Long values are truncated at the start, because appends change the end."""
    text = str(value)
    return repr(text) if len(text) <= VALUE_LENGTH_MAX else f"…{text[-VALUE_LENGTH_MAX:]!r}"


def answered(operation: Operation) -> str:
    """The raw response, if recorded. A client program's response would add nothing."""
    text = "" if operation.answer.startswith(OF_PROGRAM) else operation.answer
    return f", response `{shortened(text)}`" if text else ""


def successive_clients(operations: list[Operation]) -> list[list[str]]:
    """Group the clients that ran one after another, because clients get new names in each phase of a run."""
    first_ns: dict[str, int] = {}
    last_ns: dict[str, int] = {}
    for operation in operations:
        name = str(operation.client)
        first_ns.setdefault(name, operation.call)
        last_ns[name] = operation.return_ or operation.call

    groups: list[list[str]] = []
    for name, call_ns in first_ns.items():
        if free := next((group for group in groups if last_ns[group[-1]] < call_ns), None):
            free.append(name)
        else:
            groups.append([name])
    return groups


def count_clients(operations: list[Operation]) -> str:
    groups = successive_clients(operations)
    total = sum(map(len, groups))
    if total == len(groups):
        return counted(total, "client")
    return f"{total} clients (up to {len(groups)} at a time)"
