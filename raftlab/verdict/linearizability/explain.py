"""Explain why a key is not linearizable: the first response that fits no order, and the operations that prove it."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence

import msgspec
from msgspec import UNSET, UnsetType

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.decide import Decision, decide
from raftlab.verdict.linearizability.lost import Loss, LossFinder
from raftlab.verdict.linearizability.model import State, effect
from raftlab.verdict.linearizability.observed_values import written_values
from raftlab.verdict.linearizability.search import SearchOutcome

STEPS_MAX = 1_000_000  # for each of about 15 searches; an undecided search counts as linearizable
WRITES_MAX = 3  # the latest writes, and as many that may have written the observed value


class Explanation(msgspec.Struct, frozen=True):
    """`stuck` is the operation with the first response that fits no order.

    `value` is the value at the end of an order that fits the earlier responses (None: the key does not exist; UNSET:
    the search for that order ran out of steps). `involved` lists the operations that prove the violation: the writes of
    that value and of the value that `stuck` observed, and reads that show which is newer. `loss` is the first read that
    misses an acknowledged write.
    """

    key: str
    stuck: Operation
    value: State | UnsetType
    involved: tuple[Operation, ...]
    loss: Loss | None


def explain(key: str, required: Sequence[Operation], optional: Sequence[Operation], until: float) -> Explanation:
    """Find the first response after which no valid order remains.

    The responses up to time `until` may already be enough to rule out every order.
    """
    ended = sorted(required, key=lambda operation: operation.end)
    fitting = _count_fitting(ended, optional, until)
    stuck = ended[fitting]
    value, newest = _value_before(ended, fitting, optional)

    operations = {operation.name: operation for operation in (*ended, *optional)}
    writes = [operations[operation.name] for operation in newest]
    earlier = [operation for operation in operations.values() if operation.call <= stuck.call]
    proofs = _proofs(stuck, value, writes, earlier)
    involved = {operation.name: operation for operation in (*writes, *proofs) if operation is not stuck}

    # A later response can show that a write changed nothing. Then an earlier read may miss another write.
    since = min(operation.call for operation in ended[fitting:])
    reads = (operation for operation in ended if operation.op == "get" and operation.end >= since)
    return Explanation(
        key=key,
        stuck=stuck,
        value=value,
        involved=tuple(sorted(involved.values(), key=lambda operation: operation.call)),
        loss=LossFinder(operations.values()).find(reads),
    )


def _count_fitting(ended: Sequence[Operation], optional: Sequence[Operation], until: float) -> int:
    """Return the number of responses that fit an order, by bisection. Every second step tries a guess first."""
    ends = [operation.end for operation in ended]
    fitting = 0
    broken = len(ended)
    guess = bisect_right(ends, until)
    is_guessing = False

    while broken - fitting > 1:
        is_guessing = not is_guessing
        middle = guess if is_guessing and fitting < guess < broken else (fitting + broken) // 2
        decision = _decide_first(ended, middle, optional)
        if decision.outcome is SearchOutcome.NOT_LINEARIZABLE:
            broken = middle
            guess = min(bisect_right(ends, decision.until), broken - 1)
        else:
            fitting = middle
    return fitting


def _decide_first(ended: Sequence[Operation], number: int, optional: Iterable[Operation]) -> Decision:
    """Look for an order that fits the first `number` responses."""
    until = ended[number - 1].end if number else -1
    pending = [
        msgspec.structs.replace(operation, result="unknown", return_=None, output=UNSET)
        for operation in (*ended[number:], *optional)
        if operation.is_write and operation.call <= until
    ]
    return decide(ended[:number], pending, STEPS_MAX)


def _value_before(
    ended: Sequence[Operation], fitting: int, optional: Sequence[Operation]
) -> tuple[State | UnsetType, Sequence[Operation]]:
    """Return the value just before the offending response, and the latest writes that produced it.

    The responses that precede the call are enough, unless the operation would be consistent with them.
    """
    stuck = ended[fitting]
    before = sum(operation.end < stuck.call for operation in ended[:fitting])
    value, writes = _decide_first(ended, before, optional).last_value(WRITES_MAX)
    if value is not UNSET and effect(value, stuck)[1] == stuck.output:
        value, writes = _decide_first(ended, fitting, optional).last_value(WRITES_MAX)
    return value, writes


def _proofs(
    stuck: Operation, value: State | UnsetType, writes: Sequence[Operation], earlier: Sequence[Operation]
) -> Iterator[Operation]:
    """Yield the writers of the value that `stuck` observed, plus reads if the write times do not prove an order."""
    written_by = written_values([stuck.found] if isinstance(stuck.found, str) else [], earlier)
    writers = sorted(filter(written_by, earlier), key=lambda operation: operation.call)[-WRITES_MAX:]
    yield from writers

    if writes and writes[0].end >= stuck.call:  # only a read proves that this write has taken effect
        yield from _first_read(value, stuck, earlier)
    if writes and any(write.end >= writes[0].call for write in writers):
        yield from _first_read(stuck.found, stuck, earlier)


def _first_read(value: object, stuck: Operation, earlier: Iterable[Operation]) -> Sequence[Operation]:
    """The first read of the value that ended before `stuck` began, if any."""
    reads = [
        operation
        for operation in earlier
        if operation.op == "get" and operation.found == value and operation.end < stuck.call
    ]
    return sorted(reads, key=lambda operation: operation.end)[:1]
