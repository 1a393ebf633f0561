"""Name the acknowledged write that a read misses: no allowed order of the writes produces the value that was read.

This only explains a verdict; final_state.py decides whether a write is lost.

An allowed order contains every write that was acknowledged before the read started, and respects the real-time order of
the writes. Any other write may or may not have taken effect. Other clients' reads are ignored.

A key's value depends only on its last `put`, successful `cas` or `delete`, and on the changes after that. The search
therefore builds only these last writes, and checks that all other acknowledged writes can precede them.
"""

import contextlib
import math
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import NamedTuple

import msgspec

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.final_state import SETTLED_NS, FinalState, replaces
from raftlab.verdict.linearizability.model import State, effect

STEPS_MAX = 2_000_000  # for one key, about two seconds; after that, the explanation is less specific
BYTES_PER_STEP = 100  # long values count as several steps, which also limits the memory
NAMED_MAX = 3
DIGITS = "-0123456789"


class Loss(msgspec.Struct, frozen=True):
    """A read that misses an acknowledged write, which is one of `writes` (newest first).

    `shown_by` is a later read that returns the write. In that case the write is not lost; the first read was stale.
    """

    read: Operation
    writes: tuple[Operation, ...]
    shown_by: Operation | None = None


def explain_final_state(state: FinalState, operations: Sequence[Operation], first: Loss | None) -> Loss:
    """Name the write that the final reads miss, which is not necessarily the `first` one that a read missed.

    Requires `state.is_lost`.
    """
    read = state.reads[0]
    finder = LossFinder(operations)
    missed: tuple[Operation, ...] = ()
    with contextlib.suppress(OutOfStepsError):
        missed = finder.missed(read, finder.newest(read))

    if first and first.writes[0] in missed and (read.node or not first.shown_by):
        return _with_proof(first, operations)
    return Loss(read, missed)


def _with_proof(loss: Loss, operations: Sequence[Operation]) -> Loss:
    """Attach the first read after which the write stays missing. An earlier read may have hit a lagging node."""
    write = loss.writes[0]
    reads = [
        operation
        for operation in operations
        if operation.op == "get" and operation.result == "ok" and operation.call >= loss.read.call
    ]
    since = max([write.end + SETTLED_NS, *(read.call for read in reads if read.output == write.value)])
    proofs = (read for read in reads if read.node and read.call > since and read.output in (None, loss.read.output))
    return msgspec.structs.replace(loss, read=next(proofs, loss.read))


class OutOfStepsError(Exception):
    """The search has reached its maximum number of steps."""


class _LastWrites(NamedTuple):
    """The last writes before a read, as bits, with their result, their latest call and their earliest end."""

    bits: int
    value: State
    last_call: float
    first_end: float

    def then(self, number: int, write: Operation, value: State) -> _LastWrites:
        """These writes, followed by the one with this number, which results in `value`."""
        bits = self.bits | (1 << number)
        return _LastWrites(bits, value, max(self.last_call, write.call), min(self.first_end, write.end))


class LossFinder:
    """Compares the reads of one key with its writes."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        writes = [operation for operation in operations if operation.result != "fail" and not operation.changed_nothing]
        self.acknowledged = sorted(
            (write for write in writes if write.result == "ok"), key=lambda operation: operation.end
        )
        self.ends = [write.end for write in self.acknowledged]
        calls = (write.call for write in reversed(self.acknowledged))
        self.next_calls = [*accumulate(calls, min)][::-1]  # the earliest call from each position on
        self.without_response = [write for write in writes if write.result != "ok"]
        self.steps = 0

    def find(self, reads: Iterable[Operation]) -> Loss | None:
        """Return the first of these reads that misses a write. The reads must be sorted by response time."""
        waiting = iter(reads)
        try:
            for read in waiting:
                if writes := self.misses(read):
                    missed = self.missed(read, writes)
                    return Loss(read, missed, self.shown_by(missed, read, waiting))
        except OutOfStepsError:
            pass
        return None

    def shown_by(self, missed: Sequence[Operation], read: Operation, later: Iterable[Operation]) -> Operation | None:
        """Return the last of the later reads before the next write, if it returns the missed write."""
        write = missed[0]
        calls = (other.call for other in (*self.acknowledged, *self.without_response) if other.call > write.end)
        until = min(calls, default=math.inf)
        reads = [other for other in later if other.call > read.end and other.end < until]
        if not reads or len(missed) != 1 or write.op != "put":
            return None
        return reads[-1] if reads[-1].output == write.value else None

    def misses(self, read: Operation) -> list[Operation]:
        """Return the acknowledged writes that the read should reflect, if it misses one of them."""
        required = self.newest(read)
        return [] if self.explains(read, required, self.possible(read)) else required

    def newest(self, read: Operation) -> list[Operation]:
        """Return the writes acknowledged before the read, excluding those that a later write replaced."""
        found: list[Operation] = []
        replaced_at = -math.inf
        for number in range(bisect_left(self.ends, read.call) - 1, -1, -1):
            one = self.acknowledged[number]
            if one.end < replaced_at:
                break
            found.append(one)
            if replaces(one):
                replaced_at = max(replaced_at, one.call)
        self.count(len(found))
        return found

    def possible(self, read: Operation) -> list[Operation]:
        """Return the writes that may or may not have taken effect before the read."""
        found = [write for write in self.without_response if write.call <= read.end]
        for number in range(bisect_left(self.ends, read.call), len(self.ends)):
            if self.next_calls[number] > read.end:
                break
            if self.acknowledged[number].call <= read.end:
                found.append(self.acknowledged[number])
        self.count(len(found))
        return found

    def missed(self, read: Operation, writes: list[Operation]) -> tuple[Operation, ...]:
        """Return the write that is definitely missing, or the latest writes if it could be any of them."""
        output = read.output if isinstance(read.output, str) else ""
        earlier = self.acknowledged[: bisect_left(self.ends, read.call)]
        newest = sorted(writes, key=lambda operation: operation.call, reverse=True)
        suspects = sorted(newest, key=lambda write: str(write.value) in output)

        with contextlib.suppress(OutOfStepsError):
            for write in suspects:
                others = [other for other in earlier if other is not write]
                if not self.explains(read, [write], [*others, *self.possible(read)]):
                    return (write,)
        return tuple(suspects[:NAMED_MAX])

    def explains(self, read: Operation, required: Sequence[Operation], optional: Sequence[Operation]) -> bool:
        """Whether an allowed order produces the value that was read."""
        writes = [*required, *optional]
        if all(write.op == "incr" for write in writes):
            return self.adds_up(read, required, optional)

        targets = [
            read.output,
            *(operation.expected for operation in optional if operation.op == "cas" and operation.output is not True),
        ]
        texts = [target for target in targets if isinstance(target, str)]
        waiting = [_LastWrites(bits=0, value=None, last_call=-math.inf, first_end=-math.inf)]
        waiting += [
            _LastWrites(1 << number, _apply(None, write), write.call, write.end)
            for number, write in enumerate(writes)
            if replaces(write)
        ]

        tried: set[_LastWrites] = set()
        while waiting:
            last = waiting.pop()
            self.count(1)
            if last in tried or not _may_become(last.value, texts):
                continue
            tried.add(last)

            missing = [
                operation
                for number, operation in enumerate(required)
                if operation.call > last.first_end and not last.bits >> number & 1
            ]
            if not missing and last.value == read.output:
                return True
            if any(replaces(write) or write.end < last.last_call for write in missing):
                continue

            self.count(len(writes))
            for number, write in enumerate(writes):
                if last.bits >> number & 1 or replaces(write) or write.end < last.last_call:
                    continue
                value = _apply(last.value, write)
                self.count((len(value or "") + len(writes) // 8) // BYTES_PER_STEP)
                if not _may_become(value, texts):
                    continue
                if value != last.value or number < len(required):
                    waiting.append(last.then(number, write, value))
        return False

    def adds_up(self, read: Operation, required: Sequence[Operation], optional: Sequence[Operation]) -> bool:
        """Whether the increments can add up to the value that was read, in any order."""
        if not required and read.output is None:
            return True

        sums = {sum(int(write.value or 0) for write in required)} if required else set()
        for operation in optional:
            number = int(operation.value or 0)
            sums |= {found + number for found in sums}
            if not required:
                sums.add(number)
            self.count(len(sums))
        return read.output in {str(found) for found in sums}

    def count(self, steps: int) -> None:
        """Count steps. Raises OutOfStepsError after `STEPS_MAX`."""
        self.steps += steps
        if self.steps > STEPS_MAX:
            raise OutOfStepsError


def _apply(value: State, one: Operation) -> State:
    return str(one.value) if one.op == "cas" and one.output is True else effect(value, one)[0]


def _may_become(value: State, texts: Sequence[str]) -> bool:
    """Whether more changes could produce one of the strings. Appends only lengthen, and increments need a number."""
    if value and not value.strip(DIGITS):
        return any(text[:1] in DIGITS for text in texts)
    return value is None or any(text.startswith(value) for text in texts)
