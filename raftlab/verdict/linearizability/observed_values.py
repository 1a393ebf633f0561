"""The values that responses reveal, and the operations that may have written them.

The search uses them to detect dead ends. An order is a dead end if it overwrites a value that a remaining operation
must still observe, and no remaining operation can write that value again. Workloads write unique values, so this prunes
most wrong attempts immediately.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence

from msgspec import UNSET

from raftlab.base.history import Operation
from raftlab.verdict.linearizability.model import State


def find_readers(required: Sequence[Operation], optional: Iterable[Operation]) -> dict[State, list[int]]:
    """Return the positions of the operations that observed each value.

    Numeric values are omitted if the key has increments, because any increment may write any number again.
    """
    readers: dict[State, list[int]] = {}
    for number, operation in enumerate(required):
        if (found := operation.found) is not UNSET:
            readers.setdefault(found, []).append(number)

    if any(operation.op == "incr" for operations in (required, optional) for operation in operations):
        return {value: group for value, group in readers.items() if not (value or "").strip("-").isdigit()}
    return readers


def written_values(values: Iterable[State], writes: Iterable[Operation]) -> Callable[[Operation], Sequence[State]]:
    """Return a function that lists the `values` that an operation may have written."""
    known = set(values)
    by_ending: dict[str, list[State]] = defaultdict(list)  # an append may write any value that ends with its own
    for length in {len(str(write.value)) for write in writes if write.op == "append"}:
        for value in known:
            if value is not None and len(value) >= length:
                by_ending[value[len(value) - length :]].append(value)

    def written_by(one: Operation) -> Sequence[State]:
        if one.changed_nothing or one.op == "incr":
            return ()
        if one.op == "append":
            return by_ending.get(str(one.value), ())
        value = None if one.op == "delete" else str(one.value)
        return (value,) if value in known else ()

    return written_by


class ObservedValues:
    """The readers and writers of each observed value, as positions in `required`; optional writers as bits."""

    def __init__(self, required: Sequence[Operation], optional: Sequence[tuple[int, Operation]]) -> None:
        without_response = [operation for _, operation in optional]
        self.readers = find_readers(required, without_response)
        self.writers: dict[State, list[int]] = defaultdict(list)
        self.optional_writers: dict[State, int] = defaultdict(int)

        written_by = written_values(self.readers, [*required, *without_response])
        for number, operation in enumerate(required):
            for value in written_by(operation):
                self.writers[value].append(number)
        for bit, operation in optional:
            for value in written_by(operation):
                self.optional_writers[value] |= bit

    def is_dead_end(self, left: State, base: int, ahead: int, used: int, state: State) -> bool:
        """Whether the change of the key from `left` to `state` makes the order a dead end."""
        return (
            left != state
            and left in self.readers
            and _any_unplaced(self.readers[left], base, ahead)
            and not _any_unplaced(self.writers.get(left, []), base, ahead)
            and not self.optional_writers.get(left, 0) & ~used
        )


def _any_unplaced(numbers: list[int], base: int, ahead: int) -> bool:
    """Whether the order lacks one of these sorted positions."""
    return any(not ahead >> (numbers[at] - base) & 1 for at in range(bisect_left(numbers, base), len(numbers)))
