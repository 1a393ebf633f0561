"""Check a history key by key: it is linearizable if and only if every key's part is (Herlihy & Wing 1990)."""

import math
from collections.abc import Iterable, Iterator, Sequence

import msgspec

from raft_zmq.wire.invocations import Invocation
from raftlab.base.history import Operation, begin
from raftlab.verdict.linearizability.decide import decide, split
from raftlab.verdict.linearizability.explain import Explanation, explain
from raftlab.verdict.linearizability.search import SearchOutcome

STEPS_MAX = 20_000_000  # per search, about 20 seconds; a typical key takes a few steps per operation
INITIAL_CLIENT = "initial"


class KeyVerdict(msgspec.Struct, frozen=True):
    """Result for one key, after `steps` search steps."""

    key: str
    operations: int
    outcome: SearchOutcome
    steps: int
    explanation: Explanation | None


def check_history(operations: Iterable[Operation], steps_max: int = STEPS_MAX) -> list[KeyVerdict]:
    """Check every key in the history, assuming that no key exists initially."""
    return [check_key(key, own, steps_max) for key, own in sorted(_by_key(operations).items())]


def check_key(key: str, operations: Sequence[Operation], steps_max: int = STEPS_MAX) -> KeyVerdict:
    required, optional = split(operations)
    decision = decide(required, optional, steps_max)
    is_broken = decision.outcome is SearchOutcome.NOT_LINEARIZABLE
    explanation = explain(key, required, optional, decision.until) if is_broken else None
    return KeyVerdict(key, len(operations), decision.outcome, decision.steps, explanation)


def initial_writes(operations: Iterable[Operation], value: str | None) -> Iterator[Operation]:
    """Yield a write of the value before each key's first operation. None means any value that fits the history."""
    for own in _by_key(operations).values():
        yield from _fitting_start(own) if value is None else [_write_before(own, value)]


def is_initial_write(operation: Operation) -> bool:
    return operation.client == INITIAL_CLIENT and operation.id == operation.key


def _fitting_start(operations: Sequence[Operation]) -> Sequence[Operation]:
    """An initial write that makes the key linearizable, or none if the key may have been missing.

    An operation can have observed the initial value only if it started before the first change completed.
    """
    required, optional = split(operations)
    changed = min((operation.end for operation in required if not operation.changed_nothing), default=math.inf)
    values = dict.fromkeys(operation.found for operation in required if operation.call <= changed)
    starts = [[_write_before(operations, value)] for value in values if isinstance(value, str)]
    unread = [[_write_before(operations, value)] for value in _unread_starts(required, optional, changed)]
    if not starts and not unread:
        return []

    for start in [[], *starts, *unread]:
        if decide([*start, *required], optional, STEPS_MAX).outcome is not SearchOutcome.NOT_LINEARIZABLE:
            return start
    return [] if None in values or not starts else starts[0]  # the explanation should not blame the initial value


def _unread_starts(required: Sequence[Operation], optional: Sequence[Operation], changed: float) -> list[str]:
    """The initial values that the first changes suggest, if they replaced the value before anybody read it."""
    values = []
    for first in (operation for operation in required if operation.call <= changed):
        if first.op == "delete" and first.output is True:
            values.append("")
        elif first.op == "incr" and isinstance(first.output, int):
            values.append(str(first.output - int(first.value or 0)))

    reads = [read for read in required if read.op == "get" and isinstance(read.output, str)]
    if reads:
        first_read = str(min(reads, key=lambda read: read.end).output)
        appends = (write for write in (*required, *optional) if write.op == "append" and write.call <= changed)
        for append in appends:
            position = first_read.rfind(str(append.value))
            if position > 0:
                values.append(first_read[:position])

    return list(dict.fromkeys(values))


def _write_before(operations: Sequence[Operation], value: str) -> Operation:
    key = operations[0].key
    call = min(operation.call for operation in operations)
    write = begin(INITIAL_CLIENT, key, Invocation("put", key, value), call - 3)
    return msgspec.structs.replace(write, return_=call - 2, result="ok")  # a backdated read can begin at call - 1


def _by_key(operations: Iterable[Operation]) -> dict[str, list[Operation]]:
    keys: dict[str, list[Operation]] = {}
    for operation in operations:
        keys.setdefault(operation.key, []).append(operation)
    return keys
