"""A simulated node's memory usage: the data that its objects hold, excluding the interpreter."""

import gc
import inspect
import traceback
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from functools import cache, partial
from types import GeneratorType

import msgspec

from raft_zmq.core.raft import Raft
from raft_zmq.errors import InvariantError
from raft_zmq.node.memory_gauge import MemoryGauge

OBJECT_BYTES = 48  # overhead per byte string
MEASURE_S = 1.0  # measuring is slow, so it is repeated only after this long …
MEASURE_SHARE = 0.02  # … or after the node has received or read this fraction of its limit

_STRINGS = (bytes, bytearray)
_CONTAINERS = (list, tuple, dict, deque, GeneratorType, partial, msgspec.Struct, Raft)


class SimulatedMemory(MemoryGauge):
    """One process's memory. `roots` returns its objects, and `input_bytes` the total bytes received and read."""

    def __init__(
        self,
        name: str,
        limit_bytes: Callable[[], int],
        roots: Callable[[], Iterable[object]],
        input_bytes: Callable[[], int],
        clock: Callable[[], float],
    ) -> None:
        self.peak_bytes = 0
        self._name = name
        self._limit_bytes = limit_bytes
        self._roots = roots
        self._input_bytes = input_bytes
        self._clock = clock
        self._used_bytes = 0
        self._measure_at_s = 0.0
        self._measure_at_bytes = 0.0

    def limit_bytes(self) -> int:
        return self._limit_bytes()

    def used_bytes(self) -> int:
        """Return the bytes that the process held at the last measurement, after measuring again if that is due.

        Raises InvariantError above the limit, where the kernel would kill the node.
        """
        limit_bytes = self.limit_bytes()
        is_due = self._clock() >= self._measure_at_s or self._input_bytes() >= self._measure_at_bytes
        if not limit_bytes or not is_due:
            return self._used_bytes

        self._measure_at_s = self._clock() + MEASURE_S
        self._measure_at_bytes = self._input_bytes() + MEASURE_SHARE * limit_bytes

        self._used_bytes = held_bytes(self._roots())
        self.peak_bytes = max(self.peak_bytes, self._used_bytes)
        if self._used_bytes > limit_bytes:
            raise InvariantError(
                f"{self._name} is out of memory: it is using {self._used_bytes} of {limit_bytes} bytes"
            )
        return self._used_bytes

    def allocated_blocks(self) -> int:
        return self.used_bytes() // OBJECT_BYTES

    def return_freed(self) -> None:
        self._measure_at_s = 0.0


def local_variables() -> Iterator[object]:
    """The local variables of the engine's functions on the current stack."""
    for frame, _ in traceback.walk_stack(inspect.currentframe()):
        if frame.f_globals["__name__"].startswith("raft_zmq."):
            yield from frame.f_locals.values()


def held_bytes(roots: Iterable[object]) -> int:
    """The total size of all byte strings reachable from these objects through containers and engine objects."""
    seen: dict[int, object] = {}
    total_bytes = 0
    found = list(roots)
    while found:
        by_id = dict(zip(map(id, found), found, strict=True))
        new = [*map(by_id.get, by_id.keys() - seen.keys())]
        seen |= by_id

        found = []
        for item in new:
            if isinstance(item, _STRINGS):
                total_bytes += len(item) + OBJECT_BYTES
            elif _is_followed(type(item)):  # type: ignore[arg-type]  # a class is hashable
                # The garbage collector does not see the fields of every struct.
                found += msgspec.structs.astuple(item) if isinstance(item, msgspec.Struct) else gc.get_referents(item)
    return total_bytes


@cache
def _is_followed(kind: type) -> bool:
    is_iterator = kind.__module__ in ("builtins", "itertools") and hasattr(kind, "__next__")
    return issubclass(kind, _CONTAINERS) or is_iterator or kind.__module__.startswith("raft_zmq.")
