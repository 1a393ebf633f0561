"""Find a read that proves the loss of an acknowledged write: no allowed order of the writes gives its value.

An allowed order contains every write that was acknowledged before the read began, and respects that some writes ended
before others began. All other writes may have taken effect or not. What other clients have read does not count.

The value of a key depends only on its last `put`, successful `cas` or `delete`, and on the changes after it. So the
search builds only these last writes, and checks that all other acknowledged writes can come before them.
"""

import contextlib
import math
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from itertools import accumulate
from typing import NamedTuple

import msgspec

from raftlab.checker.linearizability.model import State, effect
from raftlab.history import Operation

STEPS_MAX = 2_000_000  # for one key, about two seconds; a loss that needs more steps is not reported
NAMED_MAX = 3
DIGITS = "-0123456789"
SETTLED_NS = 500_000_000  # a node that is only behind has a write after that time


class Loss(msgspec.Struct, frozen=True):
    """A read that misses an acknowledged write: the only one of `writes`, or one of several, the newest first.

    `shown_by` is a later read that returns the write. Then the write is not lost, and the first read returned old data.
    """

    read: Operation
    writes: tuple[Operation, ...]
    shown_by: Operation | None = None


class Durability(NamedTuple):
    """The write that a key has lost for good, if any. Without `is_known`, the history does not show whether it has."""

    lost: Loss | None = None
    is_known: bool = True


def durability(loss: Loss, operations: Sequence[Operation], nodes: float, last_write: float) -> Durability:
    """Decide whether a key on which a read missed a write has lost data, or the node was only behind.

    `operations` are all of this key, and `nodes` is the number of nodes that clients asked. Only the final reads prove
    a loss: before the last write of the run, a node may respond from a part of the cluster that has no leader.
    """
    finder = LossFinder(operations)
    reads = [one for one in operations if one.op == "get" and one.result != "unknown"]
    since = max(last_write, finder.ends[-1] + SETTLED_NS)
    asked = {read.node: read for read in reads if read.call > since}
    final = [read for read in asked.values() if read.result == "ok"]
    try:
        if final and 2 * len(asked) > nodes:
            return Durability(_final_loss(loss, final, finder, operations))
        later = [read for read in reads if read.result == "ok" and read.call > loss.read.call]
        is_replaced = any(_replaces(write) and write.call > loss.writes[0].end for write in finder.acknowledged)
        return Durability(is_known=is_replaced or not all(map(finder.misses, later)))
    except OutOfStepsError:
        return Durability(is_known=False)


def _final_loss(
    first: Loss, final: Sequence[Operation], finder: "LossFinder", operations: Sequence[Operation]
) -> Loss | None:
    """The write that all final reads miss. It need not be the `first` that a read missed."""
    if not all(map(finder.misses, final)):
        return None
    missed = finder.missed(final[0], finder.misses(final[0]))
    return _with_proof(first, operations) if first.writes[0] in missed else Loss(final[0], missed)


def _with_proof(loss: Loss, operations: Sequence[Operation]) -> Loss:
    """The loss with the read from which on the write is gone. The node of an earlier one may only have been behind."""
    write = loss.writes[0]
    reads = [one for one in operations if one.op == "get" and one.result == "ok" and one.call >= loss.read.call]
    since = max([write.end + SETTLED_NS, *(one.call for one in reads if one.output == write.value)])
    proofs = (one for one in reads if one.node and one.call > since and one.output in (None, loss.read.output))
    return msgspec.structs.replace(loss, read=next(proofs, loss.read))


class OutOfStepsError(Exception):
    """The search has reached its maximum number of steps."""


class _LastWrites(NamedTuple):
    """The last writes before a read, as bits, with their result, their latest call and their earliest end."""

    bits: int
    value: State
    last_call: float
    first_end: float


class LossFinder:
    """Compares the reads of one key with its writes."""

    def __init__(self, operations: Iterable[Operation]) -> None:
        writes = [one for one in operations if one.result != "fail" and not one.changed_nothing]
        self.acknowledged = sorted((one for one in writes if one.result == "ok"), key=lambda one: one.end)
        self.ends = [one.end for one in self.acknowledged]
        calls = (one.call for one in reversed(self.acknowledged))
        self.next_calls = [*accumulate(calls, min)][::-1]  # the earliest call from each position on
        self.without_response = [one for one in writes if one.result != "ok"]
        self.steps = 0

    def find(self, reads: Iterable[Operation]) -> Loss | None:
        """Return the first of these reads that misses a write. They are in the order of their responses."""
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
        calls = (one.call for one in (*self.acknowledged, *self.without_response) if one.call > write.end)
        until = min(calls, default=math.inf)
        last = [one for one in later if one.call > read.end and one.end < until][-1:]
        return last[0] if last and len(missed) == 1 and write.op == "put" and last[0].output == write.value else None

    def misses(self, read: Operation) -> list[Operation]:
        """Return the acknowledged writes that the read should reflect, if it misses one of them."""
        required = self.newest(read)
        return [] if self.explains(read, required, self.possible(read)) else required

    def newest(self, read: Operation) -> list[Operation]:
        """Return the writes that were acknowledged before the read, but not those that a later one has replaced."""
        found: list[Operation] = []
        replaced_at = -math.inf
        for number in range(bisect_left(self.ends, read.call) - 1, -1, -1):
            one = self.acknowledged[number]
            if one.end < replaced_at:
                break
            found.append(one)
            if _replaces(one):
                replaced_at = max(replaced_at, one.call)
        self.count(len(found))
        return found

    def possible(self, read: Operation) -> list[Operation]:
        """Return the writes that may have taken effect before the read, or not."""
        found = [one for one in self.without_response if one.call <= read.end]
        for number in range(bisect_left(self.ends, read.call), len(self.ends)):
            if self.next_calls[number] > read.end:
                break
            if self.acknowledged[number].call <= read.end:
                found.append(self.acknowledged[number])
        self.count(len(found))
        return found

    def missed(self, read: Operation, writes: list[Operation]) -> tuple[Operation, ...]:
        """Return the write that is certainly missing, or the newest ones, if it may be any of them."""
        output = read.output if isinstance(read.output, str) else ""
        earlier = self.acknowledged[: bisect_left(self.ends, read.call)]
        newest = sorted(writes, key=lambda one: one.call, reverse=True)
        with contextlib.suppress(OutOfStepsError):
            for write in sorted(newest, key=lambda one: str(one.value) in output):
                others = [one for one in earlier if one is not write]
                if not self.explains(read, [write], [*others, *self.possible(read)]):
                    return (write,)
        return tuple(newest[:NAMED_MAX])

    def explains(self, read: Operation, required: Sequence[Operation], optional: Sequence[Operation]) -> bool:
        """Whether an allowed order gives the value of the read."""
        writes = [*required, *optional]
        if all(one.op == "incr" for one in writes):
            return self.adds_up(read, required, optional)
        targets = [read.output, *(one.expected for one in optional if one.op == "cas" and one.output is not True)]
        texts = [one for one in targets if isinstance(one, str)]
        waiting = [_LastWrites(0, None, -math.inf, -math.inf)]
        waiting += [
            _LastWrites(1 << number, _apply(None, one), one.call, one.end)
            for number, one in enumerate(writes)
            if _replaces(one)
        ]
        tried: set[_LastWrites] = set()
        while waiting:
            last = waiting.pop()
            self.count(1)
            if last in tried or not _may_become(last.value, texts):
                continue
            tried.add(last)
            missing = [
                one for number, one in enumerate(required) if one.call > last.first_end and not last.bits >> number & 1
            ]
            if not missing and last.value == read.output:
                return True
            if any(_replaces(one) or one.end < last.last_call for one in missing):
                continue
            self.count(len(writes))
            for number, one in enumerate(writes):
                if last.bits >> number & 1 or _replaces(one) or one.end < last.last_call:
                    continue
                value = _apply(last.value, one)
                if value != last.value or number < len(required):
                    waiting.append(
                        _LastWrites(
                            last.bits | 1 << number, value, max(last.last_call, one.call), min(last.first_end, one.end)
                        )
                    )
        return False

    def adds_up(self, read: Operation, required: Sequence[Operation], optional: Sequence[Operation]) -> bool:
        """Whether the increments give the value that was read; their order does not matter."""
        sums = {sum(int(one.value or 0) for one in required)} if required else set()
        if not required and read.output is None:
            return True
        for one in optional:
            number = int(one.value or 0)
            sums |= {number, *(found + number for found in sums)} if not required else {f + number for f in sums}
            self.count(len(sums))
        return read.output in {str(found) for found in sums}

    def count(self, steps: int) -> None:
        """Count steps. Raises OutOfStepsError after `STEPS_MAX`."""
        self.steps += steps
        if self.steps > STEPS_MAX:
            raise OutOfStepsError


def _replaces(one: Operation) -> bool:
    """Whether the new value does not depend on the old one. A response shows that a `cas` found what it expected."""
    return one.is_blind or (one.op == "cas" and one.output is True)


def _apply(value: State, one: Operation) -> State:
    return str(one.value) if one.op == "cas" and one.output is True else effect(value, one)[0]


def _may_become(value: State, texts: Sequence[str]) -> bool:
    """Whether more changes may give one of the texts: appends make the value longer, increments change only numbers."""
    if value and not value.strip(DIGITS):
        return any(text[:1] in DIGITS for text in texts)
    return value is None or any(text.startswith(value) for text in texts)
